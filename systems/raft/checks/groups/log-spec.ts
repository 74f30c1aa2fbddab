/**
 * The spec of a replicated log, as an engine for two members. The log is one value that both see. An entry is committed
 * in a step of its own, a failover may discard an uncommitted entry, and a deposed leader does not know that it is.
 * Positions count from the first entry that some member has not applied, so that the model stays finite.
 */
import type { Engine, GroupFront } from '../../protocol/groups/front.js';

/** What all members of a group share. */
export interface SpecLog {
  readonly entries: readonly Uint8Array[];
  readonly commit: number;
  /** The index of the member that really leads. */
  readonly leader: number;
}

/** One member. */
export interface SpecMember extends GroupFront {
  readonly index: number;
  readonly applied: number;
  /** Whether it believes that it leads. */
  readonly leads: boolean;
  /** Whether it really led at some moment after its waiting read arrived. */
  readonly isConfirmed: boolean;
}

/** A member with the log of its group. */
export interface OnSpec extends SpecMember {
  readonly log: SpecLog;
}

const reallyLeads = ({ log, index }: OnSpec): boolean => log.leader === index;

/** The engine. Its clock stands still, and a leader has one entry in flight. */
export const logSpec: Engine<OnSpec> = {
  leads: ({ leads }) => leads,
  mayAppend: ({ leads, log }) => leads && log.entries.length === 0,
  isIdle: ({ applied, log }) => applied === log.entries.length,
  aheadMs: () => 0,
  appended: (s, data) => (reallyLeads(s) ? { ...s, log: { ...s.log, entries: [...s.log.entries, data] } } : s),
  nextCommitted: ({ applied, log }) =>
    applied < log.commit ? { data: log.entries[applied] as Uint8Array, stamp: 0 } : undefined,
  appliedOne: (s) => ({ ...s, applied: s.applied + 1 }),
  // A deposed leader's log lacks what its successor has appended.
  barrier: (s) => ({
    state: { ...s, isConfirmed: false },
    barrier: { round: 0, index: reallyLeads(s) ? s.log.entries.length : s.applied, time: 0 },
  }),
  hasPassed: ({ leads, isConfirmed, applied }, { index }) => leads && isConfirmed && index <= applied,
  isAbandoned: () => false,
  referral: () => ({ tag: 'groupRequest', nonce: 0 }),
};
