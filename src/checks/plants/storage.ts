/** Shared parts of the systems' storage plants. */
import type { ExplorationPlant, Hunt, Patch } from './plant.js';

/** Only restarts, power failures and disk faults, so that the nodes stay busy. */
export const crashes: Hunt = { runs: 200, steps: 1000, faults: ['restart', 'power', 'disk'] };

/** Lets one kind of message leave before its step is durable. `kind` is its zero-based index in the schema. */
export const leavesEarly = (kind: number): Patch => ({
  file: 'src/host/main-loop.js',
  find: 'const waiting = sends.filter(({ settled }) => settled !== true);',
  replace: `for (const send of sends) if (send.bytes[1] === ${kind}) send.settled = true;
    const waiting = sends.filter(({ settled }) => settled !== true);`,
});

const crashModelFile = 'src/checks/explorer/crash-model.js';

/** Durability bugs for a `crashModel` with this size and bound. */
export const crashPlants = (size: number, bound: number): readonly ExplorationPlant[] => [
  {
    id: 'U1',
    title: 'packets are sent before their step is synced to disk',
    seenIn: 'no known case; a risk of writing the WAL concurrently with later steps',
    patches: [
      {
        file: crashModelFile,
        find: '[...waiting, next] }), sent }',
        replace: '[...waiting, next] }), sent: released(next) }',
      },
    ],
    ...{ size, bound },
  },
  {
    id: 'U2',
    title: 'a completed sync releases the packets of a step that was taken after the sync began',
    seenIn: 'no known case; a risk of group commit',
    patches: [
      {
        file: crashModelFile,
        find: 'sent: released(oldest)',
        replace: 'sent: released({ sends: waiting.flatMap(({ sends }) => sends) })',
      },
    ],
    ...{ size, bound },
  },
];
