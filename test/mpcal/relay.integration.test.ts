/** A Modular PlusCal spec through the command line: compiled, run on real nodes, and planted with a bug. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { plants } from '../../src/tla/mpcal/plants.js';
import { isCampaign, sized } from '../campaign-size.js';
import { Bench, lastJson, logLines, type Running } from '../cli/command-line.js';
import { relay } from './judged-cluster.js';

const relayConfig = join(packageRoot, 'test/mpcal/relay/cluster.yaml');
const plantLoader = join(packageRoot, 'dist/src/cli/plants/plant-loader.js');
const timeoutMs = 600_000;

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const cluster = (extra = '', count = 2): Promise<string> => {
  bench.file('relay.tla', relay.spec);
  return bench.cluster(count, `system: ./relay.tla\n${relay.deployment}${extra}`);
};

const serveArguments = (config: string, id: string): string[] => {
  const [dataDir, journal] = [join(bench.folder, id), join(bench.folder, 'journals')];
  return [
    'serve',
    '--config',
    config,
    '--node',
    id,
    '--data-dir',
    dataDir,
    '--journal',
    journal,
    '--trace-dir',
    bench.folder,
  ];
};

const ready = (...nodes: Running[]): Promise<unknown> =>
  Promise.all(nodes.map((node) => node.printed('"event":"ready"')));

const stop = async ({ child, ended }: Running, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> => {
  child.kill(signal);
  await ended;
};

/** The spec counts a retry as a new request, so the numbers only grow. */
const next = async (config: string): Promise<number> => {
  const { code, stdout, stderr } = await bench.run('client', '--config', config, '--timeout', '120000', 'next');
  expect(code, stderr).toBe(0);
  return Number(/\d+/.exec(stdout)?.[0]);
};

it('runs its compiled file, keeps its state through a crash, and refuses another version of the spec', {
  timeout: timeoutMs,
}, async () => {
  const config = await cluster('  host: ./out/relay.ts\n');
  mkdirSync(join(bench.folder, 'node_modules'));
  symlinkSync(packageRoot, join(bench.folder, 'node_modules/ironkeel'));
  bench.file('package.json', '{ "type": "module" }');
  const compiled = await bench.run(
    'compile',
    join(bench.folder, 'relay.tla'),
    '--out',
    join(bench.folder, 'out'),
    '--json',
  );
  expect(lastJson(compiled.stdout)).toMatchObject({ labels: 5, config });
  const file = join(bench.folder, 'out/relay.ts');
  expect(readFileSync(file, 'utf8')).toContain(
    '// relay.tla:34: sent := sent + 1;\n    locals.sent = add(locals.sent, 1);',
  );
  const options = ['--ignoreConfig', '--strict', '--noEmit', '--skipLibCheck', '--module', 'nodenext'];
  const checked = spawnSync('npx', ['tsc', ...options, file], { cwd: packageRoot, encoding: 'utf8' });
  expect(checked.status, checked.stdout).toBe(0);

  const [a, b] = ['a', 'b'].map((id) => bench.start(...serveArguments(config, id))) as [Running, Running];
  await ready(a, b);
  const first = await next(config);
  await stop(b, 'SIGKILL');
  bench.file('relay.tla', relay.spec.replace('@ + 1', '@ + 2'));
  const refused = await bench.start(...serveArguments(config, 'b')).ended;
  expect(refused.code).toBe(2);
  expect(refused.stderr).toMatch(/different values of spec:Count\.count \(\S+relay\.tla:11\)/);
  bench.file('relay.tla', relay.spec);
  const again = bench.start(...serveArguments(config, 'b'));
  await ready(again);
  expect(await next(config)).toBeGreaterThan(first);
  expect((await bench.run('status', '--config', config, '--timeout', '60000')).stdout).toContain('Main[0] at serve');
  await Promise.all([stop(a), stop(again)]);
  const audit = await bench.run('audit', join(bench.folder, 'journals'), '--system', config);
  expect(audit.code, audit.stdout + audit.stderr).toBe(0);
});

it('refuses the step of a planted host, goes on with the understudy, and saves a trace that replays', {
  timeout: timeoutMs,
}, async () => {
  const config = await cluster();
  const planted = { env: { IRONKEEL_PLANT: `${config}/A1` }, execArgv: ['--import', plantLoader] };
  const nodes = ['a', 'b'].map((id) =>
    bench.startWith(planted, [...serveArguments(config, id), '--on-violation', 'understudy']),
  );
  await ready(...nodes);
  await nodes[0]?.printed('"event":"violation"');
  expect(nodes[0]?.stderr).toContain('"code":"STATE_MISMATCH"');
  const first = await next(config);
  expect(await next(config)).toBeGreaterThan(first);

  await Promise.all(nodes.map((node) => stop(node)));
  const traces = readdirSync(bench.folder).filter((name) => name.includes('trace'));
  const replayed = await bench.run('replay', join(bench.folder, traces[0] as string), '--system', config);
  expect(replayed.stdout).toContain('STATE_MISMATCH');
});

it.runIf(isCampaign)(
  'refuses a new node whose spec differs from the others, and names the line',
  { timeout: timeoutMs },
  async () => {
    const config = await cluster('', 3);
    // Two nodes send to one mailbox.
    writeFileSync(config, readFileSync(config, 'utf8').replace('accept: [', 'accept: [global-fifo, '));
    const otherSpec = bench.file('other.tla', relay.spec.replace('sent + 1', 'sent + 2'));
    const other = bench.file('other.yaml', readFileSync(config, 'utf8').replace('relay.tla', 'other.tla'));
    const [a, c] = [bench.startNode(config, 'a'), bench.startNode(other, 'c')];
    // Neither of two nodes can tell which spec is the wrong one, so both wait.
    await a.printed(`spec:ASender.send (${join(bench.folder, 'relay.tla')}:28)`);
    expect(a.stderr + c.stderr).not.toContain('"event":"ready"');

    bench.startNode(config, 'b');
    const { code, stderr } = await c.ended;
    expect(code).toBe(2);
    expect(logLines(stderr).find(({ event }) => event === 'excluded')?.message).toContain(
      `spec:ASender.send (${otherSpec}:28)`,
    );
  },
);

it('reports mistakes with exit code 2, and overwrites no file of the user', { timeout: timeoutMs }, async () => {
  const config = await cluster();
  bench.file('relay.ts', 'mine');
  const spec = join(bench.folder, 'relay.tla');
  expect(await bench.run('compile', spec, '--out', bench.folder)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('did not write it'),
  });
  writeFileSync(config, readFileSync(config, 'utf8').replace('self - 10', '2'));
  const { code, stderr } = await bench.run('config', 'check', config);
  expect(code).toBe(2);
  expect(stderr).toMatch(/^ironkeel: \S+relay\.tla:\d+:\d+: the variable queues is written from two nodes/);
});

it('catches the planted bugs of the generator and the resources', { timeout: timeoutMs }, async () => {
  const own = plants.filter(({ needs }) => needs.every((word) => relay.deployment.includes(word)));
  const chosen = sized(
    own.filter(({ id }) => id === 'M1'),
    own,
  );
  const only = chosen.map(({ id }) => id).join(',');
  const { code, stdout } = await bench.run('plants', relayConfig, '--only', only, '--jobs', '1', '--json');
  const bugs = chosen.filter(({ checks }) => checks.length > 0).length;
  expect(lastJson(stdout)).toMatchObject({ caught: bugs, controls: chosen.length - bugs, falseAlarms: 0 });
  expect(code).toBe(0);
});

it.runIf(isCampaign).each(['host', 'protocol'])(
  'is simulated with all faults, running its %s',
  { timeout: timeoutMs },
  async (runner) => {
    const { code, stdout } = await bench.run('simulate', relayConfig, '--seed', '1', '--runs', '10', '--run', runner);
    expect(code, stdout).toBe(0);
  },
);
