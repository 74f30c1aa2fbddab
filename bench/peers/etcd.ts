/**
 * A closed loop of clients on three etcd nodes. It needs Debian's etcd-server, golang-go and golang-etcd-server-dev.
 */
import { type ChildProcess, execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { packageRoot } from '../../src/platform/package-root.js';
import { operationsOf } from '../../src/tools/bench/workload.js';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';
import type { Measurement, Run } from '../raftkvs/measure.js';

/** A workload first writes its records. Without one, the clients repeat `op`, by default a write. */
export interface EtcdRun extends Omit<Run, 'workload' | 'nodes' | 'durable'> {
  readonly workload?: Run['workload'] | undefined;
  readonly op?: 'get' | 'set';
}

/** The nodes of a cluster that speaks etcd's API. */
export interface EtcdServers {
  readonly urls: readonly string[];
  readonly pids: readonly (number | undefined)[];
}

/** The Go clients cycle through this many operations, which come from the generator that Ironkeel gets. */
const operationCount = 200_000;

/**
 * The time for etcd to elect a leader and take the records. Its client would wait forever for a cluster that is gone.
 */
const setUpMsMax = 90_000;

const operationLines = ({ workload, op, records }: EtcdRun): string => {
  if (workload === undefined)
    return Array.from({ length: records }, (_, i) => `${op === 'get' ? 'read' : 'write'} ${i}`).join('\n');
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

/** Loads the leader among `servers`. */
export const loadEtcd = async ({ urls, pids }: EtcdServers, run: EtcdRun): Promise<Measurement> => {
  buildEtcdLoad();
  const flags = [
    // With a scheme, Node's HTTP/2 server resets the Status call of the 3.4 client.
    `-endpoints=${urls.map((url) => new URL(url).host).join()}`,
    `-pids=${pids.join()}`,
    `-clients=${run.clients}`,
    `-connections=${Math.min(run.clients, run.connections)}`,
    `-records=${run.workload === undefined ? 0 : run.records}`,
    `-value-bytes=${run.valueBytes}`,
    `-warm-up=${run.warmUpSeconds}s`,
    `-measured=${run.seconds}s`,
  ];
  const timeout = setUpMsMax + 1000 * Math.ceil(run.warmUpSeconds + run.seconds);
  const loading = promisify(execFile)(program, flags, { timeout });
  loading.child.stdin?.end(operationLines(run));
  return JSON.parse((await loading).stdout);
};

/** A follower forwards a write to a dead leader only once, so the client has to give up and retry. */
const attemptMs = 100;

/** An election is over after this many attempts. Later ones wait longer, in case the disk is slow. */
const shortAttempts = 50;

/** Posts to etcd's JSON API until that succeeds. */
const post = async (url: string, body: object): Promise<unknown> => {
  const deadlineMs = performance.now() + setUpMsMax;
  for (let attempt = 0; ; attempt++) {
    try {
      const response = await fetch(url, {
        method: 'POST',
        body: JSON.stringify(body),
        signal: AbortSignal.timeout(attempt < shortAttempts ? attemptMs : 5000),
      });
      if (response.ok) return await response.json();
      throw new Error(await response.text());
    } catch (cause) {
      if (performance.now() > deadlineMs) throw new Error(`${url} did not answer`, { cause });
      await sleep(10);
    }
  }
};

/** Three etcd processes on loopback, numbered from 0. */
export class EtcdCluster implements EtcdServers {
  readonly urls: readonly string[];
  readonly #peers: readonly string[];
  readonly #directory: string;
  readonly #servers: { readonly child: ChildProcess; readonly exited: Promise<unknown> }[] = [];

  private constructor(ports: readonly number[], directory: string) {
    const urls = ports.map((port) => `http://127.0.0.1:${port}`);
    this.urls = urls.slice(0, 3);
    this.#peers = urls.slice(3);
    this.#directory = directory;
  }

  /** Calls `use` with a new cluster that accepts writes, and then deletes the cluster. */
  static async using<A>(durable: boolean, use: (etcd: EtcdCluster) => Promise<A>): Promise<A> {
    if (spawnSync('etcd', ['--version']).error)
      throw new Error('The comparison with etcd needs the package etcd-server');
    // etcd always writes a log. On tmpfs it is as close to an in-memory node as it gets.
    const within = durable ? process.cwd() : process.platform === 'linux' ? '/dev/shm' : tmpdir();
    const ports = await freePorts(6);
    releasePorts(ports);
    const etcd = new EtcdCluster(ports, mkdtempSync(join(within, 'etcd-')));
    try {
      for (const node of etcd.urls.keys()) etcd.start(node);
      for (const node of etcd.urls.keys()) await etcd.write(node);
      return await use(etcd);
    } finally {
      await Promise.all(etcd.urls.map((_, node) => etcd.kill(node)));
      rmSync(etcd.#directory, { recursive: true, force: true });
    }
  }

  get pids(): EtcdServers['pids'] {
    return this.#servers.map(({ child }) => child.pid);
  }

  start(node: number): void {
    const flags = [
      `--name=n${node}`,
      `--data-dir=${join(this.#directory, `n${node}`)}`,
      `--listen-peer-urls=${this.#peers[node]}`,
      `--initial-advertise-peer-urls=${this.#peers[node]}`,
      `--listen-client-urls=${this.urls[node]}`,
      `--advertise-client-urls=${this.urls[node]}`,
      `--initial-cluster=${this.#peers.map((peer, i) => `n${i}=${peer}`).join()}`,
    ];
    const child = spawn('etcd', flags, { stdio: 'ignore' });
    this.#servers[node] = { child, exited: once(child, 'exit') };
  }

  async kill(node: number): Promise<void> {
    this.#servers[node]?.child.kill('SIGKILL');
    await this.#servers[node]?.exited;
  }

  /** Resolves once a write through `node` has succeeded. */
  async write(node: number): Promise<void> {
    await post(`${this.urls[node]}/v3/kv/put`, { key: btoa('key'), value: btoa('value') });
  }

  async findLeader(): Promise<number> {
    for (const [node, url] of this.urls.entries()) {
      const status = (await post(`${url}/v3/maintenance/status`, {})) as {
        leader: string;
        header: Record<string, string>;
      };
      if (status.leader === status.header.member_id) return node;
    }
    throw new Error('etcd has no leader');
  }
}

/** Starts etcd, measures it, and stops it. */
export const measureEtcd = (run: EtcdRun & Pick<Run, 'durable'>): Promise<Measurement> =>
  EtcdCluster.using(run.durable, (etcd) => loadEtcd(etcd, run));
