/** Clusters of durable nodes as processes, each with a name and a file of its own. */
import { expect } from 'vitest';
import type { Bench, Ended, Running } from '../cli/command-line.js';

export const counter = 'system: ironrsm\napplication: counter\n';
export const ironkv = 'system: ironkv\n';

export class DurableClusters {
  readonly #bench: Bench;

  constructor(bench: Bench) {
    this.#bench = bench;
  }

  /** The path of a cluster's file. */
  configOf(cluster: string): string {
    return `${this.#bench.folder}/${cluster}.yaml`;
  }

  folderOf(cluster: string, id: string): string {
    return `${this.#bench.folder}/${cluster}-${id}`;
  }

  /** Writes the file of a cluster with the nodes a, b, c…; `text` is what else stands in it. */
  async add(cluster: string, count: number, text: string): Promise<void> {
    const [administrator, ...ports] = await this.#bench.ports(count + 1);
    const nodes = ports.map((port, i) => `  - { id: ${'abc'[i]}, address: "127.0.0.1:${port}" }\n`).join('');
    const others = text.includes('ironkv') ? `administrators: ["127.0.0.1:${administrator}"]\n` : '';
    this.#bench.file(`${cluster}.yaml`, `cluster: ${cluster}\n${text}${others}nodes:\n${nodes}`);
  }

  start(cluster: string, id: string, ...flags: string[]): Running {
    const place = ['--data-dir', this.folderOf(cluster, id), '--trace-dir', this.#bench.folder];
    return this.#bench.start('serve', '--config', this.configOf(cluster), '--node', id, ...place, ...flags);
  }

  /** Starts the nodes `ids`, each a letter, and waits until they take part. */
  async serve(cluster: string, ids: string, ...flags: string[]): Promise<readonly Running[]> {
    const nodes = [...ids].map((id) => this.start(cluster, id, ...flags));
    await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
    return nodes;
  }

  /** The snapshots of the nodes `ids`, saved by processes of their own, all at once. */
  async save(cluster: string, ids: string): Promise<readonly string[]> {
    const saved = [...ids].map((id) => {
      const file = `${this.folderOf(cluster, id)}.snapshot`;
      return {
        file,
        ended: this.#bench.start('snapshot', 'save', '--data-dir', this.folderOf(cluster, id), file).ended,
      };
    });
    for (const { ended } of saved) expect(await ended).toMatchObject({ code: 0, stderr: '' });
    return saved.map(({ file }) => file);
  }

  /** Makes the folder of a node. */
  restore(cluster: string, id: string, files: readonly string[]): Promise<Ended> {
    const flags = ['--config', this.configOf(cluster), '--node', id, '--data-dir', this.folderOf(cluster, id)];
    return this.#bench.run('snapshot', 'restore', ...flags, ...files);
  }

  /** Makes the folders of the nodes `ids`. */
  async restoreAll(cluster: string, ids: string, files: readonly string[]): Promise<void> {
    for (const id of ids) expect(await this.restore(cluster, id, files)).toMatchObject({ code: 0, stderr: '' });
  }
}

/** Sends each a signal; their exit codes. */
export const end = async (nodes: readonly Running[], signal: NodeJS.Signals): Promise<readonly (number | null)[]> => {
  for (const { child } of nodes) child.kill(signal);
  return Promise.all(nodes.map(async ({ ended }) => (await ended).code));
};
