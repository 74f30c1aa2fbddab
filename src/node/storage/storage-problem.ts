/** Why a node cannot use its data directory as it is. */
import { type Problem, problemText } from '../../platform/problem.js';

/** Data that was durable is gone: files are corrupt or missing, or the directory is an older copy. */
export interface Damage {
  readonly cause: 'damaged' | 'rolledBack';
  /** The problem and its location. */
  readonly finding: string;
  /** The cluster ID, if the evidence has it. It is needed if the directory is a copy from before the bootstrap. */
  readonly birth?: number;
  /** A whole file is gone, which no torn write explains. */
  readonly isMissing?: boolean;
}

/** A `Problem` means that the files may be intact, but are unreadable or belong to another node or build. */
export type StorageProblem = Damage | Problem;

/** Whether durable data is gone. */
export const isDamage = (problem: StorageProblem): problem is Damage =>
  typeof problem === 'object' && 'finding' in problem;

/** Corrupt or missing files. */
export const damaged = (finding: string): Damage => ({ cause: 'damaged', finding });

/** The one-sentence error of a node or command that cannot continue. */
export const problemOf = (problem: StorageProblem): Problem =>
  !isDamage(problem)
    ? problem
    : `${problem.finding}; put the node's current files back, or treat the data directory as lost (docs/repair.md)`;

/** `problemOf`, without a code. */
export const messageOf = (problem: StorageProblem): string => problemText(problemOf(problem));
