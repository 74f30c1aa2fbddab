/**
 * Decides which state a node is in after a restart, from the headers of its journals (docs/lincheck.md). A
 * journal of a durable node names the WAL position that it recovered, and steps have the same numbers in WAL and
 * journal.
 */
import type { JournalHeader, WalStep } from '../../host/journal/index.js';
import type { Violation } from '../../spec/check.js';

/**
 * How a journal ends. `unread`: the end was not reached yet. `open`: there is no end record. `complete`: the node
 * closed the journal. `torn`: the last block is incomplete.
 */
export type LaneEnd = 'unread' | 'open' | 'complete' | 'torn';

/** The journal of one process, as far as it has been read. */
export interface Incarnation {
  readonly header: JournalHeader;
  /** Its first file. */
  readonly path: string;
  /** Whether it has a `recovered` mark. Earlier releases wrote nothing else about a recovery. */
  hasRecovered: boolean;
  /** The incarnation ID with which it rejoined without its state, if it did. */
  returnedAs: number | undefined;
  /** The last step that was read, and the last one whose packets left. */
  lastStep: number;
  releasedStep: number;
  end: LaneEnd;
  /** Steps and events that were judged. */
  steps: number;
  events: number;
}

/** The state in which an incarnation took its first step. */
export type Start =
  | { readonly tag: 'initial' }
  | { readonly tag: 'returned'; readonly life: number }
  /** The state after this step of the previous incarnation that took steps, as a build of this version recovers it. */
  | { readonly tag: 'recovered'; readonly step: number; readonly protocolVersion: number };

/** How an incarnation started, or why the audit cannot continue past the restart. */
export type Restart =
  | Start
  | { readonly tag: 'unknown'; readonly why: string }
  | { readonly tag: 'violation'; readonly violation: Violation };

const unknown = (why: string): Restart => ({ tag: 'unknown', why });

/** Whether the journal has queued steps and release marks, as a durable node writes them since version 0.2.0. */
export const tracksWal = ({ recovery }: JournalHeader): boolean => recovery !== undefined;

/** Whether the process may have started without the state that its predecessor had. */
export const mayHaveLostState = (previous: JournalHeader, { life, recovery }: JournalHeader): boolean =>
  typeof recovery?.from !== 'object' || (previous.life !== undefined && previous.life !== life);

/** The last incarnation that used this data directory and released a step. */
const lastReleased = (earlier: readonly Incarnation[], life: number | undefined): Incarnation | undefined =>
  earlier.findLast(({ header, releasedStep }) => tracksWal(header) && header.life === life && releasedStep > 0);

const lostSteps = (released: Incarnation, restarted: Incarnation, recovered: string): Restart => ({
  tag: 'violation',
  violation: {
    code: 'NOT_RECOVERED',
    rule: 'a restarted node recovers every step whose packets have left',
    evidence: { step: released.releasedStep, file: released.path, restart: restarted.path, recovered },
  },
});

const fromInitialState = (earlier: readonly Incarnation[], current: Incarnation): Restart => {
  const released = lastReleased(earlier, current.header.life);
  if (released !== undefined) return lostSteps(released, current, 'the initial state');
  if (earlier.every(({ steps }) => steps === 0)) return { tag: 'initial' };
  return unknown(
    `${current.path} starts from the initial state without rejoining, so it belongs to a new cluster: give each cluster its own journal directory`,
  );
};

const fromWal = (earlier: readonly Incarnation[], current: Incarnation, { wal, step }: WalStep): Restart => {
  const { life, protocolVersion = 1 } = current.header;
  const where = `step ${step} of WAL ${wal}`;
  const released = lastReleased(earlier, life);
  const releasedWal = released?.header.recovery?.wal ?? 0;
  if (released !== undefined && (wal < releasedWal || (wal === releasedWal && step < released.releasedStep)))
    return lostSteps(released, current, where);
  const previous = earlier.findLast(({ lastStep }) => lastStep > 0);
  if (previous !== undefined) {
    const { header, lastStep } = previous;
    // Journals from before version 0.2.0 do not record when a step's packets were released. Other nodes may have seen
    // any of their steps, so the audit continues only if the node recovered all of them.
    const continues = tracksWal(header)
      ? header.life === life && header.recovery?.wal === wal && step <= lastStep
      : previous === earlier[0] && wal === 1 && step === lastStep;
    if (continues) return { tag: 'recovered', step, protocolVersion };
  }
  return unknown(
    `${current.path} starts after ${where}, which is in none of the given journals: a journal is missing or incomplete, or the node ran without --journal`,
  );
};

/** Whether the first checkpoint of that WAL holds the state in which `incarnation` started. */
const beganAt = ({ header: { recovery }, returnedAs }: Incarnation, wal: number): boolean => {
  if (recovery?.wal === wal) return true;
  // A node that sets damaged files aside writes the checkpoint of its new incarnation first, and then recovers it.
  return returnedAs !== undefined && typeof recovery?.from === 'object' && recovery.from.wal === wal;
};

/** How the last of `incarnations` started. It is about to take its first step. */
export const restartOf = (incarnations: readonly Incarnation[]): Restart => {
  const current = incarnations.at(-1) as Incarnation;
  const earlier = incarnations.slice(0, -1);
  const { recovery, life } = current.header;
  if (recovery?.from === 'snapshot')
    return unknown('its cluster was restored from snapshots, whose state is in no journal');
  if (current.returnedAs !== undefined) return { tag: 'returned', life: current.returnedAs };
  if (recovery === undefined && current.hasRecovered)
    return unknown(`an earlier release wrote ${current.path} after a restart, and did not record what it recovered`);
  if (recovery === undefined || recovery.from === 'initial') return fromInitialState(earlier, current);
  const { wal, step } = recovery.from;
  // A process that stopped before its first step still wrote a checkpoint, of the state in which it had started.
  const idle = earlier.findLastIndex((other) => other.header.life === life && beganAt(other, wal));
  const wasIdle = step === 0 && idle >= 0 && earlier.slice(idle).every(({ lastStep }) => lastStep === 0);
  if (!wasIdle) return fromWal(earlier, current, recovery.from);
  const start = restartOf(earlier.slice(0, idle + 1));
  if (start.tag !== 'recovered') return start;
  return { ...start, protocolVersion: Math.max(start.protocolVersion, current.header.protocolVersion ?? 1) };
};
