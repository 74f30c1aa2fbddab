/**
 * What `serve` does about host names: it logs their changes, checks a new cluster's, and resolves those of its flags.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { systemDisk } from '../../host/disk.js';
import { lookupPauseMs } from '../../network/names/named-host.js';
import type { NameEvent } from '../../network/names/options.js';
import { addressesOf } from '../../network/names/resolver.js';
import type { GatewayAddress } from '../../network/ports/address.js';
import { bindSocket } from '../../network/sockets.js';
import { hasIdentity } from '../../node/storage/identity.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { addressConflict } from '../../operations/config/conflicts.js';
import { UsageError } from '../../platform/outcome.js';
import { type ClusterNode, foundersOf } from '../../refinement/definition.js';
import { isHostName } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { Log } from '../../tools/status/events.js';

export const logNameEvents =
  (log: Log) =>
  ({ what, host, message }: NameEvent): void =>
    log(what === 'resolved' ? 'info' : 'warn', 'hostName', { message, what, host });

/**
 * Throws a `UsageError` if two nodes of a new cluster resolve to one address. In an existing cluster that may be an
 * outdated DNS record or a removed node, so the node starts, and warns if both are members.
 */
export const assertDistinctAddresses = async (
  config: ClusterConfig,
  node: ClusterNode,
  dataDir: string | undefined,
  joins: boolean,
): Promise<void> => {
  const hasChanged = foundersOf(config.nodes).length < config.nodes.length;
  if (joins || hasChanged || (dataDir !== undefined && hasIdentity(systemDisk, dataDir))) return;
  const conflict = await addressConflict(
    config,
    config.nodes.map(({ address }) => address),
  );
  if (conflict !== undefined) throw new UsageError(`The node "${node.id}" cannot start: ${conflict}.`);
};

/** The address of this machine to which `host` resolves. `Left`: why there is none. */
export const localAddressOf = async (host: string): Promise<E.Either<string, string>> => {
  const found = await addressesOf(host);
  if (E.isLeft(found)) return found;
  for (const address of found.right) {
    const probe = await bindSocket({ address, port: 0 }, undefined);
    if (E.isLeft(probe)) continue;
    await probe.right.socket.close();
    return E.right(address);
  }
  return E.left(`the host name ${host} resolves to ${found.right.join(', ')}, which is not an address of this machine`);
};

/**
 * The address of `flag` with a local IP address, IPv4 if possible, in place of a host name. Waits until there is one.
 */
export const listenAddress = async (
  { host, port }: GatewayAddress,
  flag: string,
  log: Log,
): Promise<GatewayAddress> => {
  if (!isHostName(host)) return { host, port };
  for (let reported = ''; ; await sleep(lookupPauseMs)) {
    const local = await localAddressOf(host);
    if (E.isRight(local)) return { host: local.right, port };
    const message = `${local.left}; this node needs it for ${flag}, and keeps retrying`;
    if (message !== reported) logNameEvents(log)({ what: 'unusable', host, message });
    reported = message;
  }
};
