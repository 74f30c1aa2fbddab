/** Key versions (README.md, "Key versions"). */
import { versionsKept } from '../../../src/key-value/versions.js';
import { OrderedMap } from '../../../src/protocol/maps/ordered-map.js';
import { add, successor } from '../../../src/spec/nat.js';
import { hostsMax } from '../shared/messages.js';
import { isAbove, type KeyRange } from './delegation-map.js';
import type { Effect, HostState, Watched } from './state.js';

const nothingWatched: Watched = { versions: OrderedMap.empty(), issued: 0 };

/** The host's key versions, which are empty until it issues the first. */
export const watchedIn = ({ watched }: HostState): Watched => watched ?? nothingWatched;

/**
 * Returns an owned key's version and the resulting state, issuing a version if the key has none. A version encodes the
 * host's index, so no other host issues the same number.
 */
export const withVersion = (s: HostState, key: string): { readonly state: HostState; readonly version: number } => {
  const { versions, issued } = watchedIn(s);
  const known = versions.get(key);
  if (known !== undefined) return { state: s, version: known };
  const version = add(issued * hostsMax, s.index);
  return { state: { ...s, watched: { versions: versions.set(key, version), issued: successor(issued) } }, version };
};

/** Drops the versions of these keys. Returns `s` itself if none of them has a version. */
export const withoutVersions = (s: HostState, keys: readonly string[]): HostState => {
  const { watched } = s;
  if (watched === undefined || watched.versions.size === 0) return s;
  const versions = keys.reduce((rest, key) => rest.delete(key), watched.versions);
  return versions.size === watched.versions.size ? s : { ...s, watched: { versions, issued: watched.issued } };
};

/**
 * Drops the versions of a range that moves away, including those of absent keys. Otherwise the next owner could write
 * such a key and move the range back, and the old version would still look current.
 */
export const withoutVersionsIn = (s: HostState, { lo, hi }: KeyRange): HostState => {
  const keys: string[] = [];
  for (const key of watchedIn(s).versions.keysFrom(lo)) {
    if (!isAbove(hi, key)) break;
    keys.push(key);
  }
  return withoutVersions(s, keys);
};

/** The `dropVersions` action. Disabled unless `keys` is not empty and each key has a version. */
export const versionsDropped = (s: HostState, keys: readonly string[]): Effect | undefined => {
  const { versions } = watchedIn(s);
  const isEnabled = Array.isArray(keys) && keys.length > 0 && keys.every((key) => versions.has(key));
  return isEnabled ? { state: withoutVersions(s, keys), sends: [] } : undefined;
};

// Not simulated: a run is too small to reach this limit.
/**
 * The keys whose versions a node without host code drops. Finding them takes a full scan, so none is dropped until the
 * number of versions exceeds `versionsKept` by an eighth.
 */
export const oldVersions = (s: HostState): readonly (readonly string[])[] => {
  const { versions, issued } = watchedIn(s);
  if (versions.size <= versionsKept + versionsKept / 8) return [];
  const below = (issued - versionsKept) * hostsMax;
  return [[...versions].flatMap(([key, version]) => (version < below ? [key] : []))];
};
