/** Lets appends and confirmations of read rounds leave during a sync (src/REDUCTION.md, "Early requests"). */
import type { ActionRecord, StepIo } from '../../../src/host/index.js';
import type { CoreParameters } from '../shared/core.js';
import type { PeerMessage } from '../shared/messages.js';
import type { Log } from './log.js';

type EarlyIo = Pick<StepIo<PeerMessage, ActionRecord>, 'early'>;
type SyncProgress = NonNullable<EarlyIo['early']>;

/** What the rule reads of a server. */
interface Server {
  readonly term: number;
  readonly log: Log;
  readonly lead: { readonly start: number } | null;
  readonly quorum: number;
  readonly isVoter: boolean;
  readonly parameters: CoreParameters;
  readonly io: EarlyIo | undefined;
  readonly front: { mayAppendEarly?(): boolean; mayConfirmEarly?(): boolean };
}

/** The end of a leader's log after one step, or what a follower has acknowledged by then. */
interface Mark {
  readonly term: number;
  readonly index: number;
  readonly step: number;
}

/** Tracks how much of a server's log is on disk. A restart always ends a leader's term, through `reboot`. */
export class EarlyMessages {
  readonly #server: Server;
  /** Oldest first. */
  readonly #pending: Mark[] = [];
  #durable: Mark | undefined;
  #confirmed = { term: 0, round: 0 };

  constructor(server: Server) {
    this.#server = server;
  }

  /** Whether the appends that a leader streams leave at once. A lone voter has no sync to overlap with. */
  get streams(): boolean {
    return this.#ofLeader !== undefined;
  }

  /**
   * Call it once in each step of a leader, after its last entry. Returns whether streaming must wait for a later step,
   * which a sync then causes. An append that waited for the disk instead could be overtaken by an early one.
   */
  postponesAppends(): boolean {
    const disk = this.#ofLeader;
    if (disk === undefined) return false;
    const { log, lead } = this.#server;
    this.#mark(disk, log.last);
    const needed = Math.max(lead?.start ?? Infinity, log.config.index);
    if (!this.#isStalled(disk)) return this.#awaits(disk, needed);
    disk.wakeAfterSync(disk.step());
    return true;
  }

  /** Whether the leader's own copy of the entry is still to be synced. That sync then causes a step. */
  postponesCommit(index: number): boolean {
    const disk = this.#ofLeader;
    return disk !== undefined && this.#awaits(disk, index);
  }

  /** Returns whether a follower's acknowledgment may leave at once: its only news is a read round. */
  confirms(match: number, round: number): boolean {
    const { front, io, term } = this.#server;
    const disk = front.mayConfirmEarly?.() === true ? io?.early : undefined;
    if (disk === undefined) return false;
    this.#mark(disk, match);
    if (this.#confirmed.term === term && this.#confirmed.round >= round) return false;
    this.#confirmed = { term, round };
    return match <= this.#durableIndex(disk) && !this.#isStalled(disk);
  }

  get #ofLeader(): SyncProgress | undefined {
    const s = this.#server;
    return s.front.mayAppendEarly?.() === true && (s.quorum > 1 || !s.isVoter) ? s.io?.early : undefined;
  }

  /** A server whose disk hangs must fall silent, or its read rounds would keep the others from replacing it. */
  #isStalled(disk: SyncProgress): boolean {
    return disk.pendingSyncMs() > 2 * this.#server.parameters.heartbeatPeriodMs;
  }

  /** -1 if the disk has no mark of the current term. */
  #durableIndex(disk: SyncProgress): number {
    const durableStep = disk.durableStep();
    while ((this.#pending[0]?.step ?? Infinity) <= durableStep) this.#durable = this.#pending.shift();
    return this.#durable?.term === this.#server.term ? this.#durable.index : -1;
  }

  #awaits(disk: SyncProgress, index: number): boolean {
    if (index <= this.#durableIndex(disk)) return false;
    const { term } = this.#server;
    disk.wakeAfterSync(this.#pending.find((mark) => mark.term === term && mark.index >= index)?.step ?? disk.step());
    return true;
  }

  #mark(disk: SyncProgress, index: number): void {
    const { term } = this.#server;
    if (index <= this.#durableIndex(disk)) return;
    const last = this.#pending.at(-1);
    if (last?.term === term && last.index >= index) return;
    this.#pending.push({ term, index, step: disk.step() });
    disk.syncStep();
  }
}
