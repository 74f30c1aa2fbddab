/** The viewer says what the terminal says about a model checker's trace. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { axeViolations, screenshot } from './browser.js';
import { type Fixture, openExported, pane, selection } from './viewer-cases.js';

const stepNames = (page: Page): Promise<(string | null)[]> =>
  page.getByRole('option').evaluateAll((all) => all.map((step) => step.ariaLabel));

const textOf = (page: Page, name: string): Promise<string> => page.getByRole('region', { name }).innerText();

const goTo = async (page: Page, step: number): Promise<void> => {
  await page.evaluate(`location.hash = '#step=${step}'`);
  await page.getByRole('heading', { name: `Step ${step} ` }).waitFor();
};

export const specCases = (fixture: Fixture): void => {
  /** Opens the file that `explore` names. */
  const explore = async (...args: readonly string[]): Promise<{ page: Page; terminal: string }> => {
    const { stdout, stderr } = await fixture.bench.run('explore', ...args, '--traces', join(fixture.bench.folder, 't'));
    const file = /^inspect it: ironkeel view (.+)$/m.exec(stdout)?.[1] as string;
    return { page: await openExported(fixture, file), terminal: stdout + stderr };
  };

  const exploreSpec = (name: string, config: string, text?: string) => {
    const spec = text ?? readFileSync(new URL(`specs/${name}.tla`, import.meta.url), 'utf8');
    fixture.bench.file(`${name}.cfg`, config);
    return explore(fixture.bench.file(`${name}.tla`, spec));
  };

  it('says that nothing more happens in a behavior that stutters', async () => {
    const { page, terminal } = await exploreSpec('Live', 'SPECIFICATION Unfair PROPERTY Finishes');
    expect(terminal).toContain('State 3 stutters forever');
    expect((await stepNames(page)).at(-1)).toBe('Step 3, system: Warm, fails');
    expect(await textOf(page, 'Selected step')).toContain('Nothing more happens');
    expect(await page.locator('main').innerText()).not.toMatch(/repeat|↻/);
  });

  it('marks exactly the actions of a loop', async () => {
    const { page, terminal } = await exploreSpec('Live', 'SPECIFICATION Spec PROPERTY Finishes');
    expect(terminal).toContain('Back to state 3: Timeout');
    expect((await stepNames(page)).slice(2)).toEqual([
      'Step 3, system: Warm',
      'Step 4, system: Send, repeats',
      'Step 5, system: Lose, repeats',
      'Step 6, system: Timeout, repeats, fails',
    ]);
    expect(await textOf(page, 'Selected step')).toContain('leads back to state 3. Steps 4 to 6 repeat forever.');
    await screenshot(page, 'loop', ['light', 1440, 900]);
  });

  it.each([
    ['NextA', 'an assertion failed: x too big'],
    ['NextE', '3 is not in the domain of <<2, 2>>'],
  ])('shows that the next step %s fails, and why', async (action, why) => {
    const { page, terminal } = await exploreSpec('Dead', `INIT Init NEXT ${action}`);
    expect(terminal).toContain(why);
    expect((await stepNames(page)).slice(2)).toEqual([`Step 3, system: ${action}`, `Step 4, system: ${action}, fails`]);
    expect(await textOf(page, 'Violation')).toMatch(new RegExp(`^\\S*Dead.tla:\\d+:\\d+: ${why}[^]*\\^\\^`));
    expect(await textOf(page, 'Selected step')).toContain('This step fails');
  });

  it('tells two long messages apart, lists each element of a set once, and opens a value', async () => {
    const { page } = await exploreSpec('Wide', 'INIT Init NEXT Next INVARIANT Inv');
    await goTo(page, 3);
    const net = pane(page, 'State').getByRole('listitem').filter({ hasText: /^net/ });
    expect(await net.locator('.path').allInnerTexts()).toEqual(['net', 'net']);
    expect(await net.locator('del').innerText()).toMatch(/….*term: 4,/);
    expect(await net.locator('ins').innerText()).toMatch(/….*term: 99,/);
    await net.getByRole('button', { name: 'Show in full' }).last().click();
    expect(await net.locator('ins').innerText()).toMatch(/term: 1,[^…]*term: 2,[^…]*term: 3,[^…]*term: 99,/);
    expect(await axeViolations(page)).toEqual([]);
  });

  it('shows a record with the fields tag and value as a record, and sorts numbers by their values', async () => {
    const { page } = await exploreSpec('Shop', 'SPECIFICATION Spec CONSTANTS a = a b = b INVARIANT LogLong');
    await goTo(page, 1);
    expect(await textOf(page, 'State state')).toContain('msg {tag: "req", value: 0}');
    await goTo(page, 4);
    expect(await pane(page, 'State').locator('.changed .path').allInnerTexts()).toContain('msg.tag');
    expect(await textOf(page, 'State state')).toContain('seen {1, 9, 10}');
    await page.getByRole('searchbox').fill('phase = "run"');
    await page.getByText(', 1 shown').waitFor();
  });

  it("shows the configuration's ALIAS, and sorts negative and nested numbers", async () => {
    const spec = `---- MODULE S ----
EXTENDS Integers
VARIABLES x, s
Init == x = 1 /\\ s = <<{-10, -9, 0, 11, 2}, {<<10>>, <<9>>}>>
Next == x' = x + 1 /\\ UNCHANGED s
Inv == x < 2
Alias == [double |-> 2 * x]
====`;
    const { page } = await exploreSpec('S', 'INIT Init NEXT Next INVARIANT Inv ALIAS Alias', spec);
    expect(await textOf(page, 'Alias state')).toMatch(/double\s+2\s+4/);
    expect(await textOf(page, 'State state')).toContain('[{-10, -9, 0, 2, 11}, {[9], [10]}]');
  });

  it("numbers the steps of a system's model from 0, as the terminal does", async () => {
    const { page, terminal } = await explore('lockserv');
    const printed = [...terminal.split('reproduce:')[0].matchAll(/^ +(\d+)\. (n\d): /gm)].map(
      ([, step, node]) => `Step ${step}, ${node}`,
    );
    expect((await stepNames(page)).map((name) => name?.split(':')[0])).toEqual(['Step 0, system', ...printed]);
    expect(await selection(page)).toMatch(/fails$/);
    expect(await textOf(page, 'Violation')).toContain(/^VIOLATION: the (rule .*? is broken)/m.exec(terminal)?.[1]);
  });
};
