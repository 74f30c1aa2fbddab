/** What simulated runs have shown about the link of a system's monitor, and the warnings that follow. */

/** The result of one run, or the sum of several. */
export interface MonitorCoverage {
  /** The modules that the nodes ran. There are none if the system declares a monitor that does not run. */
  readonly modules: readonly string[];
  /** For each sending action, described with its module and channel: how often the nodes took it. */
  readonly sent: Readonly<Record<string, number>>;
  /** How often a further monitor adopted a node's state. */
  readonly adoptions: number;
  readonly warnings: readonly string[];
  /** Present if the declared monitor did not run: why the result is inconclusive. */
  readonly idle?: string | undefined;
}

/** The coverage of a run in which the declared monitor did not run. */
export const withoutMonitor = (why: string): MonitorCoverage => ({
  modules: [],
  sent: {},
  adoptions: 0,
  warnings: [],
  idle: `the system declares a monitor, but no node runs it: ${why}. Correct the link, or set the part "monitor" to undefined`,
});

/** Adds up two results. */
export const addedCoverage = (
  a: MonitorCoverage | undefined,
  b: MonitorCoverage | undefined,
): MonitorCoverage | undefined => {
  if (a === undefined || b === undefined) return a ?? b;
  const sums = Object.entries(b.sent).map(([action, count]) => [action, count + (a.sent[action] ?? 0)]);
  return {
    modules: [...new Set([...a.modules, ...b.modules])],
    sent: { ...a.sent, ...Object.fromEntries(sums) },
    adoptions: a.adoptions + b.adoptions,
    warnings: [...new Set([...a.warnings, ...b.warnings])],
    idle: a.idle ?? b.idle,
  };
};

/** The reasons why the monitor may check less than its author expects. */
export const monitorWarnings = (coverage: MonitorCoverage | undefined): readonly string[] => [
  ...(coverage?.warnings ?? []),
  ...Object.entries(coverage?.sent ?? {})
    .filter(([, count]) => count === 0)
    .map(([action]) => `no node took ${action}: check that the link's "packet" translates it, or run longer`),
];
