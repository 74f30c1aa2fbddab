/** The viewer in a browser, with every kind of file. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { campaignOnly, sized } from '../campaign-size.js';
import type { Bench } from '../cli/command-line.js';
import { addressOf, axeViolations, expectUsable, type Pages, patiently } from './browser.js';

export interface Fixture {
  readonly bench: Bench;
  readonly pages: Pages;
}

export const stored = (path: string): string =>
  fileURLToPath(new URL(`../upgrade/earlier/4e1366ef/${path}`, import.meta.url));

/** Writes the self-contained page, which needs no process of its own, and opens it. */
export const openExported = async ({ bench, pages }: Fixture, ...args: readonly string[]): Promise<Page> => {
  const out = join(bench.folder, 'page.html');
  const { code, stderr } = await bench.run('view', ...args, '--out', out);
  expect(code, stderr).toBe(0);
  return pages.open(pathToFileURL(out).href);
};

export const selection = (page: Page): Promise<string | null> =>
  page.getByRole('option', { selected: true }).getAttribute('aria-label');

export const pane = (page: Page, name: string) => page.getByRole('region', { name: `${name} state` });

/** The page starts at the failing step, and has the states of all three layers. */
const expectCounterexample = async (page: Page, file: string): Promise<void> => {
  const { system, violation } = JSON.parse(readFileSync(file, 'utf8'));
  expect(await page.getByRole('heading', { level: 1 }).innerText()).toContain(system);
  expect(await page.getByRole('region', { name: 'Violation' }).innerText()).toContain(violation.code);
  expect(await selection(page)).toMatch(/, fails$/);
  for (const name of ['Host', 'Protocol', 'Spec']) expect(await pane(page, name).count()).toBe(1);
  if (violation.code === 'STATE_MISMATCH')
    expect(await pane(page, 'Host').getByText('differs').count()).toBeGreaterThan(0);
};

const hostile = `</script><script>alert(1)</script><img src=x onerror="alert('2')">\u202e`;

const history = (operations: readonly (readonly [string, string, string, number, number])[]): string =>
  JSON.stringify({
    format: 'ironkeel-history',
    version: 1,
    model: 'register',
    operations: operations.map(([client, op, value, call, end]) => ({
      client,
      op,
      args: op === 'write' ? [value] : [],
      call,
      return: end,
      outcome: 'ok',
      result: op === 'write' ? null : value,
    })),
  });

export const viewerCases = (fixture: Fixture): void => {
  it('serves a counterexample that can be stepped through, filtered and zoomed with the keyboard', async () => {
    const file = stored('counterexamples/lockserv-duplicate.json');
    const page = await fixture.pages.open(await addressOf(fixture.bench.start('view', file)));
    await pane(page, 'Spec').waitFor();
    await expectCounterexample(page, file);
    await expectUsable(page, 'counterexample');
    const steps = await page.getByRole('option').count();
    expect(steps).toBe(JSON.parse(readFileSync(file, 'utf8')).schedule.length);

    await page.keyboard.press('Home');
    await page.keyboard.press('ArrowDown');
    await expect.poll(() => selection(page), patiently).toMatch(/^Step 2,/);
    await page.keyboard.press('f');
    await page.getByText('The violation shows after this step.').waitFor();
    await pane(page, 'Protocol').locator('ins').first().waitFor();

    // The packet's link leads to the step that sent it, and from there back.
    await page
      .getByRole('button', { name: /^step \d+$/ })
      .first()
      .press('Enter');
    await page.getByRole('button', { name: `step ${steps}`, exact: true }).waitFor();

    const heightOf = async (): Promise<number> => Number(await page.locator('.selection').getAttribute('height'));
    const height = await heightOf();
    await page.getByRole('listbox').press('-');
    await expect.poll(heightOf, patiently).toBeLessThan(height);

    await page.keyboard.press('/');
    await page.keyboard.type('no such action');
    await expect.poll(() => page.getByRole('option').count(), patiently).toBe(0);
    await page.getByRole('searchbox').fill('');
    await page.getByRole('button', { pressed: true }).first().press('Space');
    await page.getByText(/, \d+ shown/).waitFor();
    expect(await page.getByRole('option').count()).toBeLessThan(steps);
  });

  it.each(['ironrsm-R16', ...campaignOnly('lock-L1', 'ironkv-K4')])(
    'opens the stored counterexample %s',
    async (name) => {
      const file = stored(`counterexamples/${name}.json`);
      const page = await openExported(fixture, file);
      await expectCounterexample(page, file);
      if (name === 'ironrsm-R16') await expectUsable(page, 'mismatch');
    },
  );

  it('shows the intervals of a bad history, its longest valid order, and the operation that does not fit', async () => {
    const text = history([
      ['1', 'write', 'a', 0, 3],
      ['2', 'write', 'b', 4, 12],
      ['1', 'read', 'a', 5, 7],
      ['3', 'read', 'b', 6, 9],
      ['1', 'read', 'a', 10, 14],
    ]);
    const page = await openExported(fixture, fixture.bench.file('stale.history.json', text));
    await page.getByRole('heading', { name: 'The history is not linearizable' }).waitFor();
    const names = await page.getByRole('option').evaluateAll((all) => all.map((option) => option.ariaLabel));
    expect(names.map((name) => name?.replace(/.*client /, ''))).toEqual([
      '1, number 1 in the order',
      '2, number 3 in the order',
      '1, number 2 in the order',
      '3, number 4 in the order',
      '1, cannot be placed',
    ]);
    expect(await selection(page)).toContain('cannot be placed');
    await expectUsable(page, 'history');
    await page.keyboard.press('ArrowLeft');
    await expect.poll(() => selection(page), patiently).toContain('client 3');
  });

  it('shows journals with the states of protocol and spec', async () => {
    const page = await openExported(fixture, stored('journals/lock'));
    await page.getByText('no violation found').waitFor();
    await page.getByRole('searchbox').fill('grant');
    await page
      .getByRole('option', { name: /b: grant/ })
      .first()
      .click();
    for (const name of ['Protocol', 'Spec']) await pane(page, name).locator('ins').first().waitFor();
    expect(await axeViolations(page)).toEqual([]);
  });

  it('keeps keys, values and names as text', async () => {
    const state = (value: unknown) => ({
      'mbt::actionTaken': hostile,
      'mbt::nondetPicks': { node: { tag: 'Some', value: hostile } },
      [hostile]: { '#map': [[hostile, value]] },
    });
    const meta = { source: hostile, description: hostile, status: 'violation' };
    const files = [
      fixture.bench.file('<b>.itf.json', JSON.stringify({ '#meta': meta, states: [state(1), state(hostile)] })),
      fixture.bench.file('hostile.json', history([[hostile, 'read', hostile, 0, 1]])),
    ];
    for (const file of files) {
      const page = await openExported(fixture, file);
      const text = await page.locator('body').innerText();
      expect(text).toContain(hostile.replace('\u202e', '\\u202e'));
      expect(text).not.toContain('\u202e');
      expect(await page.locator('img, #app script').count()).toBe(0);
    }
  });

  it('draws only the visible part of a long trace, and reaches both of its ends', async () => {
    const length = sized(10_000, 100_000);
    const states = Array.from({ length }, (_, n) => `{"n":${n}}`);
    const file = fixture.bench.file('long.itf.json', `{"vars":["n"],"states":[${states}]}`);
    const page = await fixture.pages.open(await addressOf(fixture.bench.start('view', file)));
    expect(await selection(page)).toMatch(/^Step 1,/);
    await page.keyboard.press('End');
    await pane(page, 'State')
      .getByText(`${length - 1}`)
      .waitFor();
    expect(await selection(page)).toMatch(new RegExp(`^Step ${length},`));
    expect(await page.getByRole('option').count()).toBeLessThan(50);
  });

  it('says on the page what is wrong with a damaged file, and exits with 2', async () => {
    const text = readFileSync(stored('counterexamples/lock-L1.json'), 'utf8');
    const command = fixture.bench.start('view', fixture.bench.file('cut.json', text.slice(0, -200)));
    const page = await fixture.pages.open(await addressOf(command));
    expect(await page.getByRole('alert').innerText()).toMatch(/cannot be shown\s+.*cut\.json:\d+: .*end of the file/);
    expect(await axeViolations(page)).toEqual([]);
    command.child.kill('SIGINT');
    expect(await command.ended).toMatchObject({ code: 2, stderr: expect.stringContaining('cut.json') });
  });

  it('would notice a console error, a request to another origin and an inaccessible element', async () => {
    const { bench, pages } = fixture;
    const other = await addressOf(bench.start('view', bench.file('empty.json', '')));
    const html = `<main><img src="${other}"></main><script>console.error('broken')</script>`;
    const page = await pages.open(pathToFileURL(bench.file('bad.html', html)).href);
    expect((await axeViolations(page)).join()).toContain('image-alt');
    expect(await pages.closePages()).toEqual(expect.arrayContaining(['broken', `a request to ${other}`]));
  });
};
