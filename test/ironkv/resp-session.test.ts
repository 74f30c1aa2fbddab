/** A gateway's transactions, while the hosts serve no key versions. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { applied, type Held } from '../../src/key-value/applied.js';
import type { KeysFound } from '../../src/redis/store.js';
import { sameValue } from '../../systems/ironkv/client/drafts.js';
import type { Settlement } from '../../systems/ironkv/client/outcome.js';
import { Cursors, KvRespSession, type SessionParts } from '../../systems/ironkv/client/resp-session.js';
import { Runs } from '../../systems/ironkv/client/runs.js';
import {
  bytesOfKey,
  type Command,
  isTogether,
  type KeyCommand,
  type Outcome,
  textOfKey,
} from '../../systems/ironkv/shared/commands.js';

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

describe('a transaction whose keys are on two hosts', () => {
  /** Sends a transaction and then a SET. The first `refusals` commits get KEYS_APART. */
  const start = (keys: readonly string[], refusals: number, isMoving = true, isOptional = false) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const sent: string[] = [];
    const request = ({ tag }: Command, settled: (settlement: Settlement) => void): void => {
      const isApart = sent.push(tag) <= refusals && tag === 'together';
      const outcome: Outcome = isApart ? { tag: 'failed', error: 'KEYS_APART' } : { tag: 'done', done: true };
      void Promise.resolve().then(() => settled({ tag: 'outcome', outcome }));
    };
    const runs = new Runs({ request, close: () => undefined }, { owns: () => false, valueAt: () => undefined });
    const parts = { cursors: new Cursors(), valueBytesMax, countKeys: async () => 0 };
    const session = new KvRespSession(runs, { ...parts, tags: { probe: async () => isMoving, timeoutMs: 1000 } });
    const sets = keys.map((text) => ({ tag: 'set', key: Buffer.from(text), value: after, when: 'always' }) as const);
    const results: string[] = [];
    session.all(sets, [], (ended) => results.push(ended.tag === 'failed' ? ended.error.message : ended.tag), {
      isOptional,
    });
    session.request(sets[0], () => undefined);
    return { session, sent, results };
  };
  const tagged = ['cart:{1}:items', 'cart:{1}:total'];

  test('waits for the rest of a moving tag, and later commands wait behind it', async () => {
    const { sent, results } = start(tagged, 2);
    await vi.runAllTimersAsync();
    expect([sent, results]).toEqual([['together', 'together', 'together', 'set'], ['outcomes']]);
  });

  test.for([
    [tagged, false, false],
    [tagged, true, true],
    [['cart:{1}:items', 'cart:{2}:items'], true, false],
    [['cart:1:items', 'cart:1:total'], true, false],
  ] as const)('fails at once if it cannot wait for a move: %j', async ([keys, isMoving, isOptional]) => {
    const { sent, results } = start(keys, Infinity, isMoving, isOptional);
    await vi.runAllTimersAsync();
    expect(sent).toEqual(['together', 'set']);
    expect(results).toEqual([expect.stringMatching(/^KEYS_APART/)]);
  });

  test('gets TRYAGAIN if the move outlasts its timeout', async () => {
    const { results } = start(tagged, Infinity);
    await vi.runAllTimersAsync();
    expect(results).toEqual([expect.stringMatching(/^TRYAGAIN /)]);
  });

  test('is not repeated after its connection has closed', async () => {
    const { session, sent } = start(tagged, 1);
    await vi.advanceTimersByTimeAsync(1);
    session.close();
    await vi.runAllTimersAsync();
    expect(sent).toEqual(['together']);
  });
});

describe('FLUSHALL', () => {
  /** Each page has one key. `afterPage` stands for other clients. */
  const flushed = (keys: Set<string>, hostsAnswer: boolean, afterPage: () => void): Promise<string | undefined> => {
    const request = (command: Command, settled: (settlement: Settlement) => void): void => {
      const [first, next] = [...keys].sort().filter((one) => one >= Buffer.from(command.key).toString());
      const outcome: Outcome =
        command.tag === 'keys'
          ? { tag: 'keys', keys: first ? [Buffer.from(first)] : [], next: next ? Buffer.from(next) : null }
          : { tag: 'done', done: keys.delete(Buffer.from(command.key).toString()) };
      if (command.tag === 'keys') afterPage();
      queueMicrotask(() => settled({ tag: 'outcome', outcome }));
    };
    const runs = new Runs({ request, close: () => undefined }, { owns: () => false, valueAt: () => undefined });
    const countKeys = async (): Promise<number | undefined> => (hostsAnswer ? keys.size : undefined);
    return new KvRespSession(runs, { cursors: new Cursors(), valueBytesMax, countKeys }).clear();
  };

  test('deletes a value that a RENAME has carried behind the scan', async () => {
    const keys = new Set(['m', 'z']);
    expect(await flushed(keys, true, () => keys.delete('z') && keys.add('a'))).toBeUndefined();
    expect([...keys]).toEqual([]);
  });

  test('without key snapshots, ends with an error if another client keeps writing', async () => {
    const keys = new Set(['m']);
    let writes = 0;
    expect(await flushed(keys, true, () => keys.add(`${999 - writes++}`))).toMatch(/after 4 scans, which is the limit/);
    expect(keys.has('m')).toBe(false);
  });

  test('deletes nothing if a host does not answer', async () => {
    const keys = new Set(['m', 'z']);
    expect(await flushed(keys, false, () => undefined)).toMatch(/^CLUSTERDOWN .*nothing was executed/);
    expect(keys.size).toBe(2);
  });
});

/** A gateway's sessions on one table, and the requests that they have sent. Each request takes one turn of the loop. */
const gatewayOn = (table: Map<string, Uint8Array>, more: Partial<SessionParts> = {}) => {
  const sent: string[] = [];
  const execute = (command: Command): Outcome => {
    const text = textOfKey(command.key);
    if (command.tag === 'keys') {
      const keys = [...table.keys()].filter((one) => one >= text).sort();
      const [page, next] = [keys.slice(0, command.count), keys[command.count]];
      return { tag: 'keys', keys: page.map(bytesOfKey), next: next === undefined ? null : bytesOfKey(next) };
    }
    if (isTogether(command)) {
      const done = command.expected.every(({ key, value }) => sameValue(table.get(textOfKey(key)), value));
      if (done) command.commands.forEach(execute);
      return command.tag === 'together' ? { tag: 'done', done } : { tag: 'number', number: command.commands.length };
    }
    const held = { value: table.get(text), endsAtMs: Infinity };
    const { value, outcome } = applied(held, command as KeyCommand, { timeMs: 0, valueBytesMax });
    if (value === undefined) table.delete(text);
    else table.set(text, value);
    return outcome;
  };
  const parts = { cursors: new Cursors(), lastTurns: new Map(), valueBytesMax, countKeys: async () => table.size };
  const connect = (): KvRespSession => {
    let isClosed = false;
    const request = (command: Command, settled: (settlement: Settlement) => void): void => {
      sent.push(command.tag);
      setImmediate(() => isClosed || settled({ tag: 'outcome', outcome: execute(command) }));
    };
    const close = (): void => {
      isClosed = true;
    };
    const runs = new Runs({ request, close }, { owns: () => false, valueAt: () => undefined });
    return new KvRespSession(runs, { ...parts, ...more });
  };
  return { connect, sent, lastTurns: parts.lastTurns };
};

describe('transactions on one key', () => {
  const increment = (session: KvRespSession): Promise<unknown> =>
    new Promise((resolve) => session.all([{ tag: 'increment', key, by: 1 }], [], resolve));

  test('take turns, so that each needs at most two attempts', async () => {
    const table = new Map<string, Uint8Array>();
    const { connect, sent, lastTurns } = gatewayOn(table);
    await Promise.all(Array.from({ length: 50 }, () => increment(connect())));
    expect(String(table.get('k'))).toBe('50');
    expect(sent.filter((tag) => tag === 'together').length).toBeLessThanOrEqual(100);
    await vi.waitUntil(() => lastTurns.size === 0);
  });

  test('go on after the connections that had a turn, or waited for one, have closed', async () => {
    const { connect, lastTurns } = gatewayOn(new Map());
    const sessions = Array.from({ length: 10 }, connect);
    const results = sessions.map(increment);
    while (lastTurns.size === 0) await new Promise(setImmediate);
    for (const session of sessions.slice(0, -1)) session.close();
    expect(await results.at(-1)).toMatchObject({ tag: 'outcomes' });
  });
});

describe('a store of 3,000 keys', () => {
  const filled = () => new Map(Array.from({ length: 3000 }, (_, i) => [`key:${1000 + i}`, before]));

  test('lists the keys of a prefix without the others', async () => {
    const session = gatewayOn(filled()).connect();
    const first = (await session.keys('0', 60, Buffer.from('key:25'))) as KeysFound;
    const second = (await session.keys(first.next, 60, Buffer.from('key:25'))) as KeysFound;
    expect([String(first.keys[0]), String(second.keys[0]), second.next]).toEqual(['key:2500', 'key:2560', '0']);
  });

  test('is flushed with two requests for each page', async () => {
    const table = filled();
    const { connect, sent } = gatewayOn(table, { hasBulk: () => true });
    expect(await connect().clear()).toBeUndefined();
    expect([table.size, sent.length]).toEqual([0, 6]);
  });

  test.for([
    ['key:2000', /^key:2000$/, 1],
    ['key:2000, which has expired', /^key:2001$/, 1],
    ['last', /^key:/, 4],
  ] as const)('gives a stored key for the sample %s', async ([sample, expected, requests]) => {
    const { connect, sent } = gatewayOn(filled(), { hasBulk: () => true, sampleKey: async () => Buffer.from(sample) });
    expect(String(await connect().randomKey())).toMatch(expected);
    expect(sent).toHaveLength(requests);
  });
});
