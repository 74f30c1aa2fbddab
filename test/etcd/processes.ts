/** Clusters with etcd gateways, and etcd's own programs, all on loopback. */

import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, onTestFinished, vi } from 'vitest';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { ProcessCluster, type ProcessClusterOptions } from '../../src/tools/processes/process-cluster.js';
import { patiently, TestClient } from './client.js';
import { post } from './json-client.js';

/** Whether a program is on the path. */
export const isInstalled = (program: string): boolean => spawnSync(program, ['--help']).error === undefined;

/** A directory that is removed with the test. */
export const scratch = (): string => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-etcd-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
};

/** A judged, durable cluster with gateways. The caller stops it. */
export const startGateways = (options: Partial<ProcessClusterOptions> = {}): Promise<ProcessCluster> =>
  ProcessCluster.start({
    name: 'etcd',
    system: 'ironrsm',
    application: 'etcd',
    nodes: 3,
    check: 'inline',
    durable: true,
    traceDir: tmpdir(),
    serveFlags: () => ['--etcd', '0'],
    ...options,
  });

/** The same for one test. */
export const gatewaysForTest = async (options: Partial<ProcessClusterOptions> = {}): Promise<ProcessCluster> => {
  const cluster = await startGateways(options);
  onTestFinished(async () => void (await cluster.stop(0)));
  return cluster;
};

/** The etcd port of a node. */
export const portOf = (node: NodeProcess): number => node.log().findLast(({ event }) => event === 'ready')?.etcd ?? 0;

/** A client, once its server answers linearizable reads. */
export const connect = async (port: number): Promise<TestClient> => {
  const client = new TestClient(port);
  await expect.poll(async () => (await client.call('KV/Range', { key: '?' })).error, patiently).toBeUndefined();
  return client;
};

/** Ports that were free a moment ago. */
export const tcpPorts = async (count: number): Promise<readonly number[]> => {
  const ports = await freePorts(count);
  releasePorts(ports);
  return ports;
};

/** Starts a private etcd for one test, and returns its port. */
export const startEtcd = async (dataDir = scratch()): Promise<number> => {
  const [port = 0, peerPort] = await tcpPorts(2);
  const [url, peer] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${peerPort}`];
  const flags = {
    'data-dir': dataDir,
    'listen-client-urls': url,
    'advertise-client-urls': url,
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
    'initial-cluster': `default=${peer}`,
  };
  const env = { PATH: process.env.PATH, ...(process.arch !== 'x64' && { ETCD_UNSUPPORTED_ARCH: process.arch }) };
  const server = spawn(
    'etcd',
    Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
    { stdio: 'ignore', env },
  );
  const exited = once(server, 'exit');
  onTestFinished(async () => {
    server.kill('SIGKILL');
    await exited;
  });
  return port;
};

/** Starts etcdctl, which ends with the test at the latest. `output` has stdout and stderr. */
export const etcdctl = (endpoint: number | string, words: string, input = '') => {
  const url = typeof endpoint === 'number' ? `127.0.0.1:${endpoint}` : endpoint;
  const child = spawn(
    'etcdctl',
    ['--endpoints', url, '--dial-timeout=60s', '--command-timeout=60s', ...words.split(' ')],
    {
      env: { PATH: process.env.PATH, ETCDCTL_API: '3' },
    },
  );
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (data: Buffer) => {
      output += data.toString();
    });
  if (input !== '') child.stdin.end(input);
  return { child, output: (): string => output, ended: once(child, 'close').then(() => output) };
};

/** Runs a command of Ironkeel. It rejects unless the exit code is 0. */
export const ironkeel = (...words: readonly string[]): Promise<{ readonly stdout: string }> =>
  promisify(execFile)(process.execPath, [fileURLToPath(new URL('../../bin/ironkeel.js', import.meta.url)), ...words]);

/** The node that reports itself as the leader. */
export const leaderOf = ({ nodes }: ProcessCluster): Promise<NodeProcess> =>
  vi.waitFor(async () => {
    for (const node of nodes) {
      const { header, leader } = await post(portOf(node), 'maintenance/status');
      if (header && 'member_id' in header && header.member_id === leader) return node;
    }
    throw new Error('no node is the leader');
  }, patiently);
