/** Deadline bugs, planted in `models/age.ts` for the model checker. */
import type { ExplorationPlant, Patch } from '../../../../src/checks/plants/plant.js';

const patch = (find: string, replace: string): Patch => ({
  file: 'systems/ironkv/checks/models/age.js',
  find,
  replace,
});

const bounds = { size: 1, bound: 3 };

/** The plants (injected bugs), ordered by ID. */
export const ironkvAgePlants: readonly ExplorationPlant[] = [
  {
    id: 'KA1',
    title: 'a request is executed after its deadline',
    seenIn: 'an earlier version of IronKV',
    patches: [patch('return time < until ?', 'return true ?')],
    ...bounds,
  },
  {
    id: 'KA2',
    title: "a client applies one host's clock to every host",
    seenIn: 'folklore',
    patches: [patch('const ahead = heard[host] ?? null;', 'const ahead = heard[0] ?? null;')],
    ...bounds,
  },
  {
    id: 'KA3',
    title: 'hosts share a clock that moves with the keys, and stops while they are in transit',
    seenIn: 'an earlier design of IronKV',
    patches: [
      patch('const ahead = heard[host] ?? null;', 'const ahead = heard[0] ?? null;'),
      patch('{ ...s, owner: null }', '{ ...s, owner: null, left: s.now + s.ahead[0] }'),
      patch('{ ...s, owner: 1 }', '{ ...s, owner: 1, ahead: s.ahead.with(1, Math.max(s.ahead[1], s.left - s.now)) }'),
    ],
    ...bounds,
  },
];
