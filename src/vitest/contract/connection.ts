/** A program that stays connected while the cluster's members are replaced. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { parse, stringify } from 'yaml';
import { connect } from '../../cluster/connect/connect.js';
import type { Connection } from '../../cluster/connect/connection.js';
import { watch } from '../../cluster/connect/watch.js';
import { serviceNamed } from '../../cluster/registry/subject.js';
import { wordsOf } from '../../define/clients/ask-words.js';
import { definitionOf } from '../../services/definition.js';
import { exampleLines } from '../../services/workload.js';
import { E } from '../../spec/prelude.js';
import type { NodeProcess } from '../../tools/processes/node-process.js';
import { type ContractCluster, eventually, patienceMs } from './cluster.js';

const key = 'contract:connection';

const useStore = async (connection: Connection): Promise<void> => {
  await connection.call('set', key, '1');
  expect(await connection.call('incr', key)).toBe(2);
  expect(await connection.call('cas', key, '2', '3')).toBe(true);
  expect(await connection.call('get', key)).toBe('3');
  if ('keys' in connection.operations) expect(await connection.call('keys', key)).toEqual([key]);
  expect(await connection.call('del', key)).toBe(true);
};

/** A service may refuse an example, which is still a reply. */
const allowingRefusal = (error: unknown): void => expect(error).toMatchObject({ tag: 'Refused' });

/** Calls and watches the service's reads. A write could break the expectations of the workload. */
const useService = async (connection: Connection, application: string | undefined): Promise<void> => {
  const api = await serviceNamed(application);
  if (api === undefined) return;
  const service = definitionOf(api);
  for (const line of exampleLines(service)) {
    const { tag, ...args } = service.language.parse(line);
    const declared = service.requests.get(tag);
    if (!declared?.isRead) continue;
    await connection.call(tag, ...wordsOf(line).slice(1)).catch(allowingRefusal);
    if (declared.isTimed) continue;
    const values = watch(connection, tag, args, { signal: AbortSignal.timeout(patienceMs) });
    await values.next().then(({ done }) => expect(done, `a watch of ${tag} timed out`).toBe(false), allowingRefusal);
    await values.return?.();
  }
};

/** A library connection. Call `close` in the end. */
export class RunningConnection {
  readonly #cluster: ContractCluster;
  readonly #connection: Connection;
  #timeoutMs = patienceMs;

  private constructor(cluster: ContractCluster, connection: Connection) {
    this.#cluster = cluster;
    this.#connection = connection;
  }

  /** Connects with a configuration that lists only the initial nodes, if the system's client can discover others. */
  static async open(cluster: ContractCluster): Promise<RunningConnection> {
    const { configFile } = cluster.processes;
    const written: { readonly nodes: readonly { readonly joined?: boolean }[] } = parse(
      readFileSync(configFile, 'utf8'),
    );
    const discovers = (await cluster.subject.system.tools?.())?.store !== undefined;
    const file = `${configFile}.client.yaml`;
    writeFileSync(file, stringify({ ...written, nodes: written.nodes.filter(({ joined }) => !(discovers && joined)) }));
    return new RunningConnection(cluster, await connect(file, { timeoutMs: patienceMs }));
  }

  /** Uses each function, both on the clients that are already open and on new ones, which another timeout needs. */
  async expectServed(): Promise<void> {
    const { store, application } = this.#cluster.subject;
    for (const connection of [this.#connection, this.#connection.with({ timeoutMs: ++this.#timeoutMs })]) {
      if (store !== undefined) await useStore(connection);
      await useService(connection, application);
    }
  }

  /** Waits until the connection's `status` has a reply from `node`. */
  async expectStatusOf({ id, address }: NodeProcess): Promise<void> {
    await eventually(`a running connection has discovered node ${id}`, async () => {
      const status = await this.#connection.with({ timeoutMs: 250 }).tryCall<Record<string, unknown>>('status');
      return E.isRight(status) && Boolean(status.right[id] ?? status.right[address]);
    });
  }

  close(): Promise<void> {
    return this.#connection.close();
  }
}
