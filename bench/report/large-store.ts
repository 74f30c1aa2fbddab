/** Loads many keys into a durable server, kills it, and starts it again. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { awaitReply, type RespServer } from './resp-servers.js';
import type { Figure } from './table.js';
import { cpuMsOf, residentMbOf } from './usage.js';

/** The figures of one server. */
export interface LargeStore {
  /** Seconds, and CPU time per key. */
  readonly load: Figure;
  /** MB, once the load has ended. */
  readonly memory: Figure;
  /** Seconds from the start of the process until it returns the last key. */
  readonly restart: Figure;
}

/** Time for a checkpoint or a rewrite of the append-only file that the load began. */
const settleMs = 3000;

const keyOf = (i: number): string => `key:${String(i).padStart(12, '0')}`;
const storedAt = (i: number): string => String(i).padStart(8, '0').repeat(16);

const commandsFor = (keys: number): Buffer =>
  Buffer.concat(
    Array.from({ length: keys }, (_, i) =>
      Buffer.from(`*3\r\n$3\r\nSET\r\n$16\r\n${keyOf(i)}\r\n$128\r\n${storedAt(i)}\r\n`),
    ),
  );

const load = async (server: RespServer, keys: number): Promise<Figure> => {
  const commands = commandsFor(keys);
  const cpuBefore = cpuMsOf(server.pid());
  const start = performance.now();
  const pipe = spawn('redis-cli', ['-p', String(server.port()), '--pipe'], { stdio: ['pipe', 'pipe', 'ignore'] });
  pipe.stdin.end(commands);
  const [output] = await Promise.all([text(pipe.stdout), once(pipe, 'close')]);
  const seconds = (performance.now() - start) / 1000;
  if (!output.includes(`errors: 0, replies: ${keys}`)) throw new Error(`redis-cli --pipe failed:\n${output}`);
  return { value: seconds, cpuMicros: (1000 * (cpuMsOf(server.pid()) - cpuBefore)) / keys };
};

const restart = async (server: RespServer, keys: number): Promise<Figure> => {
  await server.kill();
  const start = performance.now();
  await server.startAgain();
  await awaitReply(server, ['get', keyOf(keys - 1)], storedAt(keys - 1));
  const figure = { value: (performance.now() - start) / 1000, cpuMicros: 1000 * cpuMsOf(server.pid()) };
  await awaitReply(server, ['dbsize'], String(keys));
  return figure;
};

/** Measures `server`, which must be empty, with this many values of 128 bytes. */
export const measureLargeStore = async (server: RespServer, keys: number): Promise<LargeStore> => {
  const loaded = await load(server, keys);
  await sleep(settleMs);
  const memory = { value: residentMbOf(server.pid()) };
  return { load: loaded, memory, restart: await restart(server, keys) };
};
