/** Cuts nodes off from their peers, through the file that partition-hook.ts watches in each node. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { portOf } from '../../spec/endpoint.js';
import type { NodeProcess } from '../../tools/processes/node-process.js';
import type { Partition } from './partition-hook.js';

const portsOf = (nodes: readonly NodeProcess[]): readonly number[] => nodes.map(({ address }) => portOf(address));

export class Partitions {
  readonly #file: string;
  readonly #isolated = new Set<string>();

  constructor(directory: string) {
    this.#file = join(directory, 'partition.json');
  }

  /** The options of `node` that each node needs. */
  get execArgv(): readonly string[] {
    const query = new URLSearchParams({ file: this.#file });
    return ['--import', new URL(`./partition-hook.js?${query}`, import.meta.url).href];
  }

  /** The IDs of the nodes that are cut off. */
  get isolated(): ReadonlySet<string> {
    return this.#isolated;
  }

  set(nodes: readonly NodeProcess[], id: string, isIsolated: boolean): void {
    if (isIsolated) this.#isolated.add(id);
    else this.#isolated.delete(id);
    this.#write(nodes);
  }

  reconnectAll(): void {
    this.#isolated.clear();
    this.#write([]);
  }

  #write(nodes: readonly NodeProcess[]): void {
    const isolated = portsOf(nodes.filter(({ id }) => this.#isolated.has(id)));
    const partition: Partition = { members: portsOf(nodes), isolated };
    // The rename keeps a node from reading half of the file.
    writeFileSync(`${this.#file}.new`, JSON.stringify(partition));
    renameSync(`${this.#file}.new`, this.#file);
  }
}
