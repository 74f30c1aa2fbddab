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
    patches: [inEarly('match <= this.#durableIndex(disk) && !', 'this.#durableIndex(disk) >= 0 && !')],
    hunt: outages,
  },
  {
    id: 'VE4',
    title: 'a leader sends a configuration before that is on its disk',
    seenIn: 'no known case; a risk of early appends',
    planted: 'the host',
    checks: ['INV'],
    patches: [inEarly(', log.config.index);', ');')],
    hunt: { runs: 2000, steps: 1000, mixed: true },
  },
];
