/** A restart that continues the recovered WAL, on a simulated disk. */
import { expect, it } from 'vitest';
import { goodManners, SimulatedDisk } from '../../src/checks/simulator/storage/simulated-disk.js';
import { E, endPoint, type HostTypes, PersistentMap, type SystemDefinition } from '../../src/index.js';
import { DurableNode, type DurableParts } from '../../src/node/storage/durable-node.js';
import { NodeStore } from '../../src/node/storage/node-store.js';
import { currentReplay } from '../../src/node/storage/replay.js';
import { noteWalExtent } from '../../src/node/storage/wal-extent.js';
import { Random } from '../../src/platform/random.js';
import { ironrsmDefinition } from '../../systems/ironrsm/refinement/host.js';

type Kept = DurableNode<HostTypes>;
type Changes = Partial<DurableParts<HostTypes>>;

const right = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(JSON.stringify(result.left));
  return result.right;
};

const definition = ironrsmDefinition as unknown as SystemDefinition<HostTypes>;
const me = endPoint('10.0.0.1:1');
const cluster = { nodes: [{ id: 'a', address: me }], application: 'counter', parameters: {} };
const constants = right(await definition.constantsFor(cluster, 'judge'));
const owner = { system: 'ironrsm', cluster: 'c', node: 'a' };
const identity = { ...owner, ...cluster, configuration: 1 };
const firstWal = '/node/a.1.000001.journal';

const initial = definition.refinement.protocol.init(constants, me);
const keeperOf = (state: unknown) => ({ resume: () => undefined, state });

const recover = (disk: SimulatedDisk, changes: Changes = {}): Kept => {
  const parts: DurableParts<HostTypes> = {
    definition,
    constants,
    me,
    disk,
    directory: '/node',
    owner,
    identity,
    terms: [],
    keeper: keeperOf(initial),
    draw: () => 1,
    wallMs: () => 0,
    soon: (callback) => callback(),
    afterStep: (callback) => callback(),
    waits: true,
    preallocatedBytes: 0,
    recordBytesMax: 100,
    onFailure: () => undefined,
    onStateNotWritten: (message) => expect.unreachable(message),
    ...changes,
  };
  return right(DurableNode.resume(right(NodeStore.open(parts)), parts, currentReplay(definition, constants)));
};

const start = (disk: SimulatedDisk, changes?: Changes): Kept => {
  const keeper = keeperOf(initial);
  const kept = right(recover(disk, { keeper, ...changes }).begin());
  // Without a state, the node writes no checkpoint while it runs.
  keeper.state = undefined;
  return kept;
};

/** The clock reading shows later which step was recovered last. */
const takeStep = (kept: Kept, step: number, timeMs: number): void => {
  kept.keep({ step, events: [{ tag: 'clock', timeMs }], actions: [] });
  kept.gate.hold(() => undefined);
};

const usedDisk = (version = 5): { readonly disk: SimulatedDisk; readonly kept: Kept } => {
  const disk = new SimulatedDisk();
  const kept = start(disk);
  kept.store.take({ id: 7, lives: [1], wire: 3 });
  kept.store.raiseVersions({ pinned: version, agreed: version });
  takeStep(kept, 1, 10);
  return { disk, kept };
};

const checkpointsOn = (disk: SimulatedDisk): readonly string[] =>
  disk.names('/node').filter((name) => name.startsWith('state.'));

it('a node continues its WAL through eight restarts, and then writes a checkpoint', () => {
  const { disk } = usedDisk();
  for (let restart = 1; restart <= 9; restart++) {
    expect(checkpointsOn(disk)).toEqual([]);
    const kept = start(disk);
    expect(kept.recoveredClock.lastMs).toBe(10 * restart);
    takeStep(kept, 1, 10 * (restart + 1));
  }
  expect(disk.names('/node').toSorted()).toEqual(['a.10.000001.journal', 'node.json', 'state.10.1']);
});

it.each<[string, number, Changes]>([
  ['an earlier release may still open the directory', 4, {}],
  ['a parameter has changed', 5, { identity: { ...identity, parameters: { receiveMax: 7 } } }],
  ["it runs a user's code", 5, { definition: { ...definition, userCode: {} } }],
  ['it cannot write one later', 5, { keeper: keeperOf(undefined) }],
  ['its state is small', 5, { recordBytesMax: 100_000 }],
])('a restart writes a checkpoint if %s', (_, version, changes) => {
  const { disk } = usedDisk(version);
  start(disk, changes);
  expect(checkpointsOn(disk)).toEqual(['state.2.1']);
});

it('a clean stop leaves no inherited step to replay', () => {
  const { disk } = usedDisk();
  start(disk, { keeper: keeperOf(initial) }).rest();
  expect([checkpointsOn(disk), disk.exists(firstWal)]).toEqual([['state.2.2'], false]);
  expect(recover(disk).recoveredClock.lastMs).toBe(10);
});

it('a power failure at any point of a restart loses no durable step, even after a failed sync', () => {
  const { disk, kept } = usedDisk();
  disk.manners = { ...goodManners, refusal: (call) => (call === 'sync' ? 'EIO' : undefined) };
  takeStep(kept, 2, 20);
  const random = new Random(1);
  let durableMs = 10;
  const losePower = (): void => {
    for (let i = 0; i < 4; i++) {
      const left = disk.afterPowerLoss(random);
      const { lastMs } = start(left).recoveredClock;
      expect(lastMs).toBeGreaterThanOrEqual(durableMs);
      expect(recover(left.afterPowerLoss(random)).recoveredClock.lastMs).toBe(lastMs);
    }
  };
  disk.manners = { ...goodManners, onCall: losePower };
  const next = start(disk);
  expect([next.recoveredClock.lastMs, checkpointsOn(disk)]).toEqual([20, []]);
  takeStep(next, 1, 30);
  durableMs = 30;
  losePower();
});

it.each<[string, (disk: SimulatedDisk) => void, string]>([
  ['truncated', (disk) => disk.cutAt(firstWal, disk.size(disk.open(firstWal, 'r')) - 70), 'follows step 1'],
  ['missing', (disk) => disk.remove('/node/a.2.000001.journal'), 'is missing'],
])('an inherited WAL file that is %s counts as damage', (_, damage, finding) => {
  const { disk } = usedDisk();
  for (const timeMs of [20, 30]) takeStep(start(disk), 1, timeMs);
  damage(disk);
  expect(() => recover(disk)).toThrow(finding);
});

it('a reader reports a WAL file that its replay did not reach, unless the node has just created it', () => {
  const { disk } = usedDisk();
  const note = () => noteWalExtent({ disk, directory: '/node', owner }, 1);
  const replayed = { position: { start: 1, step: 1 } };
  const early = note();
  for (const timeMs of [20, 30]) takeStep(start(disk), 1, timeMs);
  disk.remove('/node/a.2.000001.journal');
  expect(early(replayed)).toBeUndefined();
  expect(note()(replayed)).toBe('a file before /node/a.3.000001.journal is missing');
});

it.each([
  [2 ** 20, true],
  [undefined, false],
])('with a quota of %s, the files stay within 5 MiB under fast writes: %s', (quotaBytes, isWithin) => {
  const disk = new SimulatedDisk();
  const data = PersistentMap.of(Array.from({ length: 120 }, (_, i) => [i, new Uint8Array(10_000)]));
  const pending: (() => void)[] = [];
  const soon = (callback: () => void): number => pending.push(callback);
  const keeper = keeperOf({ ...initial, executor: { ...initial.executor, log: data } });
  const kept = right(recover(disk, { keeper, soon, recordBytesMax: 2 ** 20, quotaOf: () => quotaBytes }).begin());
  let peak = 0;
  for (let step = 1; step <= 200; step++) {
    kept.keep({ step, events: [{ tag: 'receive', source: me, bytes: new Uint8Array(40_000) }], actions: [] });
    kept.flush();
    pending.shift()?.();
    peak = Math.max(
      peak,
      disk.names('/node').reduce((sum, name) => sum + disk.size(disk.open(`/node/${name}`, 'r')), 0),
    );
  }
  expect(peak <= 5 * 2 ** 20).toBe(isWithin);
});
