/** Bugs of host code that only show where something has grown to a size: simulations draw these sizes small. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { host, hunt } from './places.js';

/** In the order of their numbers. */
export const sizePlants: readonly Plant[] = [
  {
    id: 'K30',
    title: 'a full part of the table is cut in two, and the first key of the second part is not found any more',
    seenIn: 'folklore',
    planted: 'host, from 256 keys on',
    checks: ['RC'],
    simulatedOnly: true,
    patches: [
      {
        file: host('ordered-table'),
        find: 'this.#los.splice(c + 1, 0, upper.keys[0]);',
        replace: 'this.#los.splice(c + 1, 0, upper.keys[1] ?? upper.keys[0]);',
      },
    ],
    hunt,
  },
  {
    id: 'K31',
    title: 'the log of sessions is made short by one change too many, of which nobody hears',
    seenIn: 'folklore',
    planted: 'host, from 1,024 changes on',
    checks: ['RC'],
    simulatedOnly: true,
    patches: [
      {
        file: host('session-table'),
        find: '(entry, i) => entry.stamp === this.#logStamps[i]',
        replace: '(entry, i) => i > 0 && entry.stamp === this.#logStamps[i]',
      },
    ],
    hunt,
  },
  {
    id: 'K32',
    title: 'memory that is full is filled anew: values change under their keys',
    seenIn: 'folklore',
    planted: 'host, from 4,096 bytes on',
    checks: ['RC'],
    simulatedOnly: true,
    patches: [
      {
        file: host('value-store'),
        find: 'this.#slab = new ArrayBuffer(slabBytes); this.#used = 0; } const own',
        replace: 'this.#used = 0; } const own',
      },
    ],
    hunt,
  },
];
