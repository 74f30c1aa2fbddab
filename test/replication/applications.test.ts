import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { arbitraryOf } from '../../src/checks/simulator/arbitrary.js';
import type { CommandError } from '../../src/key-value/commands.js';
import { BytesMap } from '../../src/protocol/maps/bytes-map.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { firstDifference } from '../../src/refinement/values/index.js';
import { counter, decodeCount } from '../../src/replication/shared/applications/counter.js';
import {
  allValuesBytesMax,
  decodeReply,
  encodeCommand,
  type KvCommand,
  type KvKeyCommand,
  type KvKeyReply,
  type KvReply,
  type KvState,
  keyBytesMax,
  kv,
  kvCommand,
  stateKey,
  valueBytesMax,
} from '../../src/replication/shared/applications/kv.js';
import { heldToContract } from '../../src/replication/shared/contract.js';
import { natMax } from '../../src/spec/nat.js';
import { E } from '../../src/spec/prelude.js';
import { sized } from '../campaign-size.js';

const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');

const right = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(String(result.left));
  return result.right;
};

describe('the counter', () => {
  test('adds one for each request, whatever its bytes, and answers with the count', async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array()), (requests) => {
        // Held to its contract here, since no replica does it.
        const { apply } = heldToContract(counter);
        let state: unknown = counter.initial;
        requests.forEach((request, i) => {
          const applied = apply(state, request, i);
          state = applied.state;
          expect(decodeCount(applied.reply)).toEqual(E.right(i + 1));
        });
        expect(state).toBe(requests.length);
      }),
    );
  });

  test('round-trips through a single piece', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: natMax }), fc.uint8Array(), (count, cursor) => {
        const piece = counter.piece(count, null, 1);
        expect(piece?.next).toBeNull();
        expect(counter.join(counter.initial, piece?.bytes ?? new Uint8Array())).toEqual(E.right(count));
        expect(counter.piece(count, cursor, 1)).toBeUndefined();
      }),
    );
  });

  test('rejects an invalid piece', () => {
    expect(E.isLeft(counter.join(0, new Uint8Array(7)))).toBe(true);
    expect(E.isLeft(counter.join(0, new Uint8Array(8).fill(255)))).toBe(true);
  });

  test('does not count beyond the safe integers', () => {
    expect(() => counter.apply(natMax)).toThrow('safe integer range');
  });
});

/** A few keys and values, so that commands meet; some of the values are integers or nearly so. */
const keys = fc.constantFrom('', 'a', 'b', '\u00ff', '\u0000').map(bytes);
const values = fc
  .oneof(
    fc.constantFrom(
      '0',
      '-1',
      '41',
      '-0',
      '007',
      '1.5',
      ' 1',
      '',
      `${natMax}`,
      `${natMax}0`,
      `-${natMax}`,
      `${natMax - 1}`,
    ),
    fc.string({ unit: 'binary-ascii', maxLength: 3 }),
  )
  .map(bytes);
const whens = fc.constantFrom('always' as const, 'absent' as const, 'present' as const);
const ttlsMs = fc.option(fc.constantFrom(0, 1, 3, 20));
const keyCommands: fc.Arbitrary<KvKeyCommand> = fc.oneof(
  fc.record({ tag: fc.constantFrom('get' as const, 'length' as const, 'ttl' as const), key: keys }),
  fc.record({ tag: fc.constant('set' as const), key: keys, value: values, when: whens }),
  fc.record({ tag: fc.constant('setWithTtl' as const), key: keys, value: values, when: whens, ttlMs: ttlsMs }),
  fc.record({ tag: fc.constant('delete' as const), key: keys }),
  fc.record({ tag: fc.constant('compareAndSet' as const), key: keys, old: fc.option(values), value: values }),
  fc.record({
    tag: fc.constant('increment' as const),
    key: keys,
    by: fc.constantFrom(0, 1, -1, 41, natMax, -natMax, natMax - 1),
  }),
  fc.record({ tag: fc.constant('append' as const), key: keys, value: values }),
  fc.record({
    ...{ tag: fc.constant('add' as const), key: keys, kind: fc.constant('integer' as const) },
    by: fc.constantFrom('1', '-1', '9223372036854775807', '-9223372036854775808').map(bytes),
  }),
  fc.record({ tag: fc.constant('overwrite' as const), key: keys, at: fc.nat(5), value: values }),
  fc.record({
    ...{ tag: fc.constant('expire' as const), key: keys, ttlMs: ttlsMs },
    when: fc.constantFrom(...(['always', 'endless', 'ending', 'longer', 'shorter'] as const)),
  }),
);
const commands: fc.Arbitrary<KvCommand> = fc.oneof(
  { weight: 8, arbitrary: keyCommands },
  {
    weight: 2,
    arbitrary: fc.record({
      tag: fc.constant('all' as const),
      expected: fc.array(fc.record({ key: keys, value: fc.option(values) }), { maxLength: 1 }),
      commands: fc.array(keyCommands),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ tag: fc.constant('keys' as const), from: fc.constant(0), count: fc.constant(9) }),
  },
);

/** A table of texts as somebody else would write it: each key with the time at which it ends. */
class Naive {
  readonly table = new Map<string, { readonly text: string; readonly ends: number }>();
  now = 0;

  at(key: Uint8Array): { readonly text: string; readonly ends: number } | undefined {
    const held = this.table.get(Buffer.from(key).toString('latin1'));
    return held !== undefined && held.ends > this.now ? held : undefined;
  }

  put(key: Uint8Array, text: string | undefined, ends = Infinity): void {
    const name = Buffer.from(key).toString('latin1');
    if (text === undefined || ends <= this.now) this.table.delete(name);
    else this.table.set(name, { text, ends });
  }

  contents(): Map<string, string> {
    return new Map([...this.table].filter(([, { ends }]) => ends > this.now).map(([key, { text }]) => [key, text]));
  }
}

const text = (value: Uint8Array): string => Buffer.from(value).toString('latin1');
const failed = (error: CommandError): KvKeyReply => ({ tag: 'failed', error });

/** What adding `by` gives, with large integers. */
const naiveSum = (current: string, by: bigint, most: bigint, least: bigint): bigint | CommandError => {
  let before: bigint;
  try {
    before = BigInt(current);
  } catch {
    return 'NOT_AN_INTEGER';
  }
  if (String(before) !== current) return 'NOT_AN_INTEGER';
  const isFine = (n: bigint): boolean => n <= most && n >= least;
  return isFine(before) && isFine(before + by) ? before + by : 'OUT_OF_RANGE';
};

const long = 2n ** 63n;

/** What a command on one key does to a plain map of texts, the obvious way. */
const naiveAtKey = (model: Naive, command: KvKeyCommand): KvKeyReply => {
  const { key } = command;
  const held = model.at(key);
  const done = (took: boolean, change: () => void): KvKeyReply => {
    if (took) change();
    return { tag: 'done', done: took };
  };
  const allowed = (when: string): boolean => when === 'always' || (when === 'present') === (held !== undefined);
  switch (command.tag) {
    case 'get':
      return { tag: 'value', value: held === undefined ? null : bytes(held.text) };
    case 'length':
      return { tag: 'length', length: held?.text.length ?? null };
    case 'ttl': {
      const ends = held?.ends ?? Infinity;
      return { tag: 'ttl', present: held !== undefined, endsInMs: ends === Infinity ? null : ends - model.now };
    }
    case 'set':
      return done(allowed(command.when), () => model.put(key, text(command.value)));
    case 'setWithTtl': {
      const ends = command.ttlMs === null ? (held?.ends ?? Infinity) : model.now + command.ttlMs;
      return done(allowed(command.when), () => model.put(key, text(command.value), ends));
    }
    case 'delete':
      return done(held !== undefined, () => model.put(key, undefined));
    case 'compareAndSet': {
      const expected = command.old === null ? undefined : text(command.old);
      return done(expected === held?.text, () => model.put(key, text(command.value)));
    }
    case 'increment': {
      const sum = naiveSum(held?.text ?? '0', BigInt(command.by), BigInt(natMax), BigInt(-natMax));
      if (typeof sum === 'string') return failed(sum);
      model.put(key, String(sum), held?.ends);
      return { tag: 'number', number: Number(sum) };
    }
    case 'add': {
      const sum = naiveSum(held?.text ?? '0', BigInt(text(command.by)), long - 1n, -long);
      if (typeof sum === 'string') return failed(sum);
      model.put(key, String(sum), held?.ends);
      return { tag: 'sum', sum: String(sum) };
    }
    case 'append':
      model.put(key, (held?.text ?? '') + text(command.value), held?.ends);
      return { tag: 'number', number: model.at(key)?.text.length ?? 0 };
    case 'overwrite': {
      const [before, piece] = [held?.text ?? '', text(command.value)];
      if (piece === '') return { tag: 'number', number: before.length };
      const end = before.slice(command.at + piece.length);
      model.put(key, before.slice(0, command.at).padEnd(command.at, '\0') + piece + end, held?.ends);
      return { tag: 'number', number: model.at(key)?.text.length ?? 0 };
    }
    case 'expire': {
      if (held === undefined) return { tag: 'done', done: false };
      const ends = command.ttlMs === null ? Infinity : model.now + command.ttlMs;
      const takes = {
        always: true,
        endless: held.ends === Infinity,
        ending: held.ends !== Infinity,
        longer: ends > held.ends,
        shorter: ends < held.ends,
      }[command.when];
      return done(takes, () => model.put(key, held.text, ends));
    }
  }
};

const naive = (model: Naive, command: KvCommand): KvReply => {
  if (command.tag === 'keys') return { tag: 'keys', keys: [...model.contents().keys()].map(bytes), next: null };
  if (command.tag === 'size' || command.tag === 'clear') throw new Error('not drawn');
  if (command.tag !== 'all') return naiveAtKey(model, command);
  const isSo = command.expected.every(
    ({ key, value }) => model.at(key)?.text === (value === null ? undefined : text(value)),
  );
  return { tag: 'all', replies: isSo ? command.commands.map((one) => naiveAtKey(model, one)) : null };
};

/** The state after commands, and the replies. Here it is held to its contract, since no replica does it. */
const run = (list: readonly KvCommand[]): { readonly state: KvState; readonly replies: readonly KvReply[] } => {
  const { apply } = heldToContract(kv);
  let state: KvState = kv.initial;
  const replies = list.map((command, i) => {
    const applied = apply(state, encodeCommand(command), i);
    state = applied.state as KvState;
    return right(decodeReply(applied.reply));
  });
  return { state, replies };
};

/** What is there at a time; at 0 all that the state holds. */
const contents = (state: KvState, timeMs = 0): Map<string, string> =>
  new Map(
    [...state.values]
      .filter(([key]) => (state.ends.get(key) ?? Infinity) > timeMs)
      .map(([key, value]) => [key, text(value)]),
  );

/** The state's pieces of about `bytesMax` bytes, in order. */
const piecesOf = (state: KvState, bytesMax: number): Uint8Array[] => {
  const pieces: Uint8Array[] = [];
  for (let after: Uint8Array | null = null; ;) {
    const piece = kv.piece(state, after, bytesMax);
    if (piece === undefined) throw new Error('no such piece');
    pieces.push(piece.bytes);
    if (piece.next === null) return pieces;
    after = piece.next;
  }
};

const hex = (piece: Uint8Array): string => Buffer.from(piece).toString('hex');

/** Replies with their bytes as text, so that a Buffer equals a Uint8Array. */
const plain = (reply: KvReply): unknown => {
  if (reply.tag === 'all') return { tag: 'all', replies: reply.replies?.map(plain) ?? null };
  if (reply.tag === 'keys') return { tag: 'keys', keys: reply.keys.map(text).sort() };
  return reply.tag === 'value' && reply.value !== null
    ? { tag: 'value', value: Buffer.from(reply.value).toString('latin1') }
    : reply;
};

describe('the key-value application', () => {
  test('does what a plain map would do', async () => {
    const reached = new Set<string>();
    await fc.assert(
      fc.property(fc.array(commands, { maxLength: 40 }), (list) => {
        const model = new Naive();
        const expected = list.map((command, i) => {
          model.now = i;
          return naive(model, command);
        });
        const { state, replies } = run(list);
        expect(replies.map(plain)).toEqual(expected.map(plain));
        expect(contents(state, list.length - 1)).toEqual(model.contents());
        for (const reply of replies) {
          reached.add(reply.tag === 'failed' ? reply.error : reply.tag === 'done' ? `done ${reply.done}` : reply.tag);
        }
      }),
      { numRuns: sized(150, 500) },
    );
    const goals = [
      'NOT_AN_INTEGER',
      'OUT_OF_RANGE',
      'done true',
      'done false',
      'value',
      'number',
      'length',
      'all',
      'ttl',
      'sum',
      'keys',
    ];
    for (const goal of goals) {
      expect(reached).toContain(goal);
    }
  });

  test('gives the same results with applyMany as with apply, for the prefix that it handles', async () => {
    const taken = new Set<string>();
    const lists = fc.array(commands, { maxLength: 6 });
    await fc.assert(
      fc.property(lists, lists, (earlier, together) => {
        const { state: before } = run(earlier);
        const untouched = contents(before, 9);
        const requests = [...together.map(encodeCommand), Uint8Array.of(0xc1)];
        const many = kv.applyMany(before, requests, 9);
        let state = before;
        for (const [i, reply] of many.replies.entries()) {
          const one = kv.apply(state, requests[i] as Uint8Array, 9);
          expect(reply).toEqual(one.reply);
          state = one.state;
          taken.add(together[i]?.tag ?? 'malformed');
        }
        expect(firstDifference(many.state, state)).toBeUndefined();
        expect(contents(before, 9)).toEqual(untouched);
      }),
      { numRuns: sized(300, 1000) },
    );
    expect([...taken]).toEqual(expect.arrayContaining(['get', 'set', 'delete', 'increment', 'expire', 'setWithTtl']));
  });

  test('leaves long replies to apply, which is not called beyond the message size limit', () => {
    const key = bytes('k');
    const { state } = run([{ tag: 'set', key, value: new Uint8Array(valueBytesMax), when: 'always' }]);
    const gets = Array.from({ length: 100 }, () => encodeCommand({ tag: 'get', key }));
    expect(kv.applyMany(state, gets, 0).replies).toHaveLength(1);
  });

  test('mutates neither the previous state nor the command', async () => {
    await fc.assert(
      fc.property(fc.array(commands, { maxLength: 20 }), commands, (list, last) => {
        const { state } = run(list);
        const before = contents(state);
        const request = encodeCommand(last);
        const copy = new Uint8Array(request);
        const applied = kv.apply(state, request, 0);
        expect(contents(state)).toEqual(before);
        expect(request).toEqual(copy);
        const after = contents(applied.state);
        request.fill(0);
        expect(contents(applied.state)).toEqual(after);
      }),
    );
  });

  test('gives equal pieces for equal states, however they came about', async () => {
    await fc.assert(
      fc.property(
        fc.array(commands, { maxLength: 30 }),
        fc.nat(),
        fc.integer({ min: 1, max: 60 }),
        (list, seed, size) => {
          const { state } = run(list);
          const entries = [...state.values].sort(() => (seed % 2 === 0 ? 1 : -1));
          const again = run([
            { tag: 'set', key: bytes('gone'), value: bytes('x'), when: 'always' },
            ...entries.map(([key, value]) => ({ tag: 'set', key: bytes(key), value, when: 'always' }) as const),
            { tag: 'delete', key: bytes('gone') },
          ]).state;
          const endless = { ...state, ends: again.ends, swept: again.swept };
          expect(piecesOf(again, size).map(hex)).toEqual(piecesOf(endless, size).map(hex));
        },
      ),
    );
  });

  test('is restored from pieces of any size, and shares no memory with them', async () => {
    let several = 0;
    await fc.assert(
      fc.property(fc.array(commands, { maxLength: 30 }), fc.integer({ min: 1, max: 60 }), (list, size) => {
        const { state } = run(list);
        const pieces = piecesOf(state, size);
        several += pieces.length > 1 ? 1 : 0;
        expect(pieces.length).toBeLessThanOrEqual(Math.max(1, state.values.size));
        const joined = pieces.reduce((before, piece) => right(kv.join(before, piece)), kv.initial);
        for (const piece of pieces) piece.fill(0);
        expect(contents(joined)).toEqual(contents(state));
        expect([...joined.values.keys()]).toEqual([...state.values.keys()]);
        expect(joined.ends.equals(state.ends, Object.is)).toBe(true);
        expect(joined.swept).toBe(state.swept);
      }),
    );
    expect(several).toBeGreaterThan(10);
  });

  test('is split into pieces of the requested size, but keeps a large value whole', () => {
    const small = Array.from({ length: 5000 }, (_, i): [string, Uint8Array] => [`k${i}`, bytes(`${i}`)]);
    const state = { ...kv.initial, values: PersistentMap.of([...small, ['large', new Uint8Array(10_000)]]) };
    const pieces = piecesOf(state, 4096);
    expect(pieces.filter((piece) => piece.length > 4096)).toHaveLength(1);
    expect(pieces.length).toBeLessThan(40);
    const joined = pieces.reduce((before, piece) => right(kv.join(before, piece)), kv.initial);
    expect(joined.values.equals(state.values, (a, b) => Buffer.compare(a, b) === 0)).toBe(true);
  });

  test('has no piece after a key that it does not hold', () => {
    const { state } = run([{ tag: 'set', key: bytes('a'), value: bytes('1'), when: 'always' }]);
    expect(kv.piece(state, bytes('b'), 100)).toBeUndefined();
    expect(kv.piece(state, new Uint8Array(70_000), 100)).toBeUndefined();
    expect(kv.piece(state, bytes('a'), 100)).toEqual({ bytes: Uint8Array.of(0x92, 0, 0x90), next: null });
    expect(kv.piece(kv.initial, null, 100)).toEqual({ bytes: Uint8Array.of(0x92, 0, 0x90), next: null });
  });

  test('rejects non-canonical pieces and duplicate keys', async () => {
    await fc.assert(
      fc.property(fc.uint8Array(), (garbage) => {
        const joined = kv.join(kv.initial, garbage);
        if (E.isRight(joined)) expect(piecesOf(joined.right, 1_000_000).map(hex)).toEqual([hex(garbage)]);
      }),
    );
    // Entries of one key and the value x.
    const entries = (...keys: readonly string[]): Uint8Array =>
      Uint8Array.from([
        ...[0x92, 0, 0x90 + keys.length],
        ...keys.flatMap((key) => [0x93, 0xc4, 1, key.charCodeAt(0), 0xc4, 1, 120, 0xc0]),
      ]);
    expect(contents(right(kv.join(kv.initial, entries('a', 'b')))).size).toBe(2);
    expect(E.isLeft(kv.join(kv.initial, entries('a', 'a')))).toBe(true);
    const { state } = run([{ tag: 'set', key: bytes('a'), value: bytes('1'), when: 'always' }]);
    expect(E.isLeft(kv.join(state, entries('b', 'a')))).toBe(true);
    expect(contents(state)).toEqual(new Map([['a', '1']]));
  });

  test('never throws on a truncated or altered piece', () => {
    const { state } = run(
      ['a', 'b', 'c'].map((key) => ({ tag: 'set', key: bytes(key), value: bytes('value'), when: 'always' }) as const),
    );
    const [piece] = piecesOf(state, 1000) as [Uint8Array];
    let refused = 0;
    for (let i = 0; i < piece.length; i++) {
      if (E.isLeft(kv.join(kv.initial, piece.subarray(0, i)))) refused++;
      for (let by = 1; by < 256; by *= 2) {
        const changed = Uint8Array.from(piece, (b, j) => (j === i ? b ^ by : b));
        kv.join(kv.initial, changed);
      }
    }
    expect(refused).toBe(piece.length);
  });

  test('holds no value as a view of a much larger buffer', () => {
    const large = new Uint8Array(100_000).fill(1);
    const small = bytes('small');
    const { state } = run([
      { tag: 'set', key: bytes('k'), value: large, when: 'always' },
      { tag: 'compareAndSet', key: bytes('k'), old: large, value: small },
      { tag: 'set', key: bytes('l'), value: large, when: 'always' },
      { tag: 'append', key: bytes('m'), value: small },
      { tag: 'append', key: bytes('m'), value: small },
      { tag: 'setWithTtl', key: bytes('n'), value: small, when: 'always', ttlMs: 1000 },
      { tag: 'set', key: bytes('o'), value: small, when: 'absent' },
    ]);
    const [piece] = piecesOf(state, 1_000_000) as [Uint8Array];
    for (const held of [state, right(kv.join(kv.initial, piece))]) {
      expect(held.values.get('k')).toEqual(new Uint8Array(small));
      for (const value of BytesMap.borrowed(held.values).values())
        expect(value.buffer.byteLength).toBeLessThanOrEqual(2 * value.length + keyBytesMax);
    }
  });

  test('answers an invalid command with an error, and changes nothing', async () => {
    const { state } = run([{ tag: 'set', key: bytes('a'), value: bytes('1'), when: 'always' }]);
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (garbage) => {
        const applied = kv.apply(state, Uint8Array.from([0xc1, ...garbage]), 0);
        expect(right(decodeReply(applied.reply))).toEqual({ tag: 'refused', error: 'MALFORMED' });
        expect(applied.state).toBe(state);
      }),
    );
  });

  test('never throws on truncated or altered commands', async () => {
    await fc.assert(
      fc.property(arbitraryOf(kvCommand), fc.nat(), fc.nat(255), (command, where, by) => {
        const request = encodeCommand(command);
        kv.apply(kv.initial, request.subarray(0, where % (request.length + 1)), 0);
        const index = where % request.length;
        request[index] = (request[index] as number) ^ by;
        expect(E.isRight(decodeReply(kv.apply(kv.initial, request, 0).reply))).toBe(true);
      }),
    );
  });

  test('removes expired keys while it executes commands, even if they are never read', () => {
    const lend = (i: number): KvCommand => ({
      ...{ tag: 'setWithTtl', key: bytes(`k${i}`), value: bytes('v'), when: 'always', ttlMs: 10 },
    });
    const { state } = run(Array.from({ length: 2000 }, (_, i) => lend(i)));
    // Ten of them live at a time.
    expect(state.values.size).toBeLessThan(1000);
    const count: KvCommand = { tag: 'increment', key: bytes('n'), by: 1 };
    let later = state;
    for (let i = 0; i < 1000; i++) later = kv.apply(later, encodeCommand(count), 5000).state;
    expect([...later.values.keys()]).toEqual(['n']);
    expect(later.ends.size).toBe(0);
  });

  test('bypasses the log only for reads that do not depend on the time', () => {
    const { state } = run([
      { tag: 'setWithTtl', key: bytes('a'), value: bytes('1'), when: 'always', ttlMs: 1000 },
      { tag: 'set', key: bytes('b'), value: bytes('1'), when: 'always' },
    ]);
    const isTimeless = (command: KvCommand): boolean | undefined => kv.apply(state, encodeCommand(command), 5).timeless;
    expect(isTimeless({ tag: 'get', key: bytes('a') })).toBe(false);
    for (const name of ['b', 'absent']) expect(isTimeless({ tag: 'get', key: bytes(name) })).toBe(true);
    const both = ['b', 'a'].map((name) => ({ tag: 'get', key: bytes(name) }) as const);
    expect(isTimeless({ tag: 'all', expected: [], commands: both })).toBe(false);
    expect(isTimeless({ tag: 'keys', from: 0, count: 10 })).toBe(false);
  });

  test('appends up to the longest value, and no more', () => {
    const key = bytes('k');
    const { state, replies } = run([
      { tag: 'append', key, value: new Uint8Array(valueBytesMax - 1).fill(1) },
      { tag: 'append', key, value: new Uint8Array(2) },
      { tag: 'append', key, value: Uint8Array.of(2) },
      { tag: 'append', key, value: new Uint8Array() },
      { tag: 'append', key, value: Uint8Array.of(3) },
    ]);
    const tooLarge = { tag: 'failed', error: 'VALUE_TOO_LARGE' };
    const full = { tag: 'number', number: valueBytesMax };
    expect(replies).toEqual([{ tag: 'number', number: valueBytesMax - 1 }, tooLarge, full, full, tooLarge]);
    expect(state.values.get('k')?.at(-1)).toBe(2);
  });

  test('executes none of a transaction whose reply is too large, and all of it if the reply just fits', () => {
    const key = bytes('k');
    const large = valueBytesMax / 2;
    const { state } = run([{ tag: 'set', key, value: new Uint8Array(large), when: 'always' }]);
    const fits = allValuesBytesMax / large;
    const all = (gets: number): Uint8Array =>
      encodeCommand({
        tag: 'all',
        expected: [],
        commands: [
          { tag: 'increment', key: bytes('n'), by: 1 },
          ...Array.from({ length: gets }, () => ({ tag: 'get', key }) as const),
        ],
      });
    const whole = kv.apply(state, all(fits), 0);
    expect(right(decodeReply(whole.reply)).tag).toBe('all');
    expect(whole.state.values.has('n')).toBe(true);
    const refused = kv.apply(state, all(fits + 1), 0);
    expect(right(decodeReply(refused.reply))).toEqual({ tag: 'refused', error: 'REPLY_TOO_LARGE' });
    expect(refused.state).toBe(state);
  });

  test('accepts keys only up to the length limit', () => {
    const key = new Uint8Array(keyBytesMax).fill(200);
    expect(run([{ tag: 'set', key, value: key, when: 'always' }]).state.values.get(stateKey(key))).toEqual(key);
    expect(() => encodeCommand({ tag: 'get', key: new Uint8Array(keyBytesMax + 1) })).toThrow();
  });
});
