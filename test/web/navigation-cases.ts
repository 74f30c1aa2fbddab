/** The viewer follows its address and the keyboard, and never shows one step under the heading of another. */
import { expect, it } from 'vitest';
import { addressOf, patiently } from './browser.js';
import { type Fixture, openExported, pane, selection } from './viewer-cases.js';

export const navigationCases = (fixture: Fixture): void => {
  const traceFile = (): string => {
    const states = ['first', 'second', 'third', 'last'].map((word) => ({ word }));
    return fixture.bench.file('trace.json', JSON.stringify({ '#meta': { status: 'violation' }, states }));
  };

  it('follows a change of the address in an open tab', async () => {
    const page = await openExported(fixture, traceFile());
    for (const step of [2, 3, 1]) {
      await page.evaluate(`location.hash = '#step=${step}'`);
      await expect.poll(() => selection(page), patiently).toMatch(`Step ${step},`);
    }
  });

  it('works with the keys after a click in the panel of the step', async () => {
    const page = await openExported(fixture, traceFile());
    await pane(page, 'State').click();
    await page.keyboard.press('ArrowUp');
    await expect.poll(() => selection(page), patiently).toMatch('Step 3,');
    await page.keyboard.press('f');
    await expect.poll(() => selection(page), patiently).toMatch('Step 4,');
  });

  it('shows that a step is loading while the command is suspended', async () => {
    const command = fixture.bench.start('view', traceFile());
    const page = await fixture.pages.open(await addressOf(command));
    await pane(page, 'State').getByText('last').waitFor();
    command.child.kill('SIGSTOP');
    await page.keyboard.press('Home');
    await page.getByRole('heading', { name: 'Step 1 ' }).waitFor();
    expect(await page.getByRole('region', { name: 'Selected step' }).innerText()).toMatch(/^Step 1 .*\s+Loading…$/);
    command.child.kill('SIGCONT');
    await pane(page, 'State').getByText('first').waitFor();
  });
};
