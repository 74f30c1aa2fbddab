/**
 * The queue of a lock or an election: the keys under `NAME/`, in the order of their creation. The first one owns it.
 * etcd's client libraries use the same keys, so their locks and the gateway's exclude each other.
 */
import { codes, EtcdError, errors, overLimit } from '../api/errors.js';
import type { KeyRange, KeyValue } from '../api/messages.js';
import type { Gateway } from '../gateway/gateway.js';
import type { Done } from '../gateway/replica.js';
import { type Cursor, watchesMax } from '../gateway/watch-hub.js';
import { completeRevisionIn, isDeletingIn } from '../store/deletions.js';
import { endOf, liveIn } from '../store/history.js';
import { type EtcdState, pastPrefix, position } from '../store/state.js';
import { Budget, type Work } from '../store/work.js';
import type { LongCall } from './long-call.js';

/** The pause before a read or write is repeated while the cluster is unavailable. */
export const retryMs = 500;

/** Whether the same request may succeed later. */
export const isTransient = (error: unknown): boolean =>
  error === errors.tooManyRequests || (error instanceof EtcdError && error.code === codes.unavailable);

/** A key in a queue. The same key is another entry once it has been deleted and created again. */
export type Entry = Pick<KeyValue, 'key' | 'createRevision'>;

/** A queue at one revision. It refers to no state, because a waiting call would keep that in memory. */
interface View {
  readonly revision: number;
  readonly first: KeyValue | undefined;
  readonly hasOwn: boolean;
  /** The entry before the caller's own. */
  readonly ahead: Entry | undefined;
}

const has = ({ live }: EtcdState, { key, createRevision }: Entry): boolean =>
  live.get(key)?.createRevision === createRevision;

const only = ({ key }: Entry): KeyRange => ({ key, rangeEnd: '' });

function* scan(state: EtcdState, range: KeyRange, own: Entry | undefined, done: Done<View>): Work<void> {
  const budget = new Budget();
  let first: KeyValue | undefined;
  let ahead: Entry | undefined;
  for (const kv of liveIn(state, range)) {
    const { key, createRevision } = kv;
    if (createRevision < (first?.createRevision ?? Infinity)) first = kv;
    if (createRevision < (own?.createRevision ?? 0) && createRevision > (ahead?.createRevision ?? 0))
      ahead = { key, createRevision };
    if (budget.visit()) yield;
  }
  done({ revision: state.revision, first, ahead, hasOwn: own !== undefined && has(state, own) });
}

/** The version of a key after this one, or else its current version. */
const successorOf = ({ past, live }: EtcdState, { key, modRevision }: KeyValue): KeyValue | undefined => {
  for (const [, kv] of past.entriesFrom(pastPrefix(key) + position(modRevision + 1))) {
    if (kv.key !== key) break;
    if (kv.modRevision > modRevision) return kv;
  }
  return live.get(key);
};

/** Reads one queue for one call. */
export class Queue {
  readonly range: KeyRange;
  readonly #gateway: Gateway;
  readonly #call: LongCall;

  constructor(gateway: Gateway, call: LongCall, name: string) {
    this.range = { key: `${name}/`, rangeEnd: `${name}0` };
    this.#gateway = gateway;
    this.#call = call;
  }

  /** A linearizable read. */
  async view(own?: Entry): Promise<View> {
    const { replica } = this.#gateway;
    const isSettled = (state: EtcdState): boolean => !isDeletingIn(state, this.range);
    await this.#call.wait<EtcdState>((done) => replica.linearizable(done));
    const state = await this.#call.wait<EtcdState>((done) => replica.when(isSettled, done));
    return this.#call.wait((done) => this.#gateway.scheduler.add(scan(state, this.range, own, done)));
  }

  /** Resolves to a revision at which `own` is first, or to `undefined` if it is deleted before. */
  async turnOf(own: Entry): Promise<number | undefined> {
    for (;;) {
      const { revision, hasOwn, ahead } = await this.#viewPatiently(own);
      if (!hasOwn) return undefined;
      if (ahead === undefined) return revision;
      // Each caller watches only its predecessor, so that a release wakes one of them.
      await this.#until([only(own), only(ahead)], (state) => !has(state, own) || !has(state, ahead));
    }
  }

  /** The owner's next value after `seen`, or else the next owner. */
  async nextOwner(seen: KeyValue | undefined): Promise<{ readonly revision: number; readonly kv: KeyValue }> {
    if (seen !== undefined) {
      await this.#until([only(seen)], ({ live }) => live.get(seen.key)?.modRevision !== seen.modRevision);
      const kv = successorOf(this.#gateway.replica.state, seen);
      if (kv?.createRevision === seen.createRevision) return { revision: kv.modRevision, kv };
    }
    for (;;) {
      const { revision, first } = await this.#viewPatiently();
      if (first !== undefined) return { revision, kv: first };
      await this.#until([this.range], (state) => !liveIn(state, this.range).next().done);
    }
  }

  /** A caller keeps its place through a failover. */
  async #viewPatiently(own?: Entry): Promise<View> {
    for (; ; await this.#call.sleep(retryMs)) {
      try {
        return await this.view(own);
      } catch (error) {
        if (!isTransient(error)) throw error;
      }
    }
  }

  /** Waits for a condition that only a change in `ranges` can make true. */
  async #until(ranges: readonly KeyRange[], holds: (state: EtcdState) => boolean): Promise<void> {
    const { hub, replica } = this.#gateway;
    while (!holds(replica.state)) {
      const last = replica.state.revision;
      let cursors: readonly Cursor[] = [];
      try {
        await this.#call.wait<void>((wake) => {
          cursors = ranges.map((range) => ({ key: range.key, end: endOf(range), next: last + 1, last, wake }));
          if (!cursors.every((cursor) => hub.add(cursor)))
            throw overLimit(`this node has reached its limit of ${watchesMax} watches`);
          // A large delete has taken its revision already, so the removal of its keys marks no cursor.
          for (const cursor of cursors) if (completeRevisionIn(replica.state, cursor) < last) hub.hold(cursor);
        });
      } finally {
        for (const cursor of cursors) hub.remove(cursor);
      }
    }
  }
}
