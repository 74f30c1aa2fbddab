/** The two systems of the dashboard demo, with their loads and their own buttons. */
import * as kv from '../../../systems/ironkv/client/client.js';
import * as rsm from '../../replication/client/client.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { ProcessCluster } from '../../tools/processes/process-cluster.js';
import type { ClusterView } from '../../tools/status/cluster-view.js';
import type { ActionResult } from '../dashboard/model.js';
import { demoPlant, longKey } from './bug.js';
import type { Exhibit } from './running-exhibit.js';

const loadTimeoutMs = 2_000;
const actionTimeoutMs = 60_000;

const opened = <A>(result: E.Either<string, A>): A => {
  if (E.isLeft(result)) throw new Error(result.left);
  return result.right;
};

const openRsm = async ({ name, replicas }: ProcessCluster): Promise<rsm.RsmClient> =>
  opened(await rsm.RsmClient.open({ cluster: name, replicas }));

const triggerBug = async (cluster: ProcessCluster): Promise<ActionResult> => {
  const client = await openRsm(cluster);
  const reply = await new rsm.KvClient(client).incr(Buffer.from(longKey), { timeoutMs: actionTimeoutMs });
  await client.close();
  if (E.isLeft(reply)) return { ok: false, text: `The request that triggers the bug failed: ${reply.left.message}.` };
  return {
    ok: true,
    text: `A client sent an increment that the host code executes twice. The reply was ${reply.right}.`,
  };
};

/** IronRSM, with a bug in the host code of every replica that only a long request triggers. */
export const replicas: Exhibit = {
  options: { system: 'ironrsm', name: 'demo', application: 'kv', plant: demoPlant },
  openClient: async (cluster) => {
    const client = await openRsm(cluster);
    const store = new rsm.KvClient(client);
    return {
      request: async (n) => E.isRight(await store.incr(Buffer.from(`count-${n % 64}`), { timeoutMs: loadTimeoutMs })),
      close: () => client.close(),
    };
  },
  actions: (cluster, { nodes }) => {
    const isEnabled = nodes.some(({ state, understudy }) => state === 'up' && understudy === undefined);
    const hint = isEnabled
      ? 'Make the host code of every replica execute one request twice'
      : 'No replica runs its host code now. Restart one first';
    return [{ action: 'bug', label: 'Inject a host bug', isEnabled, hint, run: () => triggerBug(cluster) }];
  },
};

const slices = 6;
const keysPerSlice = 100;

const keyOf = (n: number): string => `key-${String(n).padStart(3, '0')}`;

const kvOptions = ({ name, replicas: hosts }: ProcessCluster): kv.ClientOptions => ({ cluster: name, hosts });

/** The last slice of the reachable host that owns the most, other than `recipient`. */
const sliceFor = (recipient: string, { shards }: ClusterView): number | undefined => {
  const owners = Array.from({ length: slices }, (_, slice) => {
    const key = keyOf(slice * keysPerSlice);
    return shards?.ranges.find(({ lo, hi }) => lo <= key && (hi === null || key < hi))?.owner ?? recipient;
  });
  const share = (owner: string): number => owners.filter((other) => other === owner).length;
  const [donor] = owners.filter((owner) => owner !== recipient).sort((a, b) => share(b) - share(a));
  return donor === undefined ? undefined : owners.lastIndexOf(donor);
};

const moveSlice = async (
  cluster: ProcessCluster,
  slice: number,
  id: string,
  recipient: EndPoint,
): Promise<ActionResult> => {
  const administrator = await kv.Administrator.open({ ...kvOptions(cluster), administrators: cluster.administrators });
  if (E.isLeft(administrator)) return { ok: false, text: 'Another move is still running.' };
  const first = slice * keysPerSlice;
  const lo = Buffer.from(slice === 0 ? '' : keyOf(first));
  const hi = slice === slices - 1 ? null : Buffer.from(keyOf(first + keysPerSlice));
  const moved = await administrator.right.shard({ lo, hi, recipient }, actionTimeoutMs);
  await administrator.right.close();
  if (E.isLeft(moved)) return { ok: false, text: `The move failed: ${moved.left.message}.` };
  return { ok: true, text: `Moved ${keyOf(first)} to ${keyOf(first + keysPerSlice - 1)} to ${id}.` };
};

/** IronKV, whose first host starts with every key. */
export const shardedHosts: Exhibit = {
  options: { system: 'ironkv', name: 'demo-kv', administrators: 1 },
  openClient: async (cluster) => {
    const client = opened(await kv.KvStoreClient.open(kvOptions(cluster)));
    // The stride is coprime to the number of keys, so that every range has load at all times.
    const keyAt = (n: number): Uint8Array => Buffer.from(keyOf((n * 101) % (slices * keysPerSlice)));
    return {
      request: async (n) => E.isRight(await client.increment(keyAt(n), 1, { timeoutMs: loadTimeoutMs })),
      close: () => client.close(),
    };
  },
  actions: (cluster, view) =>
    cluster.nodes.map(({ id, address, gone }) => {
      const slice = sliceFor(id, view);
      return {
        action: 'move',
        label: 'Move a shard here',
        node: id,
        isEnabled: slice !== undefined && !gone,
        hint: `Move ${keysPerSlice} keys from the host that owns the most`,
        run: () => moveSlice(cluster, slice as number, id, address),
      };
    }),
};
