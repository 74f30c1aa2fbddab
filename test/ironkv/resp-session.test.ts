/** A gateway's transactions on one key, while the hosts serve no key versions. */
import { expect, test } from 'vitest';
import { applied, type Held } from '../../src/key-value/applied.js';
import type { Settlement } from '../../systems/ironkv/client/outcome.js';
import { Cursors, KvRespSession } from '../../systems/ironkv/client/resp-session.js';
import { Runs } from '../../systems/ironkv/client/runs.js';
import type { Command, KeyCommand, Outcome } from '../../systems/ironkv/shared/commands.js';

const [key, before, after] = [Buffer.from('k'), Buffer.from('before'), Buffer.from('after')];
const valueBytesMax = 100;

/** Runs GET and `second` as a transaction. After its first read, another client writes a new value with a TTL. */
const raced = (second: KeyCommand): Promise<unknown> => {
  let held: Held = { value: before, endsAtMs: Infinity };
  const request = (command: Command, settled: (settlement: Settlement) => void): void => {
    const outcome: Outcome =
      command.tag === 'together'
        ? { tag: 'done', done: command.expected.every(({ value }) => value === held.value) }
        : applied(held, command as KeyCommand, { timeMs: 0, valueBytesMax }).outcome;
    held = { value: after, endsAtMs: 500 };
    queueMicrotask(() => settled({ tag: 'outcome', outcome }));
  };
  const runs = new Runs({ request, close: () => undefined }, { owns: () => false, valueAt: () => undefined });
  const session = new KvRespSession(runs, { cursors: new Cursors(), valueBytesMax, countKeys: async () => 0 });
  return new Promise((resolve) => session.all([{ tag: 'get', key }, second], [], resolve));
};

test('a transaction does not pair the old value with the new TTL', async () => {
  expect(await raced({ tag: 'ttl', key })).toMatchObject({ outcomes: [{ value: after }, { endsInMs: 500 }] });
});

test('a transaction does not pair the old value with a condition that failed on the new TTL', async () => {
  const ended = await raced({ tag: 'expire', key, ttlMs: 9, when: 'endless' });
  expect(ended).toMatchObject({ outcomes: [{ value: after }, { done: false }] });
});

test('a transaction that reads only the value is not retried', async () => {
  expect(await raced({ tag: 'length', key })).toMatchObject({ outcomes: [{ value: before }, { length: 6 }] });
});
