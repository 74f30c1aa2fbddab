/** The safety and liveness properties of cluster bootstrap (src/node/bootstrap/README.md, "Why"). */
import { always, alwaysStep, leadsTo, type Property, sometimes } from '../explorer/index.js';
import { type Cluster, type ClusterStep, nameOf, remembered, served } from './cluster.js';

const safety: readonly Property<Cluster, ClusterStep>[] = [
  always<Cluster>('at most one remembered bootstrap has had a quorum', (s) => {
    const known = remembered(s);
    return served(s).filter((birth) => known.has(birth)).length < 2;
  }),
  always<Cluster>('all participating nodes share one bootstrap', (s) => remembered(s).size < 2),
  alwaysStep<Cluster, ClusterStep>('no node joins the same bootstrap twice', (before, _, { members }) =>
    members.every((m, i) => {
      const isNew = m.birth !== null && before.members[i]?.birth === null;
      return !isNew || !before.acted.includes(`${nameOf(m)}:${i}`);
    }),
  ),
  always<Cluster>('no node starts before a quorum has joined the bootstrap', (s) => {
    const births = served(s);
    return s.members.every((m) => !m.begun || births.includes(nameOf(m)));
  }),
  always<Cluster>('only a node that lost its state is refused', ({ members }) =>
    members.every(({ refused, life }) => refused === null || life > 1),
  ),
];

/**
 * Whether waiting is over: every member has started or been refused, or only a restart can help. That is the case if
 * the cluster has lost its quorum, or if no member holds a record and a refused member blocks the next bootstrap.
 */
const isSettled = ({ members }: Cluster): boolean => {
  const birth = members.find((m) => m.birth !== null)?.birth ?? null;
  if (birth === null) return members.some(({ refused }) => refused !== null);
  const belonging = members.filter((m, i) => birth.lives[i] === m.life).length;
  return 2 * belonging <= members.length || members.every((m) => m.begun || m.refused !== null);
};

const haveAllBegun = ({ members }: Cluster): boolean => members.every(({ begun }) => begun);

/** The properties to check. `size` and `lossesMax` determine which goals are reachable. */
export const propertiesOf = (size: number, lossesMax: number): readonly Property<Cluster, ClusterStep>[] => [
  ...safety,
  sometimes<Cluster>('all have begun', haveAllBegun),
  ...(lossesMax === 0
    ? []
    : [sometimes<Cluster>('who forgot was told', ({ members }) => members.some(({ refused }) => refused !== null))]),
  ...(2 * lossesMax <= size
    ? []
    : [sometimes<Cluster>('born again when nobody remembered, and served both times', (s) => served(s).length === 2)]),
  leadsTo<Cluster>('a waiting node eventually starts, or learns that it cannot', (s) => !isSettled(s), isSettled),
  leadsTo<Cluster>(
    'if no node loses its state, all nodes start',
    ({ losses }) => losses === 0,
    (s) => s.losses > 0 || haveAllBegun(s),
  ),
];
