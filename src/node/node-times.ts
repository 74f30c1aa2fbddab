/** How long a node's work takes, for metrics and reports. */
import { systemDisk } from '../host/disk.js';
import { Durations } from '../host/durations.js';
import type { Host } from '../host/host.js';

/** The parts of a step, each time that it was done. */
export interface NodeTimes {
  /** A step of the host, or of the protocol where that acts. */
  readonly step: Durations;
  /** The judgement of a step. */
  readonly judge: Durations;
  /** A write that was brought to the disk. */
  readonly sync: Durations;
}

/** Nothing yet. */
export const newNodeTimes = (): NodeTimes => ({ step: new Durations(), judge: new Durations(), sync: new Durations() });

/** `host`, each of whose steps adds to `times`. */
export const timedHost = <M, W>(host: Host<M, W>, times: Durations): Host<M, W> => ({
  next: (io) => {
    const sinceMs = performance.now();
    host.next(io);
    times.add(performance.now() - sinceMs);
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

/** The disk of this machine; how long it takes to bring something there adds to `times`. */
export const timedDisk = (times: Durations): typeof systemDisk => ({
  ...systemDisk,
  sync: timed(systemDisk.sync, times),
  syncLater: (file, done) => {
    const sinceMs = performance.now();
    systemDisk.syncLater(file, (error) => {
      times.add(performance.now() - sinceMs);
      done(error);
    });
  },
});
