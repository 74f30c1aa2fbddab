/** The base of the workloads for the key-value application. */
import type { ProcessCluster } from '../../tools/processes/process-cluster.js';
import { opened, RecordedLoad } from '../../tools/recorded-load.js';
import { serviceTimeoutMs } from '../../tools/service.js';
import { KvClient, RsmClient } from '../client/client.js';

/** A recorded load on a cluster of any engine. */
export class ReplicatedKvLoad extends RecordedLoad {
  readonly #cluster: Pick<ProcessCluster, 'name' | 'replicas'>;

  constructor(cluster: Pick<ProcessCluster, 'name' | 'replicas'>) {
    super();
    this.#cluster = cluster;
  }

  /** The number under each key of the ledger. Throws if the service does not answer within `timeoutMs`. */
  async readBack(timeoutMs = serviceTimeoutMs): Promise<ReadonlyMap<string, number>> {
    const client = await this.#open();
    const store = new KvClient(client);
    return this.readNumbers({ get: (key) => store.get(key, { timeoutMs }), close: () => client.close() });
  }

  /** Calls `use` with a client that has its own socket and session, and closes the client. */
  protected async withStore<A>(use: (store: KvClient) => Promise<A>): Promise<A> {
    const client = await this.#open();
    return use(new KvClient(client)).finally(() => client.close());
  }

  #open(): Promise<RsmClient> {
    return opened(RsmClient.open({ cluster: this.#cluster.name, replicas: this.#cluster.replicas }));
  }
}
