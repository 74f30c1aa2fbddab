/** What steps sent leaves when it is on the disk, in order, or never. */
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { GroupCommit } from '../../src/node/storage/group-commit.js';

/** A disk that is done with a write when it is told to be. */
class Disk {
  writes = 0;
  #done: ((error: Error | undefined) => void) | undefined;

  sync(done: (error: Error | undefined) => void, waits: boolean): void {
    this.writes++;
    this.#done = done;
    if (waits) this.end();
  }

  end(error?: Error): void {
    this.#done?.(error);
  }
}

/** `writeMs`: how long each write takes. */
const gateOn = (disk: Disk, writeMs = 0, waits = false) => {
  let asked = 0;
  const left: number[] = [];
  const failures: string[] = [];
  const gate = new GroupCommit(
    disk,
    { afterStep: queueMicrotask, nowMs: () => writeMs * asked++, waits },
    ({ message }) => failures.push(message),
  );
  const hold = (...steps: readonly number[]): void => {
    for (const step of steps) gate.hold(() => left.push(step));
  };
  return { gate, left, failures, hold };
};

it('releases steps together once they are durable, but no later steps', async () => {
  const disk = new Disk();
  const { left, hold } = gateOn(disk);
  hold(1, 2);
  await turn();
  hold(3, 4);
  expect({ left, writes: disk.writes }).toEqual({ left: [], writes: 1 });
  disk.end();
  expect({ left, writes: disk.writes }).toEqual({ left: [1, 2], writes: 2 });
  disk.end();
  expect({ left, writes: disk.writes }).toEqual({ left: [1, 2, 3, 4], writes: 2 });
});

it('releases nothing after a disk failure, and reports it once', async () => {
  const disk = new Disk();
  const { left, failures, hold } = gateOn(disk);
  hold(1);
  await turn();
  hold(2);
  disk.end(new Error('EIO'));
  hold(3);
  await turn();
  disk.end();
  expect({ left, failures }).toEqual({ left: [], failures: ['EIO'] });
});

it('makes the next step wait for a fast disk, but overlap with a slow disk', async () => {
  for (const writeMs of [0, 50]) {
    const disk = new Disk();
    const { gate, hold } = gateOn(disk, writeMs);
    expect(gate.full).toBe(false);
    hold(1);
    expect(gate.full).toBe(true);
    await turn();
    disk.end();
    expect(gate.full).toBe(false);
    hold(2);
    expect(gate.full).toBe(writeMs === 0);
  }
});

it('syncs a fast disk synchronously, and stops doing so once it was slow', async () => {
  for (const writeMs of [0, 50]) {
    const disk = new Disk();
    const { gate, hold, left } = gateOn(disk, writeMs, true);
    hold(1);
    await turn();
    expect(left).toEqual([1]);
    hold(2);
    await turn();
    expect({ left, isFull: gate.full }).toEqual({ left: writeMs === 0 ? [1, 2] : [1], isFull: false });
  }
});

it('is full if too many steps wait, and signals when it has capacity', async () => {
  const disk = new Disk();
  const { gate, hold } = gateOn(disk, 50);
  hold(0);
  await turn();
  disk.end();
  let hasRoom = false;
  hold(...Array.from({ length: 1024 }, (_, i) => i));
  expect(gate.full).toBe(true);
  gate.onRoom(() => {
    hasRoom = true;
  });
  await turn();
  expect(hasRoom).toBe(false);
  disk.end();
  expect({ hasRoom, full: gate.full }).toEqual({ hasRoom: true, full: false });
});

it('is full if a few waiting steps hold many bytes', async () => {
  const disk = new Disk();
  const { gate, hold } = gateOn(disk, 50);
  hold(0);
  await turn();
  disk.end();
  gate.hold(() => undefined, 2 ** 26 - 1);
  expect(gate.full).toBe(false);
  gate.hold(() => undefined, 1);
  expect(gate.full).toBe(true);
  await turn();
  disk.end();
  expect(gate.full).toBe(false);
});

it("does not blame the disk for the time in which a user's code kept the thread from seeing a sync end", async () => {
  const disk = new Disk();
  const time = { nowMs: 0, busyMs: 700 };
  const clocks = { nowMs: () => time.nowMs, busyMs: () => time.busyMs };
  const gate = new GroupCommit(disk, { afterStep: queueMicrotask, waits: false, ...clocks }, () => undefined);
  const syncWith = async (callMs: number, idleMs: number): Promise<number> => {
    gate.hold(() => undefined);
    await turn();
    time.nowMs += callMs + idleMs;
    time.busyMs += callMs;
    const { pendingMs } = gate.status;
    disk.end();
    return pendingMs;
  };
  expect([await syncWith(4000, 5), gate.status.slowCount]).toEqual([5, 0]);
  expect([await syncWith(4000, 1500), gate.status]).toMatchObject([1500, { slowCount: 1, lastSlowMs: 1500 }]);
});
