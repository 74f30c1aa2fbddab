/** Key versions (README.md, "Key versions"). Shares no code with the protocol. */
import type { Evidence } from '../../../../src/refinement/cluster/cluster.js';
import type { HostState } from '../../protocol/protocol.js';
import { hostsMax } from '../../shared/messages.js';
import { type Invariant, invariant, statesOf } from './form.js';

function* defectsOf({ watched, map, index, protocolVersion = 1 }: HostState, keys?: Iterable<string>) {
  if (watched === undefined) return;
  if (protocolVersion < 2) yield { host: index, protocolVersion };
  for (const key of keys ?? watched.versions.keys()) {
    const version = watched.versions.get(key);
    if (version === undefined) continue;
    const owner = map.findLast(({ lo }) => lo <= key)?.host;
    const isIssuedHere = version % hostsMax === index && version < watched.issued * hostsMax;
    if (owner !== index || !isIssuedHere) yield { host: index, key, version, owner, issued: watched.issued };
  }
}

export const versionsAreOwned: Invariant = invariant(
  'VersionsAreOwned',
  'README.md, "Key versions"',
  (cluster) => statesOf(cluster).flatMap((state) => [...defectsOf(state)]),
  function* (_, { before, after }): Iterable<Evidence> {
    if (before.map !== after.map || before.watched === undefined) yield* defectsOf(after);
    else yield* defectsOf(after, after.watched?.versions.diff(before.watched.versions) ?? []);
  },
);
