/** Bugs in individual commands that show only with certain values. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { defaults, host } from './places.js';

/** The plants (injected bugs), ordered by ID. */
export const commandPlants: readonly Plant[] = [
  {
    id: 'K44',
    title: "an increment removes its key's TTL",
    seenIn: 'folklore',
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: host('executor'),
        find: "this.#set(key, this.#values.copy(Buffer.from(String(number), 'latin1')));",
        replace: "this.#replace(key, Buffer.from(String(number), 'latin1'));",
      },
    ],
    simulatedOnly: true,
    hunt: defaults,
  },
  {
    id: 'K45',
    title: 'decimal numbers are added as integers',
    seenIn: 'folklore',
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: host('executor'),
        find: "kind === 'integer' ? integerSum(before, by) : decimalSum(before, by)",
        replace: 'integerSum(before, by)',
      },
    ],
    simulatedOnly: true,
    hunt: defaults,
  },
  {
    id: 'K46',
    title: 'only the last of several preconditions is checked',
    seenIn: 'folklore',
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: host('owned-keys'),
        find: 'expected.every(({ value }, i) =>',
        replace: 'expected.every(({ value }, i) => i < expected.length - 1 ||',
      },
    ],
    simulatedOnly: true,
    hunt: defaults,
  },
];
