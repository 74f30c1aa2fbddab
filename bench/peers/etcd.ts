/**
 * A closed loop of clients on three etcd nodes. It needs Debian's etcd-server, golang-go and golang-etcd-server-dev.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { operationsOf } from '../../src/harness/bench/workload.js';
import { packageRoot } from '../../src/harness/package-root.js';
import { freePorts, releasePorts } from '../../src/harness/processes/free-ports.js';
import type { Measurement, Run } from '../raftkvs/measure.js';

/** Without a workload, the clients only write. */
export type EtcdRun = Omit<Run, 'workload' | 'nodes'> & { readonly workload?: Run['workload'] | undefined };

/** The Go clients cycle through this many operations, which come from the generator that Ironkeel gets. */
const operationCount = 200_000;

/**
 * The time for etcd to elect a leader and take the records. Its client would wait forever for a cluster that is gone.
 */
const setUpMsMax = 90_000;

const operationLines = ({ workload, records }: EtcdRun): string => {
  if (workload === undefined) return Array.from({ length: records }, (_, i) => `write ${i}`).join('\n');
  const line = (kind: string) => (record: number) => ({ asked: `${kind} ${record}`, accept: () => true });
  const next = operationsOf<string, unknown>(workload, records, {
    read: line('read'),
    write: line('write'),
    scan: line('read'),
  });
  return Array.from({ length: operationCount }, () => next().asked).join('\n');
};

const program = join(packageRoot, '.ironkeel', 'etcd-load');
let isBuilt = false;

/** Builds the load generator, once. Throws if a program that the comparison needs is missing. */
export const buildEtcdLoad = (): void => {
  if (isBuilt) return;
  try {
    execFileSync('etcd', ['--version'], { stdio: 'ignore' });
    execFileSync('go', ['build', '-o', program, join(packageRoot, 'bench/peers/etcd-load.go')], {
      env: { GOPATH: '/usr/share/gocode', ...process.env, GO111MODULE: 'off' },
    });
  } catch (cause) {
    throw new Error('The comparison with etcd needs the packages etcd-server, golang-go and golang-etcd-server-dev', {
      cause,
    });
  }
  isBuilt = true;
};

/** Starts etcd, measures it, and stops it. */
export const measureEtcd = async (run: EtcdRun): Promise<Measurement> => {
  buildEtcdLoad();
  // etcd always writes a log. On tmpfs it is as close to an in-memory node as it gets.
  const directory = mkdtempSync(
    join(run.durable ? process.cwd() : process.platform === 'linux' ? '/dev/shm' : tmpdir(), 'etcd-'),
  );
  const ports = await freePorts(6);
  releasePorts(ports);
  const nodes = [0, 1, 2].map((i) => ({
    name: `n${i}`,
    peer: `http://127.0.0.1:${ports[2 * i]}`,
    client: `http://127.0.0.1:${ports[2 * i + 1]}`,
  }));
  const members = nodes.map(({ name, peer }) => `${name}=${peer}`).join();
  const servers = nodes.map(({ name, peer, client }) => {
    const flags = [
      `--name=${name}`,
      `--data-dir=${join(directory, name)}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--initial-cluster=${members}`,
    ];
    const server = spawn('etcd', flags, { stdio: 'ignore' });
    return { server, exited: once(server, 'exit') };
  });
  try {
    const flags = [
      `-endpoints=${nodes.map(({ client }) => client).join()}`,
      `-pids=${servers.map(({ server }) => server.pid).join()}`,
      `-clients=${run.clients}`,
      `-connections=${Math.min(run.clients, run.connections)}`,
      `-records=${run.records}`,
      `-value-bytes=${run.valueBytes}`,
      `-warm-up=${run.warmUpSeconds}s`,
      `-measured=${run.seconds}s`,
    ];
    const timeout = setUpMsMax + 1000 * Math.ceil(run.warmUpSeconds + run.seconds);
    return JSON.parse(execFileSync(program, flags, { input: operationLines(run), encoding: 'utf8', timeout }));
  } finally {
    for (const { server } of servers) server.kill('SIGKILL');
    await Promise.all(servers.map(({ exited }) => exited));
    rmSync(directory, { recursive: true, force: true });
  }
};
