/** Translates between the administrators of the current configuration and those in the protocol's constants. */
import { hash } from 'node:crypto';
import { administratorAliases } from '../../../spec/administrator-aliases.js';
import type { EndPoint } from '../../../spec/endpoint.js';

/**
 * The translation for one configuration. An address that maps to null is blocked; one that is absent stays as it is.
 */
export interface AliasTable {
  readonly sources: ReadonlyMap<EndPoint, EndPoint | null>;
  readonly targets: ReadonlyMap<EndPoint, EndPoint | null>;
}

/**
 * `undefined` if there are too few aliases. An alias depends on the address and not on its position, so that a retry
 * usually keeps its source while the nodes change their lists.
 */
export const aliasTable = (initial: readonly EndPoint[], current: readonly EndPoint[]): AliasTable | undefined => {
  const targets = new Map<EndPoint, EndPoint | null>(administratorAliases.map((alias) => [alias, null]));
  const sources = new Map(targets);
  for (const address of initial) if (!current.includes(address)) sources.set(address, null);
  for (const address of current.filter((one) => !initial.includes(one)).sort()) {
    const first = hash('sha256', address, 'buffer').readUInt8() % administratorAliases.length;
    const alias = [...administratorAliases.slice(first), ...administratorAliases].find(
      (one) => targets.get(one) === null,
    );
    if (alias === undefined) return undefined;
    sources.set(address, alias);
    targets.set(alias, address);
  }
  return { sources, targets };
};
