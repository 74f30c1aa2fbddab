/** The viewer shows every changed value, at its real index and under its real name. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { addressOf, axeViolations, patiently, screenshot } from './browser.js';
import { type Fixture, openExported, pane, selection } from './viewer-cases.js';

/** The page of the counterexample of a spec with these lines. */
const openSpec = async (fixture: Fixture, lines: readonly string[]): Promise<Page> => {
  const { bench } = fixture;
  const spec = bench.file('S.tla', ['---- MODULE S ----', 'EXTENDS Naturals', ...lines, '===='].join('\n'));
  bench.file('S.cfg', 'INIT Init\nNEXT Next\nINVARIANT Inv\n');
  expect(await bench.run('explore', spec, '--traces', bench.folder)).toMatchObject({ code: 1 });
  return openExported(fixture, join(bench.folder, 'violation-1.itf.json'));
};

const changedPaths = (page: Page): Promise<string[]> =>
  pane(page, 'State').locator('li:not(.same) .path').allInnerTexts();

const openHistory = (fixture: Fixture, calls: readonly (readonly [string, string, string])[]): Promise<Page> => {
  const operations = calls.map(([op, key, value], i) => ({
    client: `a-client-with-a-long-name-${i}`,
    op,
    key,
    args: op === 'set' ? [value] : [],
    call: 2 * i,
    return: 2 * i + 1,
    outcome: 'ok',
    ...(op === 'get' && { result: value }),
  }));
  const history = { format: 'ironkeel-history', version: 1, model: 'kv', operations };
  return openExported(fixture, fixture.bench.file('history.json', JSON.stringify(history)));
};

const long = 'a'.repeat(600);

export const valueCases = (fixture: Fixture): void => {
  it('count a TLA+ sequence from 1', async () => {
    const page = await openSpec(fixture, [
      'VARIABLE node',
      'Init == node = [i \\in 1..3 |-> [role |-> "follower", term |-> 0]]',
      'Next == node\' = [node EXCEPT ![2].role = "leader"]',
      'Inv == node[2].role = "follower"',
    ]);
    expect(await changedPaths(page)).toEqual(['node.2.role']);
  });

  const format = { format: 'ITF', 'format-description': 'https://apalache-mc.org/docs/adr/015adr-trace.html' };
  it.each([
    ['Quint', 0, { source: 'raft.qnt', status: 'violation', description: 'Created by Quint on Mon Jan 04 2027' }],
    ['Apalache', 1, { varTypes: { log: 'Seq(Str)' }, description: 'Created by Apalache on Mon Jan 04 2027' }],
  ])('count a list of %s from %i, and a tuple from 1', async (_, first, meta) => {
    const states = ['old', 'new'].map((word, index) => ({
      '#meta': { index },
      log: [word, long],
      pair: { '#tup': [word, long] },
    }));
    const trace = { '#meta': { ...format, ...meta }, vars: ['log', 'pair'], states };
    const page = await openExported(fixture, fixture.bench.file('trace.itf.json', JSON.stringify(trace)));
    await page.keyboard.press('End');
    await expect.poll(() => changedPaths(page), patiently).toEqual([`log.${first}`, 'pair.1']);
    expect(await page.getByRole('banner').innerText()).toContain(`lists count from ${first}`);
  });

  it('include every changed variable under its name, and the small changes come first', async () => {
    const page = await openSpec(fixture, [
      'VARIABLES hosts, spec, mem, zflag',
      'Init == hosts = {1} /\\ spec = 0 /\\ mem = [i \\in 0..1019 |-> 0] /\\ zflag = FALSE',
      "Next == hosts' = {1, 2} /\\ spec' = 1 /\\ mem' = [i \\in 0..1019 |-> 1] /\\ zflag' = TRUE",
      'Inv == ~zflag',
    ]);
    expect((await changedPaths(page)).slice(0, 4)).toEqual(['hosts', 'spec', 'zflag', 'mem.0']);
    await screenshot(page, 'many-changes', ['light', 1440, 900]);
    await page.getByRole('button', { name: 'Only changes' }).click();
    await page.getByText('20 more changed entries are not listed').waitFor();
  });

  it('show a change behind a long value, inside one, and in its spaces', async () => {
    const page = await openSpec(fixture, [
      'VARIABLES s, t, u',
      `Init == s = [tag |-> "req", value |-> [body |-> "${long}", seq |-> 1]] /\\ t = "a b" /\\ u = "${long}x"`,
      `Next == s' = [s EXCEPT !.value.seq = 2] /\\ t' = "a  b" /\\ u' = "${long}y"`,
      'Inv == t = "a b"',
    ]);
    expect(await changedPaths(page)).toEqual(['s.value.seq', 't', 'u']);
    expect(await page.locator('del').allInnerTexts()).toEqual(['1', '"a b"', expect.stringMatching(/ax"$/)]);
    expect(await page.locator('ins').allInnerTexts()).toEqual(['2', '"a  b"', expect.stringMatching(/ay"$/)]);
    await screenshot(page, 'long-values', ['light', 1440, 900]);
  });

  it('tell the long values and client names of a history apart', async () => {
    const page = await openHistory(fixture, [
      ['set', 'k', `${long}X${long}`],
      ['get', 'k', `${long}Y${long}`],
    ]);
    expect(await page.locator('.entry code').allInnerTexts()).toEqual(
      [/aYa.*\(value 2\)/, /aXa.*\(value 1\)/].map((text) => expect.stringMatching(text)),
    );
    expect(await page.locator('.heads text').allTextContents()).toEqual(
      [/….*-0$/, /….*-1$/].map((name) => expect.stringMatching(name)),
    );
    await screenshot(page, 'long-history', ['light', 1440, 900]);
    await page.getByText('In full').click();
    expect(await page.locator('details').innerText()).toContain(`${long}Y${long}`);
  });

  it('mark the text of an operation that its bar cuts, and include a failed write', async () => {
    const key = `users/${'profile/'.repeat(8)}`;
    const operation = (i: number, op: string, outcome: string, more: object) => ({
      ...{ client: i, op, key, call: 2 * i, return: 2 * i + 1, outcome },
      ...more,
    });
    const operations = [
      operation(0, 'set', 'ok', { args: ['2000'] }),
      operation(1, 'set', 'fail', { args: ['2001'] }),
      operation(2, 'get', 'ok', { result: '2001' }),
      operation(3, 'set', 'fail', { key: `${key}other`, args: ['1'] }),
    ];
    const history = { format: 'ironkeel-history', version: 1, model: 'kv', operations };
    const page = await openExported(fixture, fixture.bench.file('history.json', JSON.stringify(history)));
    expect(await page.locator('.interval.failed rect').first().getAttribute('aria-label')).toContain(
      '"2001") -> failed, client 1, failed, so it took no effect',
    );
    expect(await page.locator('.entry').allInnerTexts()).toContainEqual(expect.stringContaining('"2001") -> failed'));
    await screenshot(page, 'failed-write', ['light', 1440, 900]);
    for (const _ of ['default zoom', 'smaller', 'smallest']) {
      const bars = await page.locator('.interval').evaluateAll((all) =>
        all.map((bar) => ({
          text: bar.querySelector('text').textContent,
          fits: bar.querySelector('text').getBBox().width <= bar.querySelector('rect').getBBox().width - 11,
        })),
      );
      expect(bars.filter(({ text, fits }) => !fits || !text.includes('…'))).toEqual([]);
      await page.getByRole('button', { name: 'Zoom out' }).click();
    }
  });

  it('show the failed operations of a Jepsen history, also on a key that has no others', async () => {
    const events = [
      ['invoke', '1 1'],
      ['ok', '1 1'],
      ['invoke', '2 1'],
      ['ok', '2 1'],
      ['invoke', '3 7'],
      ['fail', '3 7'],
    ].map(([type, value]) => `{:process 0, :type :${type}, :f :write, :value [${value}]}`);
    const page = await openExported(
      fixture,
      fixture.bench.file('h.edn', events.join('\n')),
      '--model',
      'register',
      '--keyed',
    );
    await page.getByRole('combobox').selectOption({ index: 2 });
    await page.getByRole('heading', { name: 'write(3, 7) -> failed' }).waitFor();
  });

  it('give each key of a history its own verdict', async () => {
    const page = await openHistory(fixture, [
      ['set', 'bad', '1'],
      ['get', 'bad', '2'],
      ['set', 'good', '1'],
      ['get', 'good', '1'],
      ['set', 'worse', '1'],
      ['get', 'worse', '7'],
    ]);
    const verdict = page.getByRole('region', { name: 'Verdict' });
    expect(await verdict.innerText()).toContain('It fails on 2 of 3 keys: "bad", "worse".');
    await page.getByRole('combobox').selectOption('good');
    await verdict.getByText('The operations on "good" are linearizable.').waitFor();
    expect([await page.locator('.interval.ordered').count(), await page.locator('.fails').count()]).toEqual([2, 0]);
    await page.getByRole('combobox').selectOption('worse');
    await verdict.getByText('No order of the operations on "worse"').waitFor();
    expect(await page.locator('.interval.fails rect').getAttribute('aria-label')).toMatch(/7.*cannot be placed/);
    await screenshot(page, 'keys', ['light', 1440, 900]);
    expect(await axeViolations(page)).toEqual([]);
  });

  it("name nodes as the terminal does, and label every arrow and the network's duplicate", async () => {
    const { bench } = fixture;
    const file = bench.file('duplicate.json', '');
    const run = await bench.run(
      'simulate',
      'lockserv',
      '--faults',
      'duplicate',
      '--seed',
      '3',
      '--runs',
      '20',
      '--out',
      file,
    );
    const page = await openExported(fixture, file);
    const printed = [...run.stdout.matchAll(/^ +(\d+)\. (n\d) at /gm)].map(([, step, node]) => `Step ${step}, ${node}`);
    const shown = await page.getByRole('option').evaluateAll((all) => all.map((step) => step.ariaLabel?.split(':')[0]));
    expect(shown).toEqual(printed);
    expect(await selection(page)).toMatch(/fails$/);
    for (const name of ['Violation', 'Selected step'])
      expect(await page.getByRole('region', { name }).innerText()).not.toContain('10.0.0.');
    const labels = page.locator('.arrow:not(.stub) text');
    expect((await labels.allTextContents()).filter((label) => label.includes('(duplicate)'))).toHaveLength(1);
    expect(await labels.count()).toBe(await page.locator('.arrow:not(.stub)').count());
    const boxes = await Promise.all((await labels.all()).map((label) => label.boundingBox()));
    const overlapping = boxes.filter((a, i) =>
      boxes.slice(0, i).some((b) => Math.abs(a.y - b.y) < 11 && a.x < b.x + b.width && b.x < a.x + a.width),
    );
    expect(overlapping).toEqual([]);
    await screenshot(page, 'duplicate', ['light', 1440, 900]);
  });

  it('are still there after an export to the same file was refused', async () => {
    const { bench, pages } = fixture;
    const text = '{"states":[{"answer":42}]}';
    const file = bench.file('trace.json', text);
    expect(await bench.run('view', file, '--out', file)).toMatchObject({ code: 2 });
    expect(readFileSync(file, 'utf8')).toBe(text);
    const page = await pages.open(await addressOf(bench.start('view', file)));
    await pane(page, 'State').getByText('42').waitFor();
  });
};
