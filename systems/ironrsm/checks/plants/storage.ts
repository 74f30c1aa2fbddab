/** Bugs in the WAL, checkpoints and recovery. */
import { crashes, leavesEarly } from '../../../../src/checks/plants/storage.js';
import type { RsmHunt, RsmPlant } from './places.js';

/** The recovered state is not compared with the state before the crash, so the bug must show in the cluster. */
const notCompared: Partial<RsmHunt> = { withoutChecks: ['recovered state'] };

/** Turns off torn writes. A hole in the unsynced WAL would fail recovery, which could be reported before the bug. */
const noHoles: Partial<RsmHunt> = { withoutChecks: ['torn writes'] };

/** Disks fail in every run, and a power failure soon shows what they hold. */
const failingDisks: RsmHunt = { ...crashes, faults: ['power', 'disk'], strengths: { power: 2, disk: 10 } };

/** A node's promises and votes must be durable before it sends them. */
const order: readonly RsmPlant[] = [
  {
    id: 'R1',
    title: 'a 1b is sent before the promise is synced to disk',
    seenIn: 'Paxos folklore',
    planted: 'the main loop',
    checks: ['DUR', 'INV'],
    patches: [leavesEarly(10)],
    hunt: crashes,
  },
  {
    id: 'R2',
    title: 'a 2b is sent before the vote is synced to disk',
    seenIn: 'etcd 14370, NATS',
    planted: 'the main loop',
    checks: ['DUR', 'LIN'],
    patches: [leavesEarly(12)],
    hunt: crashes,
  },
  {
    id: 'R3',
    title: 'a new WAL segment is started before the previous one is synced',
    seenIn: 'ZooKeeper 4643',
    planted: 'the WAL; in the original, a ballot was durable before the log that it referred to',
    checks: ['DUR'],
    patches: [
      {
        file: 'src/host/journal/writer.js',
        find: 'if (this.#durable) yield this.#handle; this.#disk.close(',
        replace: 'this.#disk.close(',
      },
    ],
    hunt: crashes,
  },
  {
    id: 'R4',
    title: 'WAL records are treated as durable once they are written, without a sync',
    seenIn: 'ZooKeeper 3911',
    planted: 'the WAL',
    checks: ['DUR'],
    patches: [
      {
        file: 'src/host/journal/writer.js',
        find: 'this.#disk.syncLater(this.#handle, synced);',
        replace: 'synced(null);',
      },
    ],
    hunt: crashes,
  },
  {
    id: 'R9',
    title: 'a heartbeat reports operations that are not yet synced to disk',
    seenIn: "IronFleet's heartbeat plus restarts",
    planted: 'the main loop',
    checks: ['DUR', 'INV'],
    patches: [leavesEarly(15)],
    hunt: crashes,
  },
];

/** A reply may skip this node's sync only if the batch is already durable on a quorum. */
const settled: readonly RsmPlant[] = [
  {
    id: 'SA1',
    title: 'a single replica replies before its own vote is synced to disk',
    seenIn: 'no known case; a risk of replies that skip the sync',
    planted: 'the executor',
    checks: ['DUR'],
    patches: [
      {
        file: 'systems/ironrsm/host/host.js',
        find: 'const isSettled = this.#cluster.quorum > 1;',
        replace: 'const isSettled = true;',
      },
    ],
    hunt: crashes,
  },
];

const failures: readonly RsmPlant[] = [
  {
    id: 'R8',
    title: 'a failed sync is retried, and the retry is trusted',
    seenIn: 'Rebello et al., ATC 2020',
    planted: 'the release queue',
    checks: ['DUR'],
    patches: [
      {
        file: 'src/node/storage/group-commit.js',
        find: 'else this.#fail(error);',
        replace: 'else this.#time.afterStep(() => this.#sync());',
      },
    ],
    hunt: { ...crashes, faults: ['disk'], strengths: 1 },
  },
  {
    id: 'R12',
    title: 'an interrupted sync counts as complete, so memory runs ahead of the WAL',
    seenIn: 'ZooKeeper 5094, 3642',
    planted: 'the WAL; power failures leave no holes',
    checks: ['DUR'],
    patches: [{ file: 'src/host/journal/writer.js', find: 'error !== null && !isClosed', replace: 'false' }],
    hunt: { ...failingDisks, ...noHoles },
  },
  {
    id: 'R14',
    title: 'a node keeps replying when its disk is full',
    seenIn: 'folklore',
    planted: 'the WAL',
    checks: ['DUR'],
    patches: [
      {
        file: 'src/host/journal/writer.js',
        find: 'writeAll(this.#disk, this.#handle, this.#buffer, digestBytes, this.#end); } catch (error) {',
        replace:
          'writeAll(this.#disk, this.#handle, this.#buffer, digestBytes, this.#end); } catch (error) { if (true) {} else',
      },
    ],
    hunt: failingDisks,
  },
];

const recovery: readonly RsmPlant[] = [
  {
    id: 'R5',
    title: 'WAL segments are deleted before the name of the checkpoint that replaces them is synced',
    seenIn: 'etcd 6368',
    planted: 'the data directory; in the original, a directory was not synced after a rename',
    checks: ['DUR'],
    patches: [
      {
        file: 'src/node/storage/node-store.js',
        find: 'if (!isDurable) this.#disk.syncFolder(directory);',
        replace: '',
      },
      {
        file: 'src/node/storage/node-store.js',
        find: 'syncFolderLater(this.#disk, directory,',
        replace: '((synced) => synced(null))(',
      },
    ],
    hunt: crashes,
  },
  {
    id: 'R6',
    title: 'a torn write at the end of the WAL is fatal',
    seenIn: 'etcd 6378',
    planted: 'recovery',
    checks: ['LIVE'],
    patches: [
      {
        file: 'src/node/storage/wal-recovery.js',
        find: 'if (!reader.wasDurable) break;',
        replace: '',
      },
    ],
    hunt: crashes,
  },
  {
    id: 'R7',
    title: 'damage in the middle of the WAL is mistaken for a torn write',
    seenIn: 'CTRL, FAST 2018',
    planted: 'recovery; the recovered state is not compared with the original',
    checks: ['INV'],
    patches: [
      {
        file: 'src/node/storage/wal-recovery.js',
        find: 'if (!reader.wasDurable) break;',
        replace: 'break;',
      },
    ],
    hunt: { ...crashes, nodes: 3, faults: ['disk'], strengths: 1, alwaysCorruptsDisks: true, ...notCompared },
  },
  {
    id: 'R13',
    title: 'a restarted leader proposes again under its old ballot',
    seenIn: 'DEMi',
    planted: 'recovery, which drops what the proposer sent; the recovered state is not compared with the original',
    checks: ['INV'],
    patches: [
      {
        file: 'src/node/storage/durable-node.js',
        find: 'parts.keeper.resume(recovered.right);',
        replace: `{
          const { proposer } = parts.definition.refinement.protocol.init(parts.constants, parts.me);
          recovered.right = { ...recovered.right, proposer };
          parts.keeper.resume(recovered.right);
        }`,
      },
    ],
    hunt: { ...crashes, ...notCompared },
  },
  {
    id: 'R30',
    title: 'the old checkpoint and its WAL are deleted when the new checkpoint starts, not when it is complete',
    seenIn: 'hashicorp/raft 85',
    planted: 'the data directory',
    checks: ['DUR'],
    patches: [
      {
        file: 'src/node/storage/node-store.js',
        find: 'this.#isWriting = true;',
        replace: 'this.#isWriting = true; this.#forgetBefore(place);',
      },
    ],
    hunt: crashes,
  },
];

export const storagePlants: readonly RsmPlant[] = [...order, ...settled, ...failures, ...recovery];
