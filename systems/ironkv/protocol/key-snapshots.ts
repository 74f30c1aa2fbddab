/** Pauses and listings, from which a client gets the keys of one moment (README.md, "Key snapshots"). */
import { OrderedMap } from '../../../src/protocol/maps/ordered-map.js';
import { add } from '../../../src/spec/nat.js';
import type { Packet } from '../../../src/spec/packet.js';
import { bytesOfKey, type Command, isRead, isTogether, partsOf, textOfKey, wireMax } from '../shared/commands.js';
import {
  flipBytes,
  flippedPrefix,
  keySnapshotVersion,
  type OwnedRange,
  type SnapshotEntry,
  type SnapshotRequest,
  type SnapshotVerdict,
  snapshotLimits,
} from '../shared/key-snapshots.js';
import type { Message } from '../shared/messages.js';
import { endOf } from './contents.js';
import { isAbove, type KeyRange, rangeAt } from './delegation-map.js';
import { noCounts } from './shards.js';
import { type Effect, type HostState, type KeySnapshots, packetTo, ttlTime, versionOf } from './state.js';
import { hasLeaped } from './ticks.js';

const none: KeySnapshots = { entries: [], flipped: OrderedMap.empty(), flippedBytes: 0 };

const noBytes = new Uint8Array();

/** The host's key snapshots, which may be empty. */
export const snapshotsIn = ({ keySnapshots }: HostState): KeySnapshots => keySnapshots ?? none;

const isPause = ({ phase }: SnapshotEntry): boolean => phase === 'pause' || phase === 'drain';

const listingsAmong = (entries: readonly SnapshotEntry[]): readonly SnapshotEntry[] =>
  entries.filter(({ phase }) => phase === 'list');

/** Whether the host must keep all its ranges. */
export const isPaused = (s: HostState): boolean => snapshotsIn(s).entries.some(isPause);

/** Whether a pause holds back this command. */
export const holdsBack = ({ keySnapshots }: HostState, command: Command): boolean => {
  if (keySnapshots === undefined || isRead(command)) return false;
  if (isTogether(command) && command.commands.length === 0) return false;
  const onlyDeletes = partsOf(command).every(({ tag }) => tag === 'delete');
  return keySnapshots.entries.some(({ phase }) => phase === 'pause' || (phase === 'drain' && !onlyDeletes));
};

const isPresent = (s: HostState, key: string, { listedAtMs }: SnapshotEntry): boolean =>
  s.table.has(key) && endOf(s, key) >= listedAtMs;

/** `effect`, with the keys that it adds to the table of `before` or removes from it noted for each listing. */
export const withFlips = (before: HostState, effect: Effect | undefined): Effect | undefined => {
  if (before.keySnapshots === undefined || effect === undefined) return effect;
  const { entries } = before.keySnapshots;
  const listings = listingsAmong(entries);
  if (listings.length === 0) return effect;
  let { flipped, flippedBytes } = before.keySnapshots;
  const after = effect.state;
  for (const key of new Set([...after.table.diff(before.table), ...after.ends.diff(before.ends)])) {
    for (const listing of listings) {
      if (isPresent(before, key, listing) === isPresent(after, key, listing)) continue;
      const at = flippedPrefix(listing.id) + key;
      const flipsBack = flipped.has(at);
      flipped = flipsBack ? flipped.delete(at) : flipped.set(at, noBytes);
      flippedBytes += flipsBack ? -flipBytes(at) : flipBytes(at);
    }
  }
  if (flipped === before.keySnapshots.flipped) return effect;
  return { ...effect, state: { ...after, keySnapshots: { entries, flipped, flippedBytes } } };
};

/** Replaces the entries, and drops the flipped keys of the listings that this ends. */
const withEntries = (s: HostState, entries: readonly SnapshotEntry[]): HostState => {
  const { keySnapshots: was = none, ...rest } = s;
  if (entries.length === 0) return rest;
  const listed = listingsAmong(entries).map(({ id }) => id);
  if (listed.length === 0) return { ...s, keySnapshots: { ...none, entries } };
  let { flippedBytes } = was;
  const flipped = was.flipped.withMutations((draft) => {
    for (const { id } of was.entries.filter((entry) => !listed.includes(entry.id)))
      for (const at of was.flipped.keysFrom(flippedPrefix(id))) {
        if (!at.startsWith(flippedPrefix(id))) break;
        draft.delete(at);
        flippedBytes -= flipBytes(at);
      }
  });
  return { ...s, keySnapshots: { entries, flipped, flippedBytes } };
};

const ownedIn = (s: HostState, asked: KeyRange): readonly OwnedRange[] =>
  s.map
    .flatMap(({ host }, position) => {
      const range = rangeAt(s.map, position);
      const lo = range.lo > asked.lo ? range.lo : asked.lo;
      const hi = range.hi === null || (asked.hi !== null && asked.hi < range.hi) ? asked.hi : range.hi;
      return host === s.index && isAbove(hi, lo)
        ? [{ lo: bytesOfKey(lo), hi: hi === null ? null : bytesOfKey(hi) }]
        : [];
    })
    .slice(0, snapshotLimits.ranges);

/** One more key than a page takes, from those of `map` in the range after `prefix`. */
const firstKeys = (map: OrderedMap<Uint8Array>, prefix: string, { lo, hi }: KeyRange): readonly string[] => {
  const keys: string[] = [];
  for (const at of map.keysFrom(prefix + lo)) {
    const key = at.slice(prefix.length);
    if (!at.startsWith(prefix) || !isAbove(hi, key) || keys.push(key) > wireMax.keys) break;
  }
  return keys;
};

interface Page {
  readonly listed: readonly Uint8Array[];
  readonly next: Uint8Array | null;
}

const noPage: Page = { listed: [], next: null };

const pageOf = (s: HostState, entry: SnapshotEntry, range: KeyRange): Page => {
  const { flipped } = snapshotsIn(s);
  const prefix = flippedPrefix(entry.id);
  const candidates = [...new Set([...firstKeys(s.table, '', range), ...firstKeys(flipped, prefix, range)])].sort();
  const listed: Uint8Array[] = [];
  let bytes = 0;
  for (const [i, key] of candidates.entries()) {
    if (i === wireMax.keys || bytes >= snapshotLimits.pageBytes) return { listed, next: bytesOfKey(key) };
    bytes += key.length;
    if (isPresent(s, key, entry) !== flipped.has(prefix + key)) listed.push(bytesOfKey(key));
  }
  return { listed, next: null };
};

/** The entries after a step, or why it is refused. */
const entriesAfter = (
  s: HostState,
  { id, step, until }: SnapshotRequest,
  ownsAny: boolean,
  now: number,
): readonly SnapshotEntry[] | Exclude<SnapshotVerdict, 'done'> => {
  const { entries } = snapshotsIn(s);
  const entry = entries.find((one) => one.id === id);
  if (step === 'survey') return entries;
  if (entry === undefined) {
    if (step !== 'pause' && step !== 'drain') return 'LAPSED';
    if (!ownsAny) return entries;
    // A delayed copy must not pause the host again after its pause has lapsed, or the client would miss the writes.
    if (until <= now || until - now > snapshotLimits.pauseMs) return 'LAPSED';
    const evicted = entries.length < snapshotLimits.entries ? undefined : entries.find((one) => one.phase === 'over');
    const kept = entries.filter((one) => one !== evicted);
    if (kept.length === snapshotLimits.entries) return 'TOO_MANY_SNAPSHOTS';
    return [...kept, { id, phase: step, untilMs: until, listedAtMs: 0 }];
  }
  const changed = (fields: Partial<SnapshotEntry>) =>
    entries.map((one) => (one === entry ? { ...one, ...fields } : one));
  if (step === 'resume') return changed({ phase: 'over' });
  if (entry.phase === 'overrun') return 'TOO_MANY_CHANGES';
  if (step !== 'list') return entry.phase === (step === 'page' ? 'list' : step) ? entries : 'LAPSED';
  const untilMs = add(now, snapshotLimits.listingMs);
  if (entry.phase === 'list') return changed({ untilMs });
  if (entry.phase !== 'pause' || hasLeaped(s, now)) return 'LAPSED';
  if (listingsAmong(entries).length >= snapshotLimits.listings) return 'TOO_MANY_SNAPSHOTS';
  return changed({ phase: 'list', untilMs, listedAtMs: ttlTime(s, now) });
};

/** The `keySnapshot` action. Disabled for an ordinary `statusRequest`. */
export const processSnapshot = (
  s: HostState,
  { source, message: { nonce, from, snapshot } }: Packet<Message<'statusRequest'>>,
  now: number,
): Effect | undefined => {
  if (snapshot === undefined) return undefined;
  if (versionOf(s) < keySnapshotVersion) return { state: s, sends: [] };
  const { id, serial, step } = snapshot;
  const range = { lo: textOfKey(from), hi: snapshot.hi === null ? null : textOfKey(snapshot.hi) };
  const owned = step === 'survey' || step === 'pause' || step === 'drain' ? ownedIn(s, range) : [];
  const after = entriesAfter(s, snapshot, owned.length > 0, now);
  const { entries } = snapshotsIn(s);
  const state = typeof after === 'string' || after === entries ? s : withEntries(s, after);
  const verdict = typeof after === 'string' ? after : 'done';
  const listing = step === 'page' && verdict === 'done' ? entries.find((one) => one.id === id) : undefined;
  const { listed, next } = listing === undefined ? noPage : pageOf(s, listing, range);
  const status: Message<'status'> = {
    tag: 'status',
    nonce,
    ranges: [],
    next,
    hosts: s.roster.hosts,
    moves: [],
    keys: s.table.size,
    sessions: s.sessions.size,
    counters: noCounts,
    snapshot: { serial, step, time: now, verdict, owned, listed },
  };
  return { state, sends: [packetTo(s, source, status)] };
};

const isOverrun = (s: HostState): boolean => snapshotsIn(s).flippedBytes > snapshotLimits.flippedBytes;

/** When `endSnapshots` is next enabled. */
export const firstSnapshotEndMs = (s: HostState): number => {
  if (s.keySnapshots === undefined) return Infinity;
  return isOverrun(s) ? 0 : Math.min(...s.keySnapshots.entries.map(({ untilMs }) => untilMs));
};

/** The `endSnapshots` action. Disabled unless an entry has lapsed, or `flipped` is too large. */
export const snapshotsEnded = (s: HostState, now: number): Effect | undefined => {
  if (now < firstSnapshotEndMs(s)) return undefined;
  const running = snapshotsIn(s)
    .entries.filter(({ untilMs }) => untilMs > now)
    .map((entry): SnapshotEntry => (entry.phase === 'list' && isOverrun(s) ? { ...entry, phase: 'overrun' } : entry));
  return { state: withEntries(s, running), sends: [] };
};
