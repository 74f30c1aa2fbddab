import { expect, test } from 'vitest';
import { isCheckpointDue, recordBytesDefault } from '../../src/storage/checkpoint-policy.js';

const mib = 1024 * 1024;

test.each([
  ['a short WAL, however old', 0, 0.12, 1e9, false],
  ['a small state, too soon', 0.1, 3, 900, false],
  ['a small state, after the interval', 0.1, 0.125, 1_000, true],
  ['a small state and a long WAL, immediately', 0.1, 4, 0, true],
  ['a WAL of twice the state size, immediately', 10, 20, 0, true],
  ['a WAL below twice the state size, too soon', 10, 19, 6_000, false],
  ['a WAL of a quarter of the state size, after the interval', 10, 2.5, 7_000, true],
  ['a large state that hardly changes', 1_000, 200, 1e9, false],
])('whether a checkpoint is due: %s', (_, state, records, passedMs, isDue) => {
  expect(isCheckpointDue({ stateBytes: state * mib, recordBytes: records * mib, passedMs }, recordBytesDefault)).toBe(
    isDue,
  );
});
