/** Bugs of what a host answers where it executes nothing. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { host, hostFile, hunt, protocol } from './places.js';

/** In the order of their numbers. */
export const answerPlants: readonly Plant[] = [
  {
    id: 'K26',
    title: 'a key of the greatest length is refused as too long',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [protocol('requests'), hostFile].map((file) => ({
      file,
      find: 'keyBytes > keyBytesMax',
      replace: 'keyBytes >= keyBytesMax',
    })),
    hunt,
  },
  {
    id: 'K27',
    title: 'a redirect says that all keys from there on are on the other host',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('requests'), find: 'hi: hi === null ? null : bytesOfKey(hi)', replace: 'hi: null' },
      { file: hostFile, find: 'const hi = this.#hiAt(position);', replace: 'const hi = null;' },
    ],
    hunt,
  },
  {
    id: 'K33',
    title: 'a value that is too long is taken in the company of other commands',
    seenIn: 'none known; a bound that host, protocol and spec find out with the same code invites it',
    planted: 'the length of what a command carries, which all but one invariant share',
    checks: ['INV'],
    patches: [
      {
        file: 'systems/ironkv/shared/commands.js',
        find: 'valueBytes = Math.max(valueBytes, valueBytesIn(part));',
        replace: '',
      },
    ],
    hunt,
  },
  {
    id: 'K34',
    title: 'a scan tells one key more than was asked for',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [protocol('contents'), host('owned-keys')].map((file) => ({
      file,
      find: 'keys.length < count',
      replace: 'keys.length <= count',
    })),
    hunt,
  },
  {
    id: 'K35',
    title: 'an order to move a range that was refused is done when it is given again',
    seenIn: 'folklore: a retry that is answered without looking at what came of it',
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
    hunt,
  },
  {
    id: 'K36',
    title: 'an administrator is told that a host has left which only is to leave',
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
        find: "if (standing !== 'member') return isUnderWay(s) ? 'changing' : 'done';",
        replace: "if (standing !== 'member') return 'done';",
      },
    ],
    hunt,
  },
  {
    id: 'K37',
    title: 'a host tells of one key too few in a range',
    seenIn: 'folklore',
    planted: 'host; what it says of itself is no part of the state that its judge compares',
    checks: ['INV'],
    simulatedOnly: true,
    patches: [
      {
        file: host('ordered-table'),
        find: 'keys += Math.max(0, to - from);',
        replace: 'keys += Math.max(0, to - from - 1);',
      },
    ],
    hunt,
  },
];
