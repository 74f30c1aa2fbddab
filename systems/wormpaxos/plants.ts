/** Bugs planted in WormPaxos. Each breaks a rule that the registers' spec imposes on its callers. */
import type { ExplorationPlant, Hunt, Patch, Plant } from '../../src/checks/index.js';

/** What plain `simulate` does. */
const defaults: Hunt = { runs: 2000, steps: 1000, mixed: true };

const inProtocol = (find: string, replace: string): Patch => ({ file: 'systems/wormpaxos/protocol.js', find, replace });
const inHost = (find: string, replace: string): Patch => ({ file: 'systems/wormpaxos/host.js', find, replace });

/** Replicas suspect each other all the time, so their writes collide. */
const hunt: Hunt = { runs: 60, steps: 400, nodes: 3, parameters: { suspectMs: 15 } };

const seenIn = 'Shin et al., WormSpace, SoCC 2019';

const ownBatch = ['const batch = result.value;', 'const batch = slot.batch;'] as const;

const unknownWins = [
  "if (result.is === 'written') { const batch = result.value;",
  "if (result.is === 'written' || result.is === 'unknown') { const batch = result.value ?? slot.batch;",
] as const;

const trimsAlone = inProtocol('[service.quorumOf(s) - 1]', '[0]');

export const plants: readonly Plant[] = [
  {
    id: 'WP1',
    title: 'a replica executes its own batch instead of the one that its write returned',
    seenIn,
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [inProtocol(...ownBatch), inHost(...ownBatch)],
    hunt,
  },
  {
    id: 'WP2',
    title: 'a write that ends as unknown counts as written',
    seenIn,
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [inProtocol(...unknownWins), inHost(...unknownWins)],
    hunt: defaults,
  },
  {
    id: 'WP3',
    title: 'the coordinator trims what only it has executed',
    seenIn,
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [trimsAlone, inHost('[this.#service.cluster.quorum - 1]', '[0]')],
    hunt: defaults,
  },
  {
    id: 'WP4',
    title: 'the host takes a write that ends as unknown for written',
    seenIn,
    planted: 'host',
    checks: ['RC'],
    patches: [inHost(...unknownWins)],
    hunt: defaults,
  },
];

const explored = (id: string, patch: Patch): ExplorationPlant => {
  const { title } = plants.find((plant) => plant.id === id) as Plant;
  return { id, title, seenIn, patches: [patch], size: 2, bound: 1 };
};

export const explorationPlants: Readonly<Record<string, readonly ExplorationPlant[]>> = {
  wormpaxos: [
    explored('WP1', inProtocol(...ownBatch)),
    explored('WP2', inProtocol(...unknownWins)),
    explored('WP3', trimsAlone),
  ],
};

/** The replication library's plants apply too. */
export const isEngine = true;
