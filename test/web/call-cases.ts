/** The form of `ironkeel dev` in a browser. */
import { expect, it } from 'vitest';
import { sized } from '../campaign-size.js';
import { counterProject, Developer } from '../cli/dev/developer.js';
import { expectUsable, patiently } from './browser.js';
import type { Fixture } from './viewer-cases.js';

export const callCases = (fixture: Fixture): void => {
  it('calls each request, shows replies as text, and says when the saved code does not run', async () => {
    const { bench, pages } = fixture;
    await counterProject(bench, sized(1, 3));
    const dev = Developer.start(bench);
    await dev.read('Ready in');
    for (const [method, path] of Object.entries({ POST: 'call?name=add', GET: 'state' }))
      expect((await fetch(`${dev.url.origin}/${path}`, { method })).status).toBe(403);

    const page = await pages.open(dev.url.href);
    const form = page.getByRole('region', { name: 'Call a request' });
    const expectReply = (reply: string | RegExp): Promise<void> =>
      expect.poll(() => form.locator('samp').first().innerText(), patiently).toMatch(reply);
    expect(await form.getByRole('option').allInnerTexts()).toEqual(['add', 'echo']);
    await form.getByRole('button', { name: 'Call' }).click();
    await expectReply(/^1$/);

    const markup = '<img src=x onerror=alert(1)>';
    await form.getByRole('combobox').selectOption('echo');
    await form.getByLabel('text').fill(markup);
    await form.getByLabel('text').press('Enter');
    await expectReply(markup);
    expect(await form.locator('img').count()).toBe(0);
    await form.getByLabel('times').fill('9');
    await form.getByLabel('times').press('Enter');
    await expectReply('not valid');

    dev.edit('step.ts', '= 1', '= ');
    await page.getByRole('alert').getByText('step.ts:1').waitFor();
    expect(await page.getByRole('alert').locator('samp').innerText()).toContain('\n  1 | export const step');
    await form.getByLabel('text').fill('ab');
    await form.getByLabel('times').fill('2');
    await form.getByLabel('times').press('Enter');
    await expectReply(/^abab$/);
    await page.getByRole('button', { name: 'Partition' }).first().waitFor();
    await expectUsable(page, 'dev');
  });
};
