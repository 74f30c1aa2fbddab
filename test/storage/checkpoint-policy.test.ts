import { expect, test } from 'vitest';
import {
  checkpointPace,
  isCheckpointDue,
  mayAwaitTransfer,
  recordBytesDefault,
} from '../../src/node/storage/checkpoint-policy.js';

const mib = 1024 * 1024;

test.each([
  ['a small state, after little work', 0.1, 2, 3, 900, false],
  ['a small state, after a second of reads', 0.1, 2, 0.001, 1_000, true],
  ['a small state and a long WAL, immediately', 0.1, 2, 4, 0, true],
  ['a WAL of twice the state size, immediately', 10, 200, 20, 0, true],
  ['a WAL below twice the state size, after little work', 10, 200, 19, 3_900, false],
  ['a short WAL, after the work of twenty checkpoints', 10, 200, 0.001, 4_000, true],
  ['a large state, after the work of a few checkpoints', 1_000, 20_000, 200, 100_000, false],
])('whether a checkpoint is due: %s', (_, state, checkpointMs, records, workMs, isDue) => {
  const since = { stateBytes: state * mib, checkpointMs, recordBytes: records * mib, workMs };
  expect(isCheckpointDue(since, recordBytesDefault)).toBe(isDue);
});

/** The largest directory over several checkpoints of `nextBytes`, if clients write as fast as the policy allows. */
const peakBytes = (quotaBytes: number, nextBytes: number, isInTransfer: boolean): number => {
  const peaks = [0, 0.25, 0.5, 0.75, 1].map((share) => {
    const since = { stateBytes: share * nextBytes, recordBytes: 0, checkpointMs: 0, workMs: 0, quotaBytes };
    while (!isCheckpointDue(since, recordBytesDefault) || (isInTransfer && mayAwaitTransfer(since, recordBytesDefault)))
      since.recordBytes += quotaBytes / 1000;
    return since.stateBytes + since.recordBytes + nextBytes + nextBytes / checkpointPace(since);
  });
  return Math.max(...peaks);
};

test.each([20, 256, 4096])('the files of a full store of %i MiB keep to the disk rule', (quotaMiB) => {
  const quota = quotaMiB * mib;
  const full = (5 / 3) * quota;
  expect(peakBytes(quota, full, false)).toBeLessThan(5.01 * quota);
  expect(peakBytes(quota, 2 * full, true)).toBeLessThan(10.01 * quota + 128 * mib);
  const repliesAndVotes = (4 / 3) * 128 * mib;
  expect(peakBytes(quota, full + repliesAndVotes, true)).toBeLessThan(10 * quota + 512 * mib);
});

test('a checkpoint outpaces overwrites even if the disk has room', () => {
  expect(checkpointPace({ stateBytes: mib, recordBytes: 0, checkpointMs: 0, workMs: 0, quotaBytes: 200 * mib })).toBe(
    4,
  );
});

test.each([16, 32, 200, 5000])('on a volume of %i MiB, a checkpoint is due while it still fits', (roomMiB) => {
  const roomBytes = roomMiB * mib;
  for (const share of [0, 0.1, 0.2, 0.3]) {
    const since = { stateBytes: share * roomBytes, recordBytes: 0, checkpointMs: 0, workMs: 0, roomBytes };
    while (!isCheckpointDue(since, Infinity)) since.recordBytes += 16 * 1024;
    const nextBytes = since.stateBytes + (8 / 3) * since.recordBytes;
    expect(since.stateBytes + since.recordBytes + nextBytes + nextBytes / checkpointPace(since)).toBeLessThan(
      roomBytes,
    );
    expect(mayAwaitTransfer({ ...since, recordBytes: roomBytes / 2 }, recordBytesDefault)).toBe(false);
  }
});
