/**
 * The first half of an optimistic transaction: reads keys, and returns the conditions under which `StoreSession.all`
 * commits only if they are unchanged. Until the cluster has key versions, the conditions compare values.
 *
 * Each function makes several requests in turn, so the connection's later commands must wait for its result.
 */
import type { Command, Outcome } from '../key-value/commands.js';
import type { StoreAt } from './backing.js';
import type { Condition, StoreFailure, StoreSettlement, StoreSettlements, StoreVersions } from './store.js';

/** A key as it was read. */
export interface Observation {
  readonly key: Uint8Array;
  /** Null: the key is absent. */
  readonly value: Uint8Array | null;
  /** The remaining TTL. Null: the key is absent or has none. */
  readonly ttlMs: number | null;
  readonly condition: Condition;
}

const versionsOf = ({ session }: StoreAt, keys: readonly Uint8Array[]): Promise<StoreVersions> =>
  new Promise((resolve) => {
    if (session.versions === undefined || keys.length === 0) resolve({ tag: 'versions', versions: null });
    else session.versions(keys, resolve);
  });

/** The outcomes of reads: atomic, unless the store's keys are on several hosts. */
const read = async (at: StoreAt, reads: readonly Command[]): Promise<Outcome[] | StoreFailure> => {
  const { session, store } = at;
  // A command reads again only after a conflict, and has then dropped its earlier observations.
  at.reads.clear();
  if (reads.length === 0) return [];
  const count = (outcome: Outcome): void => at.reads.add(valueIn(outcome)?.length ?? 0);
  if (store.apart !== true) {
    const ended = await new Promise<StoreSettlements>((resolve) => session.all(reads, [], resolve));
    if (ended.tag === 'failed') return ended;
    ended.outcomes?.forEach(count);
    return [...(ended.outcomes ?? [])];
  }
  const settlements = reads.map(async (one) => {
    const ended = await new Promise<StoreSettlement>((resolve) => session.request(one, resolve));
    if (ended.tag === 'outcome') count(ended.outcome);
    return ended;
  });
  const outcomes: Outcome[] = [];
  for (const ended of await Promise.all(settlements)) {
    if (ended.tag === 'failed') return ended;
    outcomes.push(ended.outcome);
  }
  return outcomes;
};

const valueIn = (outcome: Outcome | undefined): Uint8Array | null => (outcome?.tag === 'value' ? outcome.value : null);

/** Like `observeKeys`, for a command that ignores TTLs: it saves the round trip for versions, and `ttlMs` is null. */
export const observeValues: typeof observeKeys = async (at, keys) => {
  const gets = keys.map((key): Command => ({ tag: 'get', key }));
  const outcomes = await read(at, gets);
  if (!Array.isArray(outcomes)) return outcomes;
  const observations = keys.map((key, i): Observation => {
    const value = valueIn(outcomes[i]);
    return { key, value, ttlMs: null, condition: { key, value } };
  });
  return { tag: 'observed', observations };
};

/** One condition per key, as WATCH needs. Values are read only if the store has no versions. */
export const watchKeys = async (
  at: StoreAt,
  keys: readonly Uint8Array[],
): Promise<{ readonly tag: 'watched'; readonly conditions: readonly Condition[] } | StoreFailure> => {
  const found = await versionsOf(at, keys);
  if (found.tag === 'failed') return found;
  const { versions } = found;
  if (versions !== null) {
    const conditions = keys.map((key, i) => ({ key, value: null, version: versions[i] as number }));
    return { tag: 'watched', conditions };
  }
  const observed = await observeValues(at, keys);
  if (observed.tag === 'failed') return observed;
  return { tag: 'watched', conditions: observed.observations.map(({ condition }) => condition) };
};

/**
 * Each key's value, TTL and condition. The observations may be from different moments, so nothing that is computed
 * from them counts until `all` has accepted their conditions, even if it writes nothing.
 */
export const observeKeys = async (
  at: StoreAt,
  keys: readonly Uint8Array[],
): Promise<{ readonly tag: 'observed'; readonly observations: readonly Observation[] } | StoreFailure> => {
  const reads = keys.flatMap((key): Command[] => [
    { tag: 'get', key },
    { tag: 'ttl', key },
  ]);
  // The session keeps this order, so a write between the two fails the condition instead of going unnoticed.
  const [found, outcomes] = await Promise.all([versionsOf(at, keys), read(at, reads)]);
  if (found.tag === 'failed') return found;
  if (!Array.isArray(outcomes)) return outcomes;
  const observations = keys.map((key, i): Observation => {
    const value = valueIn(outcomes[2 * i]);
    const ttl = outcomes[2 * i + 1];
    const version = found.versions?.[i];
    const condition = version === undefined ? { key, value } : { key, value: null, version };
    return { key, value, ttlMs: value !== null && ttl?.tag === 'ttl' ? ttl.endsInMs : null, condition };
  });
  return { tag: 'observed', observations };
};
