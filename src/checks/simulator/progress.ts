/**
 * Liveness of a simulated run: once the faults have healed, what must happen, and how soon. After the second phase of
 * TigerBeetle's simulator; the property is IronFleet's (SOSP 2015, section 5.1.4: a live quorum, bounded delays).
 */
import type { Check, Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';

/** The cluster at the moment of the heal, and from then on. */
export interface Healed<S> {
  /** Hosts that did not crash. */
  readonly running: readonly EndPoint[];
  /** The protocol state of a host, as it is when asked for. */
  readonly stateOf: (host: EndPoint) => S;
}

/** What a system demands after a heal. */
export interface Progress {
  /** Host steps of the whole cluster within which all of it must have happened. */
  readonly withinSteps: number;
  /** Simulated milliseconds within which all of it must have happened. */
  readonly withinMs: number;
  /** Whether all of it has happened; asked after every step, so cheap. */
  readonly reached: () => boolean;
  /** What has not happened yet, in words. */
  readonly waitingFor: () => readonly string[];
  /** What must also hold on the way, such as a bound on view changes; asked once, at the end. */
  readonly check?: () => Check;
  /** What is demanded next, once all this has happened: that things stay so for a while, say. */
  readonly afterwards?: () => Progress;
}

/** Room for what a clogged link or a pause held back, which comes at once after a heal. */
const backlog = { withinSteps: 3_000, withinMs: 5_000 };

/** Demands that each of `hosts` does something once, whenever that is, within so many steps and milliseconds. */
export const onceEach = (
  hosts: readonly EndPoint[],
  does: (host: EndPoint) => boolean,
  what: string,
  within: Pick<Progress, 'withinSteps' | 'withinMs'> = backlog,
): Progress => {
  const late = new Set(hosts);
  return {
    ...within,
    reached: () => {
      for (const host of late) if (does(host)) late.delete(host);
      return late.size === 0;
    },
    waitingFor: () => [...late].map((host) => `${host} to ${what}`),
  };
};

/** The violation of a run that missed its liveness goal. `nodeLines` follow it in the report. */
export const noProgress = (
  progress: Progress,
  steps: number,
  ms: number,
  nodeLines: readonly string[] = [],
): Violation => ({
  code: 'NO_PROGRESS',
  rule: 'the system makes progress after the faults heal',
  evidence: {
    waitingFor: progress.waitingFor(),
    steps,
    simulatedMs: Math.round(ms),
    withinSteps: progress.withinSteps,
    withinMs: progress.withinMs,
    picture: nodeLines,
  },
});

/** Demands `first` with all that follows it, and then `last`. */
export const followedBy = (first: Progress, last: () => Progress): Progress => {
  const { afterwards } = first;
  return { ...first, afterwards: afterwards === undefined ? last : () => followedBy(afterwards(), last) };
};
