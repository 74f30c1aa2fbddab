/** A cluster of real processes under the contract, and the data that it must not lose. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import type { NodeProcess } from '../../tools/processes/node-process.js';
import { ProcessCluster, type ProcessClusterOptions } from '../../tools/processes/process-cluster.js';
import { type CommandResult, command } from './command.js';
import { redis } from './redis.js';
import type { Subject } from './subject.js';

/** How long a command or a condition may take. It only ends a test that hangs. */
export const patienceMs = 60_000;

/** Waits until `holds` is true. Throws after `patienceMs`. */
export const eventually = async (what: string, holds: () => boolean | Promise<boolean>): Promise<void> => {
  const deadlineMs = performance.now() + patienceMs;
  while (!(await holds())) {
    if (performance.now() > deadlineMs) throw new Error(`timed out waiting until ${what}`);
    await sleep(50);
  }
};

/** The memory quota of a store. */
export const quotaBytes = 256 * 1024;

const ttlMs = 3_600_000;
/** Covers the rounding of clocks to milliseconds, and the difference of their rates. */
const ttlToleranceMs = 500;

/** What the workload has stored so far. */
interface Progress {
  rounds: number;
  ttlSetAtMs?: number;
}

const settingsOf = (subject: Subject, name: string, directory: string): ProcessClusterOptions => {
  const { system, configured, application, parameters, nodes = 3 } = subject;
  return {
    name,
    system: configured,
    application,
    parameters,
    nodes,
    // A spare node replaces each member, and one more forms a new group.
    joined: subject.has('membership') ? nodes + (system.groups ? 1 : 0) : 0,
    groups: system.groups ? [...Array.from({ length: 2 * nodes }, () => 'g1'), 'g2'] : undefined,
    administrators: system.administrators ? 1 : 0,
    check: 'inline',
    durable: true,
    memoryBytesMax: subject.has('quota') ? quotaBytes : undefined,
    resp: subject.has('gateway'),
    // The default of real networks. That of loopback is so large that few messages are split.
    datagramBytesMax: 1200,
    traceDir: directory,
  };
};

/** A running cluster. Call `stop` in the end. */
export class ContractCluster {
  readonly subject: Subject;
  readonly processes: ProcessCluster;
  /** A temporary directory, which `stop` removes. */
  readonly directory: string;
  readonly #progress: Progress;

  private constructor(subject: Subject, processes: ProcessCluster, directory: string, progress: Progress) {
    this.subject = subject;
    this.processes = processes;
    this.directory = directory;
    this.#progress = progress;
  }

  /** Bootstraps a cluster whose nodes write journals. */
  static async start(subject: Subject): Promise<ContractCluster> {
    const directory = mkdtempSync(join(tmpdir(), 'ironkeel-contract-'));
    const journal = join(directory, 'journals');
    const processes = await ProcessCluster.start({ ...settingsOf(subject, 'contract', directory), journal });
    return new ContractCluster(subject, processes, directory, { rounds: 0 });
  }

  /** Starts a second cluster from snapshots of this one. Its workload continues from the current round. */
  async restore(snapshots: readonly string[]): Promise<ContractCluster> {
    const directory = mkdtempSync(join(this.directory, 'restored-'));
    const processes = await ProcessCluster.start({
      ...settingsOf(this.subject, 'restored', directory),
      prepare: ({ configFile, id, dataDir = '' }) =>
        command('snapshot', 'restore', '--config', configFile, '--node', id, '--data-dir', dataDir, ...snapshots),
    });
    return new ContractCluster(this.subject, processes, directory, { ...this.#progress });
  }

  /** The nodes that run, oldest first. */
  get running(): readonly NodeProcess[] {
    return this.processes.nodes.filter(({ gone }) => !gone);
  }

  /** The running node at `index`, which counts from the end if it is negative. */
  node(index: number): NodeProcess {
    const node = this.running.at(index);
    if (node === undefined) throw new Error(`only ${this.running.length} nodes are running`);
    return node;
  }

  /** Runs a command against this cluster. */
  run(...words: readonly string[]): Promise<CommandResult> {
    return command(...words, '--config', this.processes.configFile, '--timeout', String(patienceMs));
  }

  /** Asserts that the cluster has all that it acknowledged, takes new requests, and has refused no host step. */
  async expectIntact(): Promise<void> {
    await this.subject.workload({
      round: this.#progress.rounds,
      client: async (...words) => (await this.run('client', ...words)).value,
      status: async () => (await command('status', '--config', this.processes.configFile)).rows as CommandResult[],
    });
    this.#progress.rounds++;
    if (this.subject.has('ttls')) await this.#expectTtl();
    for (const node of this.processes.nodes) {
      const violations = node.log().filter(({ event }) => event === 'violation' || event === 'understudy');
      expect(violations, `violations on node ${node.id}`).toEqual([]);
    }
  }

  async #expectTtl(): Promise<void> {
    const node = this.node(-1);
    if (this.#progress.ttlSetAtMs === undefined) {
      this.#progress.ttlSetAtMs = performance.now();
      expect(await redis(node, `SET lease held PX ${ttlMs}`)).toBe('+OK');
    }
    const reply = await redis(node, 'PTTL lease');
    const elapsedMs = performance.now() - this.#progress.ttlSetAtMs;
    expect(Number(reply.slice(1)), `remaining TTL ${reply}`).toBeGreaterThan(ttlMs - elapsedMs - ttlToleranceMs);
    expect(Number(reply.slice(1)), `remaining TTL ${reply}`).toBeLessThanOrEqual(ttlMs);
  }

  /** Kills the nodes that still run, and removes all files. */
  async stop(): Promise<void> {
    await this.processes.stop(0);
    rmSync(this.directory, { recursive: true, force: true });
  }
}
