/**
 * Known bugs of Raft implementations that need reads or membership changes, and bugs of the host alone. The other
 * bugs of the core are in systems/vard/plants.ts, where a run is cheaper.
 */
import type { Hunt, Plant } from '../../../../src/checks/index.js';
import { earlyPlants } from './early.js';

const hunt: Hunt = { runs: 100, steps: 1000, nodes: 3, faults: ['delay', 'reorder'] };

/** What plain `simulate` does. */
const defaults: Hunt = { runs: 2000, steps: 1000, mixed: true };

/** The corpus for the system `raft`. */
export const plants: readonly Plant[] = [
  {
    id: 'V11',
    title: "a read is answered before the leader's first commit",
    seenIn: 'etcd 7331',
    planted: 'protocol and host',
    checks: ['INV', 'REF', 'LIN'],
    patches: [
      {
        file: 'systems/raft/protocol/reads.js',
        find: 'index: r.log.last',
        replace: 'index: r.commit < r.lead.start ? r.commit : r.log.last',
      },
      {
        file: 'systems/raft/host/reads.js',
        find: 'opn: server.log.last',
        replace: 'opn: server.commit < server.lead.start ? server.commit : server.log.last',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'V14',
    title: "members change before the leader's first commit",
    seenIn: 'copycat 23; Ongaro, raft-dev, 2015',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: 'systems/raft/protocol/members.js', find: '&& r.applied >= r.lead.start', replace: '' },
      { file: 'systems/raft/host/membership.js', find: '&& s.log.termAt(s.applied) === s.term', replace: '' },
    ],
    hunt: defaults,
  },
  {
    id: 'V21',
    title: 'a configuration stays in effect after its entry is overwritten',
    seenIn: 'rafter 34',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: 'systems/raft/protocol/follower.js',
        find: 'configs = configs.filter(({ index }, i) => i === 0 || index <= kept);',
        replace: '',
      },
      {
        file: 'systems/raft/host/log.js',
        find: 'this.configs.length > 1 && this.config.index >= index',
        replace: 'false',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'VH1',
    title: 'the size of the log misses every entry that is appended',
    seenIn: 'folklore: a counter beside the data that it counts',
    planted: 'host',
    checks: ['RC'],
    patches: [{ file: 'systems/raft/host/log.js', find: 'this.bytes += entry.data.length;', replace: '' }],
    hunt,
  },
  {
    id: 'PB1',
    title: 'with an even number of voters, half of them can confirm a read',
    seenIn: 'https://github.com/RedisLabs/raft/pull/34',
    planted: 'protocol and host',
    checks: ['INV', 'REF', 'LIN'],
    patches: [
      { file: 'systems/raft/protocol/reads.js', find: '=> round)', replace: '=> round, true)' },
      { file: 'systems/raft/protocol/quorum.js', find: 'own, reached)', replace: 'own, reached, isRead)' },
      {
        file: 'systems/raft/protocol/quorum.js',
        find: '[quorumOf(r) - 1]',
        replace: '[isRead ? (values.length - 1) >> 1 : quorumOf(r) - 1]',
      },
      {
        file: 'systems/raft/host/replication.js',
        find: '[s.quorum - 1]',
        replace: '[reached === roundOf ? (s.log.config.members.voters.length - 1) >> 1 : s.quorum - 1]',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'PB2',
    title: 'a follower keeps its old configuration when it installs a snapshot',
    seenIn: 'https://github.com/apache/ratis/pull/253',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: 'systems/raft/protocol/snapshots.js',
        find: 'configs: [config]',
        replace: 'configs: r.configs.slice(-1)',
      },
      {
        file: 'systems/raft/host/snapshots.js',
        find: 'resetTo(index, lastTerm, config)',
        replace: 'resetTo(index, lastTerm, s.log.config)',
      },
    ],
    hunt: defaults,
  },
  ...earlyPlants,
];

/** The replication library's plants apply too. */
export const isEngine = true;
