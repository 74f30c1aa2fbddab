/** Bugs of hosts that join and leave, and of moves that are taken back. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { defaults, host, hostFile, hunt, protocol } from './places.js';

/** The plants (injected bugs), ordered by ID. */
export const memberPlants: readonly Plant[] = [
  {
    id: 'K22',
    title: 'the recipient owns a piece on arrival, although the sender can still revoke it',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: protocol('deliveries'),
        find: 'return { ...learned(s, body.horizons, body.sessions), held: s.held.set(unackedKey(from, seqno), body) };',
        replace: `return settled(
          { ...learned(s, body.horizons, body.sessions), held: s.held.set(unackedKey(from, seqno), body) },
          from, { upTo: seqno, takenBack: [] });`,
      },
      {
        file: hostFile,
        find: 'this.#custody.hold(sender, seqno, body);',
        replace: `this.#custody.hold(sender, seqno, body);
          this.#custody.settle(sender, { upTo: seqno, takenBack: [] });`,
      },
    ],
    hunt,
  },
  {
    id: 'K23',
    title: 'the recipient is not told of a revoked piece',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('handover'), find: '(piece.takenBack ? [piece.seqno] : [])', replace: '[]' },
      { file: host('custody'), find: 'come.filter((piece) => piece.takenBack)', replace: '[]' },
    ],
    hunt,
  },
  {
    id: 'K24',
    title: 'any host can admit members, not only the one that keeps the member list',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['REF', 'INV'],
    patches: [
      { file: protocol('roster'), find: "if (!isKeeper(s)) return reply(s, 'NOT_KEEPER');", replace: '' },
      {
        file: host('members'),
        find: "if (this.#holdings.map.hostAt(0) !== myIndex) return 'NOT_KEEPER';",
        replace: '',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'K25',
    title: 'moves to a host continue while it is leaving',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('roster'), find: 'const cut = s.moves.filter(isCut);', replace: 'const cut = [];' },
      { file: host('members'), find: 'this.#mover.cutMovesToLeavers();', replace: '' },
    ],
    hunt: defaults,
  },
];
