/** Bugs in the accounting and retransmission of the streams between hosts. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { defaults, host, protocol } from './places.js';

/** The plants (injected bugs), ordered by ID. */
export const streamPlants: readonly Plant[] = [
  {
    id: 'K38',
    title: 'a duplicate body is not acknowledged again, so one lost ack blocks its sender forever',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      {
        file: protocol('deliveries'),
        find: 'return ack(s, peer.received);',
        replace: 'return { state: s, sends: [] };',
      },
      { file: host('deliveries'), find: 'if (seqno > peer.received + 1)', replace: 'if (seqno !== peer.received + 1)' },
    ],
    hunt: defaults,
  },
  {
    id: 'K39',
    title: 'the newest bodies are retransmitted instead of the oldest, which the receiver needs',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      {
        file: protocol('deliveries'),
        find: 'let seqno = peer.acked + 1; seqno <= end;',
        replace: 'let seqno = peer.sent - (end - peer.acked) + 1; seqno <= peer.sent;',
      },
      {
        file: host('deliveries'),
        find: 'peer.unacked.slice(0, resendMax).entries()',
        replace: '[...peer.unacked.entries()].slice(-resendMax)',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'K40',
    title: 'an ack of several bodies frees only the bytes of the last',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: protocol('deliveries'),
        find: 'unackedBytes -= sizeOf(',
        replace: 'if (dropped === seqno) unackedBytes -= sizeOf(',
      },
      {
        file: host('deliveries'),
        find: 'peer.unacked.splice(0, seqno - peer.acked)',
        replace: 'peer.unacked.splice(0, seqno - peer.acked).slice(-1)',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'K41',
    title: 'the retransmission timeout doubles without a limit',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: protocol('deliveries'),
        find: 'Math.min(add(peer.waitMs, peer.waitMs), parameters.resendMsMax)',
        replace: 'add(peer.waitMs, peer.waitMs)',
      },
      { file: host('deliveries'), find: 'Math.min(2 * peer.waitMs, resendMsMax)', replace: '2 * peer.waitMs' },
    ],
    hunt: defaults,
  },
];
