/** Modules load without a type check, so a misspelled field, such as `invariant`, would silently turn a check off. */
import { ModuleFault } from './modules.js';

/** Throws a `ModuleFault` if `given` has a field that is in neither list. It suggests only the `usual` ones. */
export const assertFields = (
  place: string,
  given: object,
  usual: readonly string[],
  rare: readonly string[] = [],
): void => {
  const other = Object.keys(given).find((field) => !usual.includes(field) && !rare.includes(field));
  if (other !== undefined) throw new ModuleFault(`${place} has no field "${other}": use ${usual.join(', ')}`);
};

/** The fields of `SystemParts`. defaults.ts fails to compile if one is missing. */
export const partNames = [
  'acceptsByteViews',
  'administrators',
  'agreed',
  'answersFirst',
  'api',
  'applicationFiles',
  'applications',
  'askArguments',
  'asks',
  'audit',
  'capabilities',
  'changesAdministrators',
  'claims',
  'clients',
  'cluster',
  'constants',
  'constantsFor',
  'explorations',
  'fixed',
  'gateway',
  'groups',
  'health',
  'host',
  'joins',
  'libraries',
  'members',
  'openerOf',
  'parameters',
  'plain',
  'proofs',
  'protocol',
  'provides',
  'returning',
  'roles',
  'said',
  'schema',
  'service',
  'simulation',
  'simulationOptions',
  'snapshots',
  'stateVersion',
  'status',
  'stepInvariants',
  'stored',
  'toleratesClockLeap',
  'toleratesRetries',
  'tools',
  'uses',
  'varying',
  'versions',
  'wire2',
  'wireName',
] as const;
