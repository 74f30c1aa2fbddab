/** What `ironkeel view` makes of each kind of file, and of damaged ones. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { StepDetail, TraceView } from '../../src/web/viewer-model.js';
import { Bench } from '../cli/command-line.js';
import { dataIn, traceIn } from './page-data.js';

const stored = (path: string, release = '4e1366ef'): string =>
  fileURLToPath(new URL(`../upgrade/earlier/${release}/${path}`, import.meta.url));

let bench: Bench;
let out: string;
beforeAll(() => {
  bench = new Bench();
  out = join(bench.folder, 'page.html');
});
afterAll(() => bench.clean());

const pageOf = async (...args: readonly string[]): Promise<string> => {
  expect(await bench.run('view', ...args, '--out', out)).toMatchObject({ code: 0 });
  return readFileSync(out, 'utf8');
};

const traceOf = async (...args: readonly string[]) => traceIn(await pageOf(...args));

const changes = (detail: StepDetail | undefined, name: string): readonly string[] =>
  (detail?.states.find((pane) => pane.name === name)?.rows ?? [])
    .filter(({ change }) => change !== 'same')
    .map(({ path, before, after }) => `${path}: ${before} => ${after}`);

/** Arrows with both ends, each of which must point forwards. */
const deliveries = ({ arrows: { from, to } }: TraceView): number => {
  const whole = from.flatMap((sender, i) =>
    sender >= 0 && (to[i] as number) >= 0 ? [(to[i] as number) - sender] : [],
  );
  expect(whole.filter((distance) => distance <= 0)).toEqual([]);
  return whole.length;
};

describe('a node trace', () => {
  it('ends in the refused step, and has the states of the protocol', async () => {
    const file = stored('traces/lock/a.trace.json');
    const { steps, violation } = JSON.parse(readFileSync(file, 'utf8'));
    const { view, details } = await traceOf(file);
    expect(view).toMatchObject({ failing: steps.length - 1, violation: { rule: violation.rule } });
    expect(details.at(-1)?.verdict).toContain('refused');
    expect(details.flatMap((detail) => changes(detail, 'Protocol'))).not.toEqual([]);
  });

  it('of a protocol that has changed is shown without states', async () => {
    const { view, details } = await traceOf(stored('traces/ironkv/a.trace.json', 'b6493f5'));
    expect(view.heading.notes).toEqual([expect.stringContaining('cannot be replayed')]);
    expect(view.labels).not.toContain('bytes');
    expect(details.flatMap(({ states }) => states)).toEqual([]);
  });
});

describe('journals', () => {
  it('connect each receipt to its send, and show the spec change', async () => {
    const { view, details } = await traceOf(stored('journals/lock'));
    expect(view.lanes.filter(({ isHost }) => isHost).map(({ name }) => name)).toEqual(['a', 'b']);
    expect(deliveries(view)).toBeGreaterThan(0);
    expect(details.flatMap((detail) => changes(detail, 'Spec'))).not.toEqual([]);
  });

  it('of one node alone have all of its steps', async () => {
    const all = (await traceOf(stored('journals/lock'))).view;
    const { view } = await traceOf(stored('journals/lock/b.1.000001.journal'));
    const ofB = all.steps.lane.filter((lane) => all.lanes[lane]?.name === 'b');
    expect(view.steps.lane.length).toBe(ofB.length);
    expect(view.heading.notes).toContain('No journal of a is given.');
  });

  it('of a protocol that has changed are merged without an audit', async () => {
    const { view } = await traceOf(stored('journals/ironkv', 'b6493f5'));
    expect(view.heading.notes[0]).toContain('cannot be audited');
    expect(new Set(view.steps.lane).size).toBe(2);
    expect(deliveries(view)).toBeGreaterThan(0);
  });

  it('are cut to their end by --last', async () => {
    const all = await traceOf(stored('journals/lock'));
    const { view, details } = await traceOf(stored('journals/lock'), '--last', '4');
    expect(details.length).toBeLessThanOrEqual(4);
    expect(details.at(-1)?.facts).toEqual(all.details.at(-1)?.facts);
    expect(view.heading.notes.join()).toContain(`omits the first ${all.details.length - details.length} steps`);
  });

  it('with an altered byte show the damage as a violation', async () => {
    const [a, b] = ['a', 'b'].map((node) => join(bench.folder, `${node}.1.000001.journal`)) as [string, string];
    copyFileSync(stored('journals/lock/b.1.000001.journal'), b);
    const bytes = readFileSync(stored('journals/lock/a.1.000001.journal'));
    bytes.writeUInt8(bytes.readUInt8(bytes.length - 40) ^ 1, bytes.length - 40);
    writeFileSync(a, bytes);
    expect((await traceOf(a, b)).view.violation?.facts).toContain('JOURNAL_ALTERED');
  });
});

describe('an ITF trace', () => {
  const int = (n: number) => ({ '#bigint': String(n) });
  const none = { tag: 'None', value: { '#tup': [] } };

  it("in Quint's form has a lane for each actor, and compares sets regardless of their order", async () => {
    const state = (action: string, node: unknown, balance: number, seen: readonly string[]) => ({
      '#meta': { index: 0 },
      'mbt::actionTaken': action,
      'mbt::nondetPicks': { node, amount: none },
      balances: { '#map': [[{ '#tup': ['ann', int(1)] }, int(balance)]] },
      seen: { '#set': seen },
    });
    const states = [state('init', none, 0, ['a', 'b']), state('pay', { tag: 'Some', value: 'n1' }, -5, ['b', 'a'])];
    const meta = { format: 'ITF', source: 'bank.qnt', status: 'violation', description: 'Created by Quint on Monday' };
    const { view, details } = await traceOf(bench.file('q.json', JSON.stringify({ '#meta': meta, vars: [], states })));
    expect(view).toMatchObject({ labels: ['init', 'pay'], failing: 1, lanes: [{ name: 'system' }, { name: 'n1' }] });
    expect(changes(details[1], 'State')).toEqual(['balances.("ann", 1): 0 => -5']);
  });

  it("in Apalache's form has no actions, and may loop", async () => {
    const states = [1, 2, 1].map((n) => ({ x: int(n), all: { '#unserializable': 'Int' }, e: { tag: 'A', value: n } }));
    const { view, details } = await traceOf(bench.file('a.json', JSON.stringify({ vars: ['x'], loop: 0, states })));
    expect(view).toMatchObject({ labels: ['init', 'next'], loopFrom: 1 });
    const finite = await traceOf(bench.file('b.json', JSON.stringify({ vars: ['x'], loop: null, states })));
    expect(finite.view.loopFrom).toBeUndefined();
    expect(changes(details[2], 'State')).toEqual(['x: 2 => 1', 'e: A(2) => A(1)']);
  });

  it("of Ironkeel's model checker has a lane for each host", async () => {
    const directory = join(bench.folder, 'traces');
    expect(await bench.run('explore', 'lockserv', '--traces', directory)).toMatchObject({ code: 1 });
    const { view, details } = await traceOf(join(directory, 'violation-1.itf.json'));
    expect(view.lanes.length).toBeGreaterThan(2);
    expect(view.failing).toBe(details.length - 1);
    expect(changes(details.at(-1), 'State').join()).toContain('hosts.');
  });

  it('that is too long for one page has the details of its end', async () => {
    const states = Array.from({ length: 2_500 }, (_, n) => ({ n }));
    const { embedded } = dataIn(await pageOf(bench.file('long.json', JSON.stringify({ states }))));
    const steps = Object.keys(embedded?.details ?? {});
    expect([steps[0], steps.length]).toEqual(['500', 2_000]);
    expect(changes(embedded?.details[2_499], 'State')).toEqual(['n: 2498 => 2499']);
  });
});

describe('a history', () => {
  it("in Jepsen's form is checked with --model, and has its order", async () => {
    const events = [
      '{:process 0, :type :invoke, :f :write, :value 1}',
      '{:process 1, :type :invoke, :f :read, :value nil}',
      '{:process 0, :type :ok, :f :write, :value 1}',
      '{:process 1, :type :ok, :f :read, :value nil}',
    ];
    const { view } = dataIn(await pageOf(bench.file('h.edn', events.join('\n')), '--model', 'register'));
    const operations = [
      { call: 0, return: 2, position: 2 },
      { call: 1, return: 3, position: 1 },
    ];
    expect(view).toMatchObject({ tag: 'history', answer: 'linearizable', operations });
  });
});

describe('a file that cannot be shown', () => {
  const trace = (): Record<string, unknown> => JSON.parse(readFileSync(stored('traces/lock/a.trace.json'), 'utf8'));

  it.each<[string, () => string, RegExp]>([
    ['is empty', () => '', /the file is empty/],
    ['is prose', () => 'Dear reader', /expected a Jepsen, Porcupine or Ironkeel history/],
    ['has no states', () => '{"vars": [], "states": 3}', /an ITF trace: its field "states"/],
    ['has an invalid state', () => '{"states": [{}, null]}', /"states.1" is not an object/],
    ['loops to a nonexistent state', () => '{"states": [{}], "loop": 4}', /"loop" is 4, but must be from 0 to 0/],
    [
      'has an invalid step',
      () => JSON.stringify({ ...trace(), steps: [{ step: 1, actions: [], events: [{ tag: 'send' }] }] }),
      /"steps.0" is not a step/,
    ],
    ['is of an unknown system', () => JSON.stringify({ ...trace(), system: 'mine' }), /"mine".*--system/],
    ['is the start of a journal', () => 'IKJRNL', /cannot be read/],
  ])('is refused in one line if it %s', async (_, text, why) => {
    const { code, stderr } = await bench.run('view', bench.file('bad', text()), '--out', out);
    expect([code, stderr]).toEqual([2, expect.stringMatching(/^ironkeel: [^\n]*bad[^\n]*\n$/)]);
    expect(stderr).toMatch(why);
  });

  it('is refused without a server if it does not exist, or a flag is wrong', async () => {
    expect(await bench.run('view', 'none.json')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('no such file'),
    });
    expect((await bench.run('view', out, '--listen', 'http')).stderr).toContain('--listen takes PORT');
    expect(
      (await bench.run('view', stored('journals/lock'), bench.file('other', 'text'), '--out', out)).stderr,
    ).toContain('is not a journal');
    expect((await bench.run('demo', '--listen', '0')).stderr).toContain('needs --keep');
  });
});
