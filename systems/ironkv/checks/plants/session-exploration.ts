/** Session and ordering bugs, planted only in IronKV's protocol, for the model in `models/sessions.ts`. */
import type { ExplorationPlant } from '../../../../src/checks/plants/plant.js';
import { looseOrder } from './order.js';
import { protocol } from './places.js';

/** The plants (injected bugs), ordered by ID. */
export const ironkvSessionPlants: readonly ExplorationPlant[] = [
  {
    id: 'K15',
    title: 'any session ID is accepted',
    seenIn: 'an earlier version of IronKV',
    patches: [
      {
        file: protocol('requests'),
        find: 'if (entry === undefined && !isAnnounced(s, m.session))',
        replace: 'if (false)',
      },
    ],
    ...{ size: 1, bound: 0, operations: 2 },
  },
  {
    id: 'K18',
    title: 'a raised bound is not announced',
    seenIn: 'folklore',
    patches: [
      { file: protocol('announcements'), find: 'announced < bound || warned < horizon', replace: 'warned < horizon' },
    ],
    ...{ size: 1, bound: 0, operations: 2 },
  },
  {
    id: 'K19',
    title: 'an ordered request is executed although a few earlier ones were not',
    seenIn: 'folklore',
    patches: looseOrder,
    ...{ size: 2, bound: 1, operations: 1 },
  },
];
