/** Bugs in elections, and in the I/O code around the protocol. */
import { defaults, host, hostFile, live, protocol, quick, type RsmPlant } from './places.js';

const elections: readonly RsmPlant[] = [
  {
    id: 'R42',
    title: 'an election storm: one suspicion ends a view, and each view is shorter than the last',
    seenIn: 'Cloudflare 2020',
    planted: 'protocol and host',
    checks: ['LIVE', 'INV'],
    patches: [
      {
        file: protocol('election'),
        find: 'e.suspectors.length < quorumOf(s)',
        replace: 'e.suspectors.length < 1',
      },
      {
        file: host('election'),
        find: 'this.suspectors.length < this.#cluster.quorum',
        replace: 'this.suspectors.length < 1',
      },
      {
        file: protocol('election'),
        find: 'Math.min(2 * (e.waiting.size === 0 ? viewTimeoutMs : e.epochLengthMs), viewTimeoutMsMax)',
        replace: 'Math.max(1, Math.floor((e.waiting.size === 0 ? viewTimeoutMs : e.epochLengthMs) / 2))',
      },
      {
        file: host('election'),
        find: 'Math.min(add(this.epochLengthMs, this.epochLengthMs), this.#cluster.parameters.viewTimeoutMsMax)',
        replace: 'Math.max(1, Math.floor(this.epochLengthMs / 2))',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R43',
    title: 'an isolated replica raises its promise at every suspicion, and no view catches up with it',
    seenIn: 'etcd 9241',
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      {
        file: protocol('election'),
        find: 'return nothing(soonHeartbeat(s, epochStarted(suspecting(e, me, true), now), now));',
        replace: `const maxBal = { seqno: s.acceptor.maxBal.seqno + 1, proposer: me };
          const inflated = me < 0 ? s : { ...s, acceptor: { ...s.acceptor, maxBal } };
          return nothing(soonHeartbeat(inflated, epochStarted(suspecting(e, me, true), now), now));`,
      },
      {
        file: hostFile,
        find: 'this.election.endEpoch();',
        replace: `this.election.endEpoch();
          if (this.election.suspectors.includes(this.#cluster.myIndex)) this.acceptor.inflate();`,
      },
      {
        file: host('acceptor'),
        find: 'logEnd() {',
        replace: `inflate() { this.#raise({ seqno: this.maxBal.seqno + 1, proposer: this.#cluster.myIndex }); }
          logEnd() {`,
      },
    ],
    hunt: defaults,
  },
];

const shell: readonly RsmPlant[] = [
  {
    id: 'R45',
    title: 'a message larger than a datagram is dropped instead of chunked',
    seenIn: 'Fonseca et al., EuroSys 2017, V6 and V7',
    planted:
      "the network layer's sender; 256-byte datagrams and 150-byte values, so that even small batches, promises and states need chunks",
    checks: ['LIVE'],
    patches: [
      {
        file: 'src/network/sender.js',
        find: 'this.#emitChunks(outbox, message, untilMs);',
        replace: 'this.#parts.counters.sendsTooLarge++;',
      },
    ],
    hunt: { ...live, parameters: { requestBytesMax: 256 }, systemOptions: { valueBytes: 150 }, datagramBytesMax: 256 },
  },
  {
    id: 'R46',
    title: 'a message for another role crashes the replica',
    seenIn: 'TigerBeetle viewstamped replication 9',
    planted: 'host',
    checks: ['SEC'],
    patches: [
      {
        file: hostFile,
        find: "case 'noRoom': case 'reply':",
        replace: "case 'reply': throw new Error('a replica takes no reply'); case 'noRoom':",
      },
    ],
    hunt: quick,
  },
  {
    id: 'R47',
    title: "a send before the step's last receive: the host polls again after acting",
    seenIn: 'IronFleet',
    planted: 'host',
    checks: ['RED'],
    patches: [
      { file: hostFile, find: 'io.receiveAll(this.#packetsMax)', replace: 'io.receiveAll(1)' },
      {
        file: hostFile,
        find: 'this.#unfinished = !this.#scheduler.run()',
        replace: `for (const [i, packet] of io.receiveAll(64).entries()) {
            io.record(this.#received(packets.length + i));
            this.#process(packet.source, packet.message);
          }
          this.#drain();
          this.#unfinished = !this.#scheduler.run()`,
      },
    ],
    hunt: quick,
  },
];

export const shellPlants: readonly RsmPlant[] = [...elections, ...shell];
