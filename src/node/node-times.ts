/** How long a node's work takes, for metrics and reports. */
import { systemDisk } from '../host/disk.js';
import { Durations } from '../host/durations.js';
import type { Host } from '../host/host.js';

/** The durations of each phase of a step. */
export interface NodeTimes {
  /** A step of the host, or of the protocol if it runs instead. */
  readonly step: Durations;
  /** The judgement of a step. */
  readonly judge: Durations;
  /** A disk sync. */
  readonly sync: Durations;
}

/** Empty measurements. */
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

/** The real disk, with the duration of each sync added to `times`. */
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
