/** Bugs in the packets that leave during a sync. */
import type { Hunt, Patch, Plant } from '../../../../src/checks/index.js';

/** Disks are slow, power fails often, and a follower often misses an append. */
const outages: Hunt = {
  runs: 200,
  steps: 1000,
  nodes: 3,
  slowSyncMsMax: 25,
  faults: ['power', 'loss'],
  strengths: { power: 2, loss: 0.5 },
};

const inEarly = (find: string, replace: string): Patch => ({ file: 'systems/raft/host/early.js', find, replace });

/** A bug in the host that lets a packet rest on an unsynced variable of the module. The monitor must refuse it. */
const unsynced = (id: string, title: string, patch: Patch, hunt: Partial<Hunt> = {}): Plant => ({
  id,
  title,
  seenIn: 'no known case; a risk of packets that leave during a sync',
  planted: 'the host',
  checks: ['REF'],
  simulatedOnly: true,
  patches: [patch],
  hunt: { ...outages, monitored: true, ...hunt },
});

export const earlyPlants: readonly Plant[] = [
  {
    id: 'VE1',
    title: 'a restarted leader keeps its term, although it may have lost entries that have left',
    seenIn: 'openraft PR 1385',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: 'systems/raft/protocol/election.js',
        find: 'const { voters } = configOf(r).members;',
        replace: 'if (isLeader(r)) return r; const { voters } = configOf(r).members;',
      },
      {
        file: 'systems/raft/host/elections.js',
        find: 'const { voters } = s.log.config.members;',
        replace: 'if (s.lead !== null) return; const { voters } = s.log.config.members;',
      },
    ],
    hunt: outages,
  },
  {
    id: 'VE2',
    title: 'a leader commits an entry before its own copy is synced',
    seenIn: 'etcd 14370, openraft PR 1125',
    planted: 'the host',
    checks: ['DUR', 'INV'],
    patches: [inEarly('disk !== undefined && this.#awaits(disk, index)', 'false')],
    hunt: outages,
  },
  {
    id: 'VE3',
    title: "a follower's confirmation of a read round acknowledges entries that are not synced",
    seenIn: 'no known case; a risk of one message with two purposes',
    planted: 'the host',
    checks: ['INV'],
    simulatedOnly: true,
    patches: [inEarly('match <= this.#durableIndex(disk) && !', 'this.#durableIndex(disk) >= 0 && !')],
    hunt: outages,
  },
  {
    id: 'VE4',
    title: 'a leader sends a configuration before that is on its disk',
    seenIn: 'no known case; a risk of early appends',
    planted: 'the host',
    checks: ['INV'],
    simulatedOnly: true,
    patches: [inEarly(', log.config.index);', ');')],
    hunt: { runs: 2000, steps: 1000, mixed: true },
  },
  // One plant for each variable that `Crash` keeps. VE3 has `matched`.
  unsynced(
    'VE5',
    'a follower confirms a read round before its term is on disk',
    inEarly('return match <= this.#durableIndex(disk) &&', 'return match <= (this.#durable?.index ?? -1) &&'),
  ),
  unsynced('VE6', 'a vote leaves before the request and the vote are on disk', {
    file: 'systems/raft/host/elections.js',
    find: 'time: s.logTime, });',
    replace: 'time: s.logTime, }, s.io?.early !== undefined);',
  }),
  unsynced('VE7', 'a leader sends its first heartbeat before the votes that elected it are on disk', {
    file: 'systems/raft/host/replication.js',
    find: 'this.#appendAt(peer.next, 0));',
    replace: 'this.#appendAt(peer.next, 0), this.#server.early.streams && this.#server.log.last === this.#lead.start);',
  }),
  unsynced('VE8', 'a follower acknowledges at once an append that has replaced entries', {
    file: 'systems/raft/host/appends.js',
    find: 'log.truncateFrom(match);',
    replace: `{ log.truncateFrom(match); const send = s.send;
      s.send = (to, ack) => { delete s.send; send.call(s, to, ack, true); }; }`,
  }),
  unsynced(
    'VE9',
    'a follower acknowledges a snapshot before that is on disk',
    { file: 'systems/raft/host/snapshots.js', find: 'match, round: 0 });', replace: 'match, round: 0 }, true);' },
    { parameters: { retainOpsMax: 1 } },
  ),
];
