/** The steps of one node's journals, in the order in which they were released, across its restarts. */
import { type JournalHeader, type JournalItem, JournalReader } from '../../host/journal/index.js';
import type { StepRecord } from '../../host/step/step-io.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import { actionIn } from '../../refinement/host/action-text.js';
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { journalAfter, type NodeJournal } from './journals.js';
import type { DigestedPackets, DigestPair } from './packet-digests.js';
import { type Incarnation, type LaneEnd, mayHaveLostState, restartOf, type Start, tracksWal } from './restarts.js';

/** A packet that a step received from a member, and the digest of its message. */
export interface Need {
  readonly source: EndPoint;
  readonly bytes: Uint8Array;
  readonly digest: DigestPair;
}

/** A step and its source file. */
export interface ReadStep<W> {
  readonly record: StepRecord<W>;
  readonly path: string;
  readonly incarnation: Incarnation;
}

/** A node's next step, and the packets that members must have sent before it can be judged. */
export interface Head<W> extends ReadStep<W> {
  readonly needs: readonly Need[];
  /** The number of leading `needs` that are known to have been sent. */
  met: number;
}

/** The input and callbacks of a `NodeSteps`. */
export interface NodeStepsParts<M extends Tagged> {
  readonly journal: NodeJournal;
  readonly me: EndPoint;
  readonly members: ReadonlySet<EndPoint>;
  readonly sent: DigestedPackets<M>;
  /** Whether journals may still grow, and new ones appear. */
  readonly follow: boolean;
  /**
   * Called before the first step of each incarnation, once all earlier steps were taken from the lane. Returns why the
   * audit cannot go on from there, if it cannot.
   */
  readonly onStart: (header: JournalHeader, start: Start, isRestart: boolean) => string | undefined;
}

/**
 * Supplies one node's steps to the merge. The audit calls each such source a lane.
 *
 * A step takes effect when the node releases its packets to the network (src/REDUCTION.md, "Merging journals"), and
 * stays queued here until then. If the node restarts first, the step counts only if the node recovered it from its WAL.
 */
export class NodeSteps<M extends Tagged, W> {
  readonly id: string;
  readonly me: EndPoint;
  /** The incarnations whose journals have been opened, in order. */
  readonly incarnations: Incarnation[] = [];
  readonly #parts: NodeStepsParts<M>;
  /** Journals that were not opened yet. */
  readonly #later: NodeJournal[];
  #reader: JournalReader<W>;
  /** Steps that may or may not have taken place, all of one incarnation. */
  #queued: ReadStep<W>[] = [];
  /** Steps that took place, and the starts of incarnations between them. */
  readonly #due: (ReadStep<W> | (() => void))[] = [];
  #head: Head<W> | undefined;
  #dry = false;
  #fault: Violation | undefined;
  #unjudged: string | undefined;
  #hasLostState = false;
  /** The number of incarnations that were passed to `onStart`, or skipped because they took no step. */
  #started = 0;
  #undone = 0;

  constructor(parts: NodeStepsParts<M>) {
    this.#parts = parts;
    this.id = parts.journal.header.node;
    this.me = parts.me;
    this.#later = [...(parts.journal.restarts ?? [])];
    this.#reader = this.#open(parts.journal);
  }

  /** How the journal of the current incarnation ends. */
  get end(): LaneEnd {
    return this.#current.end;
  }

  /**
   * Whether every packet that the node sent is in its journals. This is false after the node lost its state, because a
   * journal from before the loss may be missing or incomplete.
   */
  get isComplete(): boolean {
    return this.end === 'complete' && !this.#hasLostState;
  }

  /** Whether the node may take further steps that are in no journal yet. */
  get mayGoOn(): boolean {
    return this.#parts.follow && (this.end === 'open' || tracksWal(this.#current.header));
  }

  /** Whether a restart without the node's state lies ahead. The node may then need all of the cluster's history. */
  get mayLoseState(): boolean {
    if (this.#unjudged !== undefined) return false;
    const read = this.incarnations.slice(Math.max(0, this.#started - 1));
    const headers = [...read, ...this.#later].map(({ header }) => header);
    return headers.slice(1).some((header, i) => mayHaveLostState(headers[i] as JournalHeader, header));
  }

  /** A violation in the journal itself, or in a recovery. */
  get fault(): Violation | undefined {
    return this.#fault;
  }

  /** Why the rest of the journal cannot be judged, if so. */
  get unjudged(): string | undefined {
    return this.#unjudged;
  }

  /** The file that is being read, and where. */
  get place(): { readonly file: string; readonly offset: number } {
    return { file: this.#reader.path, offset: this.#reader.offset };
  }

  /** Steps that were read and never released. */
  get unreleased(): number {
    return this.#queued.length;
  }

  /** Steps that were neither released nor recovered after a restart. */
  get undone(): number {
    return this.#undone;
  }

  /** Checks for new records and new journals. */
  refresh(): void {
    if (this.#fault !== undefined || this.#unjudged !== undefined) return;
    const last = this.#later.at(-1);
    const next = journalAfter(last?.header ?? this.#current.header, last?.files[0] ?? this.#reader.path);
    if (next !== undefined) this.#later.push(next);
    // The journal is read to its end once more before the next one is opened: it may have grown since the last read.
    this.#dry = false;
    if (this.end !== 'complete') this.#current.end = 'unread';
  }

  /**
   * Called once the journals stop growing. Returns whether the lane is at its end. If so, and the journal tracks a WAL,
   * the last queued steps count as taken and their packets as lost, as they would if the node recovered them.
   */
  finish(): boolean {
    if (!this.#dry || this.#fault !== undefined || this.#unjudged !== undefined) return false;
    const [first] = this.#queued;
    if (first !== undefined && tracksWal(first.incarnation.header)) this.#takeUpTo(Number.POSITIVE_INFINITY);
    return true;
  }

  /** The next step, or `undefined` if the journal currently has no more. */
  head(): Head<W> | undefined {
    while (this.#head === undefined && (this.#due.length > 0 || !this.#dry)) this.#pull();
    return this.#head;
  }

  /** Whether there is a next step, and every packet that it receives from a member has been sent. */
  ready(): boolean {
    const head = this.head();
    if (head === undefined) return false;
    for (let need = head.needs[head.met]; need !== undefined; need = head.needs[head.met]) {
      if (!this.#parts.sent.hasDigest(need.source, this.me, need.digest)) return false;
      head.met++;
    }
    return true;
  }

  /** Removes the next step. */
  shift(): void {
    this.#head = undefined;
  }

  close(): void {
    this.#reader.close();
  }

  get #current(): Incarnation {
    return this.incarnations.at(-1) as Incarnation;
  }

  #open({ files }: NodeJournal): JournalReader<W> {
    const reader = new JournalReader<W>(files, actionIn);
    this.incarnations.push({
      header: reader.header,
      path: reader.path,
      hasRecovered: false,
      returnedAs: undefined,
      lastStep: 0,
      releasedStep: 0,
      end: 'unread',
      steps: 0,
      events: 0,
    });
    return reader;
  }

  #pull(): void {
    const next = this.#due.shift();
    if (next === undefined) this.#take(this.#reader.next());
    else if (typeof next === 'function') next();
    else {
      const { record, path, incarnation } = next;
      this.#head = { record, path, incarnation, needs: this.#needs(record), met: 0 };
    }
  }

  #take(item: JournalItem<W>): void {
    const incarnation = this.#current;
    switch (item.tag) {
      case 'step':
        if (incarnation.lastStep === 0 && !this.#start()) return;
        incarnation.lastStep = item.record.step;
        this.#queued.push({ record: item.record, path: this.#reader.path, incarnation });
        if (item.released) this.#release(item.record.step);
        return;
      case 'mark':
        if (item.mark === 'recovered') incarnation.hasRecovered = true;
        else if (incarnation.lastStep > 0) this.#release(item.step);
        return;
      case 'returned':
        incarnation.returnedAs = item.life;
        return;
      case 'ended':
        incarnation.end = 'complete';
        return;
      case 'nothing':
        if (incarnation.end !== 'complete') incarnation.end = item.torn ? 'torn' : 'open';
        this.#leaveJournal();
        return;
      case 'fault':
        this.#fault = item.violation;
        this.#dry = true;
        return;
    }
  }

  #leaveJournal(): void {
    const next = this.#later.shift();
    if (next === undefined) {
      this.#dry = true;
      if (!this.#parts.follow) this.finish();
      return;
    }
    this.#reader.close();
    this.#reader = this.#open(next);
  }

  #release(step: number): void {
    this.#current.releasedStep = Math.max(this.#current.releasedStep, step);
    this.#takeUpTo(step);
  }

  #takeUpTo(step: number): void {
    const later = this.#queued.findIndex(({ record }) => record.step > step);
    for (const taken of this.#queued.splice(0, later < 0 ? this.#queued.length : later)) this.#due.push(taken);
  }

  /**
   * Joins the current incarnation to the earlier ones, and returns whether that worked. It is called only at the
   * incarnation's first step: a process that took no step did no harm, even if it opened the wrong data directory.
   */
  #start(): boolean {
    const restart = restartOf(this.incarnations);
    if (restart.tag === 'violation') this.#fault = restart.violation;
    if (restart.tag === 'unknown') this.#unjudged = restart.why;
    if (restart.tag === 'violation' || restart.tag === 'unknown') {
      this.#dry = true;
      return false;
    }
    if (restart.tag === 'recovered') this.#takeUpTo(restart.step);
    this.#undone += this.#queued.length;
    this.#queued = [];
    const { header } = this.#current;
    const count = this.incarnations.length;
    const isRestart = this.#started > 0;
    this.#hasLostState ||= isRestart && restart.tag === 'returned';
    this.#due.push(() => {
      this.#started = count;
      this.#unjudged = this.#parts.onStart(header, restart, isRestart);
      if (this.#unjudged === undefined) return;
      this.#dry = true;
      this.#due.length = 0;
    });
    return true;
  }

  #needs({ events }: StepRecord<W>): readonly Need[] {
    const { members, sent } = this.#parts;
    const needs: Need[] = [];
    for (const event of events) {
      if (event.tag !== 'receive' || !members.has(event.source)) continue;
      const { source, bytes } = event;
      needs.push({ source, bytes, digest: sent.digest(bytes) });
    }
    return needs;
  }
}
