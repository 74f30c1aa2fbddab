/** The entry of a cluster's `problems` for an understudy. The dashboard's page imports this file too. */
import type { ClusterView } from './cluster-view.js';

/** The problem of a node on which the protocol runs as the understudy. */
export const understudyProblem = (id: string): string =>
  `on node ${id}, the protocol has taken over from faulty host code`;

/** The cluster's problems, without those that its nodes' `understudy` fields state too. */
export const problemsBesideUnderstudies = ({ nodes, problems }: ClusterView): readonly string[] =>
  problems.filter((problem) => !nodes.some(({ id }) => problem.endsWith(understudyProblem(id))));
