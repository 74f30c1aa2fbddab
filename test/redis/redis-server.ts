/** Starts a private redis-server as the reference for the gateways. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { vi } from 'vitest';

const program = process.env.REDIS_SERVER ?? 'redis-server';

/** The installed version, such as 7.2, or 0 if there is none. */
export const redisServerVersion = await new Promise<number>((resolve) =>
  execFile(program, ['--version'], (_, stdout) => resolve(Number(/v=(\d+\.\d+)/.exec(String(stdout))?.[1] ?? 0))),
);

/** A running redis-server. */
export interface RedisServer {
  /** The path of its Unix socket. */
  readonly socket: string;
  stop(): Promise<void>;
}

const accepts = async (socket: string): Promise<void> => {
  const probe = connect(socket);
  await once(probe, 'connect');
  probe.destroy();
};

/** Starts a server that saves nothing. `options` are further command-line arguments. */
export const startRedisServer = async (...options: readonly string[]): Promise<RedisServer> => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-redis-'));
  const socket = join(directory, 'socket');
  const args = ['--port', '0', '--unixsocket', socket, '--save', '', '--dir', directory, ...options];
  const server = spawn(program, args, { stdio: 'ignore' });
  const exited = once(server, 'exit');
  const stop = async (): Promise<void> => {
    server.kill('SIGKILL');
    await exited;
    rmSync(directory, { recursive: true });
  };
  try {
    // The socket's file exists before the server listens on it.
    await vi.waitFor(() => accepts(socket), { timeout: 30_000 });
  } catch (error) {
    await stop();
    throw error;
  }
  return { socket, stop };
};
