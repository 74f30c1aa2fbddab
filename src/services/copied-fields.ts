/**
 * Finds the arrays and plain objects of a service's state that get large, and that a request copies. The copy and its
 * checks cost as much as the field is long, which the short sequences of the other tests never show.
 */
import { MapValue } from '../protocol/maps/map-value.js';
import { growthOf } from '../protocol/values/footprint.js';
import { isRecord } from '../protocol/values/kind.js';
import { endsWithin } from '../refinement/ends-within.js';
import type { Request } from './api.js';
import { requestCallers } from './callers.js';
import { type Definition, execute } from './definition.js';
import { trialOf } from './trial.js';

/** A copy of fewer entries costs less than the rest of a write. */
const entriesMax = 1024;

/** The bounds of one probe, and of all. A request with a new argument may add much, or loop for long. */
const growthBytesMax = 4 * 2 ** 20;
const searchMsMax = 5000;

/** Enough of the trial's sequences for each request to succeed in some. */
const sequencesMax = 25;

/** How many requests of one name are repeated. One that is refused in some states may work in others. */
const probesPerRequest = 3;

/** A field that a request has replaced with another array or object. */
interface Copy {
  readonly path: string;
  readonly isArray: boolean;
  readonly entriesBefore: number;
  readonly entries: number;
}

const copiesIn = (before: unknown, after: unknown, path: string): readonly Copy[] => {
  if (before === after) return [];
  if (before instanceof MapValue && after instanceof MapValue)
    return after.diff(before).flatMap((key) => copiesIn(before.get(key), after.get(key), `${path}.get(...)`));
  if (Array.isArray(before) && Array.isArray(after))
    return [{ path, isArray: true, entriesBefore: before.length, entries: after.length }];
  if (!isRecord(before) || !isRecord(after)) return [];
  const names = Object.keys(after);
  const own = { path, isArray: false, entriesBefore: Object.keys(before).length, entries: names.length };
  return [own, ...names.flatMap((name) => copiesIn(before[name], after[name], `${path}.${name}`))];
};

const isLarge = ({ entriesBefore, entries }: Copy): boolean => Math.min(entriesBefore, entries) > entriesMax;

const hasGrown = ({ entriesBefore, entries }: Copy): boolean => entries > entriesBefore;

/** `request` with values that depend on `n` for these arguments, as far as their types allow. */
const varied = (service: Definition, request: Request, names: readonly string[], n: number): Request => {
  const fresh = (value: unknown): unknown => {
    if (typeof value === 'string') return `k${n}`;
    if (typeof value === 'number') return value + n;
    if (typeof value === 'bigint') return value + BigInt(n);
    if (Array.isArray(value)) return value.map(fresh);
    return isRecord(value)
      ? Object.fromEntries(Object.entries(value).map(([name, part]) => [name, fresh(part)]))
      : value;
  };
  const { args } = service.requests.get(request.tag) ?? {};
  const values = names.map((name) => [name, fresh(request[name])] as const);
  return { ...request, ...Object.fromEntries(values.filter(([name, value]) => args?.get(name)?.fits(value))) };
};

/** Repeats a request for as long as it makes a copied field grow. Returns the copies that became large. */
const largeAfterRepeats = (
  service: Definition,
  start: unknown,
  caller: string | null,
  requestAt: (n: number) => Request,
): readonly Copy[] => {
  let state = start;
  let grownBytes = 0;
  for (let n = 1; n <= 2 * entriesMax && grownBytes <= growthBytesMax; n++) {
    const before = state;
    state = execute(service, before, requestAt(n), { caller }).state;
    const copies = copiesIn(before, state, 'state');
    if (copies.some(isLarge) || !copies.some(hasGrown)) return copies.filter(isLarge);
    grownBytes += growthOf(before, state).bytes;
  }
  return [];
};

/** Varies all arguments, and then each alone, because the others may have to name something that exists. */
const largeAfterProbes = (service: Definition, state: unknown, request: Request): readonly Copy[] => {
  const names = Object.keys(request).filter((name) => name !== 'tag');
  const caller = requestCallers.get(request) ?? null;
  for (const some of [names, ...(names.length > 1 ? names.map((name) => [name]) : []), []]) {
    const large = largeAfterRepeats(service, state, caller, (n) => varied(service, request, some, n));
    if (large.length > 0) return large;
  }
  return [];
};

const warningOf = ({ path, isArray }: Copy, tag: string): string =>
  `"${tag}" copies the ${isArray ? 'array' : 'object'} ${path}, which can have more than ${entriesMax.toLocaleString('en-US')} entries, so each call costs as much as it is long: keep the entries in a PersistentMap or an OrderedMap`;

/** One warning for each such field. It ends early once `isLate` returns true. */
export const copiedFieldWarnings = (service: Definition, isLate: () => boolean): readonly string[] => {
  const warnings = new Map<string, string>();
  const probes = new Map<string, number>();
  const visit = (before: unknown, request: Request): unknown => {
    if (isLate()) return before;
    const { state } = execute(service, before, request, { caller: requestCallers.get(request) ?? null });
    const copies = copiesIn(before, state, 'state').filter(({ path }) => !warnings.has(path));
    const done = probes.get(request.tag) ?? 0;
    const isProbed = done < probesPerRequest && copies.some(hasGrown) && !copies.some(isLarge);
    if (isProbed) probes.set(request.tag, done + 1);
    for (const copy of isProbed ? largeAfterProbes(service, state, request) : copies.filter(isLarge))
      warnings.set(copy.path, warningOf(copy, request.tag));
    return state;
  };
  const { sequences } = trialOf(service);
  endsWithin(searchMsMax, () => {
    for (const requests of sequences.slice(0, sequencesMax)) requests.reduce(visit, service.init);
  });
  return [...warnings.values()];
};
