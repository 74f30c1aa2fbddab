/**
 * Looks into calls that block the main thread, and terminates them on request. The timeout of `node:vm` could do less,
 * and starts a thread for each call, which costs 170 µs. Here a fast call costs two writes to shared memory.
 */
import { Buffer } from 'node:buffer';
import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { runInThisContext } from 'node:vm';
import { isMainThread, Worker } from 'node:worker_threads';
import { CallBoard, type PostedCall } from './call-board.js';
import { beatMs, type Decision, type WatchdogHooks, type WatchdogSettings } from './settings.js';

/**
 * The owner of a running call. Its methods run in the middle of that call, like a signal handler, so `inspect` must use
 * nothing whose scratch space the call may be using: no `TextEncoder`, no msgpackr, and no regular expression.
 */
export interface Watched {
  /** Called about every 20 ms. After `terminate`, the call must not leave its `terminable`. */
  inspect(): Decision;
  /** Ends the process. */
  end(): void;
  /** The process is about to end, and the call is not the reason. */
  abandon(): void;
}

const sleeper = new Int32Array(new SharedArrayBuffer(4));

const sleepMs = 10;

/** Blocks until a termination arrives. It returns only after `msMax`. */
export const awaitTermination = (msMax = Infinity): void => {
  for (let ms = 0; ms < msMax; ms += sleepMs) Atomics.wait(sleeper, 0, 0, sleepMs);
};

/** An exit during an interrupt makes Node print "Waiting for the debugger to disconnect...", which is no log event. */
const endQuietly = (end: () => void): void => {
  process.once('exit', () => {
    closeSync(2);
    // This takes the same descriptor. If it stayed closed, koffi would deadlock while the process exits.
    openSync(devNull, 'w');
  });
  end();
};

/** The interrupted call may have written to Node's pool of buffers, and not yet have reserved that space. */
const withoutBufferPool = <A>(work: () => A): A => {
  const { poolSize } = Buffer;
  Buffer.poolSize = 0;
  try {
    return work();
  } finally {
    Buffer.poolSize = poolSize;
  }
};

/** The inspector reaches only the main thread, and the permission model forbids it. */
export const canWatch = (): boolean =>
  isMainThread && process.features.inspector && !Reflect.has(process, 'permission');

export class Watchdog {
  readonly #running = new Int32Array(new SharedArrayBuffer(8));
  readonly #board = new CallBoard();
  readonly #session = new (process.getBuiltinModule('node:inspector').Session)();
  readonly #call: { readonly expression: string };
  readonly #worker: Worker;
  #calls = 0;
  #watched: Watched | undefined;
  #loopWatcher: Watched | undefined;
  #work: (() => void) | undefined;

  /** `onSigtermIgnored` must end the process. It is called if the event loop stays blocked after SIGTERM. */
  constructor(onSigtermIgnored?: () => void) {
    // A declared variable is no property of the global object, whose properties the checks of users' code replace.
    const hooksName = `ironkeelWatchdog${Math.random().toString(36).slice(2)}`;
    const hooks: WatchdogHooks & { work(): void } = {
      inspect: () => withoutBufferPool(() => (this.#watched ?? this.#loopWatcher)?.inspect() ?? 'continue'),
      end: () => endQuietly(() => (this.#watched ?? this.#loopWatcher)?.end()),
      endAfterSigterm: () => {
        this.#watched?.abandon();
        endQuietly(() => onSigtermIgnored?.());
      },
      work: () => this.#work?.(),
    };
    Object.assign(runInThisContext(`const ${hooksName} = {}; ${hooksName}`), hooks);
    this.#call = { expression: `${hooksName}.work()` };
    this.#session.connect();
    const watchesSigterm = onSigtermIgnored !== undefined;
    const workerData: WatchdogSettings = {
      running: this.#running,
      board: this.#board.memory,
      hooksName,
      watchesSigterm,
    };
    const execArgv = watchesSigterm ? ['--expose-internals', '--no-warnings'] : [];
    this.#worker = new Worker(new URL('./worker.js', import.meta.url), { workerData, execArgv, env: {} });
    this.#worker.on('message', () => this.#worker.postMessage('yes'));
    this.#worker.on('error', (error) => process.emitWarning(`the watchdog of users' code has failed: ${error}`));
    this.#worker.unref();
  }

  /** Announces the start of a call, or with `undefined` its end. */
  watch(watched: Watched | undefined, posted?: PostedCall): void {
    this.#board.post(posted);
    this.#watched = watched;
    this.#calls = (this.#calls % 2 ** 30) + 1;
    this.#running[0] = watched === undefined ? 0 : this.#calls;
  }

  /**
   * Has `watcher` inspect whatever blocks the event loop between calls. `onBeat` is called while that loop runs.
   * Returns the function that stops this.
   */
  watchLoop(watcher: Watched, onBeat: () => void): () => void {
    this.#loopWatcher = watcher;
    const beat = (): void => {
      this.#running[1] = ((this.#running[1] as number) % 2 ** 30) + 1;
      onBeat();
    };
    beat();
    const timer = setInterval(beat, beatMs).unref();
    return () => {
      clearInterval(timer);
      this.#running[1] = 0;
      if (this.#loopWatcher === watcher) this.#loopWatcher = undefined;
    };
  }

  /**
   * Calls `work`, which must not throw. If it is terminated, this returns without having run its `finally` blocks. No
   * JavaScript can catch a termination, but an evaluation by the inspector does.
   */
  terminable(work: () => void): void {
    this.#work = work;
    this.#session.post('Runtime.evaluate', this.#call);
    this.#work = undefined;
  }

  close(): void {
    this.#session.disconnect();
    void this.#worker.terminate();
  }
}

let shared: { readonly watchdog: Watchdog; users: number } | undefined;
let onSigtermIgnored: (() => void) | undefined;

/** For a program that owns its process. It takes effect once the watchdog starts. `end` must end the process. */
export const endHangsOnSigterm = (end: () => void): void => {
  onSigtermIgnored = end;
};

/** The watchdog of this process, and the function to call once when it is no longer needed. */
export const useWatchdog = (): readonly [Watchdog, () => void] => {
  shared ??= { watchdog: new Watchdog(onSigtermIgnored), users: 0 };
  const used = shared;
  used.users++;
  const release = (): void => {
    if (--used.users > 0) return;
    used.watchdog.close();
    shared = undefined;
  };
  return [used.watchdog, release];
};
