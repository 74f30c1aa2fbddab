/** Counts a cluster's elections from its logs. */
import type { LinkedCluster } from '../links/cluster.js';

/** The new views or terms that had a leader. The first view of each configuration is no election. */
export const electionsIn = ({ nodes, options }: LinkedCluster): number => {
  const views = new Set<string>();
  const configurations = new Set<string>();
  for (const [i, { programs }] of nodes.entries())
    for (const { stderr } of programs) {
      // A restored cluster starts its views again.
      const name = /"event":"ready".*"cluster":"(\w+)"/.exec(stderr)?.[1];
      if (name === undefined) continue;
      const group = `${name} ${options.groups?.[i]}`;
      for (const [, view = ''] of stderr.matchAll(/"event":"leader","leader".*"view":"?([^"}]*)/g)) {
        views.add(`${group} ${view}`);
        const configuration = Number(/^(\d+)\.\d+\.\d+$/.exec(view)?.[1]);
        if (configuration > 1) configurations.add(`${group} ${configuration}`);
      }
    }
  return views.size - configurations.size;
};

/** These steps start a cluster, or may stop its leader. */
const electingSteps = [
  'fill',
  'roll back',
  'upgrade',
  'kill the leader',
  'unplug the leader',
  'kill the sender',
  'restore',
];

/** The drill's failure if a step had elections although its leader kept running; otherwise nothing. */
export const needlessElections = (step: string, elections: number): readonly string[] =>
  elections > 0 && !electingSteps.includes(step)
    ? [`the step "${step}" had an election although the leader kept running; on a busy machine, pass --allow-elections`]
    : [];
