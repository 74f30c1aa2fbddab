/** A system's exceptions to the checks that apply to every system by default. */

/** Reasons by the name of a protocol action. */
type Reasons = Readonly<Record<string, string>>;

/** Each exception is a sentence that says why the check does not apply. */
export interface CheckExceptions {
  /** The actions that may discard a packet which another action could handle. */
  readonly discards?: Reasons;
  /** The timer actions that a host may put off until a packet arrives. */
  readonly lazyTimers?: Reasons;
  /** Turns off the default differential tests. */
  readonly differentialTests?: string;
}

/** The exceptions of an inner system, and the names of its actions in the system around it. */
type Inherited = readonly [exceptions: CheckExceptions | undefined, outerName: (action: string) => string];

/** The exceptions that a wrapper takes over from its inner systems. */
export const inheritedExceptions = (...inner: readonly Inherited[]): CheckExceptions => {
  const renamed = (check: 'discards' | 'lazyTimers'): Reasons =>
    Object.fromEntries(
      inner.flatMap(([exceptions, outerName]) =>
        Object.entries(exceptions?.[check] ?? {}).map(([action, reason]) => [outerName(action), reason]),
      ),
    );
  const [differentialTests] = inner.flatMap(([exceptions]) => exceptions?.differentialTests ?? []);
  return {
    discards: renamed('discards'),
    lazyTimers: renamed('lazyTimers'),
    ...(differentialTests !== undefined && { differentialTests }),
  };
};

/** What is wrong with the exceptions of a protocol with these `actions`, and how to fix it; `undefined` if nothing. */
export const exceptionsMistake = (exceptions: CheckExceptions, actions: readonly string[]): string | undefined => {
  const { discards = {}, lazyTimers = {}, differentialTests, ...others } = exceptions;
  const [other] = Object.keys(others);
  if (other !== undefined) return `there is no check "${other}": choose from discards, lazyTimers, differentialTests`;
  const reasons = [...Object.entries(discards), ...Object.entries(lazyTimers)];
  const [unknown] = reasons.find(([action]) => !actions.includes(action)) ?? [];
  if (unknown !== undefined) return `there is no action "${unknown}": choose from ${actions.join(', ')}`;
  if (differentialTests !== undefined) reasons.push(['differentialTests', differentialTests]);
  const [bare] = reasons.find(([, reason]) => typeof reason !== 'string' || reason.trim() === '') ?? [];
  return bare && `"${bare}" has no reason: give a sentence that says why the check does not apply`;
};
