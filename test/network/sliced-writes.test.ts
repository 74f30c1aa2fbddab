import { Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { sliceBytes, sliceWrites } from '../../src/network/ports/sliced-writes.js';

it('a socket gets the same bytes, and never more than a slice at once', async () => {
  const length = fc.constantFrom(0, 5, sliceBytes / 2, sliceBytes, sliceBytes + 1, 3 * sliceBytes);
  const chunk = fc
    .tuple(fc.constantFrom('a', '€'), length, fc.boolean())
    .map(([text, count, isText]) => (isText ? text.repeat(count) : Buffer.alloc(count, text)));
  const property = fc.asyncProperty(fc.array(chunk, { maxLength: 4 }), async (chunks) => {
    const writes: Buffer[] = [];
    const writev = (all, done) => {
      writes.push(Buffer.concat(all.map((one) => Buffer.from(one.chunk))));
      queueMicrotask(done);
    };
    const socket = new Writable({ decodeStrings: false, writev, write: (chunk, _, done) => writev([{ chunk }], done) });
    sliceWrites(socket);
    for (const one of chunks) socket.write(one);
    await finished(socket.end());
    expect(Buffer.concat(writes).equals(Buffer.concat(chunks.map((one) => Buffer.from(one))))).toBe(true);
    expect(Math.max(0, ...writes.map(({ length }) => length))).toBeLessThanOrEqual(sliceBytes);
  });
  await fc.assert(property, { seed: 1, numRuns: 50 });
});

it('a failed slice ends its write', async () => {
  let writes = 0;
  const socket = new Writable({ write: (_, __, done) => done(++writes === 2 ? new Error('reset') : null) });
  sliceWrites(socket);
  await expect(finished(socket.end(Buffer.alloc(4 * sliceBytes)))).rejects.toThrow('reset');
  expect(writes).toBe(2);
});
