/** What `ironkeel status` says about nodes that answer, but have no vote. */
import type { ClusterView, NodeView } from '../../../tools/status/cluster-view.js';

const idsIn = (nodes: readonly NodeView[], ...states: readonly NodeView['state'][]): readonly string[] =>
  nodes.flatMap(({ id, state }) => (states.includes(state) ? [id] : []));

const adviceFor = (nodes: readonly NodeView[], lacksQuorum: boolean): readonly string[] => {
  const outdated = idsIn(nodes, 'outdated');
  const findings = outdated.map(
    (id) => `the data directory of ${id} is outdated: the node has since rejoined on another one`,
  );
  if (!lacksQuorum) return findings.map((finding) => `${finding}. It rejoins again by itself`);
  const waiting = [...outdated, ...idsIn(nodes, 'joining')];
  if (waiting.length === 0) return [];
  const down = idsIn(nodes, 'down');
  const voters = idsIn(nodes, 'up', 'catching up');
  const source =
    voters.length === 0
      ? 'a backup'
      : `the data of ${voters.join(' and ')}, which ironkeel snapshot save --data-dir reads`;
  const first = down.length === 0 ? 'Restart' : `Start ${down.join(' and ')}, or restart`;
  const otherwise = down.length === 0 ? 'If that is gone' : 'If neither is possible';
  return [
    ...findings,
    `${waiting.join(' and ')} cannot rejoin without a quorum. ${first} ${waiting.join(' or ')} on the data directory with which it last voted. ${otherwise}, restore a new cluster from ${source} (docs/repair.md)`,
  ];
};

/** Sentences without their final period. `lacksQuorum` applies to a cluster without groups. */
export const quorumAdvice = ({ nodes, groups }: ClusterView, lacksQuorum: boolean): readonly string[] =>
  groups?.flatMap(({ name, state }) =>
    adviceFor(
      nodes.filter(({ group }) => group === name),
      state === 'unavailable',
    ),
  ) ?? adviceFor(nodes, lacksQuorum);
