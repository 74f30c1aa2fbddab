/** The election example is proved and monitored, and its monitor refuses bugs that host and protocol share. */
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { plants } from '../../examples/election/plants.js';
import { packageRoot } from '../../src/platform/package-root.js';
import { campaignOnly, isCampaign, sized } from '../campaign-size.js';
import { Bench, lastJson, logLines, type Running } from '../cli/command-line.js';

const example = join(packageRoot, 'examples/election');
const system = join(example, 'system.ts');

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** A copy of the example with the bug in its files. Returns the path of its system. */
const copyWith = (id: string): string => {
  cpSync(example, bench.folder, { recursive: true });
  bench.file('package.json', '{ "type": "module" }');
  mkdirSync(join(bench.folder, 'node_modules'));
  symlinkSync(packageRoot, join(bench.folder, 'node_modules/ironkeel'));
  for (const { file, find, replace } of plants.find((plant) => plant.id === id)?.patches ?? []) {
    const path = join(bench.folder, file);
    writeFileSync(path, readFileSync(path, 'utf8').replace(find, replace));
  }
  return join(bench.folder, 'system.ts');
};

const serve = async (config: string, ...flags: readonly string[]): Promise<readonly Running[]> => {
  const nodes = ['a', 'b', 'c'].map((id) => {
    const places = ['--data-dir', join(bench.folder, id), '--trace-dir', bench.folder];
    return bench.start('serve', '--config', config, '--node', id, ...places, ...flags);
  });
  await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
  return nodes;
};

const elect = (config: string): Running => bench.start('client', '--config', config, '--timeout', '60000', 'elect');

it('is proved, and its monitors raise no false alarm in the simulator', async () => {
  expect(lastJson((await bench.run('prove', system, '--json')).stdout)).toMatchObject({ result: 'proved' });
  const { code, stdout } = await bench.run('simulate', system, '--seed', '1', '--runs', `${sized(5, 300)}`);
  expect(code, stdout).toBe(0);
});

it.each([
  ['minority', /MONITOR_REFUSED.*Announce, Election\.tla:\d+:\d+: Elects\(tally\[n\], m\)/s],
  ...campaignOnly(['twice', /MONITOR_REFUSED.*Cast, Election\.tla:\d+:\d+: m\.term > voted\[n\]/s]),
])('a simulated node refuses the bug "%s"', async (id, refusal) => {
  const flags = ['--plant', id, '--seed', '1', '--no-shrink'];
  const { code, stdout } = await bench.run('simulate', system, ...flags);
  expect({ code, stdout }).toEqual({ code: 1, stdout: expect.stringMatching(refusal) });
});

it('real nodes elect in rising terms, and stay monitored across a crash', async () => {
  const config = await bench.cluster(3, `system: ${system}\n`);
  const nodes = await serve(config);
  const first = Number((await elect(config).ended).stdout);
  for (const { child } of nodes) child.kill('SIGKILL');
  await Promise.all(nodes.map(({ ended }) => ended));
  await serve(config);
  expect(Number((await elect(config).ended).stdout)).toBeGreaterThan(first);
  const { stdout } = await bench.run('status', '--config', config, '--timeout', '20000', '--json');
  const monitor = { mode: 'stop', since: { start: 1, step: 1 }, refusals: 0 };
  expect(lastJson(stdout).rows).toMatchObject([{ monitor }, { monitor }, { monitor }]);
});

it.runIf(isCampaign)('a real node stops instead of announcing a win with one vote', async () => {
  const config = await bench.cluster(3, `system: ${copyWith('minority')}\n`);
  const nodes = await serve(config);
  const client = elect(config);
  const { code, stderr } = await Promise.race(nodes.map(({ ended }) => ended));
  expect({ code, violation: logLines(stderr).find(({ event }) => event === 'violation') }).toMatchObject({
    code: 1,
    violation: { code: 'MONITOR_REFUSED', message: expect.stringContaining('Elects(tally[n], m)') },
  });
  expect(client.stdout).toBe('');
});

it.runIf(isCampaign)('without its monitor, that node announces the win, and the judge does not notice', async () => {
  const config = await bench.cluster(3, `system: ${copyWith('minority')}\n`);
  await serve(config, '--monitor', 'off');
  expect(Number((await elect(config).ended).stdout)).toBeGreaterThan(0);
});
