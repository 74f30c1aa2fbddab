/** The store behind a port's connections. It is absent at startup, and may then take time to become ready. */
import type { StartupHold } from '../network/ports/startup-hold.js';
import { E } from '../spec/prelude.js';
import { KeyQueue } from './key-queues.js';
import type { RespStore, StoreSession } from './store.js';

const unreachable = 'the node is cut off from its quorum or its leader; use another node';

/** The guarantees of Redis that an operator has given up. */
export interface Relaxations {
  /** A sharded store executes MGET, MSET, DEL and the like key by key. */
  readonly splits?: boolean | undefined;
  /** WATCH compares values on a store without key versions. */
  readonly watchesValues?: boolean | undefined;
}

/** The store of a port, once it has one. */
export class Backing {
  relaxations: Relaxations = {};
  hold: StartupHold | undefined;
  #store: E.Either<string, RespStore> = E.left('the node is starting');
  #stopping: string | undefined;
  /** While it is set, commands are refused. Each would otherwise wait for its timeout, and have an unknown outcome. */
  isUnreachable = false;
  /** The reason to refuse commands while the node starts. It is removed once the node has started. */
  whyStarting: (() => string | undefined) | undefined;
  /** Shared by the `KeyQueue` of every connection. */
  readonly lastTurns = new Map<string, Promise<boolean>>();
  /** The same for their `holds`. */
  readonly lastHolds = new Map<string, Promise<boolean>>();

  /** Sets the reason why there is no store yet. Has no effect once there is one. */
  loading(sentence: string): void {
    if (E.isLeft(this.#store)) this.#store = E.left(sentence);
  }

  /** From now on commands go to `store`, as soon as it is ready. */
  serve(store: RespStore): void {
    this.#store = E.right(store);
  }

  /** Refuses further commands with the reason `sentence`. Commands in flight are still answered. */
  stop(sentence: string): void {
    this.#stopping = sentence;
  }

  /** The store if it accepts commands now, or `Left` with the reason. */
  ready(): E.Either<string, RespStore> {
    if (this.#stopping !== undefined) return E.left(this.#stopping);
    if (E.isLeft(this.#store)) return this.#store;
    const why = this.#store.right.loading?.() ?? this.whyStarting?.() ?? (this.isUnreachable ? unreachable : undefined);
    return why === undefined ? this.#store : E.left(why);
  }

  /** The store's limit on values; unlimited while there is no store. */
  get valueBytesMax(): number {
    return E.isLeft(this.#store) ? Number.POSITIVE_INFINITY : this.#store.right.valueBytesMax;
  }
}

/** The memory that a command of several steps holds, such as the values that it has read so far. */
export class ReadBytes {
  readonly #onChange: () => void;
  #bytes = 0;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Counts bytes against the gateway's limit until the command is answered. That may close the connection. */
  add(bytes: number): void {
    this.#bytes += bytes;
    this.#onChange();
  }

  /** Notes that the command has dropped everything that it read. */
  clear(): void {
    this.#bytes = 0;
  }
}

/** A store that is ready, and one connection's means of using it. */
export interface StoreAt {
  readonly store: RespStore;
  readonly session: StoreSession;
  readonly reads: ReadBytes;
  readonly queue: KeyQueue;
  /** The turns of reads that keep conflicting. Plain writes wait for these, but not for those of `queue`. */
  readonly holds: KeyQueue;
  readonly relaxations: Relaxations;
}

/** One connection's access to the store. Its session begins with the first command that needs the store. */
export class StoreAccess {
  readonly #backing: Backing;
  readonly #onHeldBytes: () => void;
  readonly reads: ReadBytes;
  #sessionBytes = 0;
  #at: E.Either<string, StoreAt> | undefined;

  /** `onHeldBytes` is called when `heldBytes` changes. */
  constructor(backing: Backing, onHeldBytes: () => void) {
    this.#backing = backing;
    this.#onHeldBytes = onHeldBytes;
    this.reads = new ReadBytes(onHeldBytes);
  }

  /** The memory of what unanswered commands have read. */
  get heldBytes(): number {
    return this.reads.bytes + this.#sessionBytes;
  }

  /** The store and the session. `Left`: why commands cannot be executed now, in one sentence. */
  ready(): E.Either<string, StoreAt> {
    const store = this.#backing.ready();
    if (E.isLeft(store)) return store;
    this.#at ??= E.right({
      store: store.right,
      session: store.right.session((bytes) => {
        this.#sessionBytes = bytes;
        this.#onHeldBytes();
      }),
      reads: this.reads,
      queue: new KeyQueue(this.#backing.lastTurns),
      holds: new KeyQueue(this.#backing.lastHolds),
      relaxations: this.#backing.relaxations,
    });
    return this.#at;
  }

  /** Ends the session. Its requests never settle then, so its turn on contended keys has to end here. */
  close(): void {
    if (this.#at === undefined || E.isLeft(this.#at)) return;
    this.#at.right.queue.leave();
    this.#at.right.holds.leave();
    this.#at.right.session.close();
  }
}
