/** The client refuses a command that the wire format cannot carry, and says what to change. */
import { expect, test } from 'vitest';
import { problemOf } from '../../systems/ironkv/client/requests.js';
import type { Command } from '../../systems/ironkv/shared/commands.js';

const [key, value] = [Buffer.from('k'), Buffer.from('1')];

const overwrite: Command = { tag: 'overwrite', key, at: 0, value };
const add: Command = { tag: 'add', key, by: Buffer.alloc(128, '1'), kind: 'decimal' };
const setWithTtl: Command = { tag: 'setWithTtl', key, value, when: 'absent', ttlMs: null };
const together: Command = { tag: 'together', key, expected: [], commands: [overwrite] };

test.each<[string, Command, object, string]>([
  ['a negative offset', overwrite, { at: -1 }, '"at" must be'],
  ['a fractional offset', overwrite, { at: 0.5 }, '"at" must be'],
  ['a count of zero', { tag: 'keys', key, count: 1 }, { count: 0 }, 'from 1 to 1024'],
  ['too large a count', { tag: 'keys', key, count: 1024 }, { count: 1025 }, 'from 1 to 1024'],
  ['an operand that is not text', add, { by: 1 }, 'decimal text'],
  ['too long an operand', add, { by: Buffer.alloc(129, '1') }, 'at most 128 bytes'],
  ['an unknown kind of number', add, { kind: 'float' }, 'integer or decimal'],
  ['a TTL without a value', setWithTtl, { value: undefined }, 'keys and values must be'],
  ['an unknown condition of a write', setWithTtl, { when: 'longer' }, 'always, absent or present'],
  ['an unknown condition of a TTL', { tag: 'expire', key, ttlMs: 1, when: 'longer' }, { when: 'absent' }, 'or shorter'],
  ['an unknown command', { tag: 'delete', key }, { tag: 'remove' }, '"tag" must be'],
  ['a bad write in a transaction', together, { commands: [{ ...overwrite, at: -1 }] }, '"at" must be'],
  ['a read in a transaction', together, { commands: [{ tag: 'get', key }] }, 'not "get"'],
  ['a nested transaction', together, { commands: [together] }, 'not "together"'],
])('the client refuses %s', (_, valid, change, message) => {
  expect(problemOf(valid)).toBeUndefined();
  expect(problemOf({ ...valid, ...change })).toContain(message);
});
