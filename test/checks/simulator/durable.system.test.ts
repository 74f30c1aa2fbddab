/** Durable nodes of a simulation: their disks lose what real ones lose, and each check of it can fail. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { noFaults } from '../../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { SimulatedDisk } from '../../../src/checks/simulator/storage/simulated-disk.js';
import { SimulatedStore } from '../../../src/checks/simulator/storage/simulated-store.js';
import { JournalReader, JournalWriter } from '../../../src/host/journal/index.js';
import { GroupCommit } from '../../../src/node/storage/group-commit.js';
import { Random } from '../../../src/platform/random.js';
import { sized } from '../../campaign-size.js';
import { lockSimulation } from '../../lock/lock.js';

const options = {
  ...{ seed: 1, steps: 2_000, nodes: 3, faults: [] },
  strengths: { ...noFaults(), restart: 1, power: 1, disk: 1 },
};

afterEach(() => vi.restoreAllMocks());

describe('a cluster with power failures and disk faults', () => {
  it('makes progress, and would recover from a crash at every disk call', async () => {
    const { found, faultsFired, crashPoints } = await simulate(lockSimulation, {
      ...options,
      steps: sized(200, 500),
      everyCrashPoint: true,
    });
    expect(found).toBeUndefined();
    expect(crashPoints).toBeGreaterThan(sized(300, 1_000));
    for (const name of ['restart', 'power', 'disk'] as const) expect(faultsFired[name]).toBeGreaterThan(0);
  });

  it('counts the crash points of replaced disks too', async () => {
    const mount = vi.spyOn(SimulatedStore.prototype, 'mount');
    const strengths = { ...noFaults(), restart: 1, forget: 4 };
    const { crashPoints } = await simulate(lockSimulation, { ...options, steps: 100, strengths });
    const counts = [...new Set(mount.mock.contexts)].map((store) => (store as SimulatedStore<never>).crashPoints);
    expect(counts.filter((count) => count > 0).length).toBeGreaterThan(options.nodes);
    expect(crashPoints).toBe(counts.reduce((sum, count) => sum + count));
  });

  it('is caught if WAL records count as durable too early', async () => {
    vi.spyOn(JournalWriter.prototype, 'sync').mockImplementation(function (this: JournalWriter<unknown>, done) {
      this.flush();
      done(undefined);
    });
    expect(await simulate(lockSimulation, options)).toMatchObject({ found: { code: 'NOT_RECOVERED', check: 'DUR' } });
  });

  it('is caught if packets do not wait for the WAL', async () => {
    const { append } = JournalWriter.prototype;
    const { hold } = GroupCommit.prototype;
    // After a step was written the simulation waits first, and then its packets.
    let isFirst = false;
    vi.spyOn(JournalWriter.prototype, 'append').mockImplementation(function (this: JournalWriter<unknown>, ...given) {
      isFirst = true;
      append.apply(this, given);
    });
    vi.spyOn(GroupCommit.prototype, 'hold').mockImplementation(function (this: GroupCommit, leave) {
      if (isFirst) hold.call(this, leave);
      else leave();
      isFirst = false;
    });
    expect(await simulate(lockSimulation, options)).toMatchObject({ found: { code: 'LEFT_TOO_EARLY', check: 'DUR' } });
  });

  it('is caught if a node cannot recover from a power failure', async () => {
    vi.spyOn(JournalReader.prototype, 'wasDurable', 'get').mockReturnValue(true);
    const found = { code: 'NOT_BACK', check: 'LIVE' };
    expect(await simulate(lockSimulation, { ...options, seed: 3 })).toMatchObject({ found });
  });

  it('has lost data if it ignores a full disk, even if a torn write is the first to show it', async () => {
    const { write } = SimulatedDisk.prototype;
    vi.spyOn(SimulatedDisk.prototype, 'write').mockImplementation(function (this: SimulatedDisk, ...given) {
      try {
        return write.apply(this, given);
      } catch {
        return given[3];
      }
    });
    const strengths = { ...noFaults(), power: 1, disk: 10 };
    // In seed 3 an earlier power failure is innocent. In seed 21 the torn write follows the dropped one.
    for (const seed of [1, 2, 3, 21]) {
      const { found } = await simulate(lockSimulation, { ...options, seed, strengths });
      expect(found).toMatchObject({ code: 'NOT_RECOVERED', check: 'DUR' });
    }
  });
});

describe('a simulated disk', () => {
  const write = (disk: SimulatedDisk, path: string, text: string, isSynced: boolean): void => {
    const file = disk.open(path, 'w');
    disk.write(file, Buffer.from(text), 0, text.length);
    if (isSynced) disk.sync(file);
  };
  const textOf = (disk: SimulatedDisk, path: string): string => {
    const file = disk.open(path, 'r');
    const bytes = Buffer.alloc(disk.size(file));
    disk.read(file, bytes, 0, bytes.length, 0);
    return bytes.toString('latin1');
  };
  /** What is left at `path` after many failures of the power. */
  const leftOf = (disk: SimulatedDisk, path: string): ReadonlySet<string | undefined> =>
    new Set(
      Array.from({ length: 200 }, (_, seed) => {
        const left = disk.afterPowerLoss(new Random(seed));
        return left.exists(path) ? textOf(left, path) : undefined;
      }),
    );

  it('keeps what was synced, with its name, and may lose all else', () => {
    const disk = new SimulatedDisk();
    write(disk, '/d/a', 'synced', true);
    expect(leftOf(disk, '/d/a')).toEqual(new Set(['synced', undefined]));
    disk.syncFolder();
    expect(leftOf(disk, '/d/a')).toEqual(new Set(['synced']));
    write(disk, '/d/b', 'xy', false);
    disk.syncFolder();
    expect(leftOf(disk, '/d/b')).toEqual(new Set(['', 'x', 'xy', '\0', '\0y', '\0\0']));
    expect(textOf(disk.afterProcessEnd(), '/d/b')).toBe('xy');
  });

  it('loses the data of a failed sync, even if a later sync succeeds', () => {
    const disk = new SimulatedDisk();
    const file = disk.open('/d/a', 'w');
    disk.syncFolder();
    disk.write(file, Buffer.from('ab'), 0, 2);
    disk.manners = { ...disk.manners, refusal: () => 'EIO' };
    expect(() => disk.sync(file)).toThrow('EIO');
    disk.manners = { ...disk.manners, refusal: () => undefined };
    disk.write(file, Buffer.from('c'), 0, 1);
    disk.sync(file);
    expect(textOf(disk, '/d/a')).toBe('abc');
    expect(leftOf(disk, '/d/a')).toEqual(new Set(['\0\0c']));
  });
});
