/** Bugs in the code between Raft and IronKV. Each of the two has plants of its own. */
import type { ExplorationPlant, Hunt, Patch, Plant } from '../../src/checks/index.js';

/** What plain `simulate` does. */
const defaults: Hunt = { runs: 2000, steps: 1000, mixed: true };

const inProtocol = (file: string, find: string, replace: string): Patch => ({
  file: `systems/raft/protocol/groups/${file}.js`,
  find,
  replace,
});

const inHost = (file: string, find: string, replace: string): Patch => ({
  file: `systems/raft/host/groups/${file}.js`,
  find,
  replace,
});

/** Two fixed groups, and only clients that follow the rules. */
const plain = { changes: false, changingShare: 0, attackedShare: 0, misuser: { requestsMax: 0 } };
const moving = { ...plain, busyAdministrators: true, machines: 1 };

const hunt: Hunt = { runs: 50, steps: 1000, nodes: 2, faults: ['delay'], systemOptions: moving };

const outages: Hunt = { ...hunt, slowSyncMsMax: 25, faults: ['power', 'loss'], systemOptions: plain };

/** The log is truncated at once, and a piece holds one key. */
const copying: Hunt = { runs: 200, steps: 1000, nodes: 2, parameters: { retainOpsMax: 1, pieceBytesMax: 16 } };

const imageFile = 'systems/ironkv/shared/image.js';

const followerSends = inProtocol(
  'front',
  'this.#engine.leads(s) ? this.#sent(s, state, sends) : silently(state)',
  'this.#sent(s, state, sends)',
);

const hostFollowerSends = inHost('replica', 'this.#sends = leads;', 'this.#sends = true;');

const sendsPieceEarly = inProtocol(
  'front',
  'return silently(this.#engine.appended(taken, batchCodec.encode({ before, inputs, after }), nowMs));',
  `const pieces = batchCodec.encode({ before: [], inputs: [], after: after.filter(({ name }) => name === 'delegate') });
   const early = entryApplied(this.#inner, s.group.address, s.machine, { data: pieces, stamp: nowMs + this.#engine.aheadMs(s) });
   return this.#sent(s, this.#engine.appended(taken, batchCodec.encode({ before, inputs, after }), nowMs), early.sends);`,
);

/** Whether the IronKV host `host` has already accepted the relayed `message` of the group `from`. */
const isRepeated = (host: string): string =>
  `(message.tag === 'deliver' && message.seqno <= (${host}.peers.get(${host}.roster.hosts.findIndex((h) => h.address === from))?.received ?? 0))`;

const dropsRepeatedDelivery = inProtocol(
  'front',
  '|| to !== s.group.address)',
  `|| to !== s.group.address || ${isRepeated('s.machine.inner')})`,
);

/** The corpus for the system `ironkv-replicated`. */
export const plants: readonly Plant[] = [
  {
    id: 'G1',
    title: 'a deposed leader answers a read',
    seenIn: 'etcd and Consul before their quorum reads (Jepsen, 2014)',
    planted: 'protocol and host',
    checks: ['INV', 'LIN'],
    patches: [
      inProtocol('member', 'return round <= confirmedRound(contextOf(s), raft);', 'return true;'),
      inHost('intake', 'read.round > confirmedRound ||', ''),
    ],
    hunt: {
      ...hunt,
      faults: ['partition', 'pause'],
      strengths: 2,
      parameters: { electionTimeoutMs: 60, heartbeatPeriodMs: 25 },
      systemOptions: { ...plain, machines: 3, workload: 'gets and sets', habits: { ordered: false } },
    },
  },
  {
    id: 'G2',
    title: 'a follower sends what the replicated host sends',
    seenIn: 'folklore: side effects in a replicated state machine',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [followerSends, hostFollowerSends],
    hunt,
  },
  {
    id: 'G3',
    title: 'a range is handed over before its removal is committed',
    seenIn: 'folklore: acting on a log entry when it is appended',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      sendsPieceEarly,
      {
        file: 'systems/ironkv/host/machine.js',
        find: 'const move = this.#parts.mover.dueMove(timeMs);',
        replace: `const move = this.#parts.mover.dueMove(timeMs);
          if (move !== undefined) {
            const early = new KvMachine(this.#configuration, this.#parts.cluster.me, { send: this.#io.send, touch() {} });
            const { head, app } = this.capture();
            early.install(head, [this.piece(app, null, Infinity).bytes]);
            early.begin(timeMs);
            early.perform(chosen('delegate', move));
          }`,
      },
    ],
    hunt: defaults,
  },
  {
    id: 'G4',
    title: "a move's acknowledgement is lost in a failover, and the new leader drops the repeated piece as a duplicate",
    seenIn: 'folklore: deduplication that forgets to repeat the reply',
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      dropsRepeatedDelivery,
      inHost(
        'group-host',
        '|| to !== this.group.address)',
        `|| to !== this.group.address || ${isRepeated('this.machine.host')})`,
      ),
    ],
    // The only fault cuts a leader off as it relays a packet, so the acknowledgement is lost with the leader.
    hunt: {
      ...hunt,
      faults: ['partition'],
      strengths: 0,
      triggers: [{ after: 'packet relayed', fault: 'isolate', chance: 0.3 }],
      parameters: { electionTimeoutMs: 300, heartbeatPeriodMs: 150, resendMsMax: 4000 },
    },
  },
  {
    id: 'G5',
    title: "a group tells a jump of its log's time from elapsed time by its size, so a failover ends TTLs early",
    seenIn: 'Ironkeel 0.2.0',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [{ file: 'systems/ironkv/refinement/nodes.js', find: 'since: 3', replace: 'since: Infinity' }],
    // Only runs with wrong dates always probe TTLs, and `skew` or `jump` would widen the probe's tolerance.
    hunt: { ...hunt, steps: 1500, faults: ['date', 'power', 'partition'], strengths: 1, systemOptions: plain },
  },
  {
    id: 'G6',
    title: "the encoder of a group's snapshot skips one key after each piece",
    seenIn: 'folklore: a cursor that is off by one',
    planted: 'code that host and protocol share',
    checks: ['REF'],
    patches: [{ file: imageFile, find: 'next: bytesOfKey(key) };', replace: "next: bytesOfKey(key + '\\0') };" }],
    hunt: copying,
  },
  {
    id: 'G7',
    title: "the receiver of a group's snapshot drops the keys' expiry times",
    seenIn: 'folklore: a field that the decoder forgets',
    planted: 'code that host and protocol share',
    checks: ['REF'],
    patches: [{ file: imageFile, find: 'value, endsAtMs ?? undefined]', replace: 'value, undefined]' }],
    hunt: copying,
  },
  {
    id: 'GE1',
    title: "a group's leader commits an entry and replies before its own copy is synced",
    seenIn: 'etcd 14370',
    planted: 'the host',
    checks: ['DUR', 'INV'],
    patches: [
      { file: 'systems/raft/host/early.js', find: 'disk !== undefined && this.#awaits(disk, index)', replace: 'false' },
    ],
    hunt: outages,
  },
  {
    id: 'GE2',
    title: "a follower confirms a read round before the read's time is on its disk",
    seenIn: 'no known case; a risk of reads that carry a time',
    planted: 'the host',
    checks: ['DUR'],
    patches: [inHost('group-host', 'mayAppendEarly:', 'mayConfirmEarly: () => true, mayAppendEarly:')],
    hunt: outages,
  },
  {
    id: 'GH1',
    title: 'the host code of a follower sends what the replicated host sends',
    seenIn: 'folklore: side effects in a replicated state machine',
    planted: 'host',
    checks: ['RC'],
    simulatedOnly: true,
    patches: [hostFollowerSends],
    hunt: defaults,
  },
];

const explored = (id: string, ...patches: readonly Patch[]): ExplorationPlant => {
  const { title, seenIn } = plants.find((plant) => plant.id === id) as Plant;
  return { id, title, seenIn, patches, size: 0, bound: 1 };
};

/** The same bugs in the actions that the model runs on the spec of the log. */
export const explorationPlants: Readonly<Record<string, readonly ExplorationPlant[]>> = {
  'ironkv-replicated': [
    explored(
      'G1',
      inProtocol(
        'front',
        'read !== undefined && this.#engine.hasPassed(s, read)',
        'read !== undefined && this.#engine.hasPassed({ ...s, isConfirmed: true }, read)',
      ),
    ),
    explored('G2', followerSends),
    explored('G3', sendsPieceEarly),
    explored('G4', dropsRepeatedDelivery),
  ],
};
