/**
 * One call from the event loop for many sockets that are ready: such a call costs as much as receiving a datagram does.
 * They stand in an `epoll` of their own, which the event loop watches.
 */

/** `status` is not 0 where a descriptor has an error to tell: then it is no longer watched. */
export type Ready = (status: number) => void;

/** Calls back while a descriptor can be read, or written. */
export interface Poll {
  start(events: { readonly readable: boolean; readonly writable: boolean }, callback: Ready): void;
  close(): void;
}

/** Each system call answers -1 where it failed. */
export interface PollCalls {
  create(flags: number): number;
  control(epoll: number, operation: number, fd: number, event: Int32Array): number;
  wait(epoll: number, events: Int32Array, count: number, timeoutMs: number): number;
  close(fd: number): number;
  /** The event loop's own. */
  poll(fd: number, callback: Ready): Poll;
}

/** So many descriptors the event loop watches itself: a node has few, and would only pay a system call more. */
export const aloneMax = 4;

const eventsMax = 256;

/** `epoll_event` in words of 32 bits: it is packed on x64. */
const [eventWords, dataAt] = process.arch === 'x64' ? [3, 1] : [4, 2];

const closeOnExec = 0o2000000;
const [add, remove, modify] = [1, 2, 3];
const [mayRead, mayWrite] = [1, 4];

const eventOf = (fd: number, wanted: number): Int32Array => {
  const event = new Int32Array(eventWords);
  event[0] = wanted;
  event[dataAt] = fd;
  return event;
};

/** The descriptors of a process. */
export class SharedPoll {
  readonly #calls: PollCalls;
  readonly #events = new Int32Array(eventsMax * eventWords);
  readonly #callbacks = new Map<number, Ready>();
  #alone = 0;
  /** While it holds some: else it would keep the process from ending. */
  #epoll: { readonly fd: number; readonly poll: Poll } | undefined;

  constructor(calls: PollCalls) {
    this.#calls = calls;
  }

  /** Calls back while `fd` can be read, or has an error to tell. The result is closed once, before `fd` is. */
  poll(fd: number, callback: Ready): Poll {
    return (this.#alone < aloneMax ? undefined : this.#shared(fd, callback)) ?? this.#byItself(fd, callback);
  }

  #byItself(fd: number, callback: Ready): Poll {
    const poll = this.#calls.poll(fd, callback);
    this.#alone++;
    return {
      start: (events, ready) => poll.start(events, ready),
      close: () => {
        this.#alone--;
        poll.close();
      },
    };
  }

  /** `undefined` where the system has no room for it. */
  #shared(fd: number, callback: Ready): Poll | undefined {
    const calls = this.#calls;
    const epoll = this.#epoll?.fd ?? calls.create(closeOnExec);
    if (epoll < 0) return undefined;
    this.#epoll ??= { fd: epoll, poll: calls.poll(epoll, () => this.#tell(epoll)) };
    if (calls.control(epoll, add, fd, eventOf(fd, mayRead)) < 0) {
      this.#forget(fd);
      return undefined;
    }
    this.#callbacks.set(fd, callback);
    return {
      start: ({ readable, writable }, ready) => {
        this.#callbacks.set(fd, ready);
        calls.control(epoll, modify, fd, eventOf(fd, (readable ? mayRead : 0) | (writable ? mayWrite : 0)));
      },
      close: () => {
        calls.control(epoll, remove, fd, eventOf(fd, 0));
        this.#forget(fd);
      },
    };
  }

  #forget(fd: number): void {
    this.#callbacks.delete(fd);
    if (this.#callbacks.size > 0 || this.#epoll === undefined) return;
    this.#epoll.poll.close();
    this.#calls.close(this.#epoll.fd);
    this.#epoll = undefined;
  }

  #tell(epoll: number): void {
    const count = this.#calls.wait(epoll, this.#events, eventsMax, 0);
    // One may close another.
    for (let i = 0; i < count; i++) this.#callbacks.get(this.#events[i * eventWords + dataAt] as number)?.(0);
  }
}
