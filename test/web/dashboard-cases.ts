/** The dashboard in a browser: for the demo with its buttons, and read-only for another cluster. */
import type { Locator, Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { isCampaign, sized } from '../campaign-size.js';
import { lastJson } from '../cli/command-line.js';
import { addressOf, axeViolations, expectUsable, patiently, screenshot } from './browser.js';
import type { Fixture } from './viewer-cases.js';

export const region = (page: Page, name: string): Locator => page.getByRole('region', { name, exact: true });

export const card = (page: Page, id: string): Locator => region(page, `Node ${id}`);

export const healthIs = (page: Page, name: string): Promise<void> => page.getByRole('heading', { name }).waitFor();

/** Presses a button with the keyboard. It retries, because a node on a slow machine can seem down for a moment. */
const press = async (within: Locator, name: string): Promise<void> => {
  const attempt = async (): Promise<unknown> => {
    const [response] = await Promise.all([
      within.page().waitForResponse(/\/action\?/),
      within.getByRole('button', { name, disabled: false }).press('Enter'),
    ]);
    return response.json();
  };
  await expect.poll(attempt, patiently).toMatchObject({ ok: true });
};

/** Waits for a leader other than `not`. */
const leaderOf = async (page: Page, not?: string): Promise<string> => {
  let leader: string | undefined;
  const read = async (): Promise<boolean> => {
    leader = /The leader is (\w+)/.exec(await region(page, 'Health').innerText())?.[1];
    return leader !== undefined && leader !== not;
  };
  await expect.poll(read, patiently).toBe(true);
  return leader as string;
};

/** Waits until a poll that began after this call has counted requests. */
const expectThroughput = async (page: Page): Promise<void> => {
  const updated = page.getByText(/^Updated/);
  for (let polls = 0; polls < 2; polls++) {
    const before = await updated.innerText();
    await expect.poll(() => updated.innerText(), patiently).not.toBe(before);
  }
  await region(page, 'Requests per second')
    .getByText(/^[1-9][\d,]*$/)
    .waitFor();
};

export const dashboardCases = (fixture: Fixture): void => {
  it.runIf(isCampaign)(
    'shows the demo survive a killed leader, a host bug and a partition, and move a shard',
    async () => {
      const { bench, pages } = fixture;
      const demo = bench.start('demo', '--keep', '--json', ...sized(['--skip-script'], ['--seconds', '2']));
      await demo.printed('http://');
      await expect.poll(() => demo.stderr, patiently).toMatch(/http:\/\/\S+\n/);
      const url = new URL(/http:\/\/\S+/.exec(demo.stderr)?.[0] as string);
      const page = await pages.open(url.href);
      await healthIs(page, 'Healthy');
      await expectThroughput(page);

      const killed = await leaderOf(page);
      const withoutToken = await fetch(`${url.origin}/action?cluster=demo&action=kill&node=${killed}`, {
        method: 'POST',
      });
      expect(withoutToken.status).toBe(403);
      await press(card(page, killed), 'Kill');
      await card(page, killed).getByText('down', { exact: true }).waitFor();
      await card(page, await leaderOf(page, killed))
        .getByText('leader', { exact: true })
        .waitFor();
      await expectThroughput(page);
      await press(card(page, killed), 'Restart');
      await healthIs(page, 'Healthy');

      await press(region(page, 'Health'), 'Inject a host bug');
      // The host code counted 2, but the client gets the protocol's answer.
      await page.getByText('The reply was 1.').waitFor();
      await page.getByText('understudy', { exact: true }).first().waitFor();
      await region(page, 'Health').getByText('A node runs its host code again once you restart it.').waitFor();
      expect(await region(page, 'Refused step').innerText()).toMatch(
        /refused step [\d,]+ of r\d[\s\S]*The host (has|sends)/,
      );
      expect(await region(page, 'Refused step').innerText()).not.toMatch(/value: 0x/);
      expect(await region(page, 'Recent events').innerText()).not.toContain('was migrated');
      await expectThroughput(page);
      await page.getByRole('heading', { level: 1 }).click();
      await screenshot(page, 'dashboard', ['light', 1280, 870]);
      await expectUsable(page, 'demo');

      const [trace] = await Promise.all([
        page.context().waitForEvent('page'),
        page.getByRole('link', { name: 'Open the trace' }).press('Enter'),
      ]);
      await trace.getByText('The runtime check refused this step').waitFor();
      expect(await trace.getByRole('option', { selected: true }).getAttribute('aria-label')).toMatch(/, fails$/);
      expect(await region(trace, 'Violation').innerText()).toMatch(
        /The host (has|sends)[\s\S]*The protocol (has|sends)/,
      );
      await screenshot(trace, 'node-trace', ['dark', 1440, 900]);
      await trace.close();

      const isolated = await leaderOf(page);
      await press(card(page, isolated), 'Partition');
      await card(page, isolated)
        .getByText(/Cannot reach r\d, r\d/)
        .waitFor();
      await leaderOf(page, isolated);
      await screenshot(page, 'partition', ['dark', 1440, 900]);
      await press(card(page, isolated), 'Reconnect');
      await card(page, isolated)
        .getByText(/Cannot reach/)
        .waitFor({ state: 'detached' });

      // Without a quorum nobody leads, whichever node the followers last heard from.
      for (const id of ['r1', 'r2', 'r3']) await press(card(page, id), 'Partition');
      await region(page, 'Health').getByText('No quorum').waitFor();
      expect(await region(page, 'Health').innerText()).not.toContain('The leader is');
      expect(await page.getByText('leader', { exact: true }).count()).toBe(0);
      await screenshot(page, 'no-quorum', ['light', 1440, 900]);

      await page.getByRole('button', { name: 'ironkv' }).press('Enter');
      await press(card(page, 'r2'), 'Move a shard here');
      await page.getByRole('row', { name: /key-500 → end r2 \d+ %/ }).waitFor();
      await expectUsable(page, 'shards');

      // Keys that are sent to a partitioned host have no owner, and the move waits until the host is back.
      await press(card(page, 'r3'), 'Partition');
      await card(page, 'r3')
        .getByText(/Cannot reach r1/)
        .waitFor();
      await card(page, 'r3').getByRole('button', { name: 'Move a shard here', disabled: false }).click();
      await region(page, 'Health').getByText('Some keys are unavailable until their move from r1 to r3').waitFor();
      await healthIs(page, 'Some keys are unavailable');
      await screenshot(page, 'stuck-move', ['light', 1440, 900]);
      expect(await card(page, 'r3').getByRole('button', { disabled: true }).allInnerTexts()).toEqual([
        'Move a shard here',
      ]);
      await press(card(page, 'r3'), 'Reconnect');
      await page.getByRole('row', { name: /key-400 → key-500 r3/ }).waitFor();
      await healthIs(page, 'Healthy');

      expect(await pages.closePages()).toEqual([]);
      demo.child.kill('SIGINT');
      const { code, stdout } = await demo.ended;
      expect([code, lastJson(stdout)]).toMatchObject([
        130,
        { command: 'demo', ...sized({}, { violations: 0, lost: 0 }) },
      ]);
    },
  );

  it.runIf(isCampaign)(
    'shows each group with its nodes, and agrees with status on whether clients need a group that has stopped',
    async () => {
      const { bench, pages } = fixture;
      const nodes = (await bench.ports(2)).map(
        (port, i) => `  - { id: ${'ab'[i]}, address: "127.0.0.1:${port}", group: g${i + 1} }`,
      );
      const config = bench.file('groups.yaml', ['cluster: test', 'system: ironkv', 'nodes:', ...nodes].join('\n'));
      const [first, second] = await bench.serveAll(config, ['a', 'b']);
      const page = await pages.open(await addressOf(bench.start('dashboard', '--config', config)));
      await region(page, 'Group g2').getByText('led by b').waitFor();
      await region(page, 'Key ranges').getByRole('cell', { name: 'g1' }).waitFor();

      second?.child.kill('SIGKILL');
      await healthIs(page, 'Serving, but degraded');
      await region(page, 'Group g2').getByText('unavailable', { exact: true }).waitFor();
      await region(page, 'Group g1')
        .getByRole('region', { name: 'Node a' })
        .getByText('leader', { exact: true })
        .waitFor();
      await screenshot(page, 'groups', ['light', 1440, 900]);
      expect(await axeViolations(page)).toEqual([]);
      const status = () => bench.run('status', '--config', config);
      const degraded = expect.stringContaining('\nServing, but degraded. Group g2: no node answers');
      await expect.poll(status, patiently).toMatchObject({ code: 0, stdout: degraded });

      first?.child.kill('SIGKILL');
      await healthIs(page, 'The cluster is unavailable');
      await region(page, 'Key ranges').getByRole('cell', { name: 'g1 (unavailable)' }).waitFor();
      expect(await status()).toMatchObject({
        code: 4,
        stdout: expect.stringContaining('\nThe cluster is unavailable.'),
      });
    },
  );

  it('shows any cluster read-only, and says when a node, the cluster or its own server is gone', async () => {
    const { bench, pages } = fixture;
    const config = await bench.cluster(2, 'system: lock\n');
    const dashboard = bench.start('dashboard', '--config', config);
    const url = await addressOf(dashboard);
    expect(url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/$/);
    const page = await pages.open(url);
    await healthIs(page, 'The cluster is unavailable');

    const [, second] = await bench.serveAll(config, ['a', 'b']);
    await healthIs(page, 'Healthy');
    await region(page, 'Steps checked')
      .getByText(/^[1-9][\d,]*$/)
      .waitFor();
    expect(await page.getByRole('button').count()).toBe(0);
    expect((await fetch(`${url}action?cluster=test&action=kill&node=a`, { method: 'POST' })).status).toBe(404);
    expect((await fetch(`${url}trace?cluster=test&event=1`)).status).toBe(404);

    second?.child.kill('SIGKILL');
    await card(page, 'b').getByText('down', { exact: true }).waitFor();
    await healthIs(page, 'The cluster is unavailable');
    expect(await region(page, 'Health').innerText()).toContain('makes no progress without b');
    expect(await bench.run('status', '--config', config)).toMatchObject({ code: 4 });
    await region(page, 'Recent events').getByText('Node b does not answer.').first().waitFor();
    await screenshot(page, 'node-down', ['light', 1440, 900]);
    expect(await axeViolations(page)).toEqual([]);
    expect(pages.takeProblems()).toEqual([]);

    dashboard.child.kill('SIGINT');
    expect(await dashboard.ended).toMatchObject({ code: 130, stderr: '' });
    await page.getByRole('alert').getByText('The server does not answer').waitFor();
    // The browser itself logs each failed connection.
    expect((await pages.closePages()).filter((problem) => !problem.includes('net::ERR_'))).toEqual([]);
  });
};
