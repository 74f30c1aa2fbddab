/** A durable cluster of real processes whose nodes have roles. */
import { join } from 'node:path';
import { expect } from 'vitest';
import { type ClusterConfig, E, readClusterConfig, type System } from '../../src/index.js';
import { type Bench, lastJson, logLines, type Running } from '../cli/command-line.js';

/** The value of a reply that must not be a failure. */
export const must = <A>(reply: E.Either<unknown, A>): A => {
  if (E.isLeft(reply)) throw new Error(JSON.stringify(reply.left));
  return reply.right;
};

export class RoleCluster {
  readonly file: string;
  readonly config: ClusterConfig;
  readonly nodes = new Map<string, Running>();
  readonly #bench: Bench;

  private constructor(bench: Bench, file: string, system: System) {
    this.#bench = bench;
    this.file = file;
    this.config = must(readClusterConfig(file, system));
  }

  /** `roles` has the role or the list of roles of each node, in YAML. */
  static async start(
    bench: Bench,
    system: System,
    roles: Readonly<Record<string, string>>,
    parameters: string,
  ): Promise<RoleCluster> {
    const ports = await bench.ports(Object.keys(roles).length);
    const nodes = Object.entries(roles).map(
      ([id, role], i) => `  - { id: ${id}, address: "127.0.0.1:${ports[i]}", role: ${role} }\n`,
    );
    const text = `cluster: test\nsystem: ${system.name}\nparameters: { ${parameters} }\nnodes:\n${nodes.join('')}`;
    const cluster = new RoleCluster(bench, bench.file('cluster.yaml', text), system);
    await Promise.all(Object.keys(roles).map((id) => cluster.serve(id)));
    return cluster;
  }

  async serve(id: string): Promise<void> {
    const { folder } = this.#bench;
    const node = this.#bench.start(
      'serve',
      '--config',
      this.file,
      '--node',
      id,
      '--data-dir',
      join(folder, id),
      '--trace-dir',
      folder,
    );
    this.nodes.set(id, node);
    await node.printed('"event":"ready"');
  }

  /** Kills a node, which must not have had a violation. */
  async kill(id: string): Promise<void> {
    const node = this.nodes.get(id) as Running;
    node.child.kill('SIGKILL');
    await node.ended;
    expect(logLines(node.stderr).filter(({ event }) => event === 'violation')).toEqual([]);
  }

  /** Runs a command against the cluster, and returns its JSON with its exit code. */
  async run(...words: readonly string[]): Promise<Record<string, unknown>> {
    const { code, stdout, stderr } = await this.#bench.run(
      ...words,
      '--config',
      this.file,
      '--timeout',
      '120000',
      '--json',
    );
    return { code, stderr, ...(stdout !== '' && lastJson(stdout)) };
  }

  /** Stops all nodes, whose judges must have passed every step. */
  async stop(): Promise<void> {
    for (const { child } of this.nodes.values()) child.kill('SIGTERM');
    for (const node of this.nodes.values()) {
      await node.ended;
      expect(logLines(node.stderr).at(-1)).toMatchObject({ event: 'stopped', violations: 0 });
    }
  }
}
