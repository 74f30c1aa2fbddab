/**
 * Derives ownership from the hosts' status replies: the owners of a range, moves in progress, unserved keys, and keys
 * that two hosts claim. These are only observations, and safety does not depend on them.
 */
import { bytesOfKey, textOfKey } from '../shared/commands.js';
import type { MoveStatus } from '../shared/messages.js';
import type { HostStatus } from './status.js';

/** Keys from `lo` up to `hi` (null: to the end). */
export interface KeyRange {
  readonly lo: Uint8Array;
  readonly hi: Uint8Array | null;
}

/** A range that several hosts claim to own. */
export interface ContestedRange extends KeyRange {
  /** Indices of hosts, ascending. */
  readonly hosts: readonly number[];
}

/** Ownership problems. The ranges are in ascending order. */
export interface Coverage {
  /** Ranges that no reachable host owns, and that are not in transit to a reachable host. */
  readonly unserved: readonly KeyRange[];
  readonly contested: readonly ContestedRange[];
}

/** A move in progress. If the recipient does not answer, the pieces already sent to it are unavailable. */
export interface MoveUnderWay extends Pick<MoveStatus, 'next' | 'hi' | 'recipient'> {
  /** The index of the sending host. */
  readonly from: number;
  readonly recipientAnswers: boolean;
}

/** The part of a range that one host owns. Bounds are key texts. */
export interface OwnedPart {
  /** The index of the host. */
  readonly owner: number;
  readonly lo: string;
  readonly hi: string | null;
}

const textOfBound = (bound: Uint8Array | null): string | null => (bound === null ? null : textOfKey(bound));

const bytesOfBound = (bound: string | null): Uint8Array | null => (bound === null ? null : bytesOfKey(bound));

const isBelow = (lo: string, hi: string | null): boolean => hi === null || lo < hi;

const lower = (a: string | null, b: string | null): string | null => {
  if (a === null || b === null) return a ?? b;
  return a < b ? a : b;
};

/** The parts of `[lo, hi)` that hosts claim to own, ascending. */
export const ownedParts = (statuses: readonly HostStatus[], lo: string, hi: string | null): readonly OwnedPart[] => {
  const parts: OwnedPart[] = [];
  for (const [owner, { answer }] of statuses.entries()) {
    for (const range of answer?.ranges ?? []) {
      if (range.load === null) continue;
      const from = textOfKey(range.lo);
      const part = { owner, lo: from > lo ? from : lo, hi: lower(textOfBound(range.hi), hi) };
      if (isBelow(part.lo, part.hi)) parts.push(part);
    }
  }
  return parts.sort((a, b) => (a.lo < b.lo ? -1 : 1));
};

/** Whether `parts`, ascending, cover `[lo, hi)`. */
export const covers = (parts: readonly OwnedPart[], lo: string, hi: string | null): boolean => {
  let at: string | null = lo;
  for (const part of parts) {
    if (at === null || part.lo > at) break;
    if (part.hi === null || part.hi > at) at = part.hi;
  }
  return at === null || (hi !== null && at >= hi);
};

/** The indices in `statuses` of the hosts that did not answer and have not left. */
export const silentHosts = (statuses: readonly HostStatus[]): readonly number[] =>
  statuses.flatMap(({ answer, standing }, host) => (answer === undefined && standing !== 'left' ? [host] : []));

/** The moves that hosts report as in progress, ordered by sender. */
export const movesUnderWay = (statuses: readonly HostStatus[]): readonly MoveUnderWay[] =>
  statuses.flatMap(({ answer }, from) =>
    (answer?.moves ?? []).map(({ next, hi, recipient }) => {
      const recipientAnswers = statuses[recipient]?.answer !== undefined;
      return { from, next, hi, recipient, recipientAnswers };
    }),
  );

/** A range that, in one status round (`look`), is claimed by `host`, or may be in transit if `host` is null. */
interface Span {
  readonly look: number;
  readonly host: number | null;
  readonly lo: string;
  readonly hi: string | null;
}

/** The range just below a move's unsent part that the sender's map assigns to the recipient. */
const sentSpanOf = (
  statuses: readonly HostStatus[],
  { from, next, hi: end, recipient }: MoveUnderWay,
): Pick<Span, 'lo' | 'hi'> | undefined => {
  const hi = textOfBound(next ?? end);
  for (const range of statuses[from]?.answer?.ranges ?? []) {
    if (range.host !== recipient || range.load !== null) continue;
    const [lo, upTo] = [textOfKey(range.lo), textOfBound(range.hi)];
    if (isBelow(lo, hi) && lower(upTo, hi) === hi) return { lo, hi };
  }
  return undefined;
};

/** The ranges that may be in transit to a host that answers. */
const inFlightSpans = (statuses: readonly HostStatus[], look: number): readonly Span[] =>
  movesUnderWay(statuses).flatMap((move): readonly Span[] => {
    const span = move.recipientAnswers ? sentSpanOf(statuses, move) : undefined;
    return span === undefined ? [] : [{ look, host: null, ...span }];
  });

/** The keys that each move has sent or will send, as far as they may not have arrived. Bounds are key texts. */
export const movingSpans = (
  statuses: readonly HostStatus[],
): readonly { readonly from: number; readonly recipient: number; readonly lo: string; readonly hi: string | null }[] =>
  movesUnderWay(statuses).flatMap((move) => {
    const lo = sentSpanOf(statuses, move)?.lo ?? textOfBound(move.next);
    return lo === null ? [] : [{ from: move.from, recipient: move.recipient, lo, hi: textOfBound(move.hi) }];
  });

const claimSpans = (statuses: readonly HostStatus[], look: number): readonly Span[] =>
  ownedParts(statuses, '', null).map(({ owner, lo, hi }) => ({ look, host: owner, lo, hi }));

/** The problem, if any, with the keys between two adjacent bounds. */
type Finding = 'unserved' | readonly number[] | undefined;

const isContested = (finding: Finding): finding is readonly number[] => typeof finding === 'object';

/**
 * Reports a problem only if every status round shows it, because a range that moves during a round can appear unowned
 * or contested in that round.
 */
const findingOf = (spans: ReadonlySet<Span>, looks: number): Finding => {
  const said = Array.from({ length: looks }, () => new Set<number | null>());
  for (const { look, host } of spans) said[look]?.add(host);
  if (said.every((hosts) => hosts.size === 0)) return 'unserved';
  const [first, ...others] = said;
  const claimants = [...(first ?? [])].filter((host): host is number => host !== null);
  const always = claimants.filter((host) => others.every((hosts) => hosts.has(host)));
  return always.length > 1 ? always.sort((a, b) => a - b) : undefined;
};

const isSame = (a: Finding, b: Finding): boolean =>
  isContested(a) && isContested(b) ? a.join() === b.join() : a === b;

/** Every bound in ascending order, with the spans that begin and end there. */
const boundsOf = (spans: readonly Span[]) => {
  const bounds = new Map<string, { readonly begin: Span[]; readonly end: Span[] }>();
  const at = (bound: string) => {
    const found = bounds.get(bound) ?? { begin: [], end: [] };
    bounds.set(bound, found);
    return found;
  };
  at('');
  for (const span of spans) {
    at(span.lo).begin.push(span);
    if (span.hi !== null) at(span.hi).end.push(span);
  }
  return [...bounds].sort(([a], [b]) => (a < b ? -1 : 1));
};

/**
 * Finds the ownership problems that all of `looks` show, each of which is one round of status replies. Hosts reply at
 * different times, so in a single round a moving range can appear to have no owner, or two.
 */
export const coverageOf = (looks: readonly (readonly HostStatus[])[]): Coverage => {
  const spans = looks.flatMap((look, i) => [...claimSpans(look, i), ...inFlightSpans(look, i)]);
  const current = new Set<Span>();
  const found: { lo: string; hi: string | null; finding: Finding }[] = [];
  for (const [bound, { begin, end }] of boundsOf(spans)) {
    for (const span of end) current.delete(span);
    for (const span of begin) current.add(span);
    const finding = findingOf(current, looks.length);
    const last = found.at(-1);
    if (last !== undefined && isSame(last.finding, finding)) continue;
    if (last !== undefined) last.hi = bound;
    found.push({ lo: bound, hi: null, finding });
  }
  const rangeOf = ({ lo, hi }: { lo: string; hi: string | null }): KeyRange => ({
    lo: bytesOfKey(lo),
    hi: bytesOfBound(hi),
  });
  return {
    unserved: found.filter(({ finding }) => finding === 'unserved').map(rangeOf),
    contested: found.flatMap((f) => (isContested(f.finding) ? [{ ...rangeOf(f), hosts: f.finding }] : [])),
  };
};
