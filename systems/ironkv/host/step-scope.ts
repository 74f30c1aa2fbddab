/**
 * The context of the current step, through which a host's components get the time, send messages, and report their
 * actions and state changes to the judge (the runtime refinement checker).
 */
import type { StepIo } from '../../../src/host/step/step-io.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { KvMessage } from '../shared/messages.js';
import type { KvAction } from './action.js';

/** The IO of one step of a host. */
export type KvIo = StepIo<KvMessage, KvAction>;

/** The subset of the IO that a host's components use. */
export type ScopeIo = Pick<KvIo, 'send' | 'record' | 'touch' | 'links'>;

/** The parts of the state that the judge compares with the protocol's as a whole. */
export type WholeComponent =
  | 'roster'
  | 'map'
  | 'horizons'
  | 'bounds'
  | 'counts'
  | 'moves'
  | 'protocolVersion'
  | 'quota'
  | 'keySnapshots'
  | 'flippedBytes'
  | 'seenMs'
  | 'versionsIssued';

/** The parts of the state that the judge compares entry by entry. */
export type TableComponent =
  'table' | 'ends' | 'sessions' | 'peers' | 'peers.unacked' | 'held' | 'shards' | 'versions' | 'flipped';

/** One instance lasts for a host's lifetime and is shared by its components. `begin` points it at the next step. */
export class StepScope {
  /** The one clock reading of the step, in milliseconds. */
  now = 0;
  /** Whether the host has a quota, whose used bytes change with the table. */
  hasQuota = false;
  #io: ScopeIo | undefined;
  readonly #touched: WholeComponent[] = [];

  /** Starts a step. */
  begin(io: ScopeIo, now: number): void {
    this.#io = io;
    this.now = now;
    this.#touched.length = 0;
  }

  /** The transport's hints. A replicated host has none, because every member must take the same actions. */
  get links(): ScopeIo['links'] {
    return this.#io?.links;
  }

  /** Sends to any address. A packet to this host itself arrives like any other. */
  send(target: EndPoint, message: KvMessage): void {
    this.#current().send(target, message);
  }

  /** Adds the action that the host is about to take to the ghost journal. */
  record(action: KvAction): void {
    this.#current().record(action);
  }

  /** Declares that a component changed. A step may change it hundreds of times, so only the first is reported. */
  touch(component: WholeComponent): void {
    if (this.#touched.includes(component)) return;
    this.#touched.push(component);
    this.#current().touch(component);
  }

  /** Declares a change of one entry of a component. */
  touchAt(component: TableComponent, key: string | number): void {
    this.#current().touch(component, key);
    if (this.hasQuota && component === 'table') this.touch('quota');
  }

  /** Declares that any entries of a component may have changed. */
  touchAll(component: TableComponent): void {
    this.#current().touch(component);
  }

  #current(): ScopeIo {
    if (this.#io === undefined) throw new Error('a host acted outside a step');
    return this.#io;
  }
}
