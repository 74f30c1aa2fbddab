import { type EndPoint, endPoint } from './endpoint.js';

/**
 * Reserved addresses for administrators that are added after bootstrap. A protocol's list of administrators is
 * constant, so the transport presents each added one under such an alias (docs/adr/0016-keys.md). No datagram is sent
 * to an alias, and messages that claim to come from one are dropped. This list must never change, because the members
 * of a group must agree on it.
 */
export const administratorAliases: readonly EndPoint[] = Array.from({ length: 16 }, (_, i) =>
  endPoint(`127.255.255.254:${i + 1}`),
);

const aliases: ReadonlySet<string> = new Set(administratorAliases);

/** Whether `address` is one of `administratorAliases`. */
export const isAdministratorAlias = (address: string): boolean => aliases.has(address);
