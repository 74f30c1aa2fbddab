/** The rebalancer's model of a cluster. An owner is a host or a group. Bounds are key texts, and sizes quota bytes. */
import type { EndPoint } from '../../../../src/spec/endpoint.js';

/** The keys from `lo` up to `hi` (null: to the end). */
export interface Span {
  readonly lo: string;
  readonly hi: string | null;
}

/** The keys between two adjacent cuts of a size report. */
export interface Part extends Span {
  readonly bytes: number;
}

/** An owner that answers. */
export interface Owner {
  /** Its index in the load reports. */
  readonly host: number;
  readonly address: EndPoint;
  readonly name: string;
  readonly isLeaving: boolean;
  /** Without a size report, its sizes are estimates and each range is one part. */
  readonly reportsSizes: boolean;
  /** Whether it reported a quota too. Otherwise `limitBytes` is the lowest quota of the others, or infinite. */
  readonly isMeasured: boolean;
  readonly usedBytes: number;
  readonly limitBytes: number;
  /** All of its ranges, ascending. */
  readonly parts: readonly Part[];
}

/** A planned move. For a move by load or of a tag, `bytes` is an upper bound. */
export interface Move extends Part {
  readonly from: Owner;
  readonly to: Owner;
  readonly reason: 'size' | 'load' | 'removal' | 'tag';
}

/** No move fills its recipient above this share of its quota, unless a removal needs it. */
export const fillMax = 0.8;

/** How far an owner's fill may differ from the cluster's before data moves. */
const tolerance = 0.1;

/** The sum of `of` over `items`. */
export const sumOf = <A>(items: readonly A[], of: (item: A) => number): number =>
  items.reduce((sum, item) => sum + of(item), 0);

/** The share of its quota that an owner uses, after it has received `addedBytes`. */
export const fillOf = ({ usedBytes, limitBytes }: Owner, addedBytes = 0): number =>
  (usedBytes + addedBytes) / limitBytes;

/** The bytes that an owner may still receive. */
export const roomOf = ({ usedBytes, limitBytes }: Owner): number =>
  Math.max(0, Math.floor(fillMax * limitBytes) - usedBytes);

/** The bytes that an owner's quota still allows. */
export const freeOf = ({ usedBytes, limitBytes }: Owner): number => Math.max(0, limitBytes - usedBytes);

/** The fills that count as balanced, and the fill that moves aim for. */
export interface Band {
  readonly low: number;
  readonly target: number;
  readonly high: number;
}

/** The band around the overall fill of `owners`. Moves among them do not change it. */
export const bandOf = (owners: readonly Owner[]): Band => {
  const target = Math.min(fillMax, sumOf(owners, (o) => o.usedBytes) / sumOf(owners, (o) => o.limitBytes));
  return { low: target - tolerance, target, high: Math.min(fillMax, target + tolerance) };
};

/** Whether two spans have a key in common. */
export const overlap = (a: Span, b: Span): boolean => (a.hi === null || b.lo < a.hi) && (b.hi === null || a.lo < b.hi);

/** Whether every key of `inner` is in `outer`. */
export const contains = (outer: Span, inner: Span): boolean =>
  outer.lo <= inner.lo && (outer.hi === null || (inner.hi !== null && inner.hi <= outer.hi));

/** The owners after a move of whole parts. The recipient's `parts` omit them, so that no plan moves a key twice. */
export const afterMove = (owners: readonly Owner[], move: Move): readonly Owner[] =>
  owners.map((owner) => {
    if (owner.host === move.to.host) return { ...owner, usedBytes: owner.usedBytes + move.bytes };
    if (owner.host !== move.from.host) return owner;
    return { ...owner, usedBytes: owner.usedBytes - move.bytes, parts: owner.parts.filter((p) => !contains(move, p)) };
  });
