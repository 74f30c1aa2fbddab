/** The events of a node (docs/observe.md) as one typed stream. The log, the metrics and the reports all read it. */

import type { ReportedState } from '../../operations/admin/reports/report.js';
import type { NodeStats } from '../../operations/real-node/serve.js';
import type { EndPoint } from '../../spec/endpoint.js';

/** From the least to the most severe. */
export const logLevels = ['info', 'warn', 'error'] as const;

/** How much an event matters. */
export type LogLevel = (typeof logLevels)[number];

interface Described {
  readonly message: string;
}

/** The fields of each event. They are the fields of its log line, and so a public interface. */
export interface EventFields {
  access: Described;
  bootstrapped: Described;
  catchUpBegun: { behind: number };
  catchUpEnded: Record<never, never>;
  clientClosed: Described;
  connectionLimit: Described & { connectionsMax: number };
  differs: Described & { other: string | undefined; terms: readonly string[] };
  diskStalled: Described & { ms: number };
  excluded: Described;
  groupOfTwo: Described;
  hostName: Described & { what: string; host: string };
  hostThrew: Described & { stack?: string | undefined };
  http: Described & { address: string };
  internal: Described & { stack: string | undefined };
  key: Described & { what: string; source: EndPoint };
  leader: { leader: string | undefined; view: string };
  leaderBack: Described;
  leaderLost: Described;
  lifeNotKept: Described;
  logDropped: Described & { stream: string; lines: number };
  metrics: { port: number };
  migrated: { from: number; to: number };
  monitorAdopted: Described & Omit<NonNullable<ReportedState['monitor']>, 'refusals'>;
  monitorOverridden: Described;
  monitorWarning: EventFields['violation'];
  otherBuild: Described & { source: EndPoint; version: number };
  /** Also has one field for each parameter. */
  parameters: Described;
  peerBack: { peer: string };
  peerLost: { peer: string };
  quota: Described & { limitBytes: number; usedBytes: number; setBy: string };
  quotaFreed: Described & { limitBytes: number; usedBytes: number };
  quotaReached: Described & { limitBytes: number; usedBytes: number };
  quorumBack: Described;
  quorumLost: Described;
  peerOutdated: Described & { peer: string; version?: number; agreed?: number };
  ready: {
    address: EndPoint;
    resp?: number;
    etcd?: number;
    http?: number;
    cluster: string;
    system: string;
    group?: string;
    application: string | undefined;
    birth: number;
    life: number;
    run: string;
    check: string;
    monitor?: ReportedState['monitor'];
    pid: number;
  };
  reloaded: Described;
  reloadRefused: Described;
  requestAborted: Described & { request: string; kind: string; cause: string; position: number | undefined };
  requestFailed: Described & { request: string; stack: string | undefined };
  returning: Described;
  extraRun: Described;
  runtimeWarning: Described & { name: string; code: string | undefined };
  confirmResults: { isOn: boolean };
  resultsAgree: Described;
  batchFailed: Described & { batch: number };
  resultsDiffer: Described & { peers: readonly string[]; batch: number };
  serviceBlocked: Described & { active: number; supported: number };
  serviceVersion: { service: string; version: number; build?: string | undefined };
  serviceWaiting: Described & { active: number; supported: number; for: readonly string[] };
  sessionExpired: Described & { requests: number };
  noRestore: Described;
  slowSync: Described & { ms: number };
  specWarning: Described;
  stateNotWritten: Described;
  codeChanged: Described;
  codeUnchecked: Described;
  stopped: Partial<NodeStats> & { exitCode: number };
  stopping: { why: string };
  storageRolledBack: Described;
  storageSetAside: Described & { cause: string; directory: string };
  storageTakenBack: Described & { directory: string };
  storeTooLarge: Described & { usedBytes: number; limitBytes: number };
  tls: Described;
  copyDiscarded: Described & { peer: string; reason: 'differs' | 'refused' };
  transfer: Described & { peer: string; doneBytes: number; totalBytes: number | undefined };
  trustNetwork: Described;
  invalidHeaders: Described;
  unlocked: Described;
  versionActive: { version: number };
  versionAgreed: { version: number };
  versionWaiting: Described & { supported: number; agreed: number; for: readonly string[] };
  violation: Described & {
    code: string;
    rule: string;
    step: number;
    evidence: Readonly<Record<string, unknown>>;
    /** The path of the trace, or `none: ` and the reason. */
    trace: string | undefined;
    keepsServing?: boolean;
  };
  waiting: Described & { for: readonly string[] };
}

/** The name of an event. */
export type EventName = keyof EventFields;

/** One event. */
export type NodeEvent = {
  [Name in EventName]: {
    /** Since 1970. */
    readonly timeMs: number;
    readonly level: LogLevel;
    readonly event: Name;
    readonly fields: Readonly<EventFields[Name]>;
  };
}[EventName];

/** Publishes an event. `fields` must hold no stored data. `withData` has the complete form of those that omit some. */
export type Log = <Name extends EventName>(
  level: LogLevel,
  event: Name,
  fields: EventFields[Name],
  withData?: Partial<EventFields[Name]>,
) => void;

/** `complete` is `event` with the stored data that it omits. Only administrators may see it. */
type Listener = (event: NodeEvent, complete: NodeEvent) => void;

/** The stream of one node. Listeners run at once, in the order in which they subscribed, and must not throw. */
export class NodeEvents {
  readonly #listeners = new Set<Listener>();
  #keep: ((complete: NodeEvent) => string) | undefined;

  readonly log: Log = (level, event, fields, withData) => {
    const complete = { timeMs: Date.now(), level, event, fields: { ...fields, ...withData } } as NodeEvent;
    const details = withData && this.#keep?.(complete);
    const published = details === undefined ? complete : ({ ...complete, fields: { ...fields, details } } as NodeEvent);
    for (const listener of this.#listeners) listener(published, complete);
  };

  /**
   * Call it before the node reads any data. From then on, events omit their `withData`. `keep` stores such an event
   * privately, and returns the place, which becomes the field `details`.
   */
  withholdData(keep: (complete: NodeEvent) => string): void {
    this.#keep = keep;
  }

  /** Returns the function that ends the subscription. */
  subscribe(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

const noFilePrefix = 'none: ';

/** The value of an event's field for a file that was not written. Operators' tools read it, so it is a format. */
export const noFile = (reason: string): string => `${noFilePrefix}${reason}`;

/** Whether the value of such a field is `noFile`, and not a path. */
export const isNoFile = (value: string): boolean => value.startsWith(noFilePrefix);
