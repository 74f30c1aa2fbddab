/** The viewer leads to the cause of a stall, under the step numbers of the terminal. */
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { writeCounterexample } from '../../src/checks/counterexamples/counterexample.js';
import { htmlOf, viewableOf } from '../../src/checks/counterexamples/export/html.js';
import { traceOf } from '../../src/cli/commands/simulate/violation-report.js';
import { isCampaign, sized } from '../campaign-size.js';
import { must } from '../upgrade/fixtures.js';
import beating from './beating-system.js';
import { addressOf, axeViolations, patiently, screenshot } from './browser.js';
import system from './stalling-system.js';
import { type Fixture, openExported, selection } from './viewer-cases.js';

const module = fileURLToPath(new URL('stalling-system.ts', import.meta.url));
const beatingModule = fileURLToPath(new URL('beating-system.ts', import.meta.url));

const lossyRun = { seed: 1, steps: 1000, faults: ['loss'], strengths: { loss: 1 }, nodes: undefined } as const;

const stallOf = async () => {
  const counterexamples = await system.counterexamples();
  const { counterexample } = must(await counterexamples.make(lossyRun, { plant: undefined, shrink: undefined }));
  // The terminal keeps only the end of the run.
  const execution = must(await counterexamples.show(counterexample));
  return { counterexample, execution, ...traceOf(execution) };
};

let stall: ReturnType<typeof stallOf> | undefined;

const sharedStall = (): ReturnType<typeof stallOf> => {
  stall ??= stallOf();
  return stall;
};

const stepsIn = (terminal: string) =>
  [...terminal.matchAll(/^ *(\d+)\. (n\d) at (\d+) ms/gm)].map(([, number, node, ms]) => ({ number, node, ms }));

const panel = (page: Page) => page.getByRole('region', { name: 'Selected step' });

/** Each step that the terminal lists is at `#step=` and its number. */
const expectSameSteps = async (page: Page, steps: ReturnType<typeof stepsIn>): Promise<void> => {
  expect(steps.length).toBeGreaterThan(0);
  for (const { number, node, ms } of steps) {
    await page.evaluate(`location.hash = '#step=${number}'`);
    await expect.poll(() => selection(page), { ...patiently, interval: 20 }).toMatch(`Step ${number}, ${node}:`);
    await panel(page)
      .getByText(`clock ${Number(ms).toLocaleString('en-US')} ms`)
      .waitFor();
  }
};

/** Filters by `text`, and returns the number of steps that pass. */
const filter = async (page: Page, text: string): Promise<number> => {
  await page.getByRole('searchbox').fill(text);
  await page.getByText('Searching…').waitFor({ state: 'detached' });
  return Number(/([\d,]+) shown/.exec(await page.locator('.tools').innerText())?.[1]?.replace(',', ''));
};

export const stallCases = (fixture: Fixture): void => {
  const stallFile = async (): Promise<string> =>
    fixture.bench.file('stall.json', writeCounterexample((await sharedStall()).counterexample));

  it('opens at the lost packet, names the waiting request, and has every step that the terminal lists', async () => {
    const { trace, execution } = await sharedStall();
    const page = await openExported(fixture, await stallFile(), '--system', module);
    const terminal = trace.join('\n');
    const steps = stepsIn(terminal);
    expect(Number(steps[0]?.number)).toBeLessThan(execution.window?.leftOut ?? 0);
    const lossy = stepsIn(terminal.slice(0, terminal.lastIndexOf('(lost: confirm'))).at(-1);
    expect(await selection(page)).toMatch(`Step ${lossy?.number},`);
    expect(await panel(page).innerText()).toMatch(/confirm\s+to n1\s+lost/);
    expect(await page.locator('.arrow.lost.near text').allTextContents()).toContain('confirm (lost)');
    const client = /the request of (c\d):/.exec(terminal)?.[1];
    const causes = page.getByRole('navigation', { name: `the request of ${client}` });
    const listed = stepsIn(terminal.split(/\nthe last requests|\ntrace /)[0] ?? '');
    expect((await causes.getByRole('button').allInnerTexts()).map(Number.parseFloat)).toEqual(
      listed.map(({ number }) => Number(number)),
    );
    await screenshot(page, 'stall', ['light', 1440, 900]);
    expect(await axeViolations(page)).toEqual([]);
    await causes.getByRole('button').first().click();
    await panel(page).getByText(`concerns the waiting request of ${client}`).waitFor();
    await expectSameSteps(page, steps);
  });

  it('gives each of many equal heartbeats its own sender, and keeps the step numbers in view', async () => {
    const counterexamples = await beating.counterexamples();
    const shrinking = { plant: undefined, shrink: undefined };
    const { counterexample } = must(await counterexamples.make(lossyRun, shrinking));
    const file = fixture.bench.file('beats.json', writeCounterexample(counterexample));
    const facts = { source: 'beats.json', plant: undefined, seed: 1, traceHash: '0' };
    const { arrows, labels } = viewableOf(must(await counterexamples.show(counterexample)), facts).view;
    const beats = arrows.from.filter((from, i) => from >= 0 && labels[arrows.label[i] as number] === 'beat');
    expect(beats.length).toBeGreaterThan(100);
    expect(
      Math.max(
        ...Map.groupBy(beats, Number)
          .values()
          .map(({ length }) => length),
      ),
    ).toBe(2);

    const page = await fixture.pages.open(
      await addressOf(fixture.bench.start('view', file, '--system', beatingModule)),
    );
    await page.setViewportSize({ width: 1280, height: 720 });
    expect(await page.locator('.arrow.lost.near text').allTextContents()).toContain('confirm (lost)');
    await screenshot(page, 'beats', ['light', 1280, 720]);
    expect((await page.getByRole('region', { name: 'Violation' }).boundingBox())?.height).toBeLessThan(720 / 4.5);
    const diagram = page.getByRole('listbox');
    const before = await selection(page);
    await diagram.press('ArrowDown');
    await expect.poll(() => selection(page), patiently).not.toBe(before);
    await page.setViewportSize({ width: 400, height: 720 });
    await diagram.evaluate((box) => box.scrollTo({ left: box.scrollWidth }));
    await page.locator('.numbers rect').waitFor();
    const [number, box] = await Promise.all([page.locator('.numbers .selected').boundingBox(), diagram.boundingBox()]);
    expect(number?.x).toBeGreaterThanOrEqual(box?.x ?? Infinity);
    await screenshot(page, 'beats-narrow', ['light', 400, 720]);
  });

  it.runIf(isCampaign)('keeps the numbers of a run that it has only the end of', async () => {
    const { trace, execution, shorten } = await sharedStall();
    const html = htmlOf(execution, {
      source: 'stall.json',
      plant: undefined,
      seed: 1,
      traceHash: '0',
      rename: shorten,
    });
    const page = await fixture.pages.open(pathToFileURL(fixture.bench.file('page.html', html)).href);
    await page.getByText(/The view omits the first [\d,]+ steps/).waitFor();
    const steps = stepsIn(trace.join('\n')).filter(({ number }) => Number(number) > (execution.window?.leftOut ?? 0));
    await expectSameSteps(page, steps);
  });

  it.runIf(isCampaign)("has the terminal's numbers for the stall of an injected bug", async () => {
    const file = join(fixture.bench.folder, 'stall.json');
    const flags = ['--plant', 'P3', '--seed', '1', '--runs', '10', ...sized(['--no-shrink'], []), '--out', file];
    const { stdout } = await fixture.bench.start('simulate', 'primary-backup', ...flags).ended;
    const page = await fixture.pages.open(await addressOf(fixture.bench.start('view', file)));
    await expectSameSteps(page, stepsIn(stdout));
    // The server filters the steps of this page.
    expect(await filter(page, 'lost')).toBeGreaterThan(0);
    await page.getByRole('listbox').press('Home');
    await panel(page).getByText('lost', { exact: true }).first().waitFor();
  });

  it("filters by a client and by a field's value, and marks the lost packet among those steps", async () => {
    const { trace } = await sharedStall();
    const page = await openExported(fixture, await stallFile(), '--system', module);
    const [, seqno, client] = /receives input \{.*seqno: (\d+)\} from (c\d)/.exec(trace.join('\n')) ?? [];
    const ofClient = await filter(page, client as string);
    expect(ofClient).toBeGreaterThan(0);
    expect(await page.locator('.arrow.lost text').allTextContents()).toContain('confirm (lost)');
    await page.getByRole('listbox').press('End');
    await page.getByRole('button', { name: 'Actions' }).click();
    expect(await panel(page).innerText()).toContain(client);
    const ofRequest = await filter(page, `client: ${client}, seqno = ${seqno}`);
    expect([ofRequest > 0, ofRequest < ofClient]).toEqual([true, true]);
    expect(await filter(page, 'client: c')).toBeGreaterThan(ofRequest);
    expect(await filter(page, `${client}7`)).toBe(0);
  });
};
