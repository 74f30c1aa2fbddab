/** The table's model of linearizability: what each operation may be answered, and what not. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Call,
  checkLinearizability,
  HistoryRecorder,
  judgeRecordedBy,
  type Result,
  tableModelOf,
} from '../../../src/checks/linearizability/index.js';
import { sumOfDecimals } from '../../../src/checks/linearizability/models/decimals.js';
import { decimalSum } from '../../../src/key-value/numbers.js';
import { E } from '../../../src/spec/prelude.js';
import { sized } from '../../campaign-size.js';

const model = tableModelOf(4);

type Asked = readonly [op: string, args: Call['args'], result: Result];

/** Whether these, one after the other on one key, may be answered so. */
const allowed = (...asked: readonly Asked[]): boolean => {
  const operations = asked.map(([op, args, result], i) => {
    const read = model.read({ op, key: 'k', args }, result);
    if (E.isLeft(read)) throw new Error(read.left);
    return { client: 'c', op: read.right.op, call: 2 * i, answer: { time: 2 * i + 1, output: result } };
  });
  return checkLinearizability(model, operations, { stepsMax: 10_000 }).answer === 'linearizable';
};

describe('a table', () => {
  it.each<readonly [string, readonly Asked[], Asked, Asked]>([
    ['get', [['set', ['1'], true]], ['get', [], '1'], ['get', [], null]],
    ['length', [['set', ['12'], true]], ['length', [], 2], ['length', [], 1]],
    ['length of an absent key', [], ['length', [], null], ['length', [], 0]],
    ['setIfAbsent', [['set', ['1'], true]], ['setIfAbsent', ['2'], false], ['setIfAbsent', ['2'], true]],
    ['setIfPresent', [], ['setIfPresent', ['2'], false], ['setIfPresent', ['2'], true]],
    ['delete', [['set', ['1'], true]], ['delete', [], true], ['delete', [], false]],
    [
      'compareAndSet',
      [['set', ['1'], true]],
      ['compareAndSet', ['1', '2'], true],
      ['compareAndSet', ['1', '2'], false],
    ],
    ['the TTL of a key that never expires', [['set', ['1'], true]], ['ttl', [], -1], ['ttl', [], 0]],
    ['a remaining TTL', [['setWithTtl', ['1', 'always', 9], true]], ['ttl', [], 9], ['ttl', [], 10]],
    ['a TTL that was lost', [['setWithTtl', ['1', 'always', 9], true]], ['ttl', [], 4], ['ttl', [], -1]],
    [
      'a TTL that grew',
      [
        ['setWithTtl', ['1', 'always', 9], true],
        ['ttl', [], 4],
      ],
      ['ttl', [], 4],
      ['ttl', [], 5],
    ],
    [
      'a read of an expired key',
      [
        ['setWithTtl', ['1', 'always', 9], true],
        ['get', [], null],
      ],
      ['get', [], null],
      ['get', [], '1'],
    ],
    [
      'a TTL that is kept',
      [
        ['setWithTtl', ['1', 'always', 9], true],
        ['append', ['2'], 2],
      ],
      ['ttl', [], 9],
      ['ttl', [], -1],
    ],
    ['expire', [['set', ['1'], true]], ['expire', [5, 'endless'], true], ['expire', [5, 'ending'], true]],
    ['expire of an absent key', [], ['expire', [5, 'always'], false], ['expire', [5, 'always'], true]],
    [
      'add',
      [['set', ['9007199254740993'], true]],
      ['add', ['1', 'integer'], '9007199254740994'],
      ['add', ['1', 'integer'], '9007199254740993'],
    ],
    [
      'add of decimals',
      [['set', ['1'], true]],
      ['add', ['-1.5', 'decimal'], '-0.5'],
      ['add', ['-1.5', 'decimal'], { error: 'NOT_AN_INTEGER' }],
    ],
    [
      'a sum that is too long',
      [],
      ['add', ['1e4', 'decimal'], { error: 'VALUE_TOO_LARGE' }],
      ['add', ['1e4', 'decimal'], '10000'],
    ],
    ['overwrite', [['set', ['123'], true]], ['overwrite', [1, 'x'], 3], ['overwrite', [1, 'x'], 2]],
    [
      'overwrite at an offset beyond the size limit',
      [],
      ['overwrite', [2 ** 40, 'x'], { error: 'VALUE_TOO_LARGE' }],
      ['overwrite', [2 ** 40, 'x'], 2 ** 40 + 1],
    ],
    ['increment', [['set', ['-1'], true]], ['increment', [3], 2], ['increment', [3], 3]],
    [
      'increment of a non-integer',
      [['set', ['01'], true]],
      ['increment', [1], { error: 'NOT_AN_INTEGER' }],
      ['increment', [1], 2],
    ],
    ['append', [['set', ['1'], true]], ['append', ['23'], 3], ['append', ['23'], 2]],
    [
      'append beyond the limit',
      [['set', ['123'], true]],
      ['append', ['45'], { error: 'VALUE_TOO_LARGE' }],
      ['append', ['45'], 5],
    ],
  ])('answers %s deterministically', (_, before, right, wrong) => {
    expect(allowed(...before, right)).toBe(true);
    expect(allowed(...before, wrong)).toBe(false);
  });

  it('allows a key with a TTL to be present or expired, with the consequences of each', () => {
    const lent: Asked = ['setWithTtl', ['1', 'always', 9], true];
    expect(allowed(lent, ['get', [], '1'])).toBe(true);
    expect(allowed(lent, ['get', [], null])).toBe(true);
    expect(allowed(lent, ['increment', [1], 2], ['ttl', [], 9])).toBe(true);
    expect(allowed(lent, ['increment', [1], 1], ['ttl', [], -1])).toBe(true);
    expect(allowed(lent, ['increment', [1], 1], ['ttl', [], 9])).toBe(false);
  });

  it('is checked as recorded, so a duplicated increment is detected', () => {
    const judged = (second: number): string => {
      const recorder = new HistoryRecorder<Call, Result>(() => 0);
      for (const result of [1, second]) {
        recorder.returned(recorder.call('c', { op: 'increment', key: 'k', args: [1] }), result);
      }
      return judgeRecordedBy(model, recorder).answer;
    };
    expect(judged(2)).toBe('linearizable');
    expect(judged(3)).toBe('not');
  });
});

it('the model adds decimals like the stores, with independent code', async () => {
  const text = fc.stringMatching(/^[+-]?[0-9]{0,3}\.?[0-9]{0,3}([eE][+-]?[0-9]{0,2})?$/);
  await fc.assert(
    fc.property(text, text, (a, b) => {
      expect(sumOfDecimals(a, b)).toEqual(decimalSum(a, b));
    }),
    { numRuns: sized(400, 2_000) },
  );
});
