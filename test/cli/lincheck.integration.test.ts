import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench, type Ended, lastJson } from './command-line.js';

let bench: Bench;
let dir: string;
beforeEach(() => {
  bench = new Bench();
  dir = mkdtempSync(join(tmpdir(), 'ironkeel-lincheck-'));
});
afterEach(async () => {
  await bench.clean();
  rmSync(dir, { recursive: true, force: true });
});

const event = (process: number, type: string, f: string, value: string): string =>
  `{:process ${process}, :type :${type}, :f :${f}, :value ${value}}`;

const lincheck = (text: string, ...flags: readonly string[]): Promise<Ended> => {
  const file = join(dir, 'history');
  writeFileSync(file, text);
  return bench.run('lincheck', file, ...flags);
};

const good = [event(0, 'invoke', 'write', '1'), event(0, 'ok', 'write', '1')];
const bad = [...good, event(1, 'invoke', 'read', 'nil'), event(1, 'ok', 'read', 'nil')];

/** Enqueues that overlap, one value twice, then a dequeue of what was never enqueued: every order must be tried. */
const hard = [
  ...Array.from({ length: 24 }, (_, i) => event(i, 'invoke', 'enqueue', String(i % 23))),
  ...Array.from({ length: 24 }, (_, i) => event(i, 'ok', 'enqueue', String(i % 23))),
  event(99, 'invoke', 'dequeue', 'nil'),
  event(99, 'ok', 'dequeue', '99'),
];

describe('ironkeel lincheck', () => {
  it.each([
    ['register', 'read', '0', '1'],
    ['cas-register', 'read', ':empty', 'nil'],
    ['counter', 'read', '7', '0'],
    ['kv', 'get', '"a b"', '"a"'],
    ['table', 'get', '"0"', 'nil'],
  ])('starts each key of a %s with --initial', async (model, f, value, other) => {
    const reads = [1, 2].flatMap((key) => [
      event(0, 'invoke', f, `[${key} nil]`),
      event(0, 'ok', f, `[${key} ${value}]`),
    ]);
    expect((await lincheck(reads.join('\n'), '--model', model, '--initial', value)).code).toBe(0);
    const { code, stdout } = await lincheck(reads.join('\n'), '--model', model, '--initial', other, '--json');
    expect(code).toBe(1);
    expect(lastJson(stdout)).toMatchObject({ found: [{ replay: expect.stringContaining(`--initial '${other}'`) }] });
  });

  it.each([
    ['queue', '0', 'does not apply to the model queue'],
    ['counter', '1.5', 'takes a whole number'],
    ['register', '1 2', 'takes one value in EDN'],
    ['register', '[', 'takes one value in EDN'],
    ['register', '', 'takes one value in EDN'],
  ])('refuses to start a %s with "%s"', async (model, value, words) => {
    const ended = await lincheck(good.join('\n'), '--model', model, '--initial', value);
    expect(ended).toMatchObject({ code: 2, stderr: expect.stringContaining(`--initial ${words}`) });
  });

  it('exits with 0 on a linearizable history', async () => {
    const { code, stdout } = await lincheck(good.join('\n'), '--model', 'register', '--json');
    expect(code).toBe(0);
    expect(lastJson(stdout)).toMatchObject({
      ok: true,
      command: 'lincheck',
      answer: 'linearizable',
      operations: 1,
      violations: 0,
    });
  });

  it('exits with 1 and a diagram on a non-linearizable history', async () => {
    const { code, stdout } = await lincheck(bad.join('\n'), '--model', 'cas-register', '--json');
    expect(code).toBe(1);
    expect(stdout).toContain('NOT linearizable');
    expect(stdout).toMatch(/!\s+client 1 {2}read\(\) -> nil/);
    expect(lastJson(stdout)).toMatchObject({
      ok: false,
      answer: 'not',
      violations: 1,
      found: [{ code: 'NOT_LINEARIZABLE', evidence: { culprit: 'read() -> nil', line: 3, smallest: true } }],
    });
  });

  it('checks each key as a separate object, and takes a flag if that cannot be detected', async () => {
    const written = [event(0, 'invoke', 'write', '[0 3]'), event(0, 'ok', 'write', '[0 3]')];
    const other = [event(1, 'invoke', 'write', '[1 4]'), event(1, 'ok', 'write', '[1 4]')];
    const read = (value: string): readonly string[] => [
      event(0, 'invoke', 'read', value),
      event(0, 'ok', 'read', '[0 3]'),
    ];
    const keyed = [...written, ...other, ...read('[0 nil]')].join('\n');
    expect(await lincheck(keyed, '--model', 'register')).toMatchObject({ code: 0 });
    expect(await lincheck(keyed, '--model', 'register', '--no-keyed')).toMatchObject({ code: 1 });
    const completed = [...written, ...other, ...read('[0 3]')].join('\n');
    expect(await lincheck(completed, '--model', 'register')).toMatchObject({ code: 2 });
    expect(await lincheck(completed, '--model', 'register', '--keyed')).toMatchObject({ code: 0 });
    const stale = await lincheck(
      [...written, ...read('[0 nil]')].join('\n').replace('ok, :f :read, :value [0 3]', 'ok, :f :read, :value [0 4]'),
      '--model',
      'register',
    );
    expect([stale.code, stale.stdout]).toEqual([1, expect.stringContaining('The first 2 operations, of "0", up to')]);
  });

  it('exits with 4 if it runs out of time', async () => {
    const { code, stdout } = await lincheck(hard.join('\n'), '--model', 'queue', '--time-limit', '0.3', '--json');
    expect(code).toBe(4);
    expect(stdout).toContain('unknown: out of time');
    expect(lastJson(stdout)).toMatchObject({ ok: false, answer: 'unknown', limit: 'time', violations: 0 });
  });

  it('takes the model from a file of its own format', async () => {
    const operation = { client: 'a', op: 'increment', args: [], call: 1, return: 2, outcome: 'ok', result: 1 };
    const file = { format: 'ironkeel-history', version: 1, model: 'counter', operations: [operation] };
    expect((await lincheck(JSON.stringify(file))).code).toBe(0);
    const { code, stderr } = await lincheck(JSON.stringify({ ...file, model: 'abacus' }));
    expect([code, stderr]).toEqual([2, expect.stringMatching(/names an unknown model, "abacus"/)]);
  });

  it('refuses bad input in one sentence, with its location and exit code 2', async () => {
    const refused = async (text: string, sentence: RegExp, ...flags: readonly string[]): Promise<void> => {
      const { code, stdout, stderr } = await lincheck(text, ...flags);
      expect(stderr).toMatch(/^ironkeel: [^\n]*\n$/);
      expect(stderr).toMatch(sentence);
      expect([code, stdout]).toEqual([2, '']);
    };
    const model = ['--model', 'register'];
    await refused(good.join('\n').slice(0, -5), /history:2: the "{" is never closed/, ...model);
    await refused(event(0, 'ok', 'read', '1'), /history:1: process 0 returns without a call/, ...model);
    const call = event(0, 'invoke', 'write', '1');
    await refused(`${call}\n${call}`, /history:2: process 0 /, ...model);
    await refused(event(0, 'invoke', 'pop', '1'), /history:1: the model register supports read and write/, ...model);
    await refused(good.join('\n'), /names no model, so it needs --model: choose from register,/);
    await refused(good.join('\n'), /--model names an unknown model, "set"/, '--model', 'set');
    await refused(good.join('\n'), /--time-limit takes seconds/, ...model, '--time-limit', 'soon');
    const missing = await bench.run('lincheck', join(dir, 'nothing'), ...model);
    expect([missing.code, missing.stderr]).toEqual([2, expect.stringContaining('there is no such file')]);
  });
});
