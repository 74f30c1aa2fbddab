/** Bugs in the reliable streams, and in sender authorization. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { crashes, leavesEarly } from '../../../../src/checks/plants/storage.js';
import { amongHosts, defaults, host, hostFile, hunt, live, protocol } from './places.js';

/** The plants (injected bugs), ordered by ID. */
export const deliveryPlants: readonly Plant[] = [
  {
    id: 'K1',
    title: 'a duplicate delegate is applied again, and overwrites keys that the host owns',
    seenIn: 'Chapar C1',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      {
        file: protocol('deliveries'),
        find: 'if (seqno <= peer.received) return ack(s, peer.received);',
        replace: `if (seqno <= peer.received) {
          const textOf = (key) => Buffer.from(key).toString('latin1');
          const mine = ({ key }) => s.map.findLast(({ lo }) => lo <= textOf(key)).host === s.index;
          const table = (body.pairs ?? []).filter(mine).reduce((t, p) => t.set(textOf(p.key), p.value.slice()), s.table);
          return ack({ ...s, table }, peer.received);
        }`,
      },
      {
        file: host('deliveries'),
        find: 'return isNext ? body : undefined;',
        replace: 'return isNext ? body : { ...body, again: true };',
      },
      {
        file: hostFile,
        find: '#accept(sender, seqno, body) {',
        replace: `#accept(sender, seqno, body) {
        if (body.again) {
          for (const { key, value } of body.pairs ?? []) {
            const text = textOfKey(key);
            if (this.#map.hostAt(this.#map.positionOf(text)) !== this.#cluster.myIndex) continue;
            this.#table.set(text, new Uint8Array(value));
            this.#scope.touchAt('table', text);
          }
          return;
        }`,
      },
    ],
    hunt,
  },
  {
    id: 'K3',
    title: 'a lost delegate is not retransmitted',
    seenIn: 'Chapar C2',
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      { file: protocol('deliveries'), find: 'if (!progressed) {', replace: 'if (false) {' },
      { file: host('deliveries'), find: 'peer.unacked.slice(0, resendMax).entries()', replace: '[].entries()' },
    ],
    hunt: live,
  },
  {
    id: 'K3b',
    title: 'pieces are sent without a limit on unacknowledged bytes',
    seenIn: 'IronKV',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('handover'), find: '|| !hasRoomForBytes(s, peer)', replace: '' },
      {
        file: host('deliveries'),
        find: 'return this.hasRoom(index) && this.peer(index).unackedBytes <',
        replace: 'return this.hasRoom(index) && 0 <',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'K4',
    title: 'a host accepts a sequence number that skips ahead',
    seenIn: 'folklore',
    planted: 'host',
    checks: ['RC'],
    patches: [
      { file: host('deliveries'), find: 'if (seqno > peer.received + 1) return undefined;', replace: '' },
      {
        file: host('deliveries'),
        find: 'const isNext = seqno === peer.received + 1;',
        replace: 'const isNext = seqno > peer.received;',
      },
    ],
    hunt: amongHosts,
  },
  {
    id: 'K5',
    title: 'a host acknowledges a delivery before it is synced to disk',
    seenIn: 'folklore',
    planted: 'the main loop',
    checks: ['DUR'],
    patches: [leavesEarly(14)],
    hunt: crashes,
  },
  {
    id: 'K6',
    title: 'an ack covers more than was received',
    seenIn: 'folklore',
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: host('deliveries'),
        find: "{ tag: 'ack', seqno: peer.received }",
        replace: "{ tag: 'ack', seqno: peer.received + 1 }",
      },
    ],
    hunt: amongHosts,
  },
  {
    id: 'K7',
    title: 'a delegate from a non-member is accepted as if the first other host had sent it',
    seenIn: 'folklore',
    planted: 'host; without host obligations and differential tests',
    checks: ['SEC'],
    patches: [
      {
        file: hostFile,
        find: 'const sender = this.#cluster.indexOf.get(source);',
        replace: `const sender = this.#cluster.indexOf.get(source) ??
          (message.tag === 'deliver' ? (this.#cluster.myIndex === 0 ? 1 : 0) : undefined);`,
      },
    ],
    // These two checks would often fire first, and report a host refinement violation (RC) instead of SEC.
    hunt: { ...hunt, withoutChecks: ['conduct', 'detours'] },
  },
  {
    id: 'K8',
    title: 'a shard command is accepted from any client',
    seenIn: "IronFleet's IronKV",
    planted: 'host',
    checks: ['SEC'],
    patches: [
      {
        file: host('mover'),
        find: 'if (!this.#cluster.indexOf.has(source) && !this.#cluster.administrators.has(source))',
        replace: 'if (false)',
      },
    ],
    hunt,
  },
];
