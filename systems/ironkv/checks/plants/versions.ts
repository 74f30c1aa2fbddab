/** Bugs of key versions, and of the switch to the protocol version that has them. */
import { amongHosts, defaults, host, hostFile, hunt, type KvPlant, protocol } from './places.js';

/** Few keys, so that clients contend for them. */
const fewKeys = { ...amongHosts, systemOptions: { keys: ['a', 'b', 'c'] } };

export const versionPlants: readonly KvPlant[] = [
  {
    id: 'KW1',
    title: 'a write keeps the version of its key',
    seenIn: 'folklore',
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: host('executor'),
        find: "this.#scope.touchAt('table', key); this.#versions.changed(key);",
        replace: "this.#scope.touchAt('table', key);",
      },
    ],
    hunt: defaults,
  },
  {
    id: 'KW2',
    title: 'a new TTL does not count as a change of a watched key',
    seenIn: "Ironkeel's earlier WATCH, which compared values",
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      {
        file: protocol('contents'),
        find: 'isChange(command, told)',
        replace: "(command.tag !== 'expire' && isChange(command, told))",
      },
      {
        file: host('executor'),
        find: 'this.#ttls.give(key, command.ttlMs); this.#versions.changed(key);',
        replace: 'this.#ttls.give(key, command.ttlMs);',
      },
    ],
    hunt: fewKeys,
  },
  {
    id: 'KW3',
    title: 'a host keeps the versions of the absent keys in a range that it gives away',
    seenIn: 'no known case; a risk of versions that do not travel',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: protocol('handover'),
        find: 'withoutVersionsIn(state, { lo: next, hi })',
        replace: "texts.reduce((rest, lo) => withoutVersionsIn(rest, { lo, hi: lo + '\\0' }), state)",
      },
      { file: host('mover'), find: 'this.#holdings.versions.leave(lo, hi);', replace: '' },
    ],
    hunt: defaults,
  },
  {
    id: 'KW4',
    title: 'a host switches to a new protocol version when anyone tells it to',
    seenIn: 'no known case; a risk of an input that looks like a message',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('upgrade'), find: 'source === versionSource &&', replace: '' },
      { file: hostFile, find: 'source !== versionSource ||', replace: '' },
    ],
    hunt: { ...hunt, strengths: { stranger: 4 } },
  },
];
