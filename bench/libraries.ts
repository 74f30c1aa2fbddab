/**
 * The CPU time and peak memory of a node's start, for a service on real libraries: `npm run bench -- libraries`. It
 * compares the last release with HEAD, both compiled from git. `--builds DIR,DIR` compares built checkouts instead,
 * which start from their bundles as users' nodes do. Linux only.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { freePorts, releasePorts } from '../src/tools/processes/free-ports.js';
import { type Image, nodeFlags, serviceFile, unpack } from './libraries/image.js';
import { libraries, recordable } from './libraries/table.js';
import { earlierBuild, lastRelease } from './upgrade/earlier-build.js';

const { values } = parseArgs({
  options: {
    builds: { type: 'string' },
    libraries: { type: 'string', default: recordable.map(({ name }) => name).join() },
    rounds: { type: 'string', default: '3' },
  },
});

const fail = (message: string): never => {
  console.error(message);
  process.exit(2);
};

const used = values.libraries
  .split(',')
  .map(
    (wanted) =>
      libraries.find(({ name }) => name === wanted) ??
      fail(`There is no library "${wanted}". Choose from ${libraries.map(({ name }) => name).join(', ')}.`),
  );
const rounds = Number(values.rounds);
if (!Number.isInteger(rounds) || rounds < 1) fail(`--rounds must be a positive integer, and not "${values.rounds}".`);
const builds =
  values.builds?.split(',').map((directory) => resolve(directory)) ??
  [lastRelease, 'HEAD'].map((commit) => dirname(dirname(earlierBuild(commit).bin)));

interface Cost {
  readonly cpuMs: number;
  readonly peakMiB: number;
}

const msPerClockTick = 10;

const costOf = ({ pid }: ChildProcess): Cost => {
  const [user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ').slice(11) ?? [];
  const peakKiB = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return { cpuMs: (Number(user) + Number(system)) * msPerClockTick, peakMiB: Number(peakKiB) / 1024 };
};

/** Runs a lone node until it is ready, and then until its code is active. */
const start = async (folder: string, port: number, image: Image): Promise<Cost> => {
  const cwd = join(folder, 'image');
  const nodes = `nodes:\n  - { id: a, address: "127.0.0.1:${port}" }\n`;
  unpack(cwd, image, `cluster: shop\nsystem: raft\napplication: ${serviceFile(used)}\n${nodes}`);
  const words = ['serve', '--config', 'cluster.yaml', '--node', 'a', '--data-dir', join(folder, 'data')];
  const program = [...nodeFlags(used), join(image.ironkeel, 'bin', 'ironkeel.js')];
  const env = { ...process.env, IRONKEEL_BOOTSTRAP: 'true' };
  const child = spawn(process.execPath, [...program, ...words], { cwd, env, stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = once(child, 'close');
  let log = '';
  let cost: Cost | undefined;
  child.stderr.on('data', (data: Buffer) => {
    log += data.toString();
    if (log.includes('"event":"ready"')) cost ??= costOf(child);
    const hasSettled = log.includes('"event":"serviceVersion"') && log.includes('"event":"quota"');
    if (cost !== undefined && hasSettled && !child.killed) child.kill('SIGTERM');
  });
  const limit = setTimeout(() => child.kill('SIGKILL'), 30_000);
  await closed;
  clearTimeout(limit);
  if (cost === undefined) throw new Error(`A node of ${image.ironkeel} did not start:\n${log}`);
  return cost;
};

const starts = [
  ['first start', 2],
  ['restart', 2],
  ['changed logic', 3],
] as const;

const measured = builds.map(() => starts.map((): Cost[] => []));
const ports = await freePorts(1);
for (let round = 0; round < rounds; round++)
  for (const [b, ironkeel] of builds.entries()) {
    const folder = mkdtempSync(join(tmpdir(), 'ironkeel-bench-'));
    try {
      for (const [s, [, rate]] of starts.entries()) {
        const cost = await start(folder, ports[0] as number, { libraries: used, rate, comment: '', ironkeel });
        measured[b]?.[s]?.push(cost);
      }
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }
releasePorts(ports);

const median = (numbers: readonly number[]): number =>
  Math.round(numbers.toSorted((a, b) => a - b)[numbers.length >> 1] as number);

console.log(`Node ${process.version}, ${values.libraries}; medians of ${rounds}`);
console.table(
  builds.flatMap((build, b) =>
    starts.map(([name], s) => {
      const costs = measured[b]?.[s] ?? [];
      const { version } = JSON.parse(readFileSync(join(build, 'package.json'), 'utf8')) as { version: string };
      const cpu = median(costs.map(({ cpuMs }) => cpuMs));
      return { version, start: name, 'CPU ms': cpu, 'peak MiB': median(costs.map(({ peakMiB }) => peakMiB)) };
    }),
  ),
);
