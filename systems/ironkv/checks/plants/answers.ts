/** Bugs in refusals, redirects, limits, admin replies and load reports. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { defaults, host, hostFile, protocol } from './places.js';

/** The plants (injected bugs), ordered by ID. */
export const answerPlants: readonly Plant[] = [
  {
    id: 'K26',
    title: 'a key of the maximum length is rejected as too long',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [protocol('requests'), hostFile].map((file) => ({
      file,
      find: 'keyBytes > keyBytesMax',
      replace: 'keyBytes >= keyBytesMax',
    })),
    hunt: defaults,
  },
  {
    id: 'K27',
    title: 'a redirect claims that the other host owns all higher keys',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('requests'), find: 'hi: hi === null ? null : bytesOfKey(hi)', replace: 'hi: null' },
      { file: hostFile, find: 'const hi = this.#hiAt(position);', replace: 'const hi = null;' },
    ],
    hunt: defaults,
  },
  {
    id: 'K33',
    title: 'an oversized value is accepted inside a multi-command request',
    seenIn: 'no known case; a risk when host, protocol and spec share the code of a limit',
    planted: 'the payload length function, which everything but one invariant shares',
    checks: ['INV'],
    patches: [
      {
        file: 'systems/ironkv/shared/commands.js',
        find: 'valueBytes = Math.max(valueBytes, valueBytesIn(part));',
        replace: '',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'K34',
    title: 'a scan returns one key more than requested',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [protocol('contents'), host('owned-keys')].map((file) => ({
      file,
      find: 'keys.length < count',
      replace: 'keys.length <= count',
    })),
    hunt: defaults,
  },
  {
    id: 'K35',
    title: 'a rejected range move is executed when it is retried',
    seenIn: 'folklore: a retry is answered without checking the original outcome',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: host('mover'), find: "if (last.verdict !== 'accepted') return last.verdict;", replace: '' },
      {
        file: protocol('shards'),
        find: "latest.verdict !== 'accepted' ? latest.verdict : moving",
        replace: 'moving',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'K36',
    title: 'an administrator is told that a host has left while it is still leaving',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: host('members'),
        find: "return standing === 'member' ? this.#leave(index) : progress;",
        replace: "return standing === 'member' ? this.#leave(index) : 'done';",
      },
      {
        file: protocol('roster'),
        find: "if (standing !== 'member') return isInFlight(s) ? 'changing' : 'done';",
        replace: "if (standing !== 'member') return 'done';",
      },
    ],
    hunt: defaults,
  },
  {
    id: 'K37',
    title: 'a host reports one key too few in a range',
    seenIn: 'folklore',
    planted: 'host; its status is not part of the state that the judge compares',
    checks: ['INV'],
    simulatedOnly: true,
    patches: [
      {
        file: host('ordered-table'),
        find: 'keys += Math.max(0, to - from);',
        replace: 'keys += Math.max(0, to - from - 1);',
      },
    ],
    hunt: defaults,
  },
];
