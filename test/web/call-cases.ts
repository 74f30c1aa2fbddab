/** The form of `ironkeel dev` in a browser. */
import { join } from 'node:path';
import type { Locator } from 'playwright-core';
import { expect, it } from 'vitest';
import { sized } from '../campaign-size.js';
import { counterProject, Developer } from '../cli/dev/developer.js';
import { expectUsable, patiently, screenshot } from './browser.js';
import type { Fixture } from './viewer-cases.js';

const orderRequest = `order: {
  args: {
    giftWrap: S.boolean,
    size: S.literal('small', 'large'),
    lines: S.list(S.struct({ itemId: S.text(9), count: S.int(1, 9) }), 3),
    couponCode: S.nullable(S.text(9)),
    note: S.optional(S.text(9)),
    stamp: S.bytes(9),
    cents: S.bigint(0n, 10n ** 20n),
  },
  returns: S.text(300),
  read: (_, args) => JSON.stringify({ ...args, stamp: [...args.stamp], cents: String(args.cents) }),
},`;

const order = {
  giftWrap: true,
  size: 'large',
  lines: [{ itemId: 'a b', count: 2 }],
  couponCode: null,
  note: '_',
  stamp: [195, 169],
  cents: '9007199254740993',
};

const fillOrder = async (form: Locator): Promise<void> => {
  await form.getByRole('checkbox', { name: 'giftWrap', exact: true }).check();
  await form.getByRole('combobox', { name: 'size' }).selectOption('large');
  for (const _ of [1, 2]) await form.getByRole('button', { name: 'Add to lines' }).click();
  await form.getByLabel('itemId').last().fill('a b');
  await form.getByRole('spinbutton', { name: 'count' }).last().fill('2');
  await form.getByRole('button', { name: 'Remove lines[0]' }).click();
  await form.getByRole('combobox', { name: 'couponCode' }).selectOption('null');
  await form.getByLabel('note').fill('_');
  await form.getByLabel('stamp').fill('é');
  await form.getByLabel('cents').fill(order.cents);
};

export const callCases = (fixture: Fixture): void => {
  it('calls each request with typed controls, shows reloads and mistakes, and confirms a reset', async () => {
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
    expect(await form.locator('input:invalid').count()).toBe(1);
    await form.getByLabel('times').fill('');
    await form.getByLabel('text').fill('x'.repeat(100));
    await form.getByLabel('text').press('Enter');
    await expectReply('not valid');

    dev.edit('step.ts', '= 1', '= ');
    await page.getByRole('alert').getByText('step.ts:1').waitFor();
    expect(await page.getByRole('alert').locator('samp').innerText()).toContain('\n  1 | export const step');
    await form.getByLabel('text').fill('ab');
    await form.getByLabel('times').fill('2');
    await form.getByLabel('times').press('Enter');
    await expectReply(/^abab$/);
    await page.getByRole('button', { name: 'Partition' }).first().waitFor();
    expect(await page.getByRole('alert').innerText()).toContain('Fix it, and save again.');
    expect(await page.getByRole('button', { name: 'Delete' }).count()).toBe(0);

    // The code loads only once the page has shown the reload.
    const health = page.getByRole('region', { name: 'Health' });
    const gate = JSON.stringify(join(bench.folder, 'gate'));
    bench.file(
      'step.ts',
      `import { existsSync } from 'node:fs';\nwhile (!existsSync(${gate})) await new Promise((go) => setTimeout(go, 20));\nexport const step = 10;\n`,
    );
    dev.edit('counter.ts', 'requests: {', `requests: {\n${orderRequest}`);
    await health.getByRole('heading', { name: 'Reloading' }).waitFor();
    expect(await page.getByRole('alert').count()).toBe(0);
    await screenshot(page, 'dev-reloading', ['light', 1280, 800]);
    bench.file('gate', '');
    await form.getByRole('combobox').selectOption('order');
    await fillOrder(form);
    await form.getByRole('button', { name: 'Call' }).click();
    await expectReply('giftWrap');
    expect(JSON.parse(await form.locator('samp').first().innerText())).toEqual(order);

    dev.edit('counter.ts', '{ total: 0 }', '{ total: 0, more: 0 }');
    const notice = page.getByRole('alert');
    await notice.getByRole('button', { name: 'Delete the data' }).dblclick();
    expect(await notice.innerText()).toMatch(/stored data lacks.*Undo the edit.*for good/s);
    await expectUsable(page, 'dev');
    await notice.getByRole('button', { name: 'Keep it' }).click();
    await form.getByRole('combobox').first().selectOption('add');
    await form.getByRole('button', { name: 'Call' }).dblclick();
    await expectReply(/^11$/);
    expect(await dev.call('add')).toBe('21');

    await notice.getByRole('button', { name: 'Delete the data' }).click();
    await notice.getByRole('button', { name: 'Delete it' }).click();
    await notice.waitFor({ state: 'detached' });
    // The call waits for the new nodes.
    await form.getByRole('button', { name: 'Call' }).click();
    await expectReply(/^10$/);
    await health.getByText('nodes are up').waitFor();
    expect(await page.locator('main').innerText()).not.toMatch(/delet|resetting/i);
  });
};
