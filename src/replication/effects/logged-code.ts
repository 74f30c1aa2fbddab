/** What the log says about the code that last led, and whether other code may take over its data. */
import { MapValue } from '../../protocol/maps/map-value.js';
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { NodeBuild } from '../../refinement/service-control.js';
import { pendingTimerMistake } from '../../services/context.js';
import { type Definition, versionsOf } from '../../services/definition.js';
import { newInvariantMistake, shapeMistake } from '../../services/edit-check.js';
import { misreadings, requestLayout } from '../../services/layout.js';
import { signaturesOf, withRetired } from '../../services/retired.js';
import { E } from '../../spec/prelude.js';
import type { Contents, LoggedCode } from './contents.js';

/** How many earlier builds a rollback can return to without the checks. */
const buildsMax = 16;

const outlineEntriesMax = 16;
const outlineDepthMax = 32;

/** A value with the fields and types of `value`, but without its bulk. */
const outlineOf = (value: unknown, depth: number): unknown => {
  if (typeof value === 'string') return '';
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Uint8Array) return new Uint8Array();
  const count = depth < outlineDepthMax ? outlineEntriesMax : 0;
  const outlined = <K>([key, part]: readonly [K, unknown]): [K, unknown] => [key, outlineOf(part, depth + 1)];
  if (Array.isArray(value)) return Array.from(value.slice(0, count), (item) => outlineOf(item, depth + 1));
  if (!(value instanceof MapValue)) return Object.fromEntries(count === 0 ? [] : Object.entries(value).map(outlined));
  const entries = Iterator.from<readonly [string, unknown]>(value).take(count).map(outlined).toArray();
  return value instanceof OrderedMap ? OrderedMap.of(entries) : PersistentMap.of(entries);
};

/** The version of `latest` that executes requests on `contents`. `Left`: why there is none. */
export const activeIn = (latest: Definition, { version, code }: Contents): E.Either<string, Definition> => {
  const { name } = latest;
  let found: Definition | undefined = latest;
  while (found !== undefined && found.version !== version) found = found.previous;
  if (found !== undefined) return E.right(withRetired(found, code?.signatures));
  return E.left(
    version < latest.version
      ? `the data is at version ${version} of ${name}, which this code (version ${latest.version}) lacks. Keep that version in "upgrade.from" until a later one is active`
      : `the cluster has switched to version ${version} of ${name}, which this code (version ${latest.version}) lacks. A switch cannot be rolled back: start the node with the code of version ${version}, or with a later one that upgrades it`,
  );
};

/** The record after `build` has taken over. `earlier` holds what a new version keeps of the record before it. */
export const codeAfter = (
  before: LoggedCode | null,
  active: Definition,
  { id, sinceMs }: NodeBuild,
  isNewVersion: boolean,
): LoggedCode => {
  const others = isNewVersion ? [] : (before?.builds ?? []).filter((build) => build !== id);
  return {
    builds: [...others, id].slice(-buildsMax),
    sinceMs,
    isEdited: !isNewVersion && (others.length > 0 || before?.isEdited === true),
    init: outlineOf(active.init, 0),
    invariants: Object.keys(active.invariants),
    signatures: signaturesOf(versionsOf(active)),
    layout: { ...before?.layout, ...requestLayout(active, undefined) },
  };
};

/** Why `service` cannot take over the pending timers; `undefined` if it can. */
export const timersMistake = (service: Definition, { timers }: Pick<Contents, 'timers'>): string | undefined => {
  for (const timer of timers.queue.values()) {
    const mistake = pendingTimerMistake(service, timer);
    if (mistake !== undefined) return mistake;
  }
  return undefined;
};

/**
 * Why the build `id`, whose active version is `active`, must not run on `contents`. A rollback is always possible. It
 * calls the build's new invariants.
 */
export const editMistake = (active: Definition, id: number, contents: Contents): string | undefined => {
  const { code, state } = contents;
  if (code === null || code.builds.includes(id)) return undefined;
  const moved = misreadings(code.layout, requestLayout(active, undefined)).find(({ change }) => change === 'moved');
  if (moved !== undefined)
    return `in an old client's call, ${moved.words}. Restore the order of the arguments, and add new ones at the end`;
  // Nothing is known of the code that ran under an earlier protocol version.
  if (code.builds.length === 0) return undefined;
  return shapeMistake(code, active, state) ?? newInvariantMistake(code.invariants, active, state);
};
