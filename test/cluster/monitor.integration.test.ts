/** Real nodes whose host and protocol share a bug: the monitor stops them, and the operator gets them back. */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { serve } from '../../src/cluster/server/embedded/serve.js';
import { packageRoot } from '../../src/platform/package-root.js';
import { isCampaign } from '../campaign-size.js';
import { Bench, type Ended, lastJson, logLines, type Running, type RunOptions } from '../cli/command-line.js';
import { end } from './durable-clusters.js';

let bench: Bench;
let config: string;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** The leader answers reads without asking a quorum. With two replicas that is safe, so the alarm is then false. */
const planted: RunOptions = {
  env: { IRONKEEL_PLANT: 'ironrsm/RD1' },
  execArgv: ['--import', pathToFileURL(join(packageRoot, 'dist/src/cli/plants/plant-loader.js')).href],
};

const directoryOf = (id: string): string => join(bench.folder, `data-${id}`);
const markOf = (id: string): string => join(directoryOf(id), 'monitor-refused');

const start = (id: string, flags: readonly string[] = [], options: RunOptions = {}): Running => {
  const places = ['--data-dir', directoryOf(id), '--trace-dir', bench.folder, '--resp', '0'];
  return bench.startWith(options, ['serve', '--config', config, '--node', id, ...places, ...flags]);
};

const ready = async (node: Running): Promise<Running> => {
  await node.printed('"event":"ready"');
  return node;
};

const client = async (...words: readonly string[]): Promise<string> =>
  (await bench.run('client', '--config', config, '--timeout', '60000', ...words)).stdout.trim();

const eventsIn = ({ stderr }: Pick<Ended, 'stderr'>, name: string) => logLines(stderr).filter((l) => l.event === name);

const monitors = async (): Promise<readonly unknown[]> => {
  const { stdout } = await bench.run('status', '--config', config, '--timeout', '20000', '--json');
  return (lastJson(stdout).rows as readonly { readonly monitor: unknown }[]).map(({ monitor }) => monitor);
};

/** A read through the node's Redis gateway, which bypasses the log. Empty if the node ends without a reply. */
const read = async (node: Running): Promise<string> => {
  const socket = connect(Number(eventsIn(node, 'ready')[0]?.resp), '127.0.0.1');
  const reply = await new Promise<string>((resolve) => {
    socket.on('data', (data) => resolve(String(data)));
    for (const event of ['error', 'close']) socket.on(event, () => resolve(''));
    socket.write('GET key\r\n');
  });
  socket.destroy();
  return reply.startsWith('-LOADING') ? sleep(20).then(() => read(node)) : reply;
};

/** A read that waits for a batch may get its quorum meanwhile, and the monitor then rightly allows the answer. */
const refusing = async (node: Running): Promise<Ended> => {
  for (let answers = 1; (await read(node)).startsWith('$'); answers++) {
    expect((await monitors())[0], 'a refused answer has left the node').toMatchObject({ mode: 'stop' });
    expect(answers).toBeLessThan(30);
  }
  return node.ended;
};

/** Starts two replicas, sets a key, and returns the first, which has the bug. */
const leaderOfTwo = async (flags: readonly string[] = [], flagsOfOther: readonly string[] = []): Promise<Running> => {
  config = await bench.cluster(2, 'system: ironrsm\napplication: kv\nparameters: { viewTimeoutMs: 3000 }\n');
  const [a] = await Promise.all([ready(start('a', flags, planted)), ready(start('b', flagsOfOther))]);
  await client('set', 'key', 'value');
  return a;
};

const fromFirstStep = { mode: 'stop', since: { start: 1, step: 1 }, refusals: 0 };

it('stops a leader before a wrong answer, keeps it stopped, and lets it copy the state of the majority', async () => {
  config = await bench.cluster(3, 'system: ironrsm\napplication: kv\nparameters: { viewTimeoutMs: 3000 }\n');
  const [a] = await Promise.all([start('a', [], planted), start('b'), start('c')].map(ready));
  expect(await client('set', 'key', 'value')).toBe('OK');
  expect(await monitors()).toEqual([fromFirstStep, fromFirstStep, fromFirstStep]);

  const stopped = await refusing(a as Running);
  const [violation] = eventsIn(stopped, 'violation');
  expect({ code: stopped.code, violation }).toMatchObject({ code: 1, violation: { code: 'MONITOR_REFUSED' } });
  expect(violation?.message).toMatch(/SayAnswer.*Replica\.tla:\d+.*IsReady/);
  const replayed = await bench.startWith(planted, ['replay', String(violation?.trace)]).ended;
  expect(replayed.stdout).toMatch(/reproduced: .*MONITOR_REFUSED.*SayAnswer/);

  const again = await start('a').ended;
  expect(again.code).toBe(2);
  expect(again.stderr).toMatch(/MONITOR_REFUSED.*--repair.*--monitor warn/);

  const repaired = await ready(start('a', ['--repair']));
  expect(eventsIn(repaired, 'storageSetAside')).toHaveLength(1);
  expect(existsSync(markOf('a'))).toBe(false);
  expect(await client('get', 'key')).toContain('value');
  expect((await monitors())[0]).toEqual({ mode: 'stop', since: expect.anything(), refusals: 0 });
});

it.runIf(isCampaign)('logs a refusal although the disk hangs when the node marks its directory', async () => {
  const hanging = bench.file(
    'hanging.cjs',
    `const fs = require('node:fs');
    const { openSync } = fs;
    fs.openSync = (path, ...rest) => {
      if (String(path).endsWith('monitor-refused')) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
      return openSync(path, ...rest);
    };
    require('node:module').syncBuiltinESMExports();`,
  );
  config = await bench.cluster(2, 'system: ironrsm\napplication: kv\nparameters: { viewTimeoutMs: 3000 }\n');
  const options = { ...planted, execArgv: ['--require', hanging, ...(planted.execArgv ?? [])] };
  const [a] = await Promise.all([ready(start('a', [], options)), ready(start('b'))]);
  await client('set', 'key', 'value');
  const reading = (async () => {
    while ((await read(a)).startsWith('$'));
  })();
  await a.printed('"code":"MONITOR_REFUSED"');
  expect(existsSync(markOf('a'))).toBe(false);
  await end([a], 'SIGKILL');
  await reading;
});

it('serves again after a false alarm, and reports the steps that no monitor has checked', async () => {
  // In protocol version 6 the node with the bug still leads after each restart.
  const first = await leaderOfTwo([], ['--hold-version', '6']);
  expect((await refusing(first)).code).toBe(1);
  expect(readFileSync(markOf('a'), 'utf8')).toContain('SayAnswer');

  const warning = await ready(start('a', ['--monitor', 'warn', '--metrics', '0'], planted));
  await expect
    .poll(async () => [await read(warning), warning.stderr])
    .toEqual([expect.stringContaining('value'), expect.stringContaining('"event":"monitorWarning"')]);
  expect(eventsIn(warning, 'monitorOverridden')).toHaveLength(1);
  expect(existsSync(String(eventsIn(warning, 'monitorWarning')[0]?.trace))).toBe(true);
  const metrics = await (await fetch(`http://127.0.0.1:${eventsIn(warning, 'metrics')[0]?.port}/metrics`)).text();
  expect(metrics).toMatch(/^ironkeel_monitor_refusals_total [1-9]/m);
  // The write makes the refused step durable.
  expect(await client('set', 'key', 'value')).toBe('OK');
  await end([warning], 'SIGKILL');

  // The WAL now holds a step that the monitor refuses.
  const next = await ready(start('a', ['--metrics', '0'], planted));
  await next.printed('"event":"monitorAdopted"');
  expect((await monitors())[0]).toEqual({
    ...fromFirstStep,
    since: { start: 3, step: 1 },
    adopted: 'refused',
    refusals: 1,
  });
  expect(eventsIn(next, 'monitorWarning')).toMatchObject([
    {
      level: 'error',
      code: 'MONITOR_REFUSED',
      step: eventsIn(warning, 'monitorWarning')[0]?.step,
      message: expect.stringMatching(/of process start 2 in the write-ahead log.*SayAnswer/),
    },
  ]);
  expect(await (await fetch(`http://127.0.0.1:${eventsIn(next, 'metrics')[0]?.port}/metrics`)).text()).toContain(
    'ironkeel_monitor_since_step{start="3",adopted="refused"} 1',
  );
  expect((await refusing(next)).code).toBe(1);

  // A build with the fix.
  rmSync(markOf('a'));
  expect(await read(await ready(start('a')))).toContain('value');
  const { stdout } = await bench.run('status', '--config', config, '--timeout', '20000');
  expect(stdout).toContain(
    "since step 1 of process start 3. It took the node's state at that step on trust, because the monitor",
  );
});

it.runIf(isCampaign)(
  'adopts the state that a node wrote without a monitor, and then keeps its own across restarts',
  async () => {
    config = await bench.cluster(1);
    const off = await ready(start('a', ['--monitor', 'off']));
    await client('set', 'key', 'value');
    expect(await monitors()).toEqual([{ mode: 'off', refusals: 0 }]);
    await end([off], 'SIGTERM');
    for (const signal of ['SIGKILL', 'SIGTERM', 'SIGKILL'] as const) {
      const node = await ready(start('a'));
      expect(await client('set', 'key', signal)).toBe('OK');
      expect(await monitors()).toEqual([{ ...fromFirstStep, since: { start: 2, step: 1 }, adopted: 'unmonitored' }]);
      await end([node], signal);
    }
  },
);

it.runIf(isCampaign)('also checks a node that runs the protocol without host code', async () => {
  const node = await leaderOfTwo(['--run', 'protocol']);
  const [violation] = eventsIn(await refusing(node), 'violation');
  expect(violation).toMatchObject({ code: 'MONITOR_REFUSED' });
  expect(existsSync(String(violation?.trace))).toBe(true);
});

it.runIf(isCampaign)('lets an audit find a step that a node took without its monitor', async () => {
  const journal = join(bench.folder, 'journal');
  const node = await leaderOfTwo(['--monitor', 'off', '--journal', journal]);
  // The first reads may wait for a batch, as in `refusing`.
  for (let i = 0; i < 10; i++) await sleep(100).then(() => read(node));
  await end([node], 'SIGTERM');
  const { code, stdout } = await bench.startWith(planted, ['audit', journal]).ended;
  expect(stdout).toMatch(/MONITOR_REFUSED.*SayAnswer/s);
  expect(code).toBe(1);
});

it('runs without the TLA+ compiler and the solver', async () => {
  config = await bench.cluster(1);
  const coverage = join(bench.folder, 'coverage');
  const node = await ready(start('a', [], { env: { NODE_V8_COVERAGE: coverage, IRONKEEL_BUNDLE: 'off' } }));
  await client('set', 'key', 'value');
  await end([node], 'SIGTERM');
  const scripts = readdirSync(coverage).flatMap(
    (file) => JSON.parse(readFileSync(join(coverage, file), 'utf8')).result,
  );
  const urls = scripts.map(({ url }) => String(url));
  expect(urls.filter((url) => url.endsWith('/ironrsm/proof/compiled.js'))).not.toEqual([]);
  expect(urls.filter((url) => /\/dist\/src\/tla\/|z3-solver/.test(url))).toEqual([]);
});

it('takes its mode from the options of an embedded node', async () => {
  config = await bench.cluster(1);
  const options = { node: 'a', dataDir: directoryOf('a'), traceDir: bench.folder, onEvent: () => undefined };
  await expect(serve(config, { ...options, monitor: 'on' as never })).rejects.toThrow('{ monitor } takes stop, warn');
  const node = await serve(config, { ...options, monitor: 'warn' });
  try {
    await node.ready;
    expect(await monitors()).toEqual([{ ...fromFirstStep, mode: 'warn' }]);
  } finally {
    await node.close();
  }
});

it.each([
  [['--monitor', 'on'], '--monitor takes stop, warn or off, not "on"'],
  [['--monitor', 'stop', '--check', 'off'], '--monitor stop cannot be combined with --check off'],
])('refuses the flags %j', async (flags, message) => {
  config = await bench.cluster(1);
  const { code, stderr } = await start('a', flags).ended;
  expect(code).toBe(2);
  expect(stderr.replaceAll('\\"', '"')).toContain(message);
});
