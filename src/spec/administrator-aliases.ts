import { type EndPoint, endPoint } from './endpoint.js';

/**
 * The addresses under which a protocol sees administrators that its constants do not name (docs/adr/0016-keys.md). A
 * node never sends to them, and drops messages that claim one. The list must never change, because members of a group
 * must agree on it.
 */
export const administratorAliases: readonly EndPoint[] = Array.from({ length: 16 }, (_, i) =>
  endPoint(`127.255.255.254:${i + 1}`),
);

const aliases: ReadonlySet<string> = new Set(administratorAliases);

/** Whether `address` is one of `administratorAliases`. */
export const isAdministratorAlias = (address: string): boolean => aliases.has(address);
