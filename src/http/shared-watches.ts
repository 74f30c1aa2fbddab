/** Lets all streams that watch the same operation share one watch at the leader, and one read for each change. */
import type { ServiceLink } from '../services/link.js';
import { replyDigest } from '../services/watch/messages.js';
import { problemOfFailure, textIn } from './calls.js';
import { overloaded, type Problem } from './problems.js';

/** One stream's interest in an operation. `A` is a reply as the streams use it. */
export interface Watcher<A> {
  /** Gets a value that is no older than the watcher, and then each that differs from the one before. */
  onValue(value: A): void;
  /** The watcher got no first value. It must still be removed. */
  onFailure(problem: Problem): void;
}

const leaderFull = overloaded('the leader has reached its limit of watches');

/**
 * A newcomer must not get the last value, which may be older than a write that its client has seen. So the watch
 * starts again, with a new first read. Those who arrive during that read share the next one.
 */
class SharedWatch<A> {
  readonly #link: ServiceLink;
  readonly #operation: Uint8Array;
  readonly #convert: (reply: string) => A;
  readonly #served = new Set<Watcher<A>>();
  /** Those who came before the current watch began, and those who came since. */
  #reading = new Set<Watcher<A>>();
  #waiting = new Set<Watcher<A>>();
  #isStarting = false;
  #digest: number | undefined;
  #cancel: (() => void) | undefined;

  constructor(link: ServiceLink, operation: Uint8Array, convert: (reply: string) => A) {
    this.#link = link;
    this.#operation = operation;
    this.#convert = convert;
  }

  add(watcher: Watcher<A>): void {
    this.#waiting.add(watcher);
    this.#restart();
  }

  /** Returns whether that was the last watcher, which ends the watch. */
  remove(watcher: Watcher<A>): boolean {
    const groups = [this.#served, this.#reading, this.#waiting];
    for (const group of groups) group.delete(watcher);
    const isOver = groups.every(({ size }) => size === 0);
    if (isOver) this.#cancel?.();
    return isOver;
  }

  #restart(): void {
    if (this.#isStarting || this.#waiting.size === 0) return;
    this.#isStarting = true;
    this.#reading = this.#waiting;
    this.#waiting = new Set();
    const cancelPrevious = this.#cancel;
    const cancel = this.#link.watch({
      request: this.#operation,
      read: (done) =>
        this.#link.request(this.#operation, true, (reply) => {
          done(typeof reply === 'string' ? undefined : reply);
          if (typeof reply === 'string' && this.#cancel === cancel) this.#fail(this.#reading, problemOfFailure(reply));
        }),
      onReply: (reply) => this.#deliver(reply),
      onFull: () => this.#fail([...this.#reading, ...this.#served], leaderFull),
    });
    this.#cancel = cancel;
    cancelPrevious?.();
  }

  #deliver(reply: Uint8Array): void {
    const value = this.#convert(textIn(reply));
    const digest = replyDigest(reply);
    const isNew = digest !== this.#digest;
    const receivers = isNew ? [...this.#served, ...this.#reading] : [...this.#reading];
    this.#digest = digest;
    for (const watcher of this.#reading) this.#served.add(watcher);
    this.#reading.clear();
    this.#isStarting = false;
    for (const watcher of receivers) watcher.onValue(value);
    this.#restart();
  }

  #fail(watchers: Iterable<Watcher<A>>, problem: Problem): void {
    for (const watcher of [...watchers]) watcher.onFailure(problem);
    this.#isStarting = false;
    this.#restart();
  }
}

/** The watches of one kind of stream. */
export class SharedWatches<A> {
  readonly #link: ServiceLink;
  readonly #convert: (reply: string) => A;
  readonly #byOperation = new Map<string, SharedWatch<A>>();

  /** `convert` runs once for each reply, however many streams get it. */
  constructor(link: ServiceLink, convert: (reply: string) => A) {
    this.#link = link;
    this.#convert = convert;
  }

  /** Returns the function that removes the watcher. Call it once. */
  add(operation: Uint8Array, watcher: Watcher<A>): () => void {
    const key = Buffer.from(operation).toString('latin1');
    const watch = this.#byOperation.getOrInsertComputed(
      key,
      () => new SharedWatch(this.#link, operation, this.#convert),
    );
    watch.add(watcher);
    return () => void (watch.remove(watcher) && this.#byOperation.delete(key));
  }
}
