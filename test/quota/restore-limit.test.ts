/** Which restores are refused for their size. */
import { getHeapStatistics } from 'node:v8';
import { afterEach, expect, it, vi } from 'vitest';
import { checkFit, restoreLimit } from '../../src/operations/backup/restore-memory.js';
import { memoryBudget } from '../../src/operations/config/memory-limit.js';
import { E } from '../../src/spec/prelude.js';

const MiB = 2 ** 20;

afterEach(() => void vi.restoreAllMocks());

it('takes --max-memory, or else the higher of the default and the old quota, within the container', () => {
  const aboveHalfTheHeap = getHeapStatistics().heap_size_limit / 2 + MiB;
  expect(restoreLimit(MiB, aboveHalfTheHeap)).toBe(MiB);
  expect(restoreLimit(undefined, aboveHalfTheHeap)).toBe(aboveHalfTheHeap);
  expect(restoreLimit(undefined, 0)).toBe(memoryBudget().storeBytes);
  vi.spyOn(process, 'constrainedMemory').mockReturnValue(512 * MiB);
  expect(restoreLimit(undefined, 800 * MiB)).toBe(512 * MiB);
});

it("refuses data above the limit, but an earlier release's only above --max-memory or the machine's memory", () => {
  const limitBytes = memoryBudget().storeBytes;
  const fit = {
    loads: [limitBytes + 7, 1],
    limitBytes,
    memoryBytesMax: undefined,
    isSharded: true,
    isOfEarlierRelease: false,
  };
  const refused = E.left(expect.stringMatching(/and 7 bytes .* are missing/));
  const warned = E.right({ warning: expect.stringMatching(/is 7 bytes .* above/) });
  expect(checkFit(fit)).toEqual(refused);
  expect(checkFit({ ...fit, isOfEarlierRelease: true })).toEqual(warned);
  expect(checkFit({ ...fit, isOfEarlierRelease: true, memoryBytesMax: limitBytes })).toEqual(refused);
  expect(E.isLeft(checkFit({ ...fit, isOfEarlierRelease: true, loads: [2 ** 50] }))).toBe(true);
  expect(checkFit({ ...fit, limitBytes: 2 * limitBytes })).toEqual(warned);
  expect(checkFit({ ...fit, loads: [limitBytes] })).toEqual(E.right({}));
});
