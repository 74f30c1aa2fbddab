/** A member's inputs to the bootstrap (README.md). The host and the judge each get their own copy. */
import { createHash } from 'node:crypto';
import type { EndPoint } from '../../spec/endpoint.js';
import { type BootstrapRecord, settingsDigestBytes, type Term } from './messages.js';

/** The constants of the bootstrap protocol. */
export interface BootstrapConstants {
  /** The initial members, by index. The first is the founder. */
  readonly members: readonly EndPoint[];
  /** The cluster-wide settings, sorted by name (UTF-16 code units). Names are unique. */
  readonly terms: readonly Term[];
  /** The range of wire versions that this member supports. */
  readonly oldest: number;
  readonly newest: number;
  readonly askPeriodMs: number;
  /** This member's incarnation ID, generated when it started without state. */
  readonly life: number;
  /** The bootstrap record that this incarnation stored before a restart, or null. */
  readonly birth: BootstrapRecord | null;
  /** Whether the member joins even if the record lists another incarnation, because its system will readmit it. */
  readonly returns: boolean;
  /**
   * Whether the member knows that it lost its state. If so, it never answers that it has no bootstrap record, because
   * the founder could then bootstrap a second cluster.
   */
  readonly forgotten: boolean;
  /** The random ID of the member's first `ask`. Answers must repeat it. */
  readonly question: number;
}

/** A digest of the cluster-wide settings. */
export const digestOfSettings = (terms: readonly Term[]): Uint8Array => {
  const text = JSON.stringify(terms.map(({ name, value }) => [name, value]));
  return new Uint8Array(createHash('sha256').update(text).digest().subarray(0, settingsDigestBytes));
};

/** The sorted names of the settings that differ, or that only one list has. */
export const differingSettings = (a: readonly Term[], b: readonly Term[]): readonly string[] => {
  const ofB = new Map(b.map(({ name, value }) => [name, value]));
  const names = a.filter(({ name, value }) => ofB.get(name) !== value).map(({ name }) => name);
  const ofA = new Set(a.map(({ name }) => name));
  return [...new Set([...names, ...b.filter(({ name }) => !ofA.has(name)).map(({ name }) => name)])].sort();
};
