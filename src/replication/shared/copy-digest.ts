/** The digest by which a receiver verifies a copy of a state (README.md, "Verifying a copy"). */
import { contentDigest, currentDigest } from '../../protocol/maps/content-digest.js';
import { bothDigests, everyTurn, leafDigest } from '../../protocol/maps/value-digest.js';
import type { DoneRecord, EndedRecord, Membership, SessionRecord } from './requests.js';

/** The first protocol version in which a sender adds the digest of its state to a transfer. */
export const verifiedCopiesVersion = 8;

/** The replicated state without the application's part, as its tables hold it. */
export interface SessionTables {
  readonly time: number;
  readonly membership: Membership;
  readonly uses: number;
  readonly nextSession: number;
  /** By ID. */
  readonly live: Iterable<readonly [number, Omit<SessionRecord, 'id'>]>;
  /** By key. */
  readonly done: Iterable<readonly [number, DoneRecord]>;
  /** By position, from `firstEnded` on. */
  readonly ended: Iterable<readonly [number, EndedRecord]>;
  readonly firstEnded: number;
}

/** The digest of the part of a state that is encoded at once, and sent before the application's part. */
export const headDigestOf = (headState: unknown): number => leafDigest(currentDigest(headState), 0, everyTurn);

/** The digest of a whole state. */
export const copyDigest = (headDigest: number, app: unknown): number => bothDigests(headDigest, contentDigest(app));

/** Whether an assembled state has the digest that its sender computed. */
export const isCopyOf = (digest: number, headState: unknown, app: unknown): boolean =>
  copyDigest(headDigestOf(headState), app) === digest;
