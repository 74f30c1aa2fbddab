/** The trace of a monitor's refusal has the actions and the variables of the proved module. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { redis } from '../../src/vitest/contract/redis.js';
import { logLines, type RunOptions } from '../cli/command-line.js';
import { addressOf, axeViolations, patiently, screenshot } from './browser.js';
import type { Fixture } from './viewer-cases.js';

/** The leader answers reads without asking a quorum. */
const planted: RunOptions = {
  env: { IRONKEEL_PLANT: 'ironrsm/RD1' },
  execArgv: ['--import', pathToFileURL(join(packageRoot, 'dist/src/cli/plants/plant-loader.js')).href],
};

export const monitorCases = (fixture: Fixture): void => {
  it("shows the module's actions and state beside the protocol's", async () => {
    const { bench, pages } = fixture;
    const config = await bench.cluster(2, 'system: ironrsm\napplication: kv\nparameters: { viewTimeoutMs: 3000 }\n');
    const flags = ['--data-dir', join(bench.folder, 'a'), '--trace-dir', bench.folder, '--resp', '0'];
    const leader = bench.startWith(planted, ['serve', '--config', config, '--node', 'a', ...flags]);
    bench.startNode(config, 'b');
    await leader.printed('"event":"ready"');
    const logged = (name: string) => logLines(leader.stderr).find(({ event }) => event === name);
    const gateway = { id: 'a', respPort: logged('ready')?.resp } as NodeProcess;
    await redis(gateway, 'SET key value');
    await expect.poll(() => redis(gateway, 'GET key').catch(() => 'stopped'), patiently).toBe('stopped');
    await leader.ended;

    const page = await pages.open(
      await addressOf(bench.startWith(planted, ['view', String(logged('violation')?.trace)])),
    );
    const panel = page.getByRole('region', { name: 'Selected step' });
    await panel.getByText('The monitor refused this step').waitFor();
    await panel.getByText('pending', { exact: true }).first().waitFor();
    await screenshot(page, 'monitor', ['light', 1440, 900]);
    expect(await axeViolations(page)).toEqual([]);
    await page.getByRole('searchbox').fill('HearRead');
    await page.getByText('Searching…').waitFor({ state: 'detached' });
    await page.getByRole('listbox').press('End');
    await panel.getByText('HearRead', { exact: true }).first().waitFor();
  });
};
