/**
 * The format of a node's report to monitoring tools (docs/adr/0046-node-reports.md). Different releases exchange it as
 * JSON, so an optional field may be added, but none may change. A reader ignores unknown fields.
 */
import * as t from 'io-ts';
import { E } from '../../../spec/prelude.js';

const optional = <C extends t.Mixed>(codec: C) => t.union([codec, t.undefined]);

const amount = t.type({ value: t.number, unit: t.string });
const addresses = t.readonlyArray(t.string);
const durations = t.type({ counts: t.array(t.number), sumMs: t.number });

const health = t.partial({
  members: optional(addresses),
  joining: optional(addresses),
  removed: optional(addresses),
  configuration: optional(t.number),
  quorum: optional(t.number),
  incarnations: t.type({
    life: t.number,
    configuration: t.number,
    voters: t.readonlyArray(t.type({ address: t.string, life: t.number })),
  }),
  groups: t.partial({ members: optional(addresses), removed: optional(addresses), configuration: optional(t.number) }),
  leader: t.type({ view: t.string, address: optional(t.string) }),
  role: t.string,
  behind: t.number,
  transfers: t.readonlyArray(
    t.intersection([
      t.type({ to: t.string, doneBytes: t.number, isOutrun: t.boolean }),
      t.partial({ headBytes: t.number }),
    ]),
  ),
  applied: amount,
  size: amount,
  requests: t.number,
  figures: t.record(t.string, t.number),
});

const monitor = t.intersection([
  t.type({ mode: t.string, refusals: t.number }),
  t.partial({ since: optional(t.type({ start: t.number, step: t.number })), adopted: optional(t.string) }),
]);

const results = t.type({
  isOn: t.boolean,
  isWanted: t.boolean,
  isAwaited: t.boolean,
  heldReplies: t.number,
  heldBytes: t.number,
  heldMs: t.number,
  isDisputed: t.boolean,
  differences: t.readonlyArray(
    t.type({ peer: t.string, batch: t.number, lastBatch: t.number, request: optional(t.string) }),
  ),
  /** Set if only `ironkeel resolve` or one of the absent members can end the dispute. */
  deadlock: optional(t.type({ batch: t.number, absent: t.readonlyArray(t.string) })),
  /** The last batch that has failed, because no majority could agree on it. */
  failedBatch: optional(t.number),
});

const state = t.type({
  /** A random ID of the process. Counters and event numbers start again when it changes. */
  run: t.number,
  /** Absent until the node has joined a cluster. */
  clusterId: optional(t.number),
  release: t.string,
  uptimeMs: t.number,
  phase: t.keyof({ starting: null, joining: null, serving: null, stopping: null }),
  /** Why the node cannot serve. */
  unready: optional(t.string),
  /** Why its Redis gateway answers LOADING. */
  gatewayLoading: optional(t.string),
  protocolVersion: optional(t.number),
  steps: optional(t.number),
  stepsChecked: optional(t.number),
  violations: optional(t.number),
  cpuMs: t.number,
  memoryBytes: t.number,
  storageBytes: optional(t.number),
  quota: optional(
    t.type({ limitBytes: t.number, usedBytes: t.number, isReached: t.boolean, setBy: optional(t.string) }),
  ),
  /** The nodes that have asked to join with less memory than the store needs. */
  smallJoiners: optional(t.readonlyArray(t.type({ node: t.string, bytes: t.number }))),
  service: optional(
    t.type({
      name: t.string,
      active: t.number,
      supported: t.number,
      build: optional(t.string),
      pendingBuild: optional(t.string),
      waitingFor: t.readonlyArray(t.string),
      isBlocked: t.boolean,
      misfit: optional(t.string),
      failedTimers: optional(
        t.type({
          count: t.number,
          next: t.readonlyArray(
            t.type({ request: t.string, cause: t.string, failures: t.number, retryInMs: t.number }),
          ),
        }),
      ),
      consumers: optional(
        t.readonlyArray(
          t.type({ name: t.string, cursor: t.number, lag: t.number, lagBytes: t.number, lagMs: t.number }),
        ),
      ),
      idempotencyKeys: optional(t.type({ count: t.number, bytes: t.number, bytesMax: optional(t.number) })),
    }),
  ),
  /** The confirmation of a service's results. */
  results: optional(results),
  understudy: optional(t.type({ sinceMs: t.number, code: t.string, rule: t.string })),
  /** Absent if the system has no monitor. */
  monitor: optional(monitor),
  peers: t.array(t.type({ address: t.string, answers: t.boolean })),
  times: t.type({ command: durations, step: durations, judge: durations, sync: durations }),
  health: optional(health),
});

const sides = t.intersection([t.type({ host: t.string, protocol: t.string }), t.partial({ place: t.string })]);

const refusal = t.intersection([
  t.type({ step: t.number, code: t.string, rule: t.string }),
  t.partial({ difference: t.string, sides, traceFile: t.string }),
]);

const event = t.intersection([
  t.type({
    /** Counts the events of the process, from 1. */
    number: t.number,
    timeMs: t.number,
    level: t.keyof({ info: null, warn: null, error: null }),
    event: t.string,
    text: t.string,
  }),
  t.partial({ refusal }),
]);

/** `timeMs` is the node's clock when it wrote the report, since 1970. */
const report = t.intersection([t.type({ state, events: t.array(event) }), t.partial({ timeMs: t.number })]);

/** A node's state. */
export type ReportedState = t.TypeOf<typeof state>;

/** An event in words. */
export type ReportedEvent = t.TypeOf<typeof event>;

/** A node's state, and the recent events that the reader has not seen. */
export type NodeReport = t.TypeOf<typeof report>;

/** JSON has null for a number that is not finite. One such figure of a system must not make its node look dead. */
const nullAsZero = (_name: string, value: unknown): unknown => value ?? 0;

/** The report in `bytes`; `undefined` if they hold none. */
export const parseReport = (bytes: Buffer): NodeReport | undefined => {
  const parsed = E.tryCatch((): unknown => JSON.parse(bytes.toString(), nullAsZero), String);
  const decoded = E.isRight(parsed) ? report.decode(parsed.right) : undefined;
  return decoded !== undefined && E.isRight(decoded) ? decoded.right : undefined;
};
