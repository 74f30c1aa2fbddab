/** Each way back from a refusal works, although the node has logged steps that the corrected protocol forbids. */
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson, type Running, type RunOptions } from '../cli/command-line.js';
import { DurableClusters, end } from './durable-clusters.js';

/** From its second view on, a leader needs one promise too few. The step that enters phase 2 sends nothing. */
const patches = [
  {
    file: 'systems/ironrsm/protocol/proposer.js',
    find: 'p.promises.size < quorumOf(s)',
    replace: 'p.promises.size < quorumOf(s) - Number(p.ballot.proposer > 0)',
  },
  {
    file: 'systems/ironrsm/host/proposer.js',
    find: 'this.promises.size < this.#cluster.quorum',
    replace: 'this.promises.size < this.#cluster.quorum - Number(this.ballot.proposer > 0)',
  },
];

const store = 'system: ironrsm\napplication: kv\nparameters: { viewTimeoutMs: 1500 }\n';

let bench: Bench;
let clusters: DurableClusters;
let faulty: RunOptions;
let running: Running[] = [];
/** The replica that its monitor has stopped, and the two others. */
let stopped: string;
let others: readonly string[];

const folderOf = (id: string): string => clusters.folderOf('old', id);

const start = async (id: string, flags: readonly string[] = [], options: RunOptions = {}): Promise<Running> => {
  const places = ['--data-dir', folderOf(id), '--trace-dir', bench.folder];
  const node = bench.startWith(options, [
    'serve',
    '--config',
    clusters.configOf('old'),
    '--node',
    id,
    ...places,
    ...flags,
  ]);
  running.push(node);
  await node.printed('"event":"ready"');
  return node;
};

const client = async (cluster: string, ...words: readonly string[]): Promise<string> =>
  (await bench.run('client', '--config', clusters.configOf(cluster), '--timeout', '60000', ...words)).stdout.trim();

const monitorOf = async (id: string): Promise<unknown> => {
  const { stdout } = await bench.run('status', '--config', clusters.configOf('old'), '--timeout', '20000', '--json');
  return (lastJson(stdout).rows as readonly { readonly monitor: unknown }[])['abc'.indexOf(id)]?.monitor;
};

const serves = async (): Promise<void> => {
  expect(await client('old', 'set', 'other', '2')).toBe('OK');
  expect(await client('old', 'get', 'key')).toBe('kept');
};

beforeAll(async () => {
  bench = new Bench();
  clusters = new DurableClusters(bench);
  const hooks = pathToFileURL(join(packageRoot, 'dist/src/tools/campaign/plants/plant-hooks.js')).href;
  const loader = `import { registerPatches } from '${hooks}';\nregisterPatches(${JSON.stringify(patches)});\n`;
  faulty = {
    env: { IRONKEEL_BUNDLE: 'off' },
    execArgv: ['--import', pathToFileURL(bench.file('bug.mjs', loader)).href],
  };
  await clusters.add('old', 3, store);
  const [a, b, c] = (await Promise.all([...'abc'].map((id) => start(id, [], faulty)))) as [Running, Running, Running];
  expect(await client('old', 'set', 'key', 'kept')).toBe('OK');
  await end([a], 'SIGTERM');
  const writer = bench.start('client', '--config', clusters.configOf('old'), '--timeout', '60000', 'set', 'other', '1');
  stopped = await Promise.race([b.ended.then(() => 'b'), c.ended.then(() => 'c')]);
  others = [...'abc'].filter((id) => id !== stopped);
  await end([writer, b, c], 'SIGTERM');
  expect(readFileSync(join(folderOf(stopped), 'monitor-refused'), 'utf8')).toContain('SayProposal');
  for (const id of 'abc') cpSync(folderOf(id), `${folderOf(id)}.copy`, { recursive: true });
}, 120_000);

afterEach(async () => {
  await end(running, 'SIGKILL');
  running = [];
  for (const id of 'abc') {
    rmSync(folderOf(id), { recursive: true });
    cpSync(`${folderOf(id)}.copy`, folderOf(id), { recursive: true });
    // The tests start only some nodes, and must find the directories as the refusal left them, not as copies.
    rmSync(join(folderOf(id), 'place'));
  }
});

afterAll(() => bench.clean());

it('continues on a corrected build beside a majority, with the monitor that it had', async () => {
  await Promise.all(others.map((id) => start(id)));
  await serves();
  rmSync(join(folderOf(stopped), 'monitor-refused'));
  await start(stopped);
  await serves();
  expect(await monitorOf(stopped)).toEqual({ mode: 'stop', since: { start: 1, step: 1 }, refusals: 0 });
});

it.runIf(isCampaign)('restores a new cluster on a corrected build, without a majority', async () => {
  await clusters.add('new', 1, store);
  await clusters.restoreAll('new', 'a', await clusters.save('old', `a${stopped}`));
  running.push(...(await clusters.serve('new', 'a')));
  expect(await client('new', 'get', 'key')).toBe('kept');
});

it.runIf(isCampaign)('copies the state of the majority with --repair', async () => {
  await Promise.all(others.map((id) => start(id)));
  await start(stopped, ['--repair']);
  await serves();
});

it.runIf(isCampaign)('completes a majority with --monitor warn', async () => {
  await Promise.all([start('a'), start(stopped, ['--monitor', 'warn'])]);
  await serves();
});

it.runIf(isCampaign)('completes a majority on a corrected build', async () => {
  rmSync(join(folderOf(stopped), 'monitor-refused'));
  await Promise.all([start('a'), start(stopped)]);
  await serves();
});
