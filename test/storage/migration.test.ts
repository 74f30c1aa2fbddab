/** Recovery of a data directory that another version of the protocol wrote, on a simulated disk. */

import { describe, expect, it } from 'vitest';
import { goodManners, SimulatedDisk } from '../../src/checks/simulator/storage/simulated-disk.js';
import { PhasedStepIo } from '../../src/host/step/phased-step-io.js';
import {
  type ActionRecord,
  defineSystem,
  E,
  endPoint,
  type HostTypes,
  Inbox,
  PersistentMap,
  type SystemDefinition,
} from '../../src/index.js';
import { DurableNode, type DurableParts } from '../../src/node/storage/durable-node.js';
import { NodeStore } from '../../src/node/storage/node-store.js';
import { currentReplay, replayFor } from '../../src/node/storage/replay.js';
import { messageOf, type StorageProblem } from '../../src/node/storage/storage-problem.js';
import { Random } from '../../src/platform/random.js';
import { storedWithout } from '../../src/refinement/definition.js';
import type { ProtocolRunner } from '../../src/refinement/run/protocol-runner.js';
import { v1 } from '../upgrade/tally/v1.js';
import { migrate, rules, tallyV2, v2, v2Eager } from '../upgrade/tally/v2.js';

const [me, peer, client] = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1'), endPoint('10.0.0.9:1')];
const constants = { nodes: [me, peer], parameters: { resendMs: 20 } };
const directory = '/node';

interface Build {
  definition(): Promise<unknown>;
}

/** A process that has recovered its data directory and written its first checkpoint. */
const start = async (build: Build, disk: SimulatedDisk, limits: { readonly recordBytesMax?: number } = {}) => {
  const definition = (await build.definition()) as SystemDefinition<HostTypes>;
  const { protocol, codec } = definition.refinement;
  let runner: ProtocolRunner<unknown, unknown, HostTypes['message']> | undefined;
  const resume = (state: unknown): void => {
    runner = definition.understudy?.(me, state);
  };
  resume(protocol.init(constants, me));
  const owner = { system: 'tally', cluster: 'c', node: 'a' };
  const nodes = [
    { id: 'a', address: me },
    { id: 'b', address: peer },
  ];
  const parts: DurableParts<HostTypes> = {
    definition,
    constants,
    me,
    disk,
    directory,
    owner,
    identity: { ...owner, configuration: 1, application: null, nodes, parameters: {} },
    terms: [],
    keeper: {
      resume,
      get state() {
        return runner?.state;
      },
    },
    draw: () => 5,
    wallMs: () => 0,
    soon: (callback) => callback(),
    afterStep: (callback) => callback(),
    waits: true,
    ...limits,
    preallocatedBytes: 0,
    onFailure: (error) => expect.unreachable(error.message),
    onStateNotWritten: (message) => expect.unreachable(message),
  };
  const right = <A>(result: E.Either<StorageProblem, A>): A => {
    if (E.isLeft(result)) throw new Error(messageOf(result.left));
    return result.right;
  };
  const store = right(NodeStore.open(parts));
  const header = right(store.recordsHeader());
  const replay = header ? right(await replayFor(definition, directory, header)) : currentReplay(definition, constants);
  const kept = right(right(DurableNode.resume(store, parts, replay)).begin());
  if (store.birth === null) store.take({ id: 1, lives: [5, 6], wire: 3 });
  const inbox = new Inbox<HostTypes['message']>(1);
  const io = new PhasedStepIo<HostTypes['message'], ActionRecord>({ me, inbox, codec, ghost: true, nowMs: () => 1 });
  let step = 0;
  const add = (seqno: number): void => {
    const message = { tag: 'add', seqno };
    inbox.push({ packet: { source: client, target: me, message }, bytes: codec.encode(message) });
    runner?.next(io.begin(++step));
    kept.keep(io.finish());
    kept.gate.hold(() => undefined);
  };
  return { state: runner?.state, add, kept };
};

/** The disk of a node that took two steps, and was killed. With `checkpointed` the first is in a checkpoint. */
const killed = async (build: Build, checkpointed: boolean): Promise<SimulatedDisk> => {
  const disk = new SimulatedDisk();
  const first = await start(build, disk);
  first.add(1);
  (checkpointed ? await start(build, disk) : first).add(2);
  return disk.afterProcessEnd();
};

/** Version 3 has the protocol of version 2, and another migration on the way. */
const v3 = defineSystem({
  ...v2Eager.parts,
  versions: {
    current: 3,
    earlier: { 1: { rules, migrate }, 2: { migrate: (s: { sum: number }) => ({ ...s, sum: s.sum * 100 }) } },
  },
});

describe.each([false, true])('a WAL of version 1 (after a checkpoint: %s)', (checkpointed) => {
  it.each([
    ['its own rules', v2Eager, 2],
    ['the rules of the next version', v2, 2],
    ['its own rules, two versions later', v3, 200],
  ])('is replayed under %s and migrated once, whenever the power fails', async (_, build, sum) => {
    const disk = await killed(v1, checkpointed);
    const random = new Random(1);
    const crashes: SimulatedDisk[] = [];
    const onCall = (): void => {
      crashes.push(disk.afterProcessEnd(), disk.afterPowerLoss(random), disk.afterPowerLoss(random));
    };
    disk.manners = { ...goodManners, onCall };
    expect((await start(build, disk)).state).toMatchObject({ position: 2, sum, switchedAt: 0 });
    expect(crashes.length).toBeGreaterThan(40);
    for (const left of crashes) expect((await start(build, left)).state).toMatchObject({ position: 2, sum });
  });

  it.each([
    [
      'has no entry for it',
      undefined,
      /WAL in \/node was written under version 1 .* no entry for version 1 in versions\.earlier/,
    ],
    [
      'has no rules for it',
      { migrate },
      /step 1 in .*SENDS_MISMATCH under version 2 of tally.*declare the earlier rules/,
    ],
    [
      'cannot load the rules',
      { migrate, rules: () => Promise.reject(new Error('gone')) },
      /rules of version 1 .* cannot be loaded \(gone\)/,
    ],
    ['has invalid rules', { migrate, rules: async () => v1 as never }, /are not a result of rulesOf/],
    [
      'has a migration that throws',
      { rules, migrate: () => JSON.parse('{') },
      /migration of tally from version 1 to 2 failed/,
    ],
    ['has a migration that returns nothing', { rules, migrate: () => undefined }, /did not return a state/],
    ['lacks a migration', { rules }, /does not have the form of version 2 after its migration \(field sum\)/],
  ])('is refused and left as it is by a build that %s', async (_, entry, message) => {
    const disk = await killed(v1, checkpointed);
    const writes: string[] = [];
    disk.manners = { ...goodManners, onCall: (call) => writes.push(call) };
    await expect(start(tallyV2({ eager: true }, entry), disk)).rejects.toThrow(message);
    expect(writes.filter((call) => call !== 'syncFolder')).toEqual([]);
  });
});

describe('a data directory of version 2', () => {
  it('opens under version 1 if the build can revert its state, until it is pinned', async () => {
    const disk = await killed(v2, true);
    expect((await start(v1, disk)).state).toMatchObject({ position: 2, count: 2 });
    const { kept, add } = await start(v2, disk);
    kept.store.raiseVersions({ pinned: 2, agreed: 1 });
    await expect(start(v1, disk)).rejects.toThrow(/has moved to version 2 of the tally protocol.*use a newer build/);
    // The WAL began under version 1, and the checkpoint within it is of version 2.
    add(3);
    kept.rest();
    expect((await start(v2, disk)).state).toMatchObject({ position: 3, sum: 3 });
  });

  it('is refused by version 1 if the build could not write that version', async () => {
    await expect(start(v1, await killed(v2Eager, false))).rejects.toThrow(
      /written under version 2 .* versions up to 1/,
    );
  });
});

describe('a wrong declaration of versions', () => {
  it.each([
    [{ current: 0 }, /versions\.current is 0/],
    [{ current: 2, earlier: { 2: {} } }, /has the key 2/],
    [{ current: 2, earlier: { 1: { revert: () => ({}) } } }, /revert without migrate/],
  ])('is refused when the system is defined: %j', (versions, message) => {
    expect(() => defineSystem({ ...v1.parts, versions })).toThrow(message);
  });
});

it.each([
  [1, true],
  [600_000, false],
])('after a start with a state of %i bytes, a short WAL causes another checkpoint: %s', async (length, isDue) => {
  const { protocol } = v1.parts;
  const init = (...args: Parameters<typeof protocol.init>) => ({ ...protocol.init(...args), text: 'x'.repeat(length) });
  const build = defineSystem({ ...v1.parts, protocol: { ...protocol, init } });
  const disk = await killed(build, false);
  const { add } = await start(build, disk, { recordBytesMax: 1 });
  const before = disk.names(directory);
  add(3);
  expect(disk.names(directory).some((name) => name.startsWith('state.') && !before.includes(name))).toBe(isDue);
});

describe('a recovered byte string', () => {
  it.each([
    [undefined, false],
    [() => false, false],
    [() => true, true],
  ])('shares its buffer only if the system accepts that (%s)', async (acceptsByteViews, isShared) => {
    const { protocol } = v1.parts;
    const table = PersistentMap.of([['key', Uint8Array.of(1, 2)]]);
    const init = (...args: Parameters<typeof protocol.init>) => ({ ...protocol.init(...args), table });
    const build = defineSystem({ ...v1.parts, protocol: { ...protocol, init }, acceptsByteViews });
    const { state } = await start(build, await killed(build, true));
    const bytes = (state as { table: typeof table }).table.get('key') as Uint8Array;
    expect([...bytes]).toEqual([1, 2]);
    expect(bytes.buffer.byteLength > bytes.length).toBe(isShared);
  });
});

describe('a state transfer in progress', () => {
  // Any sum above 0 stands for a transfer.
  const without = (s: unknown): unknown => ((s as { sum: number }).sum > 0 ? { ...(s as object), sum: 0 } : s);
  const stored = { ...storedWithout(v2Eager.parts.fixed), transfers: { without } };
  const sender = defineSystem({ ...v2Eager.parts, stored: stored as never });
  const checkpoints = (disk: SimulatedDisk): number => disk.names(directory).filter((n) => /^state/.test(n)).length;

  it('is dropped at a restart, also from the directory of a build that kept it', async () => {
    expect((await start(v2Eager, await killed(v2Eager, true))).state).not.toMatchObject({ sum: 0 });
    expect((await start(sender, await killed(v2Eager, true))).state).toMatchObject({ sum: 0 });
  });

  it('delays a checkpoint, but not until the disk is full', async () => {
    const disk = new SimulatedDisk();
    const { add } = await start(sender, disk, { recordBytesMax: 50 });
    for (let seqno = 1; seqno < 10; seqno++) add(seqno);
    expect(checkpoints(disk)).toBe(0);
    for (let seqno = 10; seqno < 200; seqno++) add(seqno);
    expect(checkpoints(disk)).toBeGreaterThan(0);
  });
});

it('a transfer that never ends delays checkpoints, but cannot fill the disk', async () => {
  const stored = {
    ...storedWithout<HostTypes>(v1.parts.fixed),
    transfers: { without: (state: object) => ({ ...state }) },
  };
  const endless = defineSystem({ ...v1.parts, stored });
  const [disk, recordBytesMax] = [new SimulatedDisk(), 100];
  const { add, state } = await start(endless, disk, { recordBytesMax });
  const sizeOf = (name: string): number => disk.size(disk.open(`${directory}/${name}`, 'r'));
  let bytesMax = 0;
  for (let seqno = 1; seqno <= 1500; seqno++) {
    add(seqno);
    bytesMax = Math.max(
      bytesMax,
      disk.names(directory).reduce((sum, name) => sum + sizeOf(name), 0),
    );
  }
  expect(bytesMax).toBeGreaterThan(200 * recordBytesMax);
  expect(bytesMax).toBeLessThan(300 * recordBytesMax);
  expect((await start(endless, disk.afterProcessEnd())).state).not.toEqual(state);
});
