/** A durable cluster of real processes whose nodes have roles. */

import { expect, onTestFinished } from 'vitest';
import { E, readClusterConfig, type System } from '../../src/index.js';
import { ProcessCluster, type ProcessClusterOptions } from '../../src/tools/processes/process-cluster.js';
import { type Bench, lastJson } from '../cli/command-line.js';

/** The value of a reply that must not be a failure. */
export const must = <A>(reply: E.Either<unknown, A>): A => {
  if (E.isLeft(reply)) throw new Error(JSON.stringify(reply.left));
  return reply.right;
};

/** Starts a node for each entry of `roles`. When the test ends, all stop, and none may have had a violation. */
export const startWithRoles = async (
  bench: Bench,
  system: System,
  roles: Readonly<Record<string, readonly string[]>>,
  parameters: ProcessClusterOptions['parameters'],
) => {
  const ids = Object.keys(roles);
  const cluster = await ProcessCluster.start({
    name: 'test',
    system: system.name,
    nodes: ids.length,
    ids,
    roles,
    parameters,
    check: 'inline',
    durable: true,
    traceDir: bench.folder,
  });
  onTestFinished(async () => {
    // A node's log includes the processes that were killed.
    const violations = cluster.nodes.flatMap((node) => node.log()).filter(({ event }) => event === 'violation');
    await cluster.stop();
    expect(violations).toEqual([]);
    for (const { exit, lastStats } of cluster.nodes) expect([exit?.code, lastStats?.violations]).toEqual([0, 0]);
  });
  /** Runs a command against the cluster, and returns its JSON with its exit code. */
  const run = async (...words: readonly string[]): Promise<Record<string, unknown>> => {
    const flags = ['--config', cluster.configFile, '--timeout', '120000', '--json'];
    const { code, stdout, stderr } = await bench.run(...words, ...flags);
    return { code, stderr, ...(stdout !== '' && lastJson(stdout)) };
  };
  return { cluster, config: must(readClusterConfig(cluster.configFile, system)), run };
};
