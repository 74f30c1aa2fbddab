/** Redis and one Ironkeel node behind the same interface. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { loadRedis, type RedisLoad, startRedis } from '../../src/cli/commands/bench/redis-programs.js';
import { diskOf } from '../../src/tools/bench/disk.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { ProcessCluster, totalsOf } from '../../src/tools/processes/process-cluster.js';
import { assertNoRecompilationLoop, tracing } from './recompilations.js';
import type { Figure } from './table.js';
import { cpuMsOf } from './usage.js';

/** A server of the Redis protocol. A restart changes its port and process. */
export interface RespServer {
  port(): number;
  pid(): number | undefined;
  /** Sends SIGKILL, and waits for the exit. */
  kill(): Promise<void>;
  startAgain(): Promise<void>;
  /** Stops it, and deletes its data. Throws if it reported a violation or traced a recompilation loop. */
  close(): Promise<void>;
}

/** Starts Redis. If it is durable, it syncs its append-only file before each reply. */
export const redisServer = async (durable: boolean): Promise<RespServer> => {
  const directory = durable ? mkdtempSync(join(process.cwd(), 'redis-')) : undefined;
  let server = await startRedis(directory);
  return {
    port: () => server.port,
    pid: () => server.pid,
    kill: () => server.stop(),
    startAgain: async () => {
      server = await startRedis(directory);
    },
    close: async () => {
      await server.stop();
      if (directory !== undefined) rmSync(directory, { recursive: true });
    },
  };
};

/** Starts a judged cluster of one node. */
export const ironkeelServer = async (system: 'ironrsm' | 'ironkv', durable: boolean): Promise<RespServer> => {
  const cluster = await ProcessCluster.start({
    name: 'report',
    system,
    application: system === 'ironrsm' ? 'kv' : undefined,
    nodes: 1,
    check: 'inline',
    resp: true,
    memoryBytesMax: Number.MAX_SAFE_INTEGER,
    ...diskOf(durable).cluster,
    ...tracing,
  });
  const node = (): NodeProcess => cluster.nodes[0] as NodeProcess;
  return {
    port: () => node().respPort ?? 0,
    pid: () => node().pid,
    kill: async () => void (await node().end('SIGKILL')),
    startAgain: async () => void (await cluster.restart(node())),
    close: async () => {
      try {
        if (totalsOf([await node().stats()]).violations > 0) throw new Error(`${system} reported a violation`);
        assertNoRecompilationLoop(cluster.nodes);
      } finally {
        await cluster.stop(0);
      }
    },
  };
};

/** Repeats a command until the server gives this reply. Throws after two minutes. */
export const awaitReply = async (
  server: Pick<RespServer, 'port'>,
  command: readonly string[],
  reply: string,
): Promise<void> => {
  const deadline = performance.now() + 120_000;
  for (;;) {
    const { stdout } = await promisify(execFile)('redis-cli', ['-p', String(server.port()), ...command]);
    if (stdout.trim() === reply) return;
    if (performance.now() > deadline)
      throw new Error(`${command.join(' ')} returns "${stdout.trim()}", not "${reply}"`);
    await sleep(20);
  }
};

/**
 * The rate of commands on 128-byte values from 50 connections, and the CPU time of the processes `pids` for each.
 * redis-benchmark takes a count, so a run shorter than `secondsMin` is repeated with more requests.
 */
export const measureCommands = async (
  port: number,
  pids: readonly (number | undefined)[],
  load: Pick<RedisLoad, 'op' | 'pipeline' | 'requests'>,
  secondsMin = 0,
): Promise<Figure> => {
  const cpuMs = (): number => pids.reduce<number>((sum, pid) => sum + cpuMsOf(pid), 0);
  const cpuBefore = cpuMs();
  const { requestsPerSecond, p99Ms } = await loadRedis({ ...load, port, connections: 50, valueBytes: 128 });
  if (load.requests < secondsMin * requestsPerSecond)
    return measureCommands(
      port,
      pids,
      { ...load, requests: Math.ceil(1.3 * secondsMin * requestsPerSecond) },
      secondsMin,
    );
  return { value: requestsPerSecond, cpuMicros: (1000 * (cpuMs() - cpuBefore)) / load.requests, p99Ms };
};

/** Calls `use` once the server accepts commands, and closes the server afterwards. */
export const using = async <A>(starting: Promise<RespServer>, use: (server: RespServer) => Promise<A>): Promise<A> => {
  const server = await starting;
  try {
    await awaitReply(server, ['exists', 'key'], '0');
    return await use(server);
  } finally {
    await server.close();
  }
};
