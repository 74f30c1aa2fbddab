/** What a transformer can know of its inner system without loading anything, and how it refuses one. */
import type { Claims } from '../../checks/simulator/simulated-system.js';
import { type NetworkSemantics, networks } from '../../protocol/network.js';
import type { ActionTypes } from '../../refinement/definition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { ModuleFault } from '../../services/modules/modules.js';
import type { SystemParts } from '../define-system.js';

/** `undefined` if only loading the simulation would tell. */
export const claimsOf = <T extends ActionTypes & SystemTypes>({
  claims,
  simulation,
}: SystemParts<T>): Claims | undefined =>
  typeof simulation === 'function'
    ? claims
    : { safeUnder: simulation.safeUnder ?? networks, liveUnder: simulation.liveUnder };

/** Whether one of `claimed` can do everything that `network` can. */
export const covers = (claimed: readonly NetworkSemantics[], network: NetworkSemantics): boolean =>
  claimed.some((one) => (['reorders', 'drops', 'duplicates'] as const).every((fault) => one[fault] || !network[fault]));

/** Whether a system with these parts and claims recognizes a client's retry. */
export const toleratesRetries = (
  parts: { readonly toleratesRetries?: boolean | undefined },
  claims: Claims | undefined,
): boolean => parts.toleratesRetries ?? claims?.safeUnder.some(({ duplicates }) => duplicates) ?? false;

/** Throws a `ModuleFault` unless `value` came from `defineSystem`, `handlers` or a transformer. */
export const assertSystem = (transformer: string, value: unknown): void => {
  if (typeof value !== 'object' || value === null || !('parts' in value && 'explorationsOf' in value))
    throw new ModuleFault(`${transformer} needs a system: pass the result of defineSystem, handlers or a transformer`);
};

/** Throws a `ModuleFault` unless `claims` say that the system is safe under `network`. */
export const assertSafeUnder = (
  transformer: string,
  system: string,
  { safeUnder }: Claims,
  network: NetworkSemantics,
  advice: string,
): void => {
  if (covers(safeUnder, network)) return;
  const claimed = safeUnder.length === 0 ? 'no network' : `only ${safeUnder.map(({ name }) => name).join(', ')}`;
  throw new ModuleFault(
    `${transformer} needs a system that is safe under ${network.name}, but ${system} claims ${claimed}: ${advice}`,
  );
};

/** Throws a `ModuleFault` unless the option is a positive integer. */
export const assertPositive = (transformer: string, option: string, value: number): void => {
  if (!Number.isSafeInteger(value) || value < 1)
    throw new ModuleFault(`${option} of ${transformer} must be a whole number from 1, but is ${value}`);
};
