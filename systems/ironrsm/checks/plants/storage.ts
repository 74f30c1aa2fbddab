/** Bugs of a node that keeps its steps on a disk, and comes back by them. */
import { crashes, leavesEarly } from '../../../../src/checks/plants/storage.js';
import type { RsmHunt, RsmPlant } from './places.js';

/** The recovered state is not compared with the state before the crash, so the bug must show in the cluster. */
const notCompared: Partial<RsmHunt> = { withoutChecks: ['recovered state'] };

/** A hole in the unsynced writes keeps the node from recovering, which could be reported first. */
const noHoles: Partial<RsmHunt> = { withoutChecks: ['torn writes'] };

/** What a node promises and does must be on its disk before others hear of it. */
const order: readonly RsmPlant[] = [
  {
    id: 'R1',
    title: 'a 1b leaves before the promise is on the disk',
    seenIn: 'Paxos folklore',
    planted: 'the main loop',
    checks: ['DUR', 'INV'],
    patches: [leavesEarly(10)],
    hunt: crashes,
  },
  {
    id: 'R2',
    title: 'a 2b leaves before the vote is on the disk',
    seenIn: 'etcd 14370, NATS',
    planted: 'the main loop',
    checks: ['DUR', 'LIN'],
    patches: [leavesEarly(12)],
    hunt: crashes,
  },
  {
    id: 'R3',
    title: 'a file of records follows another whose end is not on the disk yet',
    seenIn: 'ZooKeeper 4643',
    planted: 'the records of a node; there a ballot was durable before the log it speaks of',
    checks: ['DUR'],
    patches: [
      {
        file: 'src/host/journal/writer.js',
        find: 'if (this.#durable) this.#disk.sync(this.#handle); } catch',
        replace: '} catch',
      },
    ],
    hunt: crashes,
  },
  {
    id: 'R4',
    title: 'records are taken for durable once the operating system has them',
    seenIn: 'ZooKeeper 3911',
    planted: 'the records of a node',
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
    title: 'a heartbeat tells of operations that are not on the disk yet',
    seenIn: "IronFleet's heartbeat plus restarts",
    planted: 'the main loop',
    checks: ['DUR', 'INV'],
    patches: [leavesEarly(15)],
    hunt: crashes,
  },
];

/** Of answers only what others have on their disks may leave before its step is on this node's. */
const settled: readonly RsmPlant[] = [
  {
    id: 'SA1',
    title: 'a replica that is alone answers before its own vote is on the disk',
    seenIn: 'none known; answers that do not wait invite it',
    planted: 'the executor',
    checks: ['DUR'],
    patches: [
      {
        file: 'systems/ironrsm/host/executor.js',
        find: 'isMine && this.#cluster.quorum > 1',
        replace: 'isMine',
      },
    ],
    hunt: crashes,
  },
];

const failures: readonly RsmPlant[] = [
  {
    id: 'R8',
    title: 'a sync that failed is tried again, and believed',
    seenIn: 'Rebello et al., ATC 2020',
    planted: 'the queue of releases',
    checks: ['DUR'],
    patches: [
      {
        file: 'src/storage/sync-gate.js',
        find: 'else this.#fail(error);',
        replace: 'else this.#time.afterStep(() => this.#sync());',
      },
    ],
    hunt: { ...crashes, faults: ['disk'], strengths: 1 },
  },
  {
    id: 'R12',
    title: 'a sync that is interrupted counts as done, and memory goes on ahead of the log',
    seenIn: 'ZooKeeper 5094, 3642',
    planted: 'the records of a node; power failures leave no holes',
    checks: ['DUR'],
    patches: [{ file: 'src/host/journal/writer.js', find: 'error !== null && !isClosed', replace: 'false' }],
    hunt: { ...crashes, faults: ['restart', 'disk'], ...noHoles },
  },
  {
    id: 'R14',
    title: 'goes on, and answers, when the disk is full',
    seenIn: 'folklore',
    planted: 'the records of a node',
    checks: ['DUR'],
    patches: [
      {
        file: 'src/host/journal/writer.js',
        find: 'writeAll(this.#disk, this.#handle, this.#buffer, digestBytes, this.#end); } catch (error) {',
        replace:
          'writeAll(this.#disk, this.#handle, this.#buffer, digestBytes, this.#end); } catch (error) { if (true) {} else',
      },
    ],
    hunt: crashes,
  },
];

const recovery: readonly RsmPlant[] = [
  {
    id: 'R5',
    title: 'records are removed before the name of the state that replaces them is on the disk',
    seenIn: 'etcd 6368',
    planted: 'the folder of a node; there a directory was not synced after a rename',
    checks: ['DUR'],
    patches: [{ file: 'src/storage/node-store.js', find: 'this.#disk.syncFolder(directory);', replace: '' }],
    hunt: crashes,
  },
  {
    id: 'R6',
    title: 'what a power failure leaves at the end of the records is fatal',
    seenIn: 'etcd 6378',
    planted: 'recovery',
    checks: ['LIVE'],
    patches: [
      {
        file: 'src/storage/node-records.js',
        find: 'if (!reader.wasDurable) break;',
        replace: '',
      },
    ],
    hunt: crashes,
  },
  {
    id: 'R7',
    title: 'damage in the middle of the records is taken for what a power failure leaves at their end',
    seenIn: 'CTRL, FAST 2018',
    planted: 'recovery; and nobody compares what came back with what was there',
    checks: ['INV'],
    patches: [
      {
        file: 'src/storage/node-records.js',
        find: 'if (!reader.wasDurable) break;',
        replace: 'break;',
      },
    ],
    hunt: { ...crashes, nodes: 3, faults: ['disk'], strengths: 1, alwaysCorruptsDisks: true, ...notCompared },
  },
  {
    id: 'R13',
    title: 'a leader that comes back proposes anew under its old ballot',
    seenIn: 'DEMi',
    planted: 'recovery, which forgets what the proposer sent; and nobody compares what came back with what was there',
    checks: ['INV'],
    patches: [
      {
        file: 'src/storage/kept-node.js',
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
    title: 'the old state and its records are removed when the new one is begun, and not when it is there',
    seenIn: 'hashicorp/raft 85',
    planted: 'the folder of a node',
    checks: ['DUR'],
    patches: [
      {
        file: 'src/storage/node-store.js',
        find: 'this.#isWriting = true;',
        replace: 'this.#isWriting = true; this.#forgetBefore(place);',
      },
    ],
    hunt: crashes,
  },
];

/** All of them. */
export const storagePlants: readonly RsmPlant[] = [...order, ...settled, ...failures, ...recovery];
