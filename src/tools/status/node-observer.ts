/** Follows one node from its start to its end. Readiness, metrics and reports all come from here. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isSystemError } from '../../host/disk.js';
import { Durations } from '../../host/durations.js';
import { drawNumber } from '../../node/bootstrap/draw.js';
import { nonVoterWords, quorumOf } from '../../node/bootstrap/quorum.js';
import { newNodeTimes } from '../../node/node-times.js';
import { reserveFileName } from '../../node/storage/init-mark.js';
import type { ReportedEvent, ReportedState } from '../../operations/admin/reports/report.js';
import type { ReportSource } from '../../operations/admin/reports/report-server.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import type { ServedNode } from '../../operations/real-node/serve.js';
import { residentBytes } from '../../platform/memory.js';
import type { NodeHealth } from '../../refinement/health.js';
import { misfitWords } from '../../refinement/service-control.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { stallWords, unreadyStallMsMin } from './disk-watch.js';
import { eventWords } from './event-words.js';
import type { EventName, LogLevel, NodeEvent, NodeEvents } from './events.js';
import { reportedResults, whyNoResults } from './result-watch.js';
import { NodeWatch } from './watch.js';

/** The dependencies of a `NodeObserver`. */
export interface ObserverParts {
  readonly nodes: ClusterConfig['nodes'];
  readonly me: EndPoint;
  /** The version of Ironkeel. */
  readonly release: string;
  /** Absent for an in-memory node. */
  readonly dataDir: string | undefined;
  readonly events: NodeEvents;
  /** Why the node has not joined its cluster yet, in one sentence. */
  readonly waitingFor: () => string;
  /** Why its gateway cannot execute commands; `undefined` if it can, or if there is none. */
  readonly gatewayLoading: () => string | undefined;
}

/** An event as JSON, for readers with and without the right to users' data. */
interface RecentEvent {
  readonly number: number;
  readonly level: LogLevel;
  readonly full: string;
  readonly redacted: string;
}

/** Why a node of a new cluster is not ready yet. */
export const foundingWords = 'the new cluster is setting its protocol version and quota';

const recentEventsMax = 64;

/** However many tools ask, the node reads its state at most once in this time. */
const stateMaxAgeMs = 50;

const directoryBytes = (directory: string): number | undefined => {
  try {
    const sizeOf = (name: string): number => statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
    return readdirSync(directory).reduce((sum, name) => sum + (name === reserveFileName ? 0 : sizeOf(name)), 0);
  } catch (error) {
    // The directory does not exist yet, or the node is about to report what is wrong with it.
    if (isSystemError(error)) return undefined;
    throw error;
  }
};

const reportedHealth = ({
  figures,
  needsLeader: _,
  isStarting: __,
  ...health
}: NodeHealth): ReportedState['health'] => ({
  ...health,
  figures: Object.fromEntries(Object.entries(figures).map(([name, [value]]) => [name, value])),
});

const reportedTimes = ({ counts, sumMs }: Durations): ReportedState['times']['step'] => ({
  counts: [...counts],
  sumMs,
});

/** Reads a node's events and its state. */
export class NodeObserver {
  /** The latency histograms that the node and its gateway update. */
  readonly times = { ...newNodeTimes(), command: new Durations() };
  readonly #parts: ObserverParts;
  readonly #run = drawNumber();
  readonly #counts = new Map<EventName, number>();
  readonly #recent: RecentEvent[] = [];
  #published = 0;
  #phase: ReportedState['phase'] = 'starting';
  #node: ServedNode | undefined;
  #clusterId: number | undefined;
  #watch: NodeWatch | undefined;
  #state: { readonly json: string; readonly readMs: number } | undefined;

  constructor(parts: ObserverParts) {
    this.#parts = parts;
    parts.events.subscribe((_, complete) => this.#note(complete));
  }

  /** The node, once it has joined its cluster. */
  get node(): ServedNode | undefined {
    return this.#node;
  }

  /** How often each event has occurred. */
  get eventCounts(): ReadonlyMap<EventName, number> {
    return this.#counts;
  }

  /** The node has joined its cluster, and its gateway is open. */
  enter(node: ServedNode): void {
    this.#node = node;
    this.#phase = 'serving';
    this.#watch = new NodeWatch(node, this.#parts.events.log, (address) => this.nameOf(address), this.#parts.me);
  }

  /** Logs the changes since the last poll at once. */
  look(): void {
    this.#watch?.look();
  }

  /** Marks the node as stopping, and stops polling it. */
  stop(): void {
    this.#phase = 'stopping';
    this.#state = undefined;
    this.#watch?.end();
  }

  /** The ID of the node at `address`, or the address if the configuration does not list it. */
  nameOf(address: string): string {
    return this.#parts.nodes.find((node) => node.address === address)?.id ?? address;
  }

  /** The size of the files in the data directory, without the reserve; `undefined` if there is none. */
  storageBytes(): number | undefined {
    const { dataDir } = this.#parts;
    return dataDir === undefined ? undefined : directoryBytes(dataDir);
  }

  /** Why the node cannot serve now, in one sentence; `undefined` if it can. */
  unready(): string | undefined {
    if (this.#phase === 'stopping') return 'the node is stopping';
    if (this.#node === undefined) return this.#parts.waitingFor();
    const { health, peers, syncs, isFounding } = this.#node.observed();
    if (syncs !== undefined && syncs.pendingMs >= unreadyStallMsMin) return stallWords(syncs.pendingMs);
    const { members = [], quorum = 0, behind, applied } = health ?? {};
    const found = quorumOf(this.#parts.me, health, peers);
    if (!found.isReached)
      return `no quorum: ${found.voters.length} of ${members.length} members are reachable, and ${quorum} are needed${nonVoterWords(found, (address) => this.nameOf(address))}`;
    if (isFounding === true) return foundingWords;
    if (this.#watch?.hasLostLeader) return 'no leader: the node reaches a quorum, but not a leader';
    if (behind === undefined) return undefined;
    return `the node is catching up: it is ${behind} ${applied?.unit ?? 'batches'} behind`;
  }

  /** Like `unready`, but it also covers the node's gateway, and the first catch-up after a start. */
  unreadyForClients(): string | undefined {
    const why = this.unready() ?? this.#parts.gatewayLoading() ?? whyNoResults(this.#node?.observed().confirmation);
    if (why !== undefined || this.#node?.observed().health?.isStarting !== true) return why;
    return 'the node has not caught up since it started';
  }

  readonly report: ReportSource = ({ run, after }, withUserData) => {
    const nowMs = performance.now();
    if (this.#state === undefined || nowMs - this.#state.readMs > stateMaxAgeMs)
      this.#state = { json: JSON.stringify(this.#readState()), readMs: nowMs };
    const unseen = this.#recent.filter(({ number }) => run !== this.#run || number > after);
    const events = unseen.map(({ full, redacted }) => (withUserData ? full : redacted));
    return `{"timeMs":${Date.now()},"state":${this.#state.json},"events":[${events.join(',')}]}`;
  };

  #note(published: NodeEvent): void {
    const { timeMs, level, event } = published;
    this.#counts.set(event, (this.#counts.get(event) ?? 0) + 1);
    if (published.event === 'ready') this.#clusterId = published.fields.birth;
    if (event === 'returning' && this.#phase === 'starting') this.#phase = 'joining';
    this.#state = undefined;
    const number = ++this.#published;
    const json = (withUserData: boolean): string =>
      JSON.stringify({ number, timeMs, level, event, ...eventWords(published, withUserData) } satisfies ReportedEvent);
    this.#recent.push({ number, level, full: json(true), redacted: json(false) });
    if (this.#recent.length <= recentEventsMax) return;
    // A peer that keeps coming and going must not push out the violation that explains why the understudy runs.
    const oldest = this.#recent.slice(0, recentEventsMax / 2).findIndex((recent) => recent.level !== 'error');
    this.#recent.splice(Math.max(0, oldest), 1);
  }

  #readState(): ReportedState {
    const {
      health,
      peers = [],
      versions,
      understudy,
      quota,
      service,
      monitor,
      confirmation,
    } = this.#node?.observed() ?? {};
    const stats = this.#node?.stats();
    const { user, system } = process.cpuUsage();
    const { command, step, judge, sync } = this.times;
    return {
      run: this.#run,
      clusterId: this.#clusterId,
      release: this.#parts.release,
      uptimeMs: Math.round(process.uptime() * 1000),
      phase: this.#phase,
      unready: this.unready(),
      gatewayLoading: this.#parts.gatewayLoading(),
      protocolVersion: versions?.active ?? versions?.agreed,
      steps: stats?.steps,
      stepsChecked: stats?.stepsChecked,
      violations: stats?.violations,
      cpuMs: Math.round((user + system) / 1000),
      memoryBytes: residentBytes(),
      storageBytes: this.storageBytes(),
      quota: quota && {
        limitBytes: quota.limitBytes,
        usedBytes: quota.usedBytes,
        isReached: quota.isReached,
        setBy: quota.lowest && this.nameOf(quota.lowest.node),
      },
      smallJoiners: quota?.smallJoiners,
      service: service && {
        name: service.name,
        active: service.active,
        supported: service.supported,
        build: service.build,
        pendingBuild: service.pendingBuild,
        waitingFor: service.waitingFor.map((address) => this.nameOf(address)),
        // The reason may quote users' data, which not every reader of a report may see.
        isBlocked: service.obstacle !== undefined,
        misfit: service.obstacle?.startsWith(misfitWords) ? service.obstacle : undefined,
        failedTimers: service.failedTimers && {
          count: service.failedTimerCount ?? service.failedTimers.length,
          next: service.failedTimers.slice(0, 10),
        },
        consumers: service.consumers,
        idempotencyKeys: service.idempotencyKeys,
      },
      results: confirmation && reportedResults(confirmation, (address) => this.nameOf(address)),
      understudy,
      monitor,
      peers: peers.map(({ address, answers }) => ({ address, answers })),
      times: {
        command: reportedTimes(command),
        step: reportedTimes(step),
        judge: reportedTimes(judge),
        sync: reportedTimes(sync),
      },
      health: health && reportedHealth(health),
    };
  }
}
