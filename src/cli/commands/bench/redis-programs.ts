/** Runs `redis-server` as a baseline and `redis-benchmark` as a load generator. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { UsageError } from '../../../platform/outcome.js';
import { freePorts, releasePorts } from '../../../tools/processes/free-ports.js';

/** The programs that `bench compare` needs on the PATH. */
export const redisPrograms = ['redis-server', 'redis-benchmark'] as const;

/** Throws a `UsageError` with installation advice if a program is missing. */
export const assertRedisPrograms = async (programs: readonly string[] = redisPrograms): Promise<void> => {
  for (const program of programs) {
    const child = spawn(program, ['--version'], { stdio: 'ignore' });
    const isThere = await new Promise<boolean>((resolve) => {
      child.once('error', () => resolve(false));
      child.once('close', () => resolve(true));
    });
    if (!isThere)
      throw new UsageError(`${program} is not on the PATH. Install Redis (on Debian: redis-server and redis-tools).`);
  }
};

const alive = new Set<ChildProcess>();

process.on('exit', () => {
  for (const child of alive) child.kill('SIGKILL');
});

/** Starts a child process that is killed when this process exits. */
const start = (program: string, words: readonly string[]): ChildProcess => {
  const child = spawn(program, words, { stdio: ['ignore', 'pipe', 'pipe'] });
  alive.add(child);
  child.once('close', () => alive.delete(child));
  return child;
};

/** A Redis server on a free port of the loopback interface. */
export interface RedisServer {
  readonly port: number;
  readonly pid: number | undefined;
  /** Kills it. */
  stop(): Promise<void>;
}

/**
 * Starts one, and resolves when it is ready. It keeps its data in memory, or in an append-only file in `directory` that
 * it syncs before each reply. Throws if it exits before it is ready.
 */
export const startRedis = async (directory?: string): Promise<RedisServer> => {
  const [port = 0] = await freePorts(1);
  releasePorts([port]);
  const storage = directory === undefined ? ['no'] : ['yes', '--appendfsync', 'always', '--dir', directory];
  const words = ['--port', String(port), '--bind', '127.0.0.1', '--save', '', '--appendonly', ...storage];
  const child = start('redis-server', words);
  let said = '';
  await new Promise<void>((resolve, reject) => {
    child.stdout?.on('data', (chunk: Buffer) => {
      said += chunk.toString();
      if (said.includes('Ready to accept connections')) resolve();
    });
    child.once('close', () => reject(new Error(`redis-server exited before it was ready:\n${said}`)));
  });
  const closed = once(child, 'close');
  return {
    port,
    pid: child.pid,
    stop: async () => {
      child.kill('SIGKILL');
      await closed;
    },
  };
};

/** The settings of one `redis-benchmark` run. */
export interface RedisLoad {
  readonly port: number;
  readonly op: 'get' | 'set';
  readonly connections: number;
  /** Commands that each connection sends before it reads replies. */
  readonly pipeline: number;
  readonly valueBytes: number;
  /** The total number of commands over all connections. */
  readonly requests: number;
  /** How many keys it draws from; by default `redisKeys`. */
  readonly keys?: number;
}

/** The results of one `redis-benchmark` run. */
export interface RedisMetrics {
  readonly requestsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** The default size of the key space. Each command uses a random key. */
const redisKeys = 1000;

/** Parses the header and the single row that `redis-benchmark --csv` prints. Throws if a value is missing. */
export const figuresIn = (csv: string): RedisMetrics => {
  const lines = csv.trim().split('\n');
  const [names, row] = lines.slice(-2).map((line) => line.replaceAll('"', '').split(','));
  const figure = (name: string): number => Number(row?.[names?.indexOf(name) ?? -1]);
  const figures = {
    requestsPerSecond: figure('rps'),
    p50Ms: figure('p50_latency_ms'),
    p99Ms: figure('p99_latency_ms'),
  };
  if (!Object.values(figures).every(Number.isFinite)) throw new Error(`redis-benchmark printed no results:\n${csv}`);
  return figures;
};

/** Runs `redis-benchmark` once. Throws if it fails, for example after an error reply. */
export const loadRedis = async (load: RedisLoad): Promise<RedisMetrics> => {
  const { port, op, connections, pipeline, valueBytes, requests, keys = redisKeys } = load;
  const numbers = { '-p': port, '-c': connections, '-P': pipeline, '-d': valueBytes, '-n': requests, '-r': keys };
  const words = Object.entries(numbers).flatMap(([flag, n]) => [flag, String(n)]);
  const child = start('redis-benchmark', [...words, '-t', op, '--csv']);
  let said = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on('data', (chunk: Buffer) => {
      said += chunk.toString();
    });
  }
  const [code] = await once(child, 'close');
  if (code !== 0) throw new Error(`redis-benchmark exited with code ${String(code)}:\n${said}`);
  return figuresIn(said);
};
