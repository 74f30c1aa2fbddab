/** Checkpoints whose syncs run in the background, on a simulated disk whose syncs the test completes. */
import { expect, it } from 'vitest';
import { type DiskManners, goodManners, SimulatedDisk } from '../../src/checks/simulator/storage/simulated-disk.js';
import { JournalWriteError } from '../../src/host/journal/index.js';
import { E, endPoint, type HostTypes, type SystemDefinition } from '../../src/index.js';
import { DurableNode, type DurableParts } from '../../src/node/storage/durable-node.js';
import { NodeStore } from '../../src/node/storage/node-store.js';
import { currentReplay } from '../../src/node/storage/replay.js';
import { Random } from '../../src/platform/random.js';
import { ironrsmDefinition } from '../../systems/ironrsm/refinement/host.js';
import { sized } from '../campaign-size.js';

const right = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(JSON.stringify(result.left));
  return result.right;
};

const definition = ironrsmDefinition as unknown as SystemDefinition<HostTypes>;
const me = endPoint('10.0.0.1:1');
const cluster = { nodes: [{ id: 'a', address: me }], application: 'counter', parameters: {} };
const constants = right(await definition.constantsFor(cluster, 'judge'));
const owner = { system: 'ironrsm', cluster: 'c', node: 'a' };
const initial = definition.refinement.protocol.init(constants, me);

const recover = (disk: SimulatedDisk, onFailure: (error: Error) => void = () => undefined, cpuMs = () => 0) => {
  const parts: DurableParts<HostTypes> = {
    ...{ definition, constants, me, disk, directory: '/node', owner, terms: [], onFailure },
    identity: { ...owner, ...cluster, configuration: 1 },
    keeper: { resume: () => undefined, state: initial },
    draw: () => 1,
    wallMs: () => 0,
    cpuMs,
    soon: (callback) => callback(),
    afterStep: (callback) => callback(),
    waits: false,
    preallocatedBytes: 200,
    heldBytesMax: 100,
    onStateNotWritten: () => undefined,
  };
  return right(DurableNode.resume(right(NodeStore.open(parts)), parts, currentReplay(definition, constants)));
};

/** Step N reads the clock as N, so the recovered clock shows the last recovered step. */
class Run {
  readonly disk = new SimulatedDisk();
  readonly node: DurableNode<HostTypes>;
  readonly syncs: (() => void)[] = [];
  acknowledged = 0;
  hasFailed = false;
  cpuMs = 0;
  cpuMsPerReading = 0;
  #steps = 0;

  constructor(manners: Partial<DiskManners> = {}) {
    this.node = right(
      recover(
        this.disk,
        () => this.#fail(),
        () => (this.cpuMs += this.cpuMsPerReading),
      ).begin(),
    );
    this.node.store.take({ id: 7, lives: [1], wire: 3 });
    this.disk.manners = { ...goodManners, afterSync: (callback) => this.syncs.push(callback), ...manners };
  }

  get files(): readonly string[] {
    return this.disk.names('/node').toSorted();
  }

  step(checkpoints = false, bytes = new Uint8Array()): void {
    if (this.hasFailed) return;
    const step = ++this.#steps;
    if (checkpoints) this.node.store.requestCheckpoint();
    const received = bytes.length === 0 ? [] : [{ tag: 'receive', source: me, bytes } as const];
    try {
      this.node.keep({ step, events: [...received, { tag: 'clock', timeMs: step }], actions: [] });
    } catch (error) {
      if (!(error instanceof JournalWriteError)) throw error;
      this.#fail();
    }
    this.node.gate.hold(() => {
      this.acknowledged = step;
    });
  }

  /** Completes up to `count` syncs, in any order. */
  sync(count = Infinity, random = new Random(1)): void {
    for (let i = 0; i < count && this.syncs.length > 0; i++)
      this.syncs.splice(random.int(0, this.syncs.length - 1), 1)[0]?.();
  }

  /** Mixes steps, checkpoints and syncs. */
  play(steps: number, random: Random): void {
    for (let i = 0; i < steps; i++) {
      this.step(i % 3 === 1);
      this.sync(random.int(0, 4), random);
    }
    this.sync(Infinity, random);
  }

  /** Also restarts, and then loses power once more. */
  expectRecovery(random: Random): void {
    for (const left of [this.disk.afterProcessEnd(), this.disk.afterPowerLoss(random)]) {
      const { lastMs } = right(recover(left).begin()).recoveredClock;
      expect(lastMs).toBeGreaterThanOrEqual(this.acknowledged);
      expect(recover(left.afterPowerLoss(random)).recoveredClock.lastMs).toBe(lastMs);
    }
  }

  #fail(): void {
    this.hasFailed = true;
    this.node.close();
  }
}

it('a checkpoint never syncs on the calling thread, and steps continue meanwhile', () => {
  const run = new Run();
  run.disk.sync = run.disk.syncFolder = () => expect.unreachable('a blocking sync');
  run.step(true);
  run.step();
  expect([run.node.isRotating, run.acknowledged]).toEqual([true, 0]);
  run.sync();
  expect([run.files, run.acknowledged]).toEqual([['a.1.000002.journal', 'node.json', 'state.1.2'], 2]);
});

it.each(sized([1, 2], [1, 2, 3, 4, 5, 6, 7, 8]))(
  'a crash between any two disk calls loses no acknowledged step (seed %i)',
  (seed) => {
    const random = new Random(seed);
    const run: Run = new Run({ onCall: () => run.expectRecovery(random) });
    run.play(12, random);
    expect(run.acknowledged).toBe(12);
    expect(run.files).not.toContain('a.1.000002.journal');
  },
);

it.each([
  ['once', false],
  ['from then on', true],
])('a disk that fails at any call, %s, loses no acknowledged step', (_, persists) => {
  let stopped = 0;
  for (let failing = 1, hasFailed = true; hasFailed; failing++) {
    let calls = 0;
    const fails = (): boolean => ++calls === failing || (persists && calls > failing);
    const run = new Run({ sporadicError: () => (fails() ? 'ENOSPC' : undefined) });
    run.play(8, new Random(5));
    hasFailed = calls >= failing;
    if (run.hasFailed) stopped++;
    else expect(run.acknowledged).toBe(8);
    run.expectRecovery(new Random(failing));
  }
  expect(stopped).toBeGreaterThan(10);
});

it('a clean stop at any stage of a checkpoint keeps every step, and nothing is written afterwards', () => {
  for (let syncs = 0; syncs < 9; syncs++) {
    const random = new Random(syncs);
    const run = new Run();
    run.step();
    run.step(true);
    run.step();
    run.sync(syncs);
    run.disk.manners = { ...run.disk.manners, onCall: (_, when) => when === 'after' && run.expectRecovery(random) };
    run.node.rest();
    run.node.end('stopped');
    run.acknowledged = 3;
    run.sync();
    expect(run.files).toEqual(['a.1.000003.journal', 'node.json', 'state.1.3']);
    run.expectRecovery(random);
  }
});

it('a closed node creates no further WAL file', () => {
  const run = new Run();
  run.step(true);
  run.node.close();
  run.sync();
  expect(run.files).toEqual(['a.1.000001.journal', 'node.json', 'state.1.2.draft']);
});

it('the node pauses once megabytes of steps wait for the next WAL file, even on a slow disk', () => {
  const run = new Run();
  const pauses: boolean[] = [];
  const pause = run.node.gate.pause.bind(run.node.gate);
  run.node.gate.pause = () => {
    pause();
    pauses.push(run.node.gate.full);
  };
  run.step(true);
  run.step(false, new Uint8Array(3 * 2 ** 20));
  expect(pauses).toEqual([]);
  run.step(false, new Uint8Array(3 * 2 ** 20));
  expect(pauses).toEqual([true]);
  run.sync();
  expect([run.node.gate.full, run.acknowledged]).toEqual([false, 3]);
});

it('steps that add almost nothing to the WAL make a checkpoint due by their CPU time', () => {
  const run = new Run();
  const checkpointAfter = (stepMs: number): string | undefined => {
    // The work between steps does not count.
    run.cpuMs += 5_000;
    run.node.store.beginStep();
    run.cpuMs += stepMs;
    run.step();
    run.sync();
    return run.files.find((name) => name.startsWith('state.'));
  };
  expect([checkpointAfter(450), checkpointAfter(450)]).toEqual([undefined, undefined]);
  // This checkpoint takes 100 ms, so the next one waits for two seconds of work.
  run.cpuMsPerReading = 100;
  expect(checkpointAfter(0)).toBe('state.1.2');
  run.cpuMsPerReading = 0;
  expect([checkpointAfter(1_900), checkpointAfter(100)]).toEqual(['state.1.2', 'state.1.3']);
});
