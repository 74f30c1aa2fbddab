/** Every field of a history's event is checked, or the history is refused. */
import { describe, expect, it } from 'vitest';
import { judgeByName, type ModelName, readHistory } from '../../../src/checks/linearizability/index.js';
import { Random } from '../../../src/platform/random.js';
import { E } from '../../../src/spec/prelude.js';
import { sized } from '../../campaign-size.js';

/** A completed call of the only client. Its parts are EDN, and JSON too unless they are nil or keywords. */
type Step = readonly [f: string, asked: string, told: string, key?: string];

const inEdn = (steps: readonly Step[]): string[] =>
  steps.flatMap(([f, asked, told, key]) =>
    [`:invoke :value ${asked}`, `:ok :value ${told}`].map(
      (rest) => `{:process 0 :f :${f} ${key === undefined ? '' : `:key ${key}`} :type ${rest}}`,
    ),
  );

const verdict = (model: ModelName, lines: readonly string[]): string => {
  const history = readHistory(Buffer.from(lines.join('\n')), { keyed: false });
  const judged = E.isLeft(history) ? history : judgeByName(model, history.right, {});
  return E.isLeft(judged) ? `refused: ${judged.left.why}` : judged.right.result.answer;
};

/** Values whose texts are alike, although they differ. */
const values = ['1', '2', '3', '"1"', ':a', '":a"', '[1 2]', '"[1 2]"', 'false'];
const keys = ['1', '"1"', ':k', '":k"'];

/** Each takes a random step of a sequential object, whose state it keeps. A count is never bare, and never an echo. */
const objects: Partial<Record<ModelName, (random: Random) => () => Step>> = {
  'cas-register': (random) => {
    const held = new Map<string, string>();
    const pool = ['1', '2', random.pick([':a', '":a"']), random.pick(['[1 2]', '"[1 2]"'])];
    return () => {
      const key = random.pick(keys);
      const value = random.pick(pool);
      const old = held.get(key) ?? 'nil';
      const f = random.pick(['read', 'read', 'write', 'cas']);
      if (f === 'read') return [f, 'nil', old, key];
      held.set(key, value);
      return f === 'cas' ? [f, `[${old} ${value}]`, `[${old} ${value}]`, key] : [f, value, value, key];
    };
  },
  queue: (random) => {
    const items: string[] = [];
    return () => {
      if (random.chance(0.5)) return ['dequeue', 'nil', items.shift() ?? 'nil'];
      const item = random.pick(['1', '2', ':a']);
      items.push(item);
      return ['enqueue', item, item];
    };
  },
  lock: (random) => {
    let isHeld = false;
    return () => {
      const f = random.pick(['acquire', 'release']);
      const succeeds = isHeld === (f === 'release');
      if (succeeds) isHeld = !isHeld;
      return [f, 'nil', succeeds ? 'nil' : 'false'];
    };
  },
  counter: (random) => {
    let count = 0;
    return () => {
      if (count > 4 && random.chance(0.3)) return ['read', 'nil', String(count)];
      const amount = random.int(1, 2);
      count += amount;
      return ['add', String(amount), String(count)];
    };
  },
  kv: (random) => {
    const held = new Map<string, string>();
    return () => {
      const key = random.pick(keys);
      const old = held.get(key) ?? '';
      const f = random.pick(['get', 'put', 'append']);
      if (f === 'get') return [f, 'nil', `"${old}"`, key];
      const value = random.pick(['x', 'y']);
      held.set(key, f === 'put' ? value : old + value);
      return [f, `"${value}"`, `"${value}"`, key];
    };
  },
};

describe.each(Object.entries(objects))('a sequential history of a %s', (name, create) => {
  const model = name as ModelName;
  const histories = Array.from({ length: sized(25, 500) }, (_, seed) =>
    Array.from({ length: 8 }, create(new Random(seed))),
  );

  it('is linearizable', () => {
    for (const steps of histories) expect(verdict(model, inEdn(steps)), inEdn(steps).join('\n')).toBe('linearizable');
  });

  it('is not linearizable, or is refused, once any result is changed', () => {
    for (const steps of histories)
      for (const [i, [f, asked, told, key]] of steps.entries())
        for (const other of values.filter((value) => value !== told)) {
          const lines = inEdn(steps.with(i, key === undefined ? [f, asked, other] : [f, asked, other, key]));
          expect(verdict(model, lines), lines.join('\n')).not.toBe('linearizable');
        }
  });
});

describe('a write that completes with another value', () => {
  const readAfter = (asked: string, told: string, read: string): string =>
    verdict(
      'register',
      inEdn([
        ['write', '1', '1'],
        ['write', asked, told],
        ['read', 'nil', read],
      ]),
    );

  it('has written that value if it was called with nil', () => {
    expect(['2', 'nil', '1'].map((read) => readAfter('nil', '2', read))).toEqual(['linearizable', 'not', 'not']);
    expect(
      verdict(
        'queue',
        inEdn([
          ['enqueue', 'nil', '2'],
          ['dequeue', 'nil', '2'],
        ]),
      ),
    ).toBe('linearizable');
  });

  it('is refused if it was called with a value, unless the reply is an acknowledgment', () => {
    expect(readAfter('3', '2', '3')).toBe('refused: write must return nil, true, "ok" or its argument, not 2');
    expect(readAfter('false', 'true', 'false')).toMatch(/^refused: write of false returns true, which may be/);
    for (const told of ['nil', 'true', ':ok', '"OK"']) expect(readAfter('3', told, '3')).toBe('linearizable');
  });

  it.each(['true', ':ok', '"OK"'])('has written nil if other writes are acknowledged with %s too', (told) => {
    const steps: Step[] = [
      ['write', 'nil', told],
      ['read', 'nil', 'nil'],
      ['write', '1', told],
    ];
    expect(verdict('register', inEdn(steps))).toBe('linearizable');
    expect(verdict('register', inEdn(steps.with(1, ['read', 'nil', told])))).toBe('not');
  });

  it('makes a write without any value unreadable', () => {
    const open = '{:process 1 :type :invoke :f :write :value nil}';
    expect(verdict('register', [open, ...inEdn([['write', 'nil', '2']])])).toMatch(
      /this write has no value and no :ok/,
    );
  });

  it("is refused in Ironkeel's format too", () => {
    const write = '{"client":"a","op":"write","args":[1],"call":1,"return":2,"outcome":"ok","result":2}';
    expect(verdict('register', [write])).toMatch(/^refused: write must return/);
  });
});

describe('a completion that equals its argument', () => {
  const adding = (...results: number[]): string =>
    verdict('counter', inEdn(results.map((result) => ['add', '1', String(result)])));

  it('is an echo only if all of that operation are', () => {
    expect([adding(1, 1, 1), adding(1, 2, 3), adding(1, 2, 3, 1), adding(1, 1, 3)]).toEqual([
      'linearizable',
      'linearizable',
      'not',
      'not',
    ]);
  });

  it('is the old value of a swap', () => {
    const swap: Step = ['swap', '"a"', '"a"', '"k"'];
    expect(verdict('table', inEdn([swap]))).toBe('not');
    expect(verdict('table', inEdn([['set', '"a"', '"a"', '"k"'], swap]))).toBe('linearizable');
  });
});
