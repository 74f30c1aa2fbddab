/**
 * Finds the newest copy of each range in host snapshots that were taken at different times. A range that moved can
 * appear in its old owner's table, in an unsettled piece at the sender or recipient, and in its new owner's table.
 */
import { isAbove } from '../protocol/delegation-map.js';
import { type HostState, type KeyRange, placeOf, rangeAt, unackedKey } from '../protocol/protocol.js';
import { textOfKey } from '../shared/commands.js';
import type { Delegate } from '../shared/delegate.js';
import type { StoredKey } from '../shared/image.js';

/** A host's state, whose `ends` are remaining TTLs. */
export interface SavedHost {
  readonly state: HostState;
  /** Whether the state may lack acknowledged writes, because it was saved from a minority of a replicated group. */
  readonly incomplete?: boolean;
}

/** The keys of a range, as one snapshot has them. */
export interface Copy {
  readonly range: KeyRange;
  readonly host: SavedHost;
  /** The piece in transit that holds the keys. Absent if they are in the host's table. */
  readonly piece?: Delegate;
  /** Whether its sender may have taken the piece back, and then accepted more writes. */
  readonly mayBeVoid?: boolean;
}

/** A range between two adjacent bounds, among the range bounds of all snapshots. */
export interface Segment extends KeyRange {
  /** The copies that are not known to be outdated. Tables come after pieces, and later copies take precedence. */
  readonly copies: readonly Copy[];
  /** Whether the copies have every write that was acknowledged before the earliest snapshot was taken. */
  readonly isComplete: boolean;
}

const rangeOf = ({ lo, hi }: Delegate): KeyRange => ({ lo: textOfKey(lo), hi: hi === null ? null : textOfKey(hi) });

/** Whether the sender had taken a piece back when it was saved, or `undefined` if its snapshot cannot tell. */
const wasTakenBack = (sender: SavedHost | undefined, to: number, seqno: number): boolean | undefined => {
  const peer = sender?.state.peers.get(to);
  if (sender === undefined || peer === undefined) return undefined;
  const piece = peer.pieces.find((one) => one.seqno === seqno);
  if (piece?.takenBack === true) return true;
  // An acknowledged piece cannot be taken back.
  if (piece !== undefined || seqno > peer.sent) return seqno > peer.acked && sender.incomplete ? undefined : false;
  for (let at = peer.acked + 1; at <= peer.sent; at++) {
    const body = sender.state.unacked.get(unackedKey(to, at));
    if (body?.tag === 'settle' && body.takenBack.includes(seqno)) return true;
  }
  return undefined;
};

/**
 * Whether the piece was acknowledged, and the sender's snapshot still has every message that the recipient's had not
 * received. If the piece had been taken back, the sender's snapshot would then show it.
 */
const keepsSettlement = (sender: HostState, recipient: HostState, seqno: number): boolean => {
  const acked = sender.peers.get(recipient.index)?.acked ?? Infinity;
  return seqno <= acked && acked <= (recipient.peers.get(sender.index)?.received ?? 0);
};

const copiesAt = (host: SavedHost, all: readonly SavedHost[]): readonly Copy[] => {
  const { index, map, peers, unacked, held } = host.state;
  const owned = map.flatMap((entry, at) => (entry.host === index ? [{ range: rangeAt(map, at), host }] : []));
  const sent = [...peers].flatMap(([to, { pieces }]) =>
    pieces.flatMap(({ seqno, takenBack }) => {
      const piece = unacked.get(unackedKey(to, seqno));
      return piece?.tag === 'delegate' && !takenBack ? [{ range: rangeOf(piece), host, piece }] : [];
    }),
  );
  const received = [...held].flatMap(([key, piece]) => {
    const { peer, seqno } = placeOf(key);
    const sender = all.find(({ state }) => state.index === peer);
    const isVoid = wasTakenBack(sender, index, seqno);
    const isValid = isVoid === false || (sender !== undefined && keepsSettlement(sender.state, host.state, seqno));
    return isVoid === true ? [] : [{ range: rangeOf(piece), host, piece, mayBeVoid: !isValid }];
  });
  return [...owned, ...sent, ...received];
};

/** Whether snapshot `a` is causally after snapshot `b`: it reflects a message that `b`'s host sent only later. */
const knowsFutureOf = (a: HostState, b: HostState): boolean => {
  if (a.roster.hosts[b.index]?.standing === 'left') return b.roster.hosts[a.index]?.standing !== 'left';
  if (b.roster.hosts[a.index]?.standing === 'left') return false;
  const { received = 0, acked = 0 } = a.peers.get(b.index) ?? {};
  const back = b.peers.get(a.index);
  return received > (back?.sent ?? 0) || acked > (back?.received ?? 0);
};

/** For each host: itself, and the hosts whose snapshots are causally older than its own. */
const olderHosts = (hosts: readonly SavedHost[]): ReadonlyMap<SavedHost, ReadonlySet<SavedHost>> =>
  new Map(
    hosts.map((host) => {
      const older = new Set([host]);
      for (const one of older) for (const other of hosts) if (knowsFutureOf(one.state, other.state)) older.add(other);
      return [host, older];
    }),
  );

const isComplete = ({ host, mayBeVoid }: Copy): boolean => host.incomplete !== true && mayBeVoid !== true;

/** Splits the key space at every boundary of any snapshot, in ascending order. */
export const segmentsOf = (hosts: readonly SavedHost[]): readonly Segment[] => {
  const all = hosts.flatMap((host) => copiesAt(host, hosts));
  const older = olderHosts(hosts);
  const follows = (a: Copy, b: Copy): boolean => older.get(a.host)?.has(b.host) === true;
  const starting = new Map<string, Copy[]>();
  for (const copy of all) starting.set(copy.range.lo, [...(starting.get(copy.range.lo) ?? []), copy]);
  const bounds = [
    ...all.flatMap(({ range }) => range.hi ?? []),
    ...hosts.flatMap(({ state }) => state.map.map(({ lo }) => lo)),
  ];
  const cuts = [...new Set([...starting.keys(), ...bounds])].sort();
  let covering: readonly Copy[] = [];
  return cuts.map((lo, i) => {
    covering = [...covering.filter(({ range }) => isAbove(range.hi, lo)), ...(starting.get(lo) ?? [])];
    const best = covering.some(isComplete) ? covering.filter(isComplete) : covering;
    const copies = best
      .filter((copy) => !best.some((other) => follows(other, copy) && !follows(copy, other)))
      .sort((a, b) => Number(a.piece === undefined) - Number(b.piece === undefined));
    return { lo, hi: cuts[i + 1] ?? null, copies, isComplete: copies.some(isComplete) };
  });
};

/** The live keys of a copy that lie in `range`, with their remaining TTLs. A piece's TTLs pause while it travels. */
export function* keysOf({ host: { state }, piece }: Copy, { lo, hi }: KeyRange): Iterable<StoredKey> {
  if (piece === undefined) {
    for (const [key, value] of state.table.entriesFrom(lo)) {
      if (!isAbove(hi, key)) return;
      yield [key, value, state.ends.get(key)];
    }
    return;
  }
  const ttls = new Map(piece.ttls.map(({ pair, leftMs }) => [pair, leftMs]));
  for (const [i, pair] of piece.pairs.entries()) {
    const key = textOfKey(pair.key);
    if (key >= lo && isAbove(hi, key) && ttls.get(i) !== 0) yield [key, pair.value, ttls.get(i)];
  }
}
