/** The examples of docs/pluscal.md: checked, weakened, planted with bugs, and run on real nodes. */
import { copyFileSync, cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isCampaign, sized } from '../../campaign-size.js';
import { Bench, lastJson, type Running } from '../../cli/command-line.js';
import { examplePath } from './specs.js';

const timeout = 600_000;

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** A copy of an example on free ports. */
const clusterOf = (
  name: string,
  spec: string,
  count: number,
  edit = (text: string): string => text,
): Promise<string> => {
  copyFileSync(examplePath(spec), join(bench.folder, spec));
  const deployment = readFileSync(examplePath(name), 'utf8').replace(/^[\s\S]*?(?=deployment:)/, '');
  return bench.cluster(count, `system: ./${spec}\n${edit(deployment)}`);
};

const serve = (config: string, id: string): Running =>
  bench.start(
    'serve',
    '--config',
    config,
    '--node',
    id,
    '--data-dir',
    join(bench.folder, id),
    '--trace-dir',
    bench.folder,
  );

const ready = (...nodes: Running[]): Promise<unknown> =>
  Promise.all(nodes.map((node) => node.printed('"event":"ready"')));

/** Asks until a process has ended on each node. */
const allDone = async (config: string, nodes: readonly Running[]): Promise<void> => {
  for (;;) {
    const { stdout } = await bench.run('status', '--config', config);
    if (stdout.match(/at Done/g)?.length === nodes.length) return;
    for (const node of nodes) expect(node.child.exitCode, node.stderr).toBeNull();
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
};

it('lists an assumption, and finds the violation that it hides', { timeout }, async () => {
  const [spec, accepting] = [examplePath('Cron.tla'), examplePath('cron.yaml')];
  const open = await clusterOf('cron.yaml', 'Cron.tla', 3, (text) => text.replace(/.*accept:.*\n/, ''));
  const checked = await bench.run('config', 'check', open);
  expect(checked.code).toBe(0);
  expect(checked.stdout).toMatch(/perfect-leader: \S*Cron\.tla:12: Oracle on alive gives[\s\S]*explore \S+ --weaken /);
  expect(lastJson((await bench.run('config', 'check', accepting, '--json')).stdout).assumptions).toMatchObject([
    { name: 'perfect-leader', accepted: true },
  ]);

  expect((await bench.run('explore', spec, '--weaken', accepting)).code).toBe(0);
  for (const flags of [[open], [accepting, '--assumption', 'perfect-leader']]) {
    const { code, stdout } = await bench.run('explore', spec, '--weaken', ...flags);
    expect(code).toBe(1);
    expect(stdout).toContain('VIOLATION: the invariant OneLeader is violated');
    expect(stdout).toMatch(/reproduce: .* --weaken /);
  }
});

it.each([
  [['Cron.tla', '--assumption', 'fifo'], 'require --weaken'],
  [['Cron.tla', '--weaken', 'cron.yaml', '--assumption', 'fifo'], 'Choose from perfect-leader'],
  [['Bank.tla', '--weaken', 'cron.yaml'], 'the module Cron, which this spec does not use'],
])('refuses to explore %j', { timeout }, async (words, message) => {
  const args = words.map((word) => (word.includes('.') ? examplePath(word) : word));
  expect(await bench.run('explore', ...args)).toMatchObject({ code: 2, stderr: expect.stringContaining(message) });
});

it('refuses to keep persistent variables in memory', { timeout }, async () => {
  const { code, stderr } = await bench.startNode(await clusterOf('cron.yaml', 'Cron.tla', 1), 'a').ended;
  expect(code).toBe(2);
  expect(stderr).toContain('--in-memory cannot keep the persistent variables runs.');
});

it("serves files through a user's resource, and checks that resource's options", { timeout }, async () => {
  const config = await clusterOf('pages.yaml', 'Pages.tla', 1);
  const module = readFileSync(examplePath('files.ts'), 'utf8');
  bench.file('files.ts', module);
  expect((await bench.run('config', 'check', config)).stderr).toMatch(/cluster\.yaml:\d+: .*pages does not exist/);
  cpSync(examplePath('pages'), join(bench.folder, 'pages'), { recursive: true });
  await bench.serve(config, 'a');
  const get = async (name: string): Promise<string> =>
    (await bench.run('client', '--config', config, '--timeout', '120000', 'get', name)).stdout;
  expect(await get('index')).toContain('Hello from a file.');
  expect(await get('about')).toContain('nil');
  bench.file('pages/about.txt', 'New.');
  expect(await get('about')).toContain('New.');

  bench.file('other.ts', 'export default 1;');
  const other = bench.file('other.yaml', readFileSync(config, 'utf8').replace('files.ts', 'other.ts'));
  expect((await bench.run('config', 'check', other)).stderr).toContain(
    'the default export of ./other.ts is not a resource',
  );
});

it.runIf(isCampaign).each([
  ['bank.yaml', 'Bank.tla'],
  ['cart.yaml', 'Cart.tla'],
  ['cron.yaml', 'Cron.tla'],
])('runs %s to its end on three nodes, one of which crashes', { timeout }, async (name, spec) => {
  const config = await clusterOf(name, spec, 3, (text) => text.replace('Rounds: 5', 'Rounds: 50'));
  const [a, b, c] = ['a', 'b', 'c'].map((id) => serve(config, id)) as [Running, Running, Running];
  await ready(a, b, c);
  b.child.kill('SIGKILL');
  await b.ended;
  const again = serve(config, 'b');
  await ready(again);
  await allDone(config, [a, again, c]);
});

const planted: Readonly<Record<string, readonly string[]>> = sized(
  { 'bank.yaml': ['S1'] },
  {
    'bank.yaml': ['S1', 'S2', 'S3'],
    'cart.yaml': ['R1', 'R2', 'R3'],
    'cron.yaml': ['T1', 'T2', 'F1', 'F2', 'P1'],
    'pages.yaml': ['U1'],
  },
);

it.each(Object.entries(planted))('catches the bugs planted in the resources of %s', { timeout }, async (name, ids) => {
  const { code, stdout } = await bench.run(
    'plants',
    examplePath(name),
    '--only',
    ids.join(','),
    '--jobs',
    '1',
    '--json',
  );
  expect(lastJson(stdout)).toMatchObject({ caught: ids.length });
  expect(code).toBe(0);
});

it('keeps the understudy out of a simulated node that needs an external resource', { timeout }, async () => {
  // This seed would replace the host code, and no request would get a reply.
  const { code, stdout } = await bench.run('simulate', examplePath('pages.yaml'), '--seed', '12', '--runs', '1');
  expect(code, stdout).toBe(0);
});

it.runIf(isCampaign).each(['bank.yaml', 'cart.yaml', 'cron.yaml', 'pages.yaml'])(
  'simulates %s with all faults',
  { timeout },
  async (name) => {
    const { code, stdout } = await bench.run('simulate', examplePath(name), '--seed', '1', '--runs', '30');
    expect(code, stdout).toBe(0);
  },
);
