/** Bugs in host code that show only past a size threshold. Simulations pick small thresholds. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { defaults, host, hunt } from './places.js';

/** The plants (injected bugs), ordered by ID. */
export const sizePlants: readonly Plant[] = [
  {
    id: 'K30',
    title: 'splitting a full table node loses the first key of the second half',
    seenIn: 'folklore',
    planted: 'host, from 256 keys',
    checks: ['RC'],
    simulatedOnly: true,
    patches: [
      {
        file: host('ordered-table'),
        find: 'this.#los.splice(c + 1, 0, upper.keys[0]);',
        replace: 'this.#los.splice(c + 1, 0, upper.keys[1] ?? upper.keys[0]);',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'K31',
    title: 'compacting the session log drops a change that was not yet announced',
    seenIn: 'folklore',
    planted: 'host, from 1,024 changes',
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
    title: 'a full buffer is reused, which overwrites stored values',
    seenIn: 'folklore',
    planted: 'host, from 4,096 bytes',
    checks: ['RC'],
    simulatedOnly: true,
    patches: [
      {
        file: host('value-store'),
        find: 'this.#slab = new ArrayBuffer(slabBytes); this.#used = 0; } const own',
        replace: 'this.#used = 0; } const own',
      },
    ],
    hunt: defaults,
  },
];
