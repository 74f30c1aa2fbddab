/**
 * Liveness of a simulated run: once the faults have healed, what must happen, and how soon. After the second phase of
 * TigerBeetle's simulator; the property is IronFleet's (SOSP 2015, section 5.1.4: a live quorum, bounded delays).
 */
import type { Check, Violation } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';

/** The cluster at the moment of the heal, and from then on. */
export interface Healed<S> {
  /** The hosts and libraries that have started serving and have not crashed. */
  readonly running: readonly EndPoint[];
  /** Returns a host's current protocol state. */
  readonly stateOf: (host: EndPoint) => S;
}

/** A liveness goal, which must be reached after the faults heal. */
export interface Progress {
  /** The deadline, in host steps of the whole cluster. */
  readonly withinSteps: number;
  /** The deadline, in simulated milliseconds. */
  readonly withinMs: number;
  /** Whether the goal is reached. It is called after every step, so keep it cheap. */
  readonly reached: () => boolean;
  /** Describes the unmet parts of the goal. */
  readonly waitingFor: () => readonly string[];
  /** The clients that wait for a reply. The report follows the request of the first. */
  readonly waitingClients?: (() => readonly EndPoint[]) | undefined;
  /** An additional condition, such as a bound on view changes. Called once, at the end. */
  readonly check?: () => Check;
  /** The next goal after this one is reached, for example that the cluster stays stable. */
  readonly afterwards?: () => Progress;
}

/** Allows for the backlog that clogged links and paused hosts release when the faults heal. */
const backlog = { withinSteps: 3_000, withinMs: 5_000 };

/** The goal that `does` is true at least once for each of `hosts`, before the deadline `within`. */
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

/** `progress` with the deadlines for disks that stay slow. */
export const onSlowDisks = (progress: Progress): Progress => ({
  ...progress,
  withinSteps: 10 * progress.withinSteps,
  withinMs: 10 * progress.withinMs,
});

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
    ...(progress.waitingClients && { waitingClients: progress.waitingClients() }),
    steps,
    simulatedMs: Math.round(ms),
    withinSteps: progress.withinSteps,
    withinMs: progress.withinMs,
    picture: nodeLines,
  },
});

/** Requires both progress conditions, within the sum of their limits. */
export const both = (one: Progress, other: Progress): Progress => ({
  withinSteps: one.withinSteps + other.withinSteps,
  withinMs: one.withinMs + other.withinMs,
  reached: () => one.reached() && other.reached(),
  waitingFor: () => [...one.waitingFor(), ...other.waitingFor()],
  waitingClients: one.waitingClients,
});

/** Appends the goal `last` to the chain of goals that starts with `first`. */
export const followedBy = (first: Progress, last: () => Progress): Progress => {
  const { afterwards } = first;
  return { ...first, afterwards: afterwards === undefined ? last : () => followedBy(afterwards(), last) };
};
