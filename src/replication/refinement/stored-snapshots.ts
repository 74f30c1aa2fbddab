/**
 * The stored form of the snapshots that a replica is sending. A checkpoint holds them if transfers run without a break.
 * Inside a map, each would be loaded unpacked and once per receiver, and a node with a full store could not restart.
 */
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { isPlainObject } from '../../protocol/values/kind.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { ServiceReplica, Transfer } from '../protocol/state.js';
import { versionOf } from '../shared/requests.js';
import { sharedSnapshotVersion } from '../shared/streaming.js';

/** Smaller stores stay in the map, which is easier to read in a trace. */
const storeBytesMin = 2 ** 20;

type Snapshots = Record<string, { readonly receivers: EndPoint[]; readonly app: unknown }>;

/** `outboundApps` may have a field for each log position instead. */
export type StoredTransfer = Omit<Transfer, 'outboundApps'> & {
  readonly outboundApps: Transfer['outboundApps'] | Snapshots;
};

/** Returns the replica's own `transfer` unless it is sending a large built-in store. */
export const storedTransfer = ({ constants, executor, transfer }: ServiceReplica): StoredTransfer => {
  if (transfer.outboundApps.size === 0 || versionOf(executor.machine.membership) < sharedSnapshotVersion)
    return transfer;
  const { quota } = constants.configuration.app;
  const isLarge = (app: unknown): boolean => (quota?.of(app)?.usedBytes ?? 0) >= storeBytesMin;
  if (quota?.isShared !== true || ![...transfer.outboundApps.values()].some(isLarge)) return transfer;
  const snapshots: Snapshots = {};
  for (const [receiver, { opn }] of transfer.outbound) {
    if (!transfer.outboundApps.has(receiver)) continue;
    snapshots[opn] ??= { receivers: [], app: transfer.outboundApps.get(receiver) };
    snapshots[opn].receivers.push(receiver);
  }
  return { ...transfer, outboundApps: snapshots };
};

/** The inverse of `storedTransfer`. */
export const restoredTransfer = (stored: StoredTransfer): Transfer => {
  if (!isPlainObject(stored.outboundApps ?? [])) return stored as Transfer;
  const entries = Object.values(stored.outboundApps as Snapshots).flatMap(({ receivers, app }) =>
    receivers.map((receiver) => [receiver, app] as const),
  );
  return { ...stored, outboundApps: PersistentMap.of(entries) };
};
