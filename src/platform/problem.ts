/** Why a node cannot start: a sentence for a person, with a code if a program reacts to it. */
import { UsageError } from './outcome.js';

/** A problem that a program reacts to. */
export type CodedProblem =
  /** A full or failing disk, or another exhausted resource. It can pass, so a supervisor should try again. */
  | { readonly code: 'resourceFault'; readonly message: string }
  /** The data directory was created with another cluster configuration. */
  | { readonly code: 'otherConfiguration'; readonly message: string }
  /** The user's code has changed, and `--accept-changed-code` would override the refusal. */
  | { readonly code: 'changedCode'; readonly message: string }
  /** A replayed step has another result. `symptom` is the start of `message`, before its cause and its advice. */
  | { readonly code: 'replayDiffers'; readonly message: string; readonly symptom: string };

/** The code of a `CodedProblem`. */
export type ProblemCode = CodedProblem['code'];

/** A string is a problem without a code. */
export type Problem = string | CodedProblem;

/** The sentence of a problem. */
export const problemText = (problem: Problem): string => (typeof problem === 'string' ? problem : problem.message);

/** `problem` as part of a longer sentence. It keeps its code. */
export const reworded = (problem: Problem, words: (message: string) => string): Problem =>
  typeof problem === 'string' ? words(problem) : { ...problem, message: words(problem.message) };

const resourceCodes: readonly unknown[] = [
  'ENOSPC',
  'EDQUOT',
  'EFBIG',
  'EIO',
  'EMFILE',
  'ENFILE',
  'ENOMEM',
  'resourceFault',
];

/** Bounds the walk, because a chain of causes may be cyclic. */
const causesMax = 8;

/** Whether `error`, or one of its causes, has the code of an exhausted resource or a failing disk. */
export const isResourceFault = (error: unknown): boolean => {
  let cause = error;
  for (let i = 0; i < causesMax && typeof cause === 'object' && cause !== null; i++) {
    if ('code' in cause && resourceCodes.includes(cause.code)) return true;
    cause = 'cause' in cause ? cause.cause : undefined;
  }
  return false;
};

/** The problem `message`, which the operating system's `error` has caused. */
export const osProblem = (error: unknown, message: string): Problem =>
  isResourceFault(error) ? { code: 'resourceFault', message } : message;

/** The problem that a failed file operation has thrown. */
export const thrownProblem = (error: Pick<Error, 'message'>): Problem => osProblem(error, error.message);

/** The error of a command that `problem` stops. `isResourceFault` applies to it. */
export const usageErrorOf = (problem: Problem): UsageError =>
  Object.assign(new UsageError(problemText(problem)), typeof problem === 'object' && { cause: problem });
