/** How the gateway finds the name of a command in the bytes that a client sent. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CommandNames } from '../../src/redis/command-names.js';

const all = ['get', 'set', 'strlen', 'append', 'eval_ro'];
const names = new CommandNames(all);

describe('the names of commands', () => {
  it('are case-insensitive', () => {
    for (const text of ['get', 'GET', 'Set', 'strLEN', 'APPend', 'EVAL_ro']) {
      expect(names.find(Buffer.from(text))).toBe(text.toLowerCase());
    }
  });

  it('match only the exact bytes of a name', async () => {
    const near = fc.mixedCase(fc.constantFrom(...all)).map((text) => Buffer.from(text));
    const changed = fc.tuple(near, fc.nat(5), fc.integer({ min: 0, max: 255 })).map(([bytes, at, byte]) => {
      const other = Buffer.from(bytes);
      if (at < other.length) other[at] = byte;
      return other;
    });
    await fc.assert(
      fc.property(fc.oneof(near, changed, fc.uint8Array({ maxLength: 8 })), (bytes) => {
        const text = Buffer.from(bytes).toString('latin1').toLowerCase();
        expect(names.find(bytes)).toBe(all.includes(text) ? text : undefined);
      }),
    );
  });

  it('are lowercase', () => {
    for (const name of ['', 'Get', 'a b', 'a1'])
      expect(() => new CommandNames([name])).toThrow('cannot name a command');
  });
});
