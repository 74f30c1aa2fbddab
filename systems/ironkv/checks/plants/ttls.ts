/** Bugs in TTLs and transactions. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { defaults, host, hunt, protocol, specFile } from './places.js';

export const ttlPlants: readonly Plant[] = [
  {
    id: 'KV1',
    title: 'a key loses its TTL when it moves, and never expires',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      { file: protocol('handover'), find: 'ttls: ttlsOf(s, texts, now),', replace: 'ttls: [],' },
      { file: host('mover'), find: 'ttls, pairs,', replace: 'ttls: [], pairs,' },
    ],
    hunt: defaults,
  },
  {
    id: 'KV2',
    title: "a key that moves keeps an expiry time from its old host's clock",
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['LIN'],
    patches: [
      { file: protocol('pieces'), find: 'leftMs: Math.max(0, endsAtMs - now)', replace: 'leftMs: endsAtMs' },
      {
        file: host('mover'),
        find: 'leftMs === null ? [] : [{ pair, leftMs }]',
        replace: 'leftMs === null ? [] : [{ pair, leftMs: ending.ends.get(text) }]',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'KV3',
    title: 'only half of an atomic group of commands is executed',
    seenIn: 'folklore',
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: host('owned-keys'),
        find: 'for (let i = 0; done &&',
        replace: 'for (let i = 1; done &&',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'KV4',
    title: 'an atomic group is executed although its precondition fails, and is reported as not executed',
    seenIn: 'folklore',
    planted: 'spec, protocol and host',
    checks: ['LIN'],
    patches: [
      { file: specFile, find: 'if (isSo)', replace: '' },
      { file: protocol('contents'), find: "done ? write : { tag: 'get', key: write.key }", replace: 'write' },
      {
        file: host('owned-keys'),
        find: "return { tag: 'done', done };",
        replace: `if (!done) for (const [i, command] of commands.entries()) this.#executor.write(command, keys[i]);
          return { tag: 'done', done };`,
      },
    ],
    hunt,
  },
];
