/** The messages and limits of key snapshots (README.md, "Key snapshots"). */
import { type Schema, schema } from '../../../src/network/codec/schema.js';
import { wireMax } from './commands.js';

/** The first protocol version with key snapshots. */
export const keySnapshotVersion = 6;

export const snapshotLimits = {
  /** The entries of one host. */
  entries: 32,
  /** How many of those may be listings, which last long. The rest stays free for pauses. */
  listings: 16,
  /** The longest pause, after which a host takes writes again even if the client has died. */
  pauseMs: 2000,
  /** How long a listing lasts after each `list`. It outlasts the election of a group's leader. */
  listingMs: 10_000,
  /** If `flipped` counts more than this, the host ends its listings. */
  flippedBytes: 32 * 2 ** 20,
  /** A page ends once its keys have this size. */
  pageBytes: 256 * 1024,
  /** The ranges in a report. */
  ranges: 65_536,
} as const;

const steps = ['survey', 'pause', 'drain', 'list', 'page', 'resume'] as const;

/** What a client asks a host to do with a snapshot. */
export type SnapshotStep = (typeof steps)[number];

/** The part of a `statusRequest` that makes it a step of the snapshot `id`, on the keys from its `from` up to `hi`. */
export interface SnapshotRequest {
  readonly id: number;
  /** The report repeats it. The `nonce` names the client, which may have many requests in flight. */
  readonly serial: number;
  readonly step: SnapshotStep;
  readonly hi: Uint8Array | null;
  /** For `pause` and `drain`: when the pause ends by itself, on the host's clock. */
  readonly until: number;
}

/** The keys from `lo` up to `hi`. */
export interface OwnedRange {
  readonly lo: Uint8Array;
  readonly hi: Uint8Array | null;
}

const verdicts = ['done', 'LAPSED', 'TOO_MANY_SNAPSHOTS', 'TOO_MANY_CHANGES'] as const;

/** Whether a host has taken a step, or why not. */
export type SnapshotVerdict = (typeof verdicts)[number];

/** The part of a `status` that answers a `SnapshotRequest`. */
export interface SnapshotReport {
  readonly serial: number;
  readonly step: SnapshotStep;
  readonly time: number;
  readonly verdict: SnapshotVerdict;
  /** For `survey`, `pause` and `drain`: the parts of the requested range that the host owns, ascending. */
  readonly owned: readonly OwnedRange[];
  /** For `page`: the keys, ascending. */
  readonly listed: readonly Uint8Array[];
}

/** A host's entry for a snapshot. */
export interface SnapshotEntry {
  readonly id: number;
  readonly phase: 'pause' | 'drain' | 'list' | 'overrun' | 'over';
  readonly untilMs: number;
  /** In a listing, a key whose TTL had ended before this time counts as absent. */
  readonly listedAtMs: number;
}

/** The keys of `flipped` that belong to a snapshot start with this. */
export const flippedPrefix = (id: number): string => `${id} `;

/** What an entry of `flipped` counts toward the limit. */
export const flipBytes = (at: string): number => at.length + 64;

/** Whether a group's leader can answer a `statusRequest` with this part without its log. */
export const changesNothing = (request: SnapshotRequest | undefined): boolean =>
  request === undefined || request.step === 'survey' || request.step === 'page';

export const snapshotRequestSchema: Schema<SnapshotRequest> = schema((S) =>
  S.struct<SnapshotRequest>({
    id: S.nat,
    serial: S.nat,
    step: S.literal(...steps),
    hi: S.nullable(S.bytes(wireMax.keyBytes)),
    until: S.nat,
  }),
);

export const snapshotReportSchema: Schema<SnapshotReport> = schema((S) => {
  const key = S.bytes(wireMax.keyBytes);
  return S.struct<SnapshotReport>({
    serial: S.nat,
    step: S.literal(...steps),
    time: S.nat,
    verdict: S.literal(...verdicts),
    owned: S.list<OwnedRange>(S.struct<OwnedRange>({ lo: key, hi: S.nullable(key) }), snapshotLimits.ranges),
    listed: S.list<Uint8Array>(key, wireMax.keys),
  });
});
