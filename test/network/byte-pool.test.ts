import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { BytePool } from '../../src/network/codec/byte-pool.js';

describe('a pool of bytes', () => {
  test('returns non-overlapping buffers of any lengths', async () => {
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 0, max: 2_000 }), { maxLength: 60 }), (lengths) => {
        const pool = new BytePool();
        const taken = lengths.map((length) => pool.take(length));
        taken.forEach((bytes, i) => {
          bytes.fill(i + 1);
        });
        taken.forEach((bytes, i) => {
          expect(bytes).toHaveLength(lengths[i] as number);
          expect(bytes.every((byte) => byte === i + 1)).toBe(true);
        });
      }),
    );
  });

  test('copies', () => {
    const pool = new BytePool();
    const original = Uint8Array.of(1, 2, 3);
    const copy = pool.copy(original);
    original.fill(9);
    expect([...copy]).toEqual([1, 2, 3]);
  });

  test('copies a part, whatever its length', async () => {
    const bytes = Uint8Array.from({ length: 400 }, (_, i) => i % 251);
    await fc.assert(
      fc.property(fc.nat(400), fc.nat(400), (a, b) => {
        const [start, end] = [Math.min(a, b), Math.max(a, b)];
        const copy = new BytePool().copy(bytes.subarray(0, 400), start, end);
        expect([...copy]).toEqual([...bytes.slice(start, end)]);
      }),
    );
  });

  test('leaves earlier copies intact when later parts are copied', async () => {
    const parts = fc.array(fc.tuple(fc.nat(40), fc.nat(1100), fc.nat(40)), { maxLength: 30, size: 'max' });
    await fc.assert(
      fc.property(parts, (all) => {
        const pool = new BytePool();
        const copies = all.map(([start, length, behind], i) =>
          pool.copy(new Uint8Array(start + length + behind).fill(i + 1, start, start + length), start, start + length),
        );
        expect(copies).toEqual(all.map(([, length], i) => new Uint8Array(length).fill(i + 1)));
      }),
    );
  });

  test('shares blocks only among small buffers, and keeps the blocks small', () => {
    const pool = new BytePool();
    const [one, other, large] = [pool.take(100), pool.take(100), pool.take(5_000)];
    expect(one.buffer).toBe(other.buffer);
    expect(one.buffer.byteLength).toBeLessThanOrEqual(4_096);
    expect(large.buffer.byteLength).toBe(5_000);
  });
});
