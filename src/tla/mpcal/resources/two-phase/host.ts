/** The host side of variables that nodes share by two-phase commit. */
import type { Access, HostResource, ResourceIo } from '../../shared/resource.js';
import { type Data, putAt, same } from '../../values/index.js';
import {
  cellOf,
  decode,
  encode,
  fits,
  type Phase,
  rankOf,
  type SharedSettings,
  type SharedState,
  type Write,
} from './settings.js';

export class SharedHost implements HostResource<SharedState> {
  readonly #settings: SharedSettings;
  readonly #io: ResourceIo;
  #values: SharedState['values'];
  /** The values before the current attempt, once it has written. */
  #undo: SharedState['values'] | undefined;
  #lastWriter = 0;
  #isWanted = false;
  #transaction = 0;
  #phase: Phase = 'idle';
  #missing = new Set<number>();
  #writes: readonly Write[] = [];
  #deadlineMs = 0;
  #votedFor = 0;
  #voteAtMs = 0;
  #asked: number[];
  #finished: number[];

  constructor(settings: SharedSettings, io: ResourceIo) {
    this.#settings = settings;
    this.#io = io;
    this.#values = settings.initial;
    this.#asked = new Array<number>(settings.nodeCount).fill(0);
    this.#finished = [...this.#asked];
  }

  read(access: Access): Data | undefined {
    if (this.#votedFor !== 0) return undefined;
    return cellOf(this.#values, access);
  }

  write(access: Access, value: Data): boolean {
    if (this.#votedFor === 0 && same(cellOf(this.#values, access), value)) return true;
    const isAlone = this.#settings.peers.length === 0;
    if (this.#phase !== 'holding' && !isAlone) {
      this.#io.want(true);
      return false;
    }
    const write = { variable: access.use.variable, path: access.path, value };
    this.#undo ??= this.#values;
    this.#apply(write);
    if (!isAlone) this.#writes = [...this.#writes, write];
    return true;
  }

  commit(): boolean {
    if (this.#undo === undefined) return false;
    this.#undo = undefined;
    if (this.#phase === 'holding') {
      this.#lastWriter = this.#settings.node;
      this.#enter('finishing');
      this.#advance();
    }
    return true;
  }

  abort(): void {
    if (this.#undo === undefined) return;
    this.#values = this.#undo;
    this.#undo = undefined;
    this.#writes = [];
  }

  acquire(): boolean {
    if (this.#isWanted || this.#phase === 'preparing' || this.#phase === 'holding') return false;
    this.#isWanted = true;
    this.#advance();
    return true;
  }

  receive(node: number, payload: Data): boolean {
    const message = decode(this.#settings, payload);
    if (message === undefined || !this.#settings.peers.includes(node)) return false;
    const { tag, transaction, writes } = message;
    const isOpen = transaction > (this.#finished[node - 1] as number);
    if (tag === 'prepare') {
      if (isOpen) this.#onPrepare(node, transaction);
    } else if (tag === 'outcome') {
      if (isOpen && !this.#onOutcome(node, transaction, writes)) return false;
      this.#io.send(node, encode('ack', transaction));
    } else if (transaction === this.#transaction && this.#phase === (tag === 'vote' ? 'preparing' : 'finishing'))
      this.#onAnswer(node);
    this.#advance();
    return true;
  }

  dueAtMs(): number {
    const deadlineMs = this.#phase === 'idle' ? Number.POSITIVE_INFINITY : this.#deadlineMs;
    return this.#nextInLine() === 0 ? deadlineMs : Math.min(deadlineMs, this.#voteAtMs);
  }

  tick(): void {
    if (this.#phase !== 'idle' && this.#io.nowMs >= this.#deadlineMs) {
      if (this.#phase === 'holding') this.#enter('finishing');
      else this.#sendToMissing();
    }
    this.#advance();
  }

  state(): SharedState {
    return {
      values: this.#values,
      lastWriter: this.#lastWriter,
      isWanted: this.#isWanted,
      transaction: this.#transaction,
      phase: this.#phase,
      missing: [...this.#missing],
      writes: this.#writes,
      deadlineMs: this.#deadlineMs,
      votedFor: this.#votedFor,
      voteAtMs: this.#voteAtMs,
      asked: [...this.#asked],
      finished: [...this.#finished],
    };
  }

  restore(state: SharedState): void {
    this.#values = state.values;
    this.#lastWriter = state.lastWriter;
    this.#isWanted = state.isWanted;
    this.#transaction = state.transaction;
    this.#phase = state.phase;
    this.#missing = new Set(state.missing);
    this.#writes = state.writes;
    this.#deadlineMs = state.deadlineMs;
    this.#votedFor = state.votedFor;
    this.#voteAtMs = state.voteAtMs;
    this.#asked = [...state.asked];
    this.#finished = [...state.finished];
  }

  #apply({ variable, path, value }: Write): void {
    this.#values = { ...this.#values, [variable]: putAt(this.#values[variable] as Data, path, value) };
  }

  #rank(node: number): number {
    return rankOf(this.#settings, this.#lastWriter, node);
  }

  #onPrepare(node: number, transaction: number): void {
    this.#asked[node - 1] = transaction;
    if (this.#votedFor === node) this.#io.send(node, encode('vote', transaction));
    else if (this.#phase === 'preparing' && this.#rank(node) < this.#rank(this.#settings.node)) {
      this.#isWanted = true;
      this.#enter('finishing');
    }
  }

  #onOutcome(node: number, transaction: number, writes: readonly Write[]): boolean {
    if (writes.length > 0 && this.#votedFor !== node) return false;
    const before = this.#values;
    for (const write of writes) {
      if (!fits(this.#values, write)) {
        this.#values = before;
        return false;
      }
      this.#apply(write);
    }
    if (writes.length > 0) this.#lastWriter = node;
    if (this.#votedFor === node) {
      this.#votedFor = 0;
      this.#voteAtMs = this.#io.nowMs + 1;
    }
    this.#finished[node - 1] = transaction;
    return true;
  }

  #onAnswer(node: number): void {
    this.#missing.delete(node);
    if (this.#missing.size > 0) return;
    if (this.#phase === 'preparing') {
      this.#phase = 'holding';
      this.#deadlineMs = this.#io.nowMs + this.#settings.resendMs;
    } else {
      this.#phase = 'idle';
      this.#writes = [];
    }
  }

  /** The waiting node that ranks first, which may be this one. It is 0 if there is none, or if the replica is taken. */
  #nextInLine(): number {
    if (this.#votedFor !== 0 || this.#phase === 'preparing' || this.#phase === 'holding') return 0;
    const { node: own, peers } = this.#settings;
    let best = this.#isWanted && this.#phase === 'idle' ? own : 0;
    for (const node of peers) {
      const isWaiting = (this.#asked[node - 1] as number) > (this.#finished[node - 1] as number);
      if (isWaiting && (best === 0 || this.#rank(node) < this.#rank(best))) best = node;
    }
    return best;
  }

  #advance(): void {
    const best = this.#nextInLine();
    if (best === this.#settings.node) {
      this.#isWanted = false;
      this.#transaction++;
      this.#enter('preparing');
    } else if (best !== 0 && this.#io.nowMs >= this.#voteAtMs) {
      this.#votedFor = best;
      this.#io.send(best, encode('vote', this.#asked[best - 1] as number));
    }
  }

  #enter(phase: 'preparing' | 'finishing'): void {
    this.#phase = phase;
    this.#missing = new Set(this.#settings.peers);
    this.#sendToMissing();
  }

  #sendToMissing(): void {
    const payload = encode(this.#phase === 'preparing' ? 'prepare' : 'outcome', this.#transaction, this.#writes);
    for (const node of this.#missing) this.#io.send(node, payload);
    this.#deadlineMs = this.#io.nowMs + this.#settings.resendMs;
  }
}
