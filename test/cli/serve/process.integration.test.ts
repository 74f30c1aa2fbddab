/** A node's process under accidents of its environment: its log, its descriptors, its signals and its directory. */
import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { counter, DurableClusters, end, ironkv } from '../../cluster/durable-clusters.js';
import { command, RawClient } from '../../redis/raw-client.js';
import { Bench, logLines, type Running, type RunOptions } from '../command-line.js';

let bench: Bench;
const clients: RawClient[] = [];
beforeEach(() => {
  bench = new Bench();
});
afterEach(async () => {
  for (const { socket } of clients.splice(0)) socket.destroy();
  await bench.clean();
});

const patiently = { timeout: 60_000, interval: 50 };

const dataDir = (): string => join(bench.folder, 'a');

const start = (config: string, options: RunOptions = {}, ...flags: readonly string[]): Running => {
  const place = ['--data-dir', dataDir(), '--trace-dir', bench.folder];
  return bench.startWith(options, ['serve', '--config', config, '--node', 'a', ...place, ...flags]);
};

const serve = async (...args: Parameters<typeof start>): Promise<Running> => {
  const node = start(...args);
  await node.printed('"event":"ready"');
  return node;
};

const withLimit = (limit: string): RunOptions => ({ under: ['sh', '-c', `ulimit ${limit} && exec "$@"`, 'sh'] });

const eventIn = (node: Running, name: string): Record<string, unknown> | undefined =>
  logLines(node.stderr).find(({ event }) => event === name);

const connect = (port: unknown): RawClient => {
  const client = new RawClient(Number(port));
  clients.push(client);
  return client;
};

const metricAt = async (port: unknown, name: string): Promise<number> => {
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  return Number(new RegExp(`^ironkeel_${name} (\\d+)$`, 'm').exec(text)?.[1]);
};

/** A cluster of one node, whose application's module runs `code` when it is loaded. */
const clusterRunning = (code: string): Promise<string> => {
  const application = `{ name: 'echo', version: 1, initial: 0, apply: (state, reply) => ({ state, reply }) }`;
  bench.file('application.mjs', `${code}\nexport default ${application};\n`);
  return bench.cluster(1, 'system: ironrsm\napplication: ./application.mjs\n');
};

const expectAnswer = async (config: string): Promise<void> =>
  expect(await bench.run('client', '--config', config, '--timeout', '60000', 'request', 'x')).toMatchObject({
    code: 0,
  });

describe.each(['stderr', 'stdout'] as const)('a node whose %s', (stream) => {
  const flood = `process.on('SIGUSR2', () => {
    for (let i = 0; i < 4000; i++) process.${stream}.write(JSON.stringify({ filler: 'x'.repeat(1000) }) + '\\n');
  });`;

  /** Starts a node, disturbs the reader of the stream, and has the node write more than any buffer holds. */
  const flooded = async (disturb: 'destroy' | 'pause'): Promise<Running> => {
    const config = await clusterRunning(flood);
    const node = await serve(config, {}, '--metrics', '0');
    const port = eventIn(node, 'metrics')?.port;
    node.child[stream]?.[disturb]();
    node.child.kill('SIGUSR2');
    await vi.waitFor(async () => expect(await metricAt(port, 'log_dropped_lines_total')).toBeGreaterThan(0), patiently);
    await expectAnswer(config);
    return node;
  };

  it('is closed counts the dropped lines, serves, and stops cleanly', async () => {
    expect(await end([await flooded('destroy')], 'SIGTERM')).toEqual([0]);
  });

  it('is blocked serves, and reports the dropped lines when the reader is back', async () => {
    const node = await flooded('pause');
    node.child[stream]?.resume();
    await node.printed('"event":"logDropped"');
    await vi.waitFor(() => {
      const written = logLines(node[stream]).filter((line) => 'filler' in line).length;
      const dropped = eventIn(node, 'logDropped');
      expect(dropped).toMatchObject({ stream });
      // The module is loaded more than once, and each copy writes its lines. A few log events may be dropped too.
      expect((written + Number(dropped?.lines)) % 4000).toBeLessThan(10);
    }, patiently);
  });

  it('stays blocked still exits on SIGTERM', async () => {
    const { child } = await flooded('pause');
    child.kill('SIGTERM');
    await vi.waitFor(() => expect(child.exitCode).toBe(0), patiently);
  });
});

describe("a node's log", () => {
  it('has warnings of the runtime and uncaught errors as JSON', async () => {
    const config = await clusterRunning(`process.emitWarning('it is old', 'DeprecationWarning', 'DEP9999');
      process.on('SIGUSR2', () => Promise.reject(new Error('nobody catches this')));`);
    const node = await serve(config);
    expect(await end([node], 'SIGUSR2')).toEqual([3]);
    expect(eventIn(node, 'runtimeWarning')).toMatchObject({ node: 'a', message: 'it is old', code: 'DEP9999' });
    const internal = eventIn(node, 'internal');
    expect(internal).toMatchObject({ level: 'error', message: expect.stringContaining('Error was thrown') });
    expect(node.stderr).not.toContain('nobody catches this');
    expect(readFileSync(String(internal?.details), 'utf8')).toContain('nobody catches this');
  });
});

describe('a node with few file descriptors', () => {
  it('rejects Redis clients at its limit, answers probes, and still writes checkpoints', async () => {
    const node = await serve(await bench.cluster(1), withLimit('-n 256'), '--resp', '0', '--metrics', '0');
    const [resp, metrics] = [eventIn(node, 'ready')?.resp, eventIn(node, 'metrics')?.port];
    const limit = Number(eventIn(node, 'connectionLimit')?.connectionsMax);
    expect(limit).toBeLessThan(256);
    const admitted = Array.from({ length: limit }, () => connect(resp));
    for (const client of admitted) await client.says(command('PING'), '+PONG\r\n');
    const rejected = Array.from({ length: 300 }, () => connect(resp));
    for (const client of rejected) expect(await client.rest()).toBe('-ERR max number of clients reached\r\n');
    const idle = Array.from({ length: 300 }, () => connect(metrics));
    await idle[0]?.rest();
    await vi.waitFor(
      async () => expect(await metricAt(metrics, 'gateway_connections_rejected_total')).toBe(300),
      patiently,
    );
    const checkpoints = (): string => String(readdirSync(dataDir()).filter((name) => /^state\.\d+\.\d+$/.test(name)));
    const before = checkpoints();
    while (checkpoints() === before) await admitted[0]?.says(command('SET', 'k', 'x'.repeat(20_000)), '+OK\r\n');
    admitted[1]?.socket.destroy();
    await vi.waitFor(() => connect(resp).says(command('PING'), '+PONG\r\n'), patiently);
    expect(await end([node], 'SIGTERM')).toEqual([0]);
  });
});

it('SIGHUP does not end a node that is still loading the command line', async () => {
  // The executable looks for the build before it loads it.
  const hook = `const fs = require('node:fs');
    const { existsSync } = fs;
    fs.existsSync = (path) => {
      if (String(path).endsWith('cli/main.js')) console.log('signaled', process.kill(process.pid, 'SIGHUP'));
      return existsSync(path);
    };`;
  const under = ['env', `NODE_OPTIONS=--require=${bench.file('hook.cjs', hook)}`];
  expect((await serve(await bench.cluster(1), { under })).stdout).toContain('signaled true');
});

describe('SIGTERM during startup', () => {
  const neverLoads = `console.log('loading'); await new Promise(() => setInterval(() => undefined, 1000));`;
  const asInit = ['unshare', '--map-root-user', '--pid', '--fork', '--kill-child'] as const;
  const hasPidNamespaces = spawnSync(asInit[0], [...asInit.slice(1), 'true']).status === 0;

  it('ends a node with 0', async () => {
    const node = start(await clusterRunning(neverLoads));
    await node.printed('loading');
    expect(await end([node], 'SIGTERM')).toEqual([0]);
    expect(logLines(node.stderr)).toMatchObject([{ event: 'stopping' }, { event: 'stopped', exitCode: 0 }]);
  });

  it.skipIf(!hasPidNamespaces)('ends a node that is PID 1 (unshare)', async () => {
    const node = start(await clusterRunning(`console.log('pid', process.pid); ${neverLoads}`), { under: asInit });
    await node.printed('loading');
    expect(node.stdout).toContain('pid 1\n');
    const { pid } = node.child;
    process.kill(Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')), 'SIGTERM');
    expect((await node.ended).code).toBe(0);
  });

  it.skipIf(!hasPidNamespaces)('ends a node that is PID 1 and blocked in a system call (unshare)', async () => {
    const fifo = join(bench.folder, 'fifo');
    spawnSync('mkfifo', [fifo]);
    const blocks = `import { openSync } from 'node:fs'; console.log('blocking'); openSync(${JSON.stringify(fifo)});`;
    const node = start(await clusterRunning(blocks), { under: asInit });
    await node.printed('blocking');
    const { pid } = node.child;
    const init = Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));
    // The watchdog's thread may still be starting.
    const timer = setInterval(() => spawnSync('sh', ['-c', `kill -TERM ${init}`]), 500);
    onTestFinished(() => clearInterval(timer));
    expect((await node.ended).code).toBe(137);
  });
});

describe('a node that cannot write when it starts', () => {
  it('exits with 3, on its first start and on a restart, and starts once there is room', async () => {
    const config = await bench.cluster(1, counter);
    for (let round = 0; round < 2; round++) {
      expect(await start(config, withLimit('-f 0')).ended).toMatchObject({
        code: 3,
        stderr: expect.stringContaining('(EFBIG)'),
      });
      await end([await serve(config)], 'SIGKILL');
    }
  });
});

describe('a data directory', () => {
  const modesIn = (directory: string): readonly string[] => {
    const files = readdirSync(directory).filter((name) => name !== 'lost+found');
    const paths = [directory, ...files.map((name) => join(directory, name))];
    return [...new Set(paths.map((path) => (statSync(path).mode & 0o777).toString(8)))];
  };

  const newVolume = (directory: string): void => {
    mkdirSync(join(directory, 'lost+found'), { recursive: true });
    chmodSync(directory, 0o755);
  };

  it('may hold lost+found, and is private like journals, snapshots and exports', async () => {
    const clusters = new DurableClusters(bench);
    await clusters.add('old', 1, counter);
    await clusters.add('new', 1, counter);
    const [journals, snapshot, exported] = ['journals', 'snapshot', 'export'].map((name) =>
      join(bench.folder, name),
    ) as [string, string, string];
    newVolume(dataDir());
    const under = ['sh', '-c', 'umask 0 && exec "$@"', 'sh'];
    const node = await serve(clusters.configOf('old'), { under }, '--journal', journals);
    await expectAnswer(clusters.configOf('old'));
    expect(await end([node], 'SIGTERM')).toEqual([0]);
    expect(await bench.run('snapshot', 'save', '--data-dir', dataDir(), snapshot)).toMatchObject({ code: 0 });
    const journal = join(journals, 'a.1.000001.journal');
    expect(await bench.run('inspect', journal, '--export', exported)).toMatchObject({ code: 0 });
    const restored = clusters.folderOf('new', 'a');
    newVolume(restored);
    await clusters.restoreAll('new', 'a', [snapshot]);
    for (const directory of [dataDir(), journals, restored]) expect(modesIn(directory)).toEqual(['700', '600']);
    for (const file of [snapshot, exported]) expect(statSync(file).mode & 0o777).toBe(0o600);
    await clusters.serve('new', 'a');
  });

  it('owned by another user is refused, and keeps its mode', async () => {
    newVolume(dataDir());
    bench.file('a/notes.txt', '');
    expect((await start(await bench.cluster(1, counter)).ended).code).toBe(2);
    expect(statSync(dataDir()).mode & 0o777).toBe(0o755);
  });

  it.each([
    ['IronRSM', counter],
    ['IronKV', ironkv],
    ['the lock', 'system: lock\n'],
  ])('that is removed stops a running node of %s with 3', async (_, system) => {
    const clusters = new DurableClusters(bench);
    await clusters.add('test', 2, system);
    const [node] = (await clusters.serve('test', 'ab')) as [Running];
    // Moved first: the node may write a file while the directory is emptied.
    renameSync(clusters.folderOf('test', 'a'), dataDir());
    rmSync(dataDir(), { recursive: true });
    expect((await node.ended).code).toBe(3);
    expect(eventIn(node, 'violation')?.message).toContain('test-a was removed while the node was running');
  });

  it('that is replaced is not written to, even by a clean stop', async () => {
    const config = await bench.cluster(1, counter);
    const node = await serve(config);
    await expectAnswer(config);
    node.child.kill('SIGSTOP');
    renameSync(dataDir(), `${dataDir()}.moved`);
    cpSync(`${dataDir()}.moved`, dataDir(), { recursive: true });
    const files = readdirSync(dataDir());
    node.child.kill('SIGTERM');
    expect(await end([node], 'SIGCONT')).toEqual([3]);
    expect(readdirSync(dataDir())).toEqual(files);
  });
});
