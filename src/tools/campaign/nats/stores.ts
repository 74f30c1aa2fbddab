/** The streams and buckets of the queue, with the replicas and the size that the server allows. */
import {
  DiscardPolicy,
  type JetStreamClient,
  type JetStreamManager,
  jetstreamManager,
  RetentionPolicy,
} from '@nats-io/jetstream';
import { type KV, Kvm } from '@nats-io/kv';
import { type ObjectStore, Objm } from '@nats-io/obj';
import type { ServerSettings } from '../server-settings.js';
import type { Connection } from './connection.js';
import { isStreamGone, lacksResources, needsMaxBytes } from './errors.js';

/** The open stores. */
export interface Stores {
  readonly manager: JetStreamManager;
  readonly client: JetStreamClient;
  readonly campaigns: KV;
  readonly results: KV;
  readonly objects: ObjectStore;
}

/** The work queue of all campaigns. */
export const jobStream = 'ironkeel-jobs';
/** Holds each campaign's record. */
export const campaignBucket = 'ironkeel-campaigns';
/** Holds each job's result. */
export const resultBucket = 'ironkeel-results';
/** Holds counterexamples and large results. */
export const objectBucket = 'ironkeel-objects';

/** The subject of one campaign's jobs. */
export const jobSubject = (id: string): string => `ironkeel.jobs.${id}`;

const streams = [`KV_${resultBucket}`, `OBJ_${objectBucket}`, jobStream, `KV_${campaignBucket}`];

const MiB = 2 ** 20;
const unlimited = -1;

/** The size of each stream if the account requires one, and has the room. */
const requiredBytes = 256 * MiB;

/** Creates only what is missing, so an operator may create the streams beforehand. */
const create = async (manager: JetStreamManager, replicas: number, max_bytes: number): Promise<Stores> => {
  const client = manager.jetstream();
  await manager.streams.info(jobStream).catch((error: unknown) => {
    if (!isStreamGone(error)) throw error;
    return manager.streams.add({
      name: jobStream,
      subjects: [jobSubject('*')],
      retention: RetentionPolicy.Workqueue,
      // By default a full stream drops its oldest jobs without an error.
      discard: DiscardPolicy.New,
      num_replicas: replicas,
      max_bytes,
    });
  });
  // A direct get may be answered by a replica that is behind.
  const bucket = (name: string): Promise<KV> =>
    new Kvm(client).create(name, { allow_direct: false, replicas, max_bytes });
  const [campaigns, results] = [await bucket(campaignBucket), await bucket(resultBucket)];
  const objects = await new Objm(client).create(objectBucket, { replicas, max_bytes });
  return { manager, client, campaigns, results, objects };
};

/** Never shrinks a stream, because the server would delete its oldest results. */
const grow = async (manager: JetStreamManager, max_bytes: number): Promise<void> => {
  for (const name of streams) {
    const { config } = await manager.streams.info(name);
    if (config.max_bytes > 0 && config.max_bytes < max_bytes) await manager.streams.update(name, { max_bytes });
  }
};

/** Clients cannot read all limits on storage, so the streams start small and grow together until the server refuses. */
const createWithinLimits = async (manager: JetStreamManager, replicas: number): Promise<Stores> => {
  const stores = await create(manager, replicas, MiB);
  try {
    for (let bytes = 4 * MiB; bytes <= requiredBytes; bytes *= 4) await grow(manager, bytes);
  } catch (error) {
    if (!lacksResources(error)) throw error;
  }
  return stores;
};

/** Opens the stores. Existing streams change only if the settings ask for it. */
export const openStores = async (
  connection: Connection,
  { streamReplicas, streamMib }: ServerSettings,
): Promise<Stores> => {
  // A cluster loses the requests to a server that has died, so they are repeated sooner.
  const manager = await jetstreamManager(connection.nats, { timeout: connection.isClustered ? 5000 : 20_000 });
  const createWith = (replicas: number): Promise<Stores> =>
    create(manager, replicas, streamMib === undefined ? unlimited : streamMib * MiB).catch((error: unknown) =>
      needsMaxBytes(error) ? createWithinLimits(manager, replicas) : Promise.reject(error),
    );
  const stores = await createWith(streamReplicas ?? (connection.isClustered ? 3 : 1)).catch((error: unknown) =>
    streamReplicas === undefined && lacksResources(error) ? createWith(1) : Promise.reject(error),
  );
  if (streamMib !== undefined) await grow(manager, streamMib * MiB);
  if (streamReplicas !== undefined)
    for (const name of streams)
      if ((await manager.streams.info(name)).config.num_replicas !== streamReplicas)
        await manager.streams.update(name, { num_replicas: streamReplicas });
  return stores;
};

/** The number of streams that lose their quorum with one server. */
export const unreplicatedStreams = async (manager: JetStreamManager): Promise<number> => {
  const infos = await Promise.all(streams.map((name) => manager.streams.info(name)));
  return infos.filter(({ config }) => config.num_replicas < 3).length;
};
