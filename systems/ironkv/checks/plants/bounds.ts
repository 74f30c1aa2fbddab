/** Bugs in size bounds and shared code. Host and protocol behave alike, so comparing them finds nothing. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { defaults, host, protocol } from './places.js';

/** The plants (injected bugs), ordered by ID. */
export const boundPlants: readonly Plant[] = [
  {
    id: 'K28',
    title: 'long keys with a common prefix collide',
    seenIn: 'no known case; a risk when all layers share the key encoding',
    planted: 'the key encoding, which everything but the client history shares',
    // The invariant on admin replies also compares raw keys, and reports first.
    checks: ['LIN', 'INV'],
    patches: [
      {
        file: 'src/key-value/commands.js',
        find: 'shortTexts[length]',
        // Truncate only text that starts with a letter. Numbers are decoded here too, and truncating them would make
        // host and protocol disagree.
        replace: 'shortTexts[bytes[from] >= 65 ? Math.min(length, 2) : length]',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'K29',
    title: 'a host accepts an unlimited number of moves',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('shards'), find: 's.moves.length >= parameters.movesMax', replace: 'false' },
      { file: host('mover'), find: 'this.moves.length >= movesMax', replace: 'false' },
    ],
    hunt: defaults,
  },
  {
    id: 'K42',
    title: 'write outcomes are kept after the client has acknowledged them',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('requests'), find: 'records.filter(({ seqno }) => seqno >= floor)', replace: 'records' },
      {
        file: host('session-table'),
        find: 'dropBelow(entry.records, entry.floor); if (record !== undefined)',
        replace: 'if (record !== undefined)',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'K43',
    title: 'expired sessions are stored again when another host reports them',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('sessions'), find: '|| isExpired(s.horizons, told.session)', replace: '' },
      { file: host('session-table'), find: 'isKnown && !this.isExpired(told.session)', replace: 'isKnown' },
    ],
    hunt: defaults,
  },
];
