/** The storage guard of an IronRSM replica on a simulated disk. */
import { describe, expect, it } from 'vitest';
import { guardOn, recoverGuarded } from '../../src/checks/simulator/storage/simulated-defense.js';
import { goodManners, SimulatedDisk } from '../../src/checks/simulator/storage/simulated-disk.js';
import { E, endPoint, type HostTypes, type SystemDefinition } from '../../src/index.js';
import type { DurableParts } from '../../src/node/storage/durable-node.js';
import { readMarks } from '../../src/node/storage/mark-file.js';
import { messageOf, type StorageProblem } from '../../src/node/storage/storage-problem.js';
import { Random } from '../../src/platform/random.js';
import { ironrsmDefinition } from '../../systems/ironrsm/refinement/host.js';

const definition = ironrsmDefinition as unknown as SystemDefinition<HostTypes>;
const nodes = ['a', 'b', 'c'].map((id, i) => ({ id, address: endPoint(`10.0.0.${i + 1}:1`) }));
const me = endPoint('10.0.0.1:1');
const birth = { id: 7, lives: [1, 2, 3], wire: 3 };

const right = <A>(result: E.Either<StorageProblem, A>): A => {
  if (E.isLeft(result)) throw new Error(messageOf(result.left));
  return result.right;
};

const made = await definition.constantsFor({ nodes, application: 'counter', parameters: {} }, 'judge');
const constants = right(E.mapLeft(String)(made));

let drawn = 0;

/** A process on `disk`, before it has opened anything. */
const processOn = (disk: SimulatedDisk, mayRejoin = true) => {
  const owner = { system: 'ironrsm', cluster: 'c', node: 'a' };
  const timers: (() => void)[] = [];
  const parts: DurableParts<HostTypes> = {
    definition,
    constants,
    me,
    disk,
    directory: '/node',
    owner,
    identity: { ...owner, configuration: 1, application: 'counter', nodes, parameters: {} },
    terms: [],
    keeper: { resume: () => undefined, state: undefined },
    draw: () => ++drawn,
    wallMs: () => 0,
    soon: (callback) => callback(),
    afterStep: (callback) => callback(),
    waits: true,
    preallocatedBytes: 0,
    onFailure: (error) => expect.unreachable(error.message),
    onStateNotWritten: (message) => expect.unreachable(message),
  };
  const guard = guardOn(disk, parts, { after: (_, callback) => timers.push(callback) }, mayRejoin);
  const recover = () => recoverGuarded(guard, parts);
  /** Recovers as a node does: it sets damaged files aside, if it may. */
  const start = () => {
    const found = recover();
    return E.isRight(found) ? found : E.chain(() => E.mapLeft(messageOf)(recover()))(guard.setAside(found.left));
  };
  return { guard, timers, recover, start };
};

/** A disk whose node has made three steps durable. */
const usedDisk = () => {
  const disk = new SimulatedDisk();
  const { guard, timers, start } = processOn(disk);
  const kept = right(right(start()).begin());
  kept.store.take(birth);
  right(guard.begin(kept));
  for (const step of [1, 2, 3]) {
    kept.keep({ step, events: [], actions: [] });
    kept.gate.hold(() => undefined);
  }
  return { disk, guard, timers, life: kept.store.life };
};

const wal = '/node/a.1.000001.journal';

const bytesOf = (disk: SimulatedDisk, path: string): Buffer => {
  const file = disk.open(path, 'r');
  const bytes = Buffer.alloc(disk.size(file));
  disk.read(file, bytes, 0, bytes.length, 0);
  return bytes;
};

const contents = (disk: SimulatedDisk, directory: string): ReadonlyMap<string, Buffer> =>
  new Map(disk.names(directory).map((name) => [name, bytesOf(disk, `${directory}/${name}`)]));

const setAsideDirectory = (life: number): string => `/node/damaged-19700101T000000Z-${life.toString(36)}`;

/** An offset within the last step. Only a mark of 65 bytes follows that step. */
const inLastStep = (disk: SimulatedDisk): number => bytesOf(disk, wal).length - 70;

const cutLastStep = (disk: SimulatedDisk): void => disk.cutAt(wal, inLastStep(disk));

const damages: readonly (readonly [string, (disk: SimulatedDisk) => void])[] = [
  ['a truncated WAL', cutLastStep],
  ['an empty WAL', (disk) => disk.cutAt(wal, 0)],
  ['a flipped bit in the last record', (disk) => disk.flipBit(wal, inLastStep(disk), 0)],
  ["a flipped bit in the WAL's header", (disk) => disk.flipBit(wal, 1, 0)],
  ['a missing WAL', (disk) => disk.remove(wal)],
  ['a damaged node.json', (disk) => disk.flipBit('/node/node.json', 30, 0)],
  ['a missing node.json', (disk) => disk.remove('/node/node.json')],
];

describe.each(damages)('a node with %s', (_, damage) => {
  it('keeps every file, and becomes a new incarnation of the same cluster', () => {
    const { disk, life } = usedDisk();
    damage(disk);
    const before = new Map(contents(disk, '/node'));
    const { store } = right(processOn(disk).start());
    expect(store.life).not.toBe(life);
    expect(store.birth).toEqual(birth);
    before.delete('peer-marks');
    expect(contents(disk, setAsideDirectory(store.life))).toEqual(before);
  });

  it('refuses to start and changes nothing if it has no replicas', () => {
    const { disk } = usedDisk();
    damage(disk);
    const before = contents(disk, '/node');
    expect(E.isLeft(processOn(disk, false).start())).toBe(true);
    expect(contents(disk, '/node')).toEqual(before);
  });
});

describe('the high-water mark', () => {
  const stepsAfterPowerLoss = (disk: SimulatedDisk): ReadonlySet<number | undefined> =>
    new Set(
      Array.from(
        { length: 50 },
        (_, seed) => readMarks(disk.afterPowerLoss(new Random(seed)), '/node/high-water')[0]?.step,
      ),
    );

  it('is synced once for many steps, by a timer', () => {
    const { disk, timers } = usedDisk();
    expect(stepsAfterPowerLoss(disk)).toContain(0);
    expect(timers).toHaveLength(1);
    timers[0]?.();
    expect(stepsAfterPowerLoss(disk)).toEqual(new Set([3]));
  });

  it.each([
    ['damaged', (disk: SimulatedDisk) => disk.flipBit('/node/high-water', 41, 6)],
    ['missing, as in a directory of an earlier release', (disk: SimulatedDisk) => disk.remove('/node/high-water')],
  ])('blames no intact WAL if it is %s', (_, damage) => {
    const { disk, life } = usedDisk();
    damage(disk);
    expect(right(processOn(disk).start()).store.life).toBe(life);
  });
});

describe('a node that a peer has seen further', () => {
  it('still refuses to start when no peer answers any more', () => {
    const { disk, guard, life } = usedDisk();
    guard.rolledBack({ birth: 7, life, run: 1, start: 1, step: 9 }, 'b');
    const left = disk.afterPowerLoss(new Random(1));
    expect(processOn(left, false).start()).toEqual(E.left(expect.stringContaining('is an older copy')));
  });

  it("keeps its peers' marks when it sets its own files aside", () => {
    const { disk, guard } = usedDisk();
    const mark = { birth: 7, life: 99, run: 1, start: 4, step: 5 };
    guard.peerMarks.set(99, mark);
    cutLastStep(disk);
    const next = processOn(disk);
    right(next.start());
    expect(next.guard.peerMarks.get(99)).toEqual(mark);
  });
});

it('a crash at any point while files are set aside loses no file, and never revives the old incarnation', () => {
  const used = usedDisk();
  const disk = used.disk.afterWriteBack();
  cutLastStep(disk);
  const before = new Map(contents(disk, '/node'));
  before.delete('peer-marks');
  const random = new Random(1);
  const crashed: SimulatedDisk[] = [];
  const onCall = (): void =>
    void crashed.push(disk.afterProcessEnd(), disk.afterPowerLoss(random), disk.afterPowerLoss(random));
  disk.manners = { ...goodManners, onCall };
  right(processOn(disk).start());
  expect(crashed.length).toBeGreaterThan(100);
  for (const left of crashed) {
    const { store, cameBack } = right(processOn(left).start());
    expect([store.life === used.life, store.birth, cameBack]).toEqual([false, birth, true]);
    expect(contents(left, setAsideDirectory(store.life))).toEqual(before);
  }
});
