/** A system's exceptions to the checks that apply to every system by default. */

/** Reasons by the name of a protocol action, or by a path in its state. */
type Reasons = Readonly<Record<string, string>>;

/** Each exception is a sentence that says why the check does not apply. */
export interface CheckExceptions {
  /** The actions that may discard a packet which another action could handle. */
  readonly discards?: Reasons;
  /** The timer actions that a host may put off until a packet arrives. */
  readonly lazyTimers?: Reasons;
  /** The parts of the protocol's state that the judge does not compare, by a path such as `peers.*.history`. */
  readonly uncompared?: Reasons;
  /** Turns off the default differential tests. */
  readonly differentialTests?: string;
  /** Allows a node to accept a request and never finish it, as long as the client is served by another node. */
  readonly abandonedRequests?: string;
  /** Makes the default clients write only the values of the example requests. */
  readonly uniqueValues?: string;
  /** Keeps the simulator from replacing correct host code by the protocol, as its understudy. */
  readonly understudy?: string;
  /** The same in simulated runs only. The episode search still runs the protocol without its host code. */
  readonly hostFailures?: string;
}

/** The exceptions that have a single reason. */
const wholeChecks = ['differentialTests', 'abandonedRequests', 'uniqueValues', 'understudy', 'hostFailures'];

/** The exceptions of an inner system, with its actions' names and its state's path in the system around it. */
type Inherited = readonly [
  exceptions: CheckExceptions | undefined,
  outerName: (action: string) => string,
  path: string,
];

/** The exceptions that a wrapper takes over from its inner systems. */
export const inheritedExceptions = (...inner: readonly Inherited[]): CheckExceptions => {
  const renamed = (check: 'discards' | 'lazyTimers' | 'uncompared'): Reasons =>
    Object.fromEntries(
      inner.flatMap(([exceptions, outerName, path]) =>
        Object.entries(exceptions?.[check] ?? {}).map(([key, reason]) => [
          check === 'uncompared' ? `${path}.${key}` : outerName(key),
          reason,
        ]),
      ),
    );
  const [differentialTests] = inner.flatMap(([exceptions]) => exceptions?.differentialTests ?? []);
  const [abandonedRequests] = inner.flatMap(([exceptions]) => exceptions?.abandonedRequests ?? []);
  const [understudy] = inner.flatMap(([exceptions]) => exceptions?.understudy ?? []);
  const [hostFailures] = inner.flatMap(([exceptions]) => exceptions?.hostFailures ?? []);
  return {
    discards: renamed('discards'),
    lazyTimers: renamed('lazyTimers'),
    uncompared: renamed('uncompared'),
    ...(differentialTests !== undefined && { differentialTests }),
    ...(abandonedRequests !== undefined && { abandonedRequests }),
    ...(understudy !== undefined && { understudy }),
    ...(hostFailures !== undefined && { hostFailures }),
  };
};

/** Validates `exceptions` against the protocol's `actions`. Returns an error message, or `undefined` if valid. */
export const exceptionsMistake = (exceptions: CheckExceptions, actions: readonly string[]): string | undefined => {
  const { discards = {}, lazyTimers = {}, uncompared = {}, ...others } = exceptions;
  const other = Object.keys(others).find((check) => !wholeChecks.includes(check));
  if (other !== undefined)
    return `there is no check "${other}": choose from discards, lazyTimers, uncompared, ${wholeChecks.join(', ')}`;
  const reasons = [...Object.entries(discards), ...Object.entries(lazyTimers)];
  const [unknown] = reasons.find(([action]) => !actions.includes(action)) ?? [];
  if (unknown !== undefined) return `there is no action "${unknown}": choose from ${actions.join(', ')}`;
  reasons.push(...Object.entries(uncompared));
  reasons.push(...Object.entries(others).filter(([, reason]) => reason !== undefined));
  const [bare] = reasons.find(([, reason]) => typeof reason !== 'string' || reason.trim() === '') ?? [];
  return bare && `"${bare}" has no reason: give a sentence that says why the check does not apply`;
};
