/** Runs the steps of a page in one shell, in a temporary directory, with free ports in place of the documented ones. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';
import { matches, type Step } from './page-steps.js';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Pages use 7xxx for UDP, and the usual ports of etcd, Redis, HTTPS and Prometheus exporters for TCP. */
const documentedPort = /\b(7\d{3}|2379|2380|2479|6379|6380|8443|9464)\b/g;
const marker = '@@ end of step';

const examples = (): readonly (readonly [string, string])[] =>
  readdirSync(join(root, 'examples'))
    .filter((name) => name.endsWith('.yaml'))
    .map((name) => [name, readFileSync(join(root, 'examples', name), 'utf8')]);

const allocatePorts = async (text: string): Promise<ReadonlyMap<string, number>> => {
  const documented = [...new Set(text.match(documentedPort))];
  const free = await freePorts(documented.length);
  // freePorts reserves a number by listening on it with TCP, which would block a gateway or a metrics server.
  // The nodes of a service, on 75xx, serve HTTP on the number of their UDP port.
  releasePorts(free.filter((_, i) => !/^7(?!5)/.test(documented[i] ?? '')));
  return new Map(documented.map((port, i) => [port, free[i] as number]));
};

/** Stops at the first failure, because a later step could wait forever for a node that did not start. */
const scriptOf = (steps: readonly Step[]): string =>
  [
    'exec 2>&1',
    'set -e',
    'npx() { "$@"; }',
    ...steps.map(({ command }) => `${command}\nprintf '\\n${marker}\\n'`),
  ].join('\n');

const prepare = (directory: string, onFreePorts: (text: string) => string): void => {
  for (const name of ['bin', 'examples', 'node_modules']) mkdirSync(join(directory, name));
  symlinkSync(join(root, 'bin/ironkeel.js'), join(directory, 'bin/ironkeel'));
  for (const name of ['node_modules/etcd3', 'node_modules/ioredis'])
    symlinkSync(join(root, name), join(directory, name));
  symlinkSync(root, join(directory, 'node_modules/ironkeel'));
  for (const [name, text] of examples()) writeFileSync(join(directory, 'examples', name), onFreePorts(text));
};

/** Runs the script and returns its output. Every process that it started is killed afterwards. */
const runScript = async (directory: string, script: string, timeoutMs: number): Promise<string> => {
  writeFileSync(join(directory, 'steps.sh'), script);
  const PATH = [join(directory, 'bin'), dirname(process.execPath), process.env.PATH].join(delimiter);
  const shell = spawn('bash', ['steps.sh'], {
    cwd: directory,
    // Whether a long command logs a progress line depends on the machine's speed, so no page can show them.
    env: { PATH, HOME: directory, IRONKEEL_CACHE_DIR: process.env.IRONKEEL_CACHE_DIR, IRONKEEL_PROGRESS: '0' },
    stdio: ['ignore', 'pipe', 'ignore'],
    detached: true,
  });
  const killGroup = (): void => {
    try {
      process.kill(-(shell.pid as number), 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  };
  let output = '';
  shell.stdout.on('data', (data: Buffer) => {
    output += data.toString();
  });
  const timer = setTimeout(killGroup, timeoutMs);
  shell.once('exit', killGroup);
  await once(shell, 'close').finally(() => clearTimeout(timer));
  return output;
};

const logsIn = (directory: string): string =>
  readdirSync(directory)
    .filter((name) => name.endsWith('.log'))
    .map((name) => `${name}:\n${readFileSync(join(directory, name), 'utf8').slice(0, 1500)}`)
    .join('\n');

/** Performs the steps. Returns one message for each step that failed or printed something else. */
export const follow = async (steps: readonly Step[], timeoutMs = 240_000): Promise<readonly string[]> => {
  const script = scriptOf(steps);
  const ports = await allocatePorts([script, ...examples().map(([, text]) => text)].join('\n'));
  const onFreePorts = (text: string): string => text.replace(documentedPort, (port) => String(ports.get(port)));
  const documented = new Map([...ports].map(([port, free]) => [String(free), port]));
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-guide-'));
  try {
    prepare(directory, onFreePorts);
    const outputs = (await runScript(directory, onFreePorts(script), timeoutMs))
      .replace(/(?<=127\.0\.0\.1:|"resp":)\d+/g, (port) => documented.get(port) ?? port)
      .split(`\n${marker}\n`);
    return steps.slice(0, outputs.length).flatMap((step, i) => {
      const actual = outputs[i] ?? '';
      const title = `${step.place}\n$ ${step.command}\n`;
      if (i === outputs.length - 1) return [`${title}failed or timed out:\n${actual}\n${logsIn(directory)}`];
      return matches(step, actual) ? [] : [`${title}printed:\n${actual}`];
    });
  } finally {
    releasePorts([...ports.values()]);
    rmSync(directory, { recursive: true, force: true });
  }
};
