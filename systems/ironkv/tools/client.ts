/** IronKV's key-value and admin operations for `ironkeel client`. */

import { type ToolResult, withClient } from '../../../src/define/tools/answer.js';
import type { ToolContext } from '../../../src/define/tools/context.js';
import type { ClientOperations, OperationContext } from '../../../src/define/tools/operations.js';
import { administratorRefusal } from '../../../src/define/tools/refused-key.js';
import type { StoreClient, StoreTool } from '../../../src/define/tools/store.js';
import type { ClusterConfig } from '../../../src/operations/config/cluster-file.js';
import { exitCodes, UsageError } from '../../../src/platform/outcome.js';
import { type EndPoint, parseEndPoint } from '../../../src/spec/endpoint.js';
import { groupsOf, type NodeGroup } from '../../../src/spec/groups.js';
import { E } from '../../../src/spec/prelude.js';
import * as kv from '../client/client.js';
import { clientOptionsFor } from './client-options.js';

const storeOf = (client: kv.KvStoreClient, options: kv.RequestOptions): StoreClient => ({
  get: (key) => client.get(key, options),
  set: (key, value) => client.set(key, value, options),
  delete: (key) => client.delete(key, options),
  compareAndSet: (key, old, value) => client.compareAndSet(key, old, value, options),
  increment: (key) => client.increment(key, 1, options),
  close: () => client.close(),
});

const openClient = ({ config, socket }: ToolContext): Promise<E.Either<string, kv.KvStoreClient>> =>
  kv.KvStoreClient.open({ ...clientOptionsFor(config), ...socket });

/** IronKV as a store. */
export const store: StoreTool = {
  open: async (context, timeoutMs) =>
    E.map((client: kv.KvStoreClient) => storeOf(client, { timeoutMs }))(await openClient(context)),
  listKeys: (context, prefix, timeoutMs) =>
    withClient(openClient(context), (client) => client.keys(prefix, { timeoutMs })),
  exitCodes: { Failed: exitCodes.usage },
};

/** Opens an admin client. Throws a `UsageError` if no administrator address is available on this machine. */
export const openAdministrator = async (config: ClusterConfig): Promise<kv.Administrator> => {
  const administrator = await kv.Administrator.open(clientOptionsFor(config));
  if (E.isLeft(administrator)) throw new UsageError(`Cannot send admin commands: ${administrator.left}.`);
  return administrator.right;
};

const groupNamed = (groups: readonly NodeGroup<ClusterConfig['nodes'][number]>[], word: string): EndPoint => {
  const group = groups.find(({ name }) => name === word);
  if (group !== undefined) return group.address;
  const ofNode = groups.find(({ nodes }) => nodes.some(({ id, address }) => id === word || address === word));
  throw new UsageError(
    ofNode === undefined
      ? `There is no group "${word}": use one of ${groups.map(({ name }) => name).join(', ')}.`
      : `"${word}" is a node, but ranges belong to groups: use its group, ${ofNode.name}.`,
  );
};

/** Resolves a group by its name. Without groups, resolves a host by its configured ID or by any address. */
const hostNamed = ({ nodes }: ClusterConfig, word: string): EndPoint => {
  const groups = groupsOf(nodes);
  if (groups.length > 0) return groupNamed(groups, word);
  const node = nodes.find(({ id, address }) => id === word || address === word);
  if (node !== undefined) return node.address;
  const address = parseEndPoint(word);
  if (E.isRight(address)) return address.right;
  throw new UsageError(`There is no host "${word}": use one of ${nodes.map(({ id }) => id).join(', ')}.`);
};

const shardErrorName = (error: kv.ShardError): string => {
  if (error.tag === 'Refused') return error.reason;
  return error.tag === 'RecipientSilent' ? 'RECIPIENT_SILENT' : 'TIMEOUT';
};

/** The result if the nodes refuse the key. Scripts know it as a timeout, because the hosts ignore such a command. */
const keyFailure = async (config: ClusterConfig): Promise<ToolResult | undefined> => {
  const refusal = await administratorRefusal(config);
  if (refusal === undefined) return undefined;
  const message = `nothing was changed: ${refusal}`;
  return { exitCode: exitCodes.inconclusive, text: message, fields: { error: 'TIMEOUT', message } };
};

const shard = async ({
  config,
  args: [, high, host = ''],
  bytes,
  timeoutMs,
}: OperationContext): Promise<ToolResult> => {
  const recipient = hostNamed(config, host);
  const order = { lo: bytes(0), hi: high === '' ? null : bytes(1), recipient };
  const isRange = order.hi === null || Buffer.compare(order.lo, order.hi) < 0;
  const failure = isRange ? await keyFailure(config) : undefined;
  if (failure !== undefined) return failure;
  const administrator = await openAdministrator(config);
  const result = await administrator.shard(order, timeoutMs);
  await administrator.close();
  if (E.isRight(result)) return { text: 'done', fields: { orders: result.right.orders } };
  const { tag, message } = result.left;
  return {
    exitCode: tag === 'Refused' ? exitCodes.usage : exitCodes.inconclusive,
    text: message,
    fields: { error: shardErrorName(result.left), message },
  };
};

const takeBack = async ({ config, args: [host = ''] }: OperationContext): Promise<ToolResult> => {
  const recipient = hostNamed(config, host);
  const failure = await keyFailure(config);
  if (failure !== undefined) return failure;
  const administrator = await openAdministrator(config);
  const hosts = await administrator.takeBack(recipient);
  await administrator.close();
  if (hosts > 0) return { text: 'done', fields: { hosts } };
  const message = `nothing was taken back: either no host answered, ${host} is not in their cluster, or this address is not one of their administrators`;
  return { exitCode: exitCodes.inconclusive, text: message, fields: { error: 'TIMEOUT', message } };
};

/** The operations that move ranges. */
export const operations: ClientOperations = {
  shard: {
    args: ['LO', 'HI', 'HOST'],
    hint: 'which moves the keys from LO up to HI; an empty HI ("") means no upper bound',
    timeoutMs: 60_000,
    run: shard,
  },
  'take-back': {
    args: ['HOST'],
    hint: 'which returns the keys that are being moved to HOST, and that it has not acknowledged, to their senders',
    run: takeBack,
  },
};
