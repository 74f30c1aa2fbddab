/** Bugs of reads that the leader answers without the log. */
import type { Patch } from '../../../../src/checks/plants/plant.js';
import { defaults, host, library, protocol, type RsmHunt, type RsmPlant, shortEpochs } from './places.js';

/** Three of four commands of the key-value application are reads. */
const mostlyReads = { app: 'kv', workload: 'mostly reads' } satisfies RsmHunt['systemOptions'];

/** About half of the machines only read, and so stay with a leader that is cut off. */
const someOnlyRead = {
  parameters: { sessionsMax: 64, ...shortEpochs },
  systemOptions: {
    app: 'kv',
    workload: 'readers and writers',
    changes: false,
    // Few concurrent requests, and no faulty client: refuting a history tries all of its orders.
    machines: 4,
    sessions: 4,
    users: 1,
    wellBehaved: true,
  },
  strengths: 1,
} satisfies Partial<RsmHunt>;

/** A leader is isolated while it serves reads. A timed partition rarely separates the leader from both followers. */
const isolatedLeader: RsmHunt = {
  runs: 300,
  steps: 1500,
  nodes: 3,
  faults: ['partition'],
  ...someOnlyRead,
  strengths: { partition: 0 },
  triggers: [{ after: 'read answered without the log', fault: 'isolate', chance: 0.1 }],
};

/** Clients soon read what others wrote. The invariant on reads is off, so a later check must catch the bug. */
const cutOff: RsmHunt = {
  ...isolatedLeader,
  systemOptions: { ...someOnlyRead.systemOptions, oneKey: true },
  withoutInvariants: ['a replica answers a read only after executing every operation chosen before the read'],
};

/** Makes the spec accept any read result, so only the clients' history can expose the bug. */
const silentSpec: Patch = {
  file: library('spec'),
  find: "const why = m.tag === 'answer' ? misread(state, target, m, sent, c) :",
  replace: "const why = m.tag === 'answer' ? undefined :",
};

/** Reads are answered as soon as their operations are executed. */
const unconfirmed: readonly Patch[] = ['protocol', 'host'].map((side) => ({
  file: side === 'host' ? host('reads') : protocol('reads'),
  find: 'read.round > confirmed || read.opn > opsComplete',
  replace: 'read.opn > opsComplete',
}));

const bothSides = 'protocol and host; read-heavy clients';

export const readPlants: readonly RsmPlant[] = [
  {
    id: 'R38',
    title: 'a leader serves reads from its own state, even after it is deposed',
    seenIn: 'etcd 20418, Xraft 40',
    planted: `${bothSides}, with a spec that allows any reply, and without the invariant`,
    checks: ['LIN'],
    patches: [...unconfirmed, silentSpec],
    hunt: cutOff,
  },
  {
    id: 'RD1',
    title: 'reads skip the confirmation round, as in R38',
    seenIn: 'etcd 20418, Xraft 40',
    planted: `${bothSides}, without the invariant`,
    checks: ['REF'],
    patches: unconfirmed,
    hunt: cutOff,
  },
  {
    id: 'RD2',
    title: 'a confirmation round that started before a read arrived counts for it',
    seenIn: "Ongaro's thesis, section 6.4, warns of it",
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('reads'), find: 'round: successor(round), opn', replace: 'round: Math.max(round, 1), opn' },
      { file: host('reads'), find: 'round: this.round + 1, opn', replace: 'round: Math.max(this.round, 1), opn' },
    ],
    hunt: defaults,
  },
  {
    id: 'RD3',
    title: 'a new leader serves reads before it has executed the inherited batches',
    seenIn: "Ongaro's thesis, section 6.4, warns of it",
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('reads'), find: 'Math.max(nextProposal(s), votedMax(s.proposer) + 1)', replace: '0' },
      { file: host('reads'), find: 'opn: proposer.decidedBelow()', replace: 'opn: 0' },
    ],
    hunt: defaults,
  },
  {
    id: 'RD4',
    title: 'a confirmation of an earlier ballot counts',
    seenIn: 'no known case; this is why a confirmation names its ballot',
    planted: 'host; short epochs, read-heavy clients',
    checks: ['RC'],
    patches: [
      {
        file: host('reads'),
        find: '!ballotOrd.equals(ballot, this.#roles.proposer.ballot) || round > this.round',
        replace: 'round > this.round',
      },
    ],
    hunt: {
      runs: 400,
      steps: 1500,
      faults: ['delay', 'reorder', 'duplicate'],
      parameters: shortEpochs,
      systemOptions: mostlyReads,
    },
  },
  {
    id: 'RD5',
    title: 'a replica confirms a ballot although it promised a higher one',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('reads'), find: '!ballotOrd.equals(ballot, s.acceptor.maxBal)', replace: 'false' },
      { file: host('reads'), find: '!ballotOrd.equals(ballot, this.#roles.acceptor.maxBal)', replace: 'false' },
    ],
    hunt: defaults,
  },
  {
    id: 'RD6',
    title: 'a write is served as a read, and is lost',
    seenIn: 'no known case; clients may mistake a write for a read',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      { file: library('protocol/answers'), find: 'state !== app || isOfNow', replace: 'isOfNow' },
      { file: library('host/service-host'), find: 'read.state !== app || bytes', replace: 'bytes' },
    ],
    hunt: defaults,
  },
];
