/** A durable key-value cluster of real processes, with the commands that an operator would use on it. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { reserveFileName } from '../../src/node/storage/init-mark.js';
import type { Bench, Ended, RunOptions } from '../cli/command-line.js';
import { DurableClusters } from './durable-clusters.js';
import { patiently, StoreNode } from './store-node.js';

/** `groups` is IronKV with replicated shards. */
export type Store = 'ironrsm' | 'raft' | 'ironkv' | 'groups';

export class OperatedCluster {
  readonly #bench: Bench;
  readonly #name: string;
  readonly #store: Store;
  readonly #paths: DurableClusters;
  readonly #nodes: object[] = [];
  #settings: { readonly keys?: object } = {};

  constructor(bench: Bench, name: string, store: Store) {
    this.#bench = bench;
    this.#name = name;
    this.#store = store;
    this.#paths = new DurableClusters(bench);
    this.set({
      cluster: name,
      ...(store === 'ironrsm' || store === 'raft' ? { system: store, application: 'kv' } : { system: 'ironkv' }),
    });
  }

  /** Changes the configuration file. */
  set(settings: object): void {
    this.#settings = { ...this.#settings, ...settings };
    this.#bench.file(`${this.#name}.yaml`, JSON.stringify({ ...this.#settings, nodes: this.#nodes }));
  }

  /** Call it before `list`. */
  async useKeys(): Promise<void> {
    this.set({ keys: { clients: 'any', administrators: { ops: await this.#newKey('ops') } } });
  }

  async replaceAdministrator(): Promise<void> {
    this.set({ administrators: [await this.#newAddress()] });
  }

  /** Appends the nodes `ids`, each a letter, to the configuration. */
  async list(ids: string, fields: { readonly joined?: true; readonly group?: string } = {}): Promise<this> {
    if (this.#nodes.length === 0) await this.replaceAdministrator();
    for (const id of ids) {
      const key = this.#settings.keys && (await this.#newKey(id));
      this.#nodes.push({
        id,
        address: await this.#newAddress(),
        key,
        ...(this.#store === 'groups' && { group: 'g1' }),
        ...fields,
      });
    }
    this.set({});
    return this;
  }

  start(id: string, flags: readonly string[] = [], options: RunOptions = {}): StoreNode {
    return new StoreNode(this.#bench, this.#name, id, flags, options);
  }

  /** Starts a node, and waits only for `/readyz`. */
  async ready(id: string, flags: readonly string[] = [], options: RunOptions = {}): Promise<StoreNode> {
    const node = this.start(id, flags, options);
    await node.process.printed('"event":"metrics"');
    const port = /"event":"metrics","port":(\d+)/.exec(node.process.stderr)?.[1];
    const answer = (): Promise<string> =>
      fetch(`http://127.0.0.1:${port}/readyz`).then(
        (response) => response.text(),
        () => node.process.stderr,
      );
    await expect.poll(answer, patiently).toBe('ready\n');
    return node;
  }

  /** Lists and starts a new node, and makes it a member. With `group`, it founds that new group. */
  async add(id: string, group?: string, flag = '--join'): Promise<StoreNode> {
    await this.list(id, { joined: true, ...(group !== undefined && { group }) });
    const node = this.start(id, [flag]);
    await node.process.printed(this.#settings.keys ? '"event":"waiting"' : '"event":"returning"');
    const words = group === undefined ? ['member', 'add', id] : ['group', 'add', group];
    // On a busy machine, the node may miss the command's check that it runs.
    let added = await this.run(...words, '--timeout', '60000');
    for (let tries = 0; tries < 20 && added.code === 2 && added.stderr.includes('not answer'); tries++)
      added = await this.run(...words, '--timeout', '60000');
    expect(added.code, added.stderr + node.process.stderr).toBe(0);
    return node.serving();
  }

  run(...words: readonly string[]): Promise<Ended> {
    const key = this.#settings.keys ? ['--key', join(this.#bench.folder, 'ops.key')] : [];
    return this.#bench.run(...words, '--config', this.#paths.configOf(this.#name), ...key);
  }

  /** Restores a node, by default with this build. */
  async restore(id: string, backup: string, flags: readonly string[] = [], build?: RunOptions): Promise<void> {
    const place = ['--config', this.#paths.configOf(this.#name), '--node', id, '--data-dir', this.pathOf(id)];
    const words = ['snapshot', 'restore', ...place, ...flags, backup];
    const { code, stderr } = await (build ? this.#bench.startWith(build, words).ended : this.#bench.run(...words));
    expect(code, stderr).toBe(0);
  }

  /** A node's data directory, or a file in it. */
  pathOf(id: string, file = ''): string {
    return join(this.#paths.folderOf(this.#name, id), file);
  }

  filesOf(id: string): Readonly<Record<string, string>> {
    return Object.fromEntries(
      readdirSync(this.pathOf(id))
        .filter((file) => file !== reserveFileName)
        .map((file) => [file, readFileSync(this.pathOf(id, file), 'latin1')]),
    );
  }

  wipe(id: string): void {
    rmSync(this.pathOf(id), { recursive: true });
  }

  async #newAddress(): Promise<string> {
    return `127.0.0.1:${(await this.#bench.ports(1))[0]}`;
  }

  async #newKey(name: string): Promise<string | undefined> {
    const { stdout } = await this.#bench.run('keys', 'new', join(this.#bench.folder, `${name}.key`));
    return /key: "?([^\s"]+)/.exec(stdout)?.[1];
  }
}

/** Expects that the node exits with 2, and says `why`. */
export const expectRefused = async ({ process }: StoreNode, why: string): Promise<void> => {
  expect(await process.ended).toMatchObject({ code: 2, stderr: expect.stringContaining(why) });
};
