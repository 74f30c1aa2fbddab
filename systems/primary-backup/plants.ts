/** Known bugs of primaries and backups, planted one at a time, and a control. */
import type { Hunt, Plant } from '../../src/checks/plants/plant.js';

/** What plain `simulate` does. */
const defaults: Hunt = { runs: 2000, steps: 1000, mixed: true };

const hostFile = 'systems/primary-backup/host.js';
const protocolFile = 'systems/primary-backup/protocol.js';

const hunt: Hunt = { runs: 40, steps: 1000 };

/** The corpus for the pair. */
export const plants: readonly Plant[] = [
  {
    id: 'P1',
    title: 'a retried increment is applied twice',
    seenIn: 'folklore: a retry without a record of what was executed',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      { file: protocolFile, find: 'seqno > (s.last.get(source)?.seqno ?? -1)', replace: 'true' },
      { file: protocolFile, find: 'isPrimary(s) && last?.seqno === message.seqno', replace: 'false' },
      { file: hostFile, find: 'if (last?.seqno === message.seqno) {', replace: 'if (false) {' },
      { file: hostFile, find: '(last !== undefined && message.seqno < last.seqno)', replace: 'false' },
    ],
    hunt,
  },
  {
    id: 'P2',
    title: 'a backup stores an update out of order',
    seenIn: 'Verdi, PLDI 2015: primary-backup',
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: hostFile,
        find: 'const isNext = message.count === this.count + 1;',
        replace: 'const isNext = message.count >= this.count;',
      },
    ],
    hunt,
  },
  {
    id: 'P3',
    title: 'a lost replicate message is not retransmitted',
    seenIn: "Verdi's primary-backup, whose network loses nothing",
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      { file: protocolFile, find: 'pending?.resendAtMs ?? Infinity', replace: 'pending && Infinity' },
      { file: hostFile, find: 'now >= this.pending.resendAtMs', replace: 'false' },
      { file: hostFile, find: 'return this.pending?.resendAtMs ??', replace: 'return' },
    ],
    hunt: defaults,
  },
  {
    id: 'PC1',
    title: 'a host that receives one packet per step',
    seenIn: '',
    planted: 'host',
    checks: [],
    patches: [
      { file: hostFile, find: 'io.receiveAll(this.configuration.parameters.receiveMax)', replace: 'io.receiveAll(1)' },
    ],
    hunt,
  },
];
