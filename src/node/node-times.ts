/** How long a node's work takes, for metrics and reports. */
import { systemDisk } from '../host/disk.js';
import { Durations } from '../host/durations.js';
import type { Host } from '../host/host.js';

/** The durations of each phase of a step. */
export interface NodeTimes {
  /** A step of the host, or of the protocol if it runs instead. */
  readonly step: Durations;
  /** Whether such a step is in progress. */
  readonly host?: { isRunning: boolean };
  /** The judgement of a step. */
  readonly judge: Durations;
  /** The time that the node's thread has spent in limited calls of a user's code, and in long work for them. */
  readonly calls?: { sumMs: number };
  /** A disk sync. */
  readonly sync: Durations;
  /** One counter that other threads can read. It is odd while a write or a sync blocks the node's thread. */
  readonly diskCalls?: Int32Array;
}

/** Empty measurements. */
export const newNodeTimes = (): Required<NodeTimes> => ({
  step: new Durations(),
  host: { isRunning: false },
  judge: new Durations(),
  calls: { sumMs: 0 },
  sync: new Durations(),
  diskCalls: new Int32Array(new SharedArrayBuffer(4)),
});

/** `host`, each of whose steps adds to `times`. */
export const timedHost = <M, W>(
  host: Host<M, W>,
  { step, host: state = { isRunning: false } }: NodeTimes,
): Host<M, W> => ({
  next: (io) => {
    const sinceMs = performance.now();
    state.isRunning = true;
    try {
      host.next(io);
    } finally {
      state.isRunning = false;
    }
    step.add(performance.now() - sinceMs);
  },
  wakeAtMs: () => host.wakeAtMs(),
});

/** `work`, each call of which adds to `times`. */
export const timed =
  <A, B>(work: (a: A) => B, times: Durations) =>
  (a: A): B => {
    const sinceMs = performance.now();
    const done = work(a);
    times.add(performance.now() - sinceMs);
    return done;
  };

/** `call`, which adds one to `counter` before and after it runs. */
const counted =
  <A extends readonly unknown[], B>(call: (...args: A) => B, counter: Int32Array) =>
  (...args: A): B => {
    Atomics.add(counter, 0, 1);
    try {
      return call(...args);
    } finally {
      Atomics.add(counter, 0, 1);
    }
  };

/** The real disk, which updates `sync` and `diskCalls`. */
export const timedDisk = ({
  sync: times,
  calls = { sumMs: 0 },
  diskCalls = new Int32Array(1),
}: NodeTimes): typeof systemDisk => ({
  ...systemDisk,
  open: counted(systemDisk.open, diskCalls),
  write: counted(systemDisk.write, diskCalls),
  preallocate: counted(systemDisk.preallocate, diskCalls),
  rename: counted(systemDisk.rename, diskCalls),
  remove: counted(systemDisk.remove, diskCalls),
  syncFolder: counted(systemDisk.syncFolder, diskCalls),
  sync: counted(timed(systemDisk.sync, times), diskCalls),
  syncLater: (file, done) => {
    // A long call of a user's code delays the callback, which is not the disk's time.
    const sinceMs = performance.now() - calls.sumMs;
    systemDisk.syncLater(file, (error) => {
      times.add(Math.max(0, performance.now() - calls.sumMs - sinceMs));
      done(error);
    });
  },
});
