/** Histories in which each key is an object of its own, and histories without anything around their operations. */
import { describe, expect, it } from 'vitest';
import {
  judgeByName,
  type Linearizability,
  type ModelName,
  type ReadOptions,
  readHistory,
} from '../../../src/checks/linearizability/index.js';
import { E } from '../../../src/spec/prelude.js';

/** How a history is judged; what is wrong with it, after its line, where it cannot be. */
const judged = (
  text: string | readonly string[],
  model: ModelName,
  options: ReadOptions = {},
): Linearizability | string => {
  const lines = typeof text === 'string' ? text : text.join('\n');
  const history = readHistory(new TextEncoder().encode(lines), options);
  if (E.isLeft(history)) return `${history.left.line ?? '-'}: ${history.left.why}`;
  const result = judgeByName(model, history.right, {});
  return E.isLeft(result) ? `${result.left.line ?? '-'}: ${result.left.why}` : result.right.result;
};

const answerOf = (...args: Parameters<typeof judged>): string => {
  const result = judged(...args);
  return typeof result === 'string' ? result : result.answer;
};

const event = (type: string, f: string, value: string, process = 0): string =>
  `{:process ${process}, :type :${type}, :f :${f}, :value ${value}}`;

/** A call and its answer. */
const pair = (f: string, asked: string, told = asked): string =>
  `${event('invoke', f, asked)}\n${event('ok', f, told)}`;

describe('a history of independent keys', () => {
  const written = [pair('write', '[0 3]'), pair('write', '[1 4]'), pair('read', '[0 nil]', '[0 3]')];

  it('is checked key by key, and a violation names its key', () => {
    expect(judged(written, 'register')).toMatchObject({ answer: 'linearizable', parts: 2 });
    expect(judged([...written, pair('read', '[1 nil]', '[1 3]')], 'register')).toMatchObject({
      answer: 'not',
      explanation: { part: '1' },
    });
  });

  it.each<[ModelName, string, string]>([
    ['cas-register', pair('cas', '["x" [nil 2]]'), pair('read', '["x" nil]', '["x" 2]')],
    ['cas-register', pair('cas', '["x" nil 2]'), pair('read', '["x" nil]', '["x" 2]')],
    ['kv', pair('put', '[0 1]'), `${pair('cas', '[0 1 2]')}\n${pair('get', '[0 nil]', '[0 2]')}`],
    ['queue', pair('enqueue', '[:a 1]'), pair('dequeue', '[:a nil]', '[:a 1]')],
    ['lock', pair('acquire', '[0 nil]'), pair('release', '[0 nil]')],
    ['counter', pair('increment', '[0 2]'), pair('read', '[0 nil]', '[0 2]')],
    ['kv', pair('put', '[0 1]'), `${pair('cas', '[0 [1 2]]')}\n${pair('get', '[0 nil]', '[0 2]')}`],
  ])('works with the model %s', (model, first, second) => {
    const other = `${first}\n${second}`.replaceAll(/:value \[\S+/g, ':value ["other"');
    expect(judged([first, other, second], model)).toMatchObject({ answer: 'linearizable', parts: 2 });
    // The two objects do not know of each other.
    expect(answerOf([other, second], model)).toBe('not');
  });

  it('checks the old value of a cas of three items, unless the vectors are plain values', () => {
    expect(answerOf([pair('write', '[0 3]'), pair('cas', '[0 3 4]')], 'cas-register')).toBe('linearizable');
    expect(answerOf([pair('write', '[0 3]'), pair('cas', '[0 2 4]')], 'cas-register')).toBe('not');
    expect(answerOf(pair('cas', '[0 nil 4]'), 'cas-register', { keyed: false })).toContain('takes 2 arguments, not 3');
  });

  it('is distinguished from a history of vector values by calls that carry only a key', () => {
    const vectors = [pair('write', '[0 3]'), pair('write', '[1 4]'), pair('read', 'nil', '[1 4]')];
    expect(judged(vectors, 'register')).toMatchObject({ answer: 'linearizable', parts: 1 });
    expect(answerOf([...vectors, pair('read', 'nil', '[0 3]')], 'register')).toBe('not');
    expect(judged([pair('cas', '[nil 1]'), pair('cas', '[1 2]')], 'cas-register')).toMatchObject({
      answer: 'linearizable',
      parts: 1,
    });
    expect(judged(pair('write', '[0 nil]'), 'register')).toMatchObject({ answer: 'linearizable', parts: 1 });
  });

  it('needs an explicit option if detection is impossible or wrong', () => {
    const completed = [pair('write', '[0 3]'), pair('write', '[1 4]'), pair('read', '[0 3]')];
    expect(answerOf(completed, 'register')).toMatch(
      /^5: every value is a two-element vector, .* use --keyed or --no-keyed$/,
    );
    expect(answerOf(completed, 'register', { keyed: true })).toBe('linearizable');
    expect(answerOf(completed, 'register', { keyed: false })).toBe('not');
    expect(answerOf(written, 'register', { keyed: false })).toBe('not');
  });

  it('is refused if a value names no key, or a different key than its call', () => {
    expect(answerOf([...written, pair('read', 'nil', '3')], 'register')).toMatch(
      /^7: the value nil is not a \[key value\]/,
    );
    expect(answerOf([...written, pair('read', '[0 nil]', '3')], 'register')).toMatch(
      /^8: the value 3 is not a \[key value/,
    );
    expect(answerOf([...written, pair('read', '[0 nil]', '[1 4]')], 'register')).toBe(
      '8: the reply is for key 1, but the call was for 0',
    );
    // What timed out says nothing of its key.
    const info = [event('invoke', 'read', '[0 nil]'), event('info', 'read', ':timed-out')];
    expect(answerOf([...written, ...info], 'register')).toBe('linearizable');
  });

  it('may name its keys in a field, whatever the model', () => {
    const keyed = (f: string, key: string, asked: string, told: string): string =>
      pair(f, asked, told).replaceAll(':value', `:key ${key}, :value`);
    const history = [
      keyed('write', '0', '[0 3]', 'nil'),
      keyed('write', '1', '4', '4'),
      keyed('read', '0', 'nil', '[0 3]'),
    ];
    expect(judged(history, 'register')).toMatchObject({ answer: 'linearizable', parts: 2 });
    expect(answerOf([...history, pair('read', 'nil', '4')], 'register')).toBe(
      '7: read needs a key, since other operations have one',
    );
  });
});

describe('a bare history', () => {
  const operation = (client: string, op: string, call: number, more: object): string =>
    JSON.stringify({ client, op, call, return: call + 1, outcome: 'ok', ...more });
  const own = [
    operation('a', 'write', 1, { key: 'x', args: [1] }),
    operation('a', 'write', 3, { key: 'y', args: [2] }),
    operation('a', 'read', 5, { key: 'x', result: 1 }),
  ];
  const told = (type: string, f: string, value: unknown, process: unknown = 0): string =>
    JSON.stringify({ type, f, value, process, time: 7 });
  const jepsen = [
    told('invoke', 'write', [0, 1]),
    told('ok', 'write', [0, 1]),
    told('info', 'start', null, 'nemesis'),
    told('invoke', 'write', [1, 2]),
    told('ok', 'write', [1, 2]),
    told('invoke', 'read', [0, null]),
    told('ok', 'read', [0, 1]),
  ];

  it.each([
    ["Ironkeel's operations", own, operation('a', 'read', 5, { key: 'x', result: 2 })],
    ["Jepsen's events in JSON", jepsen, told('ok', 'read', [0, 2])],
  ])('is read from lines and from a list: %s', (_, lines, stale) => {
    for (const text of [`${lines.join('\n')}\n`, `${lines.join('\r\n\r\n')}`, `[${lines.join(',\n')}]`])
      expect(judged(text, 'register')).toMatchObject({ answer: 'linearizable', parts: 2 });
    expect(answerOf([...lines.slice(0, -1), stale], 'register')).toBe('not');
  });

  it('is refused with the line number of the error', () => {
    expect(answerOf([...own, '{"client":"a"'], 'register')).toMatch(/^4: found the end of the file; .* truncated/);
    expect(answerOf([...own, '{"client":"a"}'], 'register')).toBe('4: an operation must have a name in "op"');
    expect(answerOf(`[${[...own, '{"client":"a"}'].join(',\n')}]`, 'register')).toBe(
      '4: an operation must have a name in "op"',
    );
    expect(answerOf([...jepsen, '{"process":0}'], 'register')).toBe('8: the map has no :type');
    expect(answerOf([...jepsen, told('ok', 'read', 1, '0')], 'register')).toBe('8: process 0 returns without a call');
    const deep = `{"f":"read","process":0,"type":"invoke","value":${'['.repeat(1e5)}${']'.repeat(1e5)}}`;
    expect(answerOf(deep, 'register')).toBe('1: lists and maps are nested more than 256 deep');
  });

  it("is read from the lines of Jepsen's history.txt", () => {
    const lines = ['0\t:invoke\t:write\t[0 1]', '0\t:ok\t:write\t[0 1]', ':nemesis\t:info\t:start\tnil'];
    const read = ['1\t:invoke\t:read\t[0 nil]', '1\t:ok\t:read\t[0 1]'];
    expect(answerOf([...lines, ...read], 'register')).toBe('linearizable');
    expect(answerOf([...lines, read[0] as string, '1\t:ok\t:read\t[0 2]'], 'register')).toBe('not');
    expect(answerOf([...lines, '1 :inv', ...read], 'register')).toMatch(/^4: found "1 :inv"; expected an event/);
  });
});

describe('values of a history', () => {
  it('are equal even if written in two ways', () => {
    for (const [one, other] of [
      ['0', '-0'],
      ['[0 1]', '[-0 +1N]'],
      ['[1 2 3]', '(1 2 3)'],
      ['{:n 1.0}', '{:n 1}'],
    ] as const) {
      const history = [pair('write', one, 'nil'), pair('read', 'nil', other)];
      expect(answerOf(history, 'register')).toBe('linearizable');
      const queue = [pair('enqueue', one, 'nil'), pair('dequeue', 'nil', other)];
      expect(answerOf(queue, 'queue')).toBe('linearizable');
    }
    expect(judged([pair('write', '[0 3]'), pair('read', '[-0 nil]', '[0 3]')], 'register')).toMatchObject({ parts: 1 });
  });

  it('stay distinct even if their JSON is the same', () => {
    const open = ['1e999', '-1e999'].map(
      (value, i) => `{"client":${i},"op":"enqueue","args":[${value}],"call":${i},"outcome":"unknown"}`,
    );
    const taken = '{"client":"b","op":"dequeue","result":-1e999,"call":2,"return":3,"outcome":"ok"}';
    expect(answerOf([...open, taken], 'queue')).toBe('linearizable');
  });
});
