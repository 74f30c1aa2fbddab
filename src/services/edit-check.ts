/** Whether new code of a service fits the data that the active code has stored (docs/change-a-service.md). */

import { MapValue } from '../protocol/maps/map-value.js';
import { OrderedMap } from '../protocol/maps/ordered-map.js';
import { asUserCall } from '../protocol/purity/detached-errors.js';
import { judging } from '../protocol/purity/loan.js';
import { freeze, pathText } from '../protocol/purity/storable.js';
import type { PlainObject } from '../protocol/values/kind.js';
import { misfitWords } from '../refinement/service-control.js';
import type { Definition } from './definition.js';
import { inheritanceAdvice } from './inherited-invariants.js';
import { evidenceOf } from './predicates.js';

type Key = string | number;

const absent = 'absent';
const record = 'an object';

/** The kind of a stored value, with its article. */
export const typeName = (value: unknown): string => {
  if (value === undefined) return absent;
  if (value === null) return 'null';
  if (typeof value !== 'object') return `a ${typeof value}`;
  if (value instanceof MapValue) return value instanceof OrderedMap ? 'an OrderedMap' : 'a PersistentMap';
  if (value instanceof Uint8Array) return 'a Uint8Array';
  return Array.isArray(value) ? 'an array' : record;
};

const partOf = (value: unknown, key: Key): unknown => {
  if (value instanceof MapValue) return value.get(key);
  return typeof value === 'object' && value !== null && Object.hasOwn(value, key)
    ? (value as PlainObject)[key]
    : undefined;
};

/** The entries of maps and arrays are data, so only those that all three values have can show a change of shape. */
const keysToCompare = (was: unknown, now: unknown, live: unknown): readonly Key[] => {
  if (typeName(now) === record)
    return [...Object.keys(now as object), ...(typeName(was) === record ? Object.keys(was as object) : [])];
  const keys: readonly Key[] = now instanceof MapValue || Array.isArray(now) ? [...now.keys()] : [];
  return keys.filter((key) => partOf(was, key) !== undefined && partOf(live, key) !== undefined);
};

/**
 * The first difference between the initial states `was` and `now` that the `live` state does not share. A comparison of
 * `now` with `live` alone would refuse a service whose requests drop a field, or give it another type.
 */
const changeAt = (path: readonly Key[], was: unknown, now: unknown, live: unknown): string | undefined => {
  const type = typeName(now);
  const stored = typeName(live);
  if (type === stored) {
    for (const key of new Set(keysToCompare(was, now, live))) {
      const change = changeAt([...path, key], partOf(was, key), partOf(now, key), partOf(live, key));
      if (change !== undefined) return change;
    }
    return undefined;
  }
  // A field that starts as null can hold any type later.
  if (type === typeName(was) || (now === null && stored !== absent)) return undefined;
  const field = pathText(['state', ...path]);
  if (stored === absent) return `"init" has the field ${field}, which the stored data lacks`;
  if (type === absent) return `"init" no longer has the field ${field}, which the stored data has`;
  return `${field} is ${type} in "init", but ${stored} in the stored data`;
};

/** Why `next` cannot take over `state` from `active` without a version; `undefined` if `init` shows no reason. */
export const shapeMistake = (
  active: Pick<Definition, 'init'>,
  next: Definition,
  state: unknown,
): string | undefined => {
  const change = changeAt([], active.init, next.init, state);
  return (
    change &&
    `${misfitWords}${change}. A change of the state's shape needs a new version: add "upgrade: { from, migrate }" (docs/change-a-service.md), or undo the edit`
  );
};

/** The message leaves out the evidence and an exception's text, because they may hold users' data. */
const breach = ({ invariants }: Definition, rule: string, state: unknown): string | undefined => {
  freeze(state);
  try {
    const verdict = asUserCall('an invariant', () => judging(state, (own) => invariants[rule]?.(own)));
    return evidenceOf(verdict, () => ({})) === undefined ? undefined : 'does not hold';
  } catch (thrown) {
    return thrown instanceof TypeError ? 'throws a TypeError' : 'throws';
  }
};

const breachWords = (next: Definition, rule: string, found: string): string =>
  `${misfitWords}the invariant ${JSON.stringify(rule)} ${found}. ${inheritanceAdvice(next, rule) ?? 'Correct the invariant, or convert the data in "migrate" of a new version'}`;

/**
 * Names an invariant of `next` that fails on the state `after` the switch. It skips those that `active` already breaks
 * `before` it, which would otherwise hold back the repair of that very bug.
 */
export const invariantMistake = (
  active: Definition,
  before: unknown,
  next: Definition,
  after: unknown,
): string | undefined => {
  for (const rule of Object.keys(next.invariants)) {
    const found = breach(next, rule, after);
    if (found !== undefined && breach(active, rule, before) === undefined) return breachWords(next, rule, found);
  }
  return undefined;
};

/**
 * Names an invariant of `next` that fails on `state`, unless it is `known`. A known one must not hold back a repair.
 */
export const newInvariantMistake = (known: readonly string[], next: Definition, state: unknown): string | undefined => {
  for (const rule of Object.keys(next.invariants)) {
    const found = known.includes(rule) ? undefined : breach(next, rule, state);
    if (found !== undefined) return breachWords(next, rule, found);
  }
  return undefined;
};
