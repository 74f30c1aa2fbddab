/** Nothing in a history is dropped or rounded: a violation in the file is a violation in the verdict. */
import { describe, expect, it } from 'vitest';
import { judgeByName, readHistory } from '../../../src/checks/linearizability/index.js';
import { E } from '../../../src/spec/prelude.js';

/** The answer, or the line and the reason of the refusal. */
const verdict = (...lines: string[]): string => {
  const history = readHistory(Buffer.from(lines.join('\n')));
  const judged = E.isLeft(history) ? history : judgeByName('register', history.right, {});
  return E.isLeft(judged) ? `${judged.left.line}: ${judged.left.why}` : judged.right.result.answer;
};

const events = (written: string, read: string) => [
  ['invoke', 'write', written],
  ['ok', 'write', written],
  ['invoke', 'read', 'null'],
  ['ok', 'read', read],
];

const inEdn = (written: string, read: string, process = '0'): string[] =>
  events(written, read).map(([type, f, value]) => `{:process ${process} :type :${type} :f :${f} :value ${value}}`);

const inJson = (written: string, read: string): string[] =>
  events(written, read).map(([type, f, value]) => `{"process":0,"type":"${type}","f":"${f}","value":${value}}`);

const operations = (written: string, read: string, [t1, t2, t3, t4] = ['1', '2', '3', '4']): string[] => [
  `{"client":"a","op":"write","args":[${written}],"call":${t1},"return":${t2},"outcome":"ok"}`,
  `{"client":"b","op":"read","call":${t3},"return":${t4},"outcome":"ok","result":${read}}`,
];

describe('event lines', () => {
  it.each([
    '',
    '   ',
    'INFO  jepsen.util - ',
    'INFO [2026-03-01 00:02:11,247] jepsen worker 0 - jepsen.util ',
    'INFO [2026-03-01 00:02:11,247] jepsen worker 0 - jepsen.print ',
    '2026-03-01 00:02:11,247{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ',
    '[main] \x1b[34mINFO\x1b[0m jepsen.print\x1b[0m - ',
  ])('are read after the prefix %j', (prefix) => {
    const log = (read: string) => [
      `${prefix}:nemesis\t:info\t:start\tcut {"n1`,
      ...events('1', read).map(([type, f, value]) => `${prefix}0\t:${type}\t:${f}\t${value}`),
      `${prefix}1\t:invoke\t:read\tnil`,
      `${prefix}1\t:fail\t:read\tnil\tindeterminate: "oops ]`,
      ' :op {:process 0, :type :ok, :f :read, :value 2}',
    ];
    expect([verdict(...log('1')), verdict(...log('2'))]).toEqual(['linearizable', 'not']);
  });

  it.each(['other.logger - 1 :ok :read 2', '1 :OK :read 2', '1 ok read 2', '1 :ok read 2', 'jepsen.util - 1 :o'])(
    'are refused, not skipped, in the unknown form %j',
    (line) => {
      expect(verdict('1 :invoke :read nil', line, '')).toMatch(/^2: found ".*"; expected an event/);
    },
  );
});

describe('numbers', () => {
  it.each([inEdn, inJson, operations])('above 2^53 keep all their digits (%#)', (form) => {
    expect(verdict(...form('9007199254740993', '9007199254740992'))).toBe('not');
    expect(verdict(...form('9007199254740993', '9007199254740993.0'))).toBe('linearizable');
    expect(verdict(...form('0.1', '0.10000000000000001'))).toBe('linearizable');
  });

  it.each(['17670000000000000', '1767000000.0000000'])('order operations by times that start with %s', (start) => {
    const times = (...ends: string[]) => ends.map((end) => start + end);
    expect(verdict(...operations('1', 'null', times('00', '10', '50', '90')))).toBe('not');
    expect(verdict(...operations('1', 'null', times('00', '50', '50', '90')))).toBe('linearizable');
  });
});

describe('fields', () => {
  it('that are unknown are refused where the needed one is missing, and skipped otherwise', () => {
    const [write, read] = operations('1', '1');
    expect(verdict(write, read.replace('result', 'value'))).toMatch(/^2: found the unknown field "value" and no "res/);
    expect(verdict(write.replace('{', '{"note":1,'), read.replace('{', '{"note":1,'))).toBe('linearizable');
    const maps = inEdn('1', '1');
    expect(verdict(...maps.with(3, maps[3].replace(':value', ':result')))).toMatch(
      /^4: found the unknown field :result/,
    );
    expect(verdict(...maps.with(3, maps[3].replace('}', ' :value 2}')))).toMatch(/^4: found :value twice/);
  });

  it('may name a client by a keyword, and a fault injector by another name than nemesis', () => {
    expect(verdict('{:process :clock :type :info :f :bump}', ...inEdn('1', '2', ':alice'))).toBe('not');
  });
});

describe('EDN', () => {
  it.each([
    ['[1 #_2]', '[#_ #_ 3 4 1]', '[2]'],
    ['[\\( \\" \\newline \\a]', '[\\u0028 \\u0022 \\u000a\\a]', '[\\( \\" \\space \\a]'],
    ['##Inf', '##Inf', '##-Inf'],
    ['#:a{:b 1 :_/c 2}', '{:c 2, :a/b 1}', '{:b 1 :c 2}'],
    ['^{:doc "x"} [1]', '(1)', '#{1}'],
    ['#object[java.lang.Object 0x1f "x"]', '[java.lang.Object 31 "x"]', '[java.lang.Object 32 "x"]'],
    ['#"\\d\\""', '#"\\d\\""', '#"\\w\\""'],
    ['#inst "2026-01-01"', '#inst"2026-01-01"', '#inst "2026-01-02"'],
    ['1.00000000000000000001M', '1.000000000000000000010M', '1.00000000000000000002M'],
    ['1/3', '1/3', '2/3'],
  ])('reads %s as equal to %s, and not to %s', (written, same, other) => {
    expect([verdict(...inEdn(written, same)), verdict(...inEdn(written, other))]).toEqual(['linearizable', 'not']);
  });

  it.each(['#_', '#tag ', '^'])('refuses an endless chain of %j', (prefix) => {
    expect(verdict(`{:a ${prefix.repeat(100_000)}`)).toMatch(/nested more than 256 deep/);
  });
});
