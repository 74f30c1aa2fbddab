/** Where a node's clock resumes, whatever the machine's date says. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { SimulatedDisk } from '../../src/checks/simulator/storage/simulated-disk.js';
import { systemDisk } from '../../src/host/disk.js';
import { type MachineTime, machineTime } from '../../src/host/real-time.js';
import { readClockAnchor, writeClockAnchor } from '../../src/node/clock-file.js';
import { elapsedSinceLastStep, resumeClock, type StoredClock } from '../../src/node/storage/node-clock.js';
import { clockFileName } from '../../src/node/storage/set-aside.js';
import { Random } from '../../src/platform/random.js';
import { clockLeapMsMin } from '../../src/spec/clock-leap.js';

const hourMs = 3_600_000;
const dateMs = 1_700_000_000_000;
const anchor = { boot: 'first', zeroUptimeMs: 500, zeroDateMs: dateMs };

/** A node whose last step was at 10 s. */
const stored = (mayLeap: boolean): StoredClock => ({ anchor, lastMs: 10_000, createdAtMs: dateMs - 70, mayLeap });

/** Its machine 5 s later. */
const later = (boot: string | null, dateErrorMs: number): MachineTime => ({
  boot,
  uptimeMs: boot === 'first' ? 15_500 : 3000,
  dateMs: dateMs + 15_000 + dateErrorMs,
});

const resumed = (clock: StoredClock, machine: MachineTime, random = 0): number =>
  resumeClock(clock, machine, () => random).nowMs;

describe('the clock of a restarted node', () => {
  it.each([0, hourMs, -hourMs])('counts the downtime by the uptime if the date is off by %i ms', (errorMs) => {
    for (const mayLeap of [false, true]) {
      expect(resumed(stored(mayLeap), later('first', errorMs))).toBe(15_000);
      expect(elapsedSinceLastStep(stored(mayLeap), later('first', errorMs))).toBe(5000);
    }
  });

  it.each([0, hourMs, -hourMs])('leaps after a reboot if the date is off by %i ms', (errorMs) => {
    expect(resumed(stored(true), later('second', errorMs))).toBe(10_000 + clockLeapMsMin);
    expect(resumed(stored(true), later('second', errorMs), 0.5)).toBe(10_000 + clockLeapMsMin + 2 ** 32);
    expect(elapsedSinceLastStep(stored(true), later('second', errorMs))).toBe(0);
  });

  it('leaps if the boot is unknown, or the anchor is missing or stale', () => {
    const leaped = 10_000 + clockLeapMsMin;
    expect(resumed({ ...stored(true), anchor: { ...anchor, boot: null } }, later(null, 0))).toBe(leaped);
    expect(resumed({ ...stored(true), anchor: undefined }, later('first', 0))).toBe(leaped);
    expect(resumed({ ...stored(true), anchor: { ...anchor, zeroUptimeMs: 9000 } }, later('first', 0))).toBe(leaped);
  });

  it('leaps only once if it crashes again before its first step', () => {
    const machine = later('second', 0);
    const first = resumeClock(stored(true), machine, () => 0);
    const again = { ...stored(true), anchor: first.anchor };
    expect(resumed(again, { ...machine, uptimeMs: machine.uptimeMs + 40 })).toBe(first.nowMs + 40);
    expect(elapsedSinceLastStep(again, machine)).toBe(0);
  });

  it('follows the date after a reboot if the protocol tolerates no leap, but never goes back', () => {
    expect(resumed(stored(false), later('second', 0))).toBe(15_000);
    expect(resumed({ ...stored(false), anchor: undefined }, later('second', 0))).toBe(15_070);
    expect(resumed(stored(false), later('second', -hourMs))).toBe(10_001);
  });

  it('does not keep a date that was wrong at an earlier restart', () => {
    const { anchor: next } = resumeClock(stored(false), later('first', hourMs), () => 0);
    expect(resumed({ ...stored(false), anchor: next }, later('second', 0))).toBe(15_000);
  });

  it('starts with the first step, however old the data directory is', () => {
    expect(resumed({ anchor: undefined, lastMs: 0, createdAtMs: 0, mayLeap: false }, later('first', 0))).toBe(1);
  });

  it('stays within the 48 bits of a journal for 50,000 reboots with the largest leaps', () => {
    let lastMs = 1;
    for (let i = 0; i < 50_000; i++) lastMs = resumed({ ...stored(true), lastMs }, later('second', 0), 0.999);
    expect(lastMs).toBeLessThan(2 ** 48);
  });
});

describe('clock.json', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-clock-'));
  const path = join(directory, clockFileName);
  afterAll(() => rmSync(directory, { recursive: true }));

  it('counts only if it is intact and of this incarnation', () => {
    expect(readClockAnchor(systemDisk, directory, 7)).toBeUndefined();
    writeClockAnchor(systemDisk, directory, 7, anchor);
    expect(readClockAnchor(systemDisk, directory, 7)).toEqual(anchor);
    expect(readClockAnchor(systemDisk, directory, 8)).toBeUndefined();
    const text = readFileSync(path, 'utf8');
    for (const damaged of [text.replace(':500', ':501'), text.slice(0, 30), 'null']) {
      writeFileSync(path, damaged);
      expect(readClockAnchor(systemDisk, directory, 7)).toBeUndefined();
    }
  });
});

it.runIf(process.platform === 'linux')('identifies the boot of this machine', () => {
  expect(machineTime().boot).toMatch(/^[0-9a-f-]{36}/);
});

it('keeps the first anchor through a power failure', () => {
  const disk = new SimulatedDisk();
  writeClockAnchor(disk, 'data', 7, anchor);
  for (let seed = 1; seed <= 20; seed++)
    expect(readClockAnchor(disk.afterPowerLoss(new Random(seed)), 'data', 7)).toEqual(anchor);
});
