/** The dashboard says only what it knows, when nodes or its own command stop. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { DashboardState } from '../../src/cli/dashboard/model.js';
import { isCampaign } from '../campaign-size.js';
import { addressOf, axeViolations, patiently, screenshot } from './browser.js';
import { card, healthIs, region } from './dashboard-cases.js';
import type { Fixture } from './viewer-cases.js';

export const outageCases = (fixture: Fixture): void => {
  it.runIf(isCampaign)(
    'turns stale while its command is suspended, leaves a gap, and then describes the one node that is left',
    async () => {
      const { bench, pages } = fixture;
      const config = await bench.cluster(3);
      const nodes = ['a', 'b', 'c'].map((id) =>
        bench.start('serve', '--config', config, '--node', id, '--data-dir', join(bench.folder, id)),
      );
      await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
      const dashboard = bench.start('dashboard', '--config', config);
      const url = await addressOf(dashboard);
      const samples = async () =>
        ((await (await fetch(new URL(`state${new URL(url).search}`, url))).json()) as DashboardState).clusters[0]
          .samples;
      const page = await pages.open(url);
      await healthIs(page, 'Healthy');
      await region(page, 'Storage').getByText('on all nodes').waitFor();
      await expect.poll(async () => (await samples()).length, patiently).toBeGreaterThan(2);

      dashboard.child.kill('SIGSTOP');
      const suspendedMs = Date.now();
      for (const node of nodes.slice(1)) node.child.kill('SIGKILL');
      // This text appears only while the request is still pending, so the page did not wait for its timeout.
      await page.getByRole('alert').getByText('No new metrics have arrived').waitFor();
      expect(await region(page, 'Health').innerText()).toMatch(/is unknown\s+The metrics below are from [\d:]+\.$/);
      await screenshot(page, 'stale', ['light', 1440, 900]);
      expect(await axeViolations(page)).toEqual([]);

      dashboard.child.kill('SIGCONT');
      await region(page, 'Health').getByText('No quorum').waitFor();
      expect(await region(page, 'Health').innerText()).not.toContain('The leader is');
      expect(await region(page, 'Storage').innerText()).toContain('on 1 of 3 nodes');
      expect(Object.keys((await samples()).find(({ timeMs }) => timeMs > suspendedMs))).toEqual(['timeMs']);
      await screenshot(page, 'gap', ['light', 1440, 900]);
    },
  );

  it('does not claim that clients are served if the system does not report what it needs', async () => {
    const { bench, pages } = fixture;
    const config = await bench.cluster(2, 'system: lockserv-seqnum\n');
    const [server] = await bench.serveAll(config, ['a', 'b']);
    const page = await pages.open(await addressOf(bench.start('dashboard', '--config', config)));
    await healthIs(page, 'Healthy');
    server?.child.kill('SIGKILL');
    await card(page, 'a').getByText('down', { exact: true }).waitFor();
    await healthIs(page, 'Degraded, and possibly unavailable');
  });
};
