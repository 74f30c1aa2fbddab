/** The commands of a connection, and what their replies say about their effect. */
import { hasUnknownOutcome } from '../../platform/unknown-outcome.js';
import { nameOf } from './model/dispatch.js';
import type { Resp, Words } from './wire.js';

/** A command and its reply. `sent` and `answered` are logical times, shared by a group of connections. */
export interface Operation {
  readonly words: Words;
  readonly dateMs: number;
  readonly sent: number;
  answered: number;
  reply: Resp | undefined;
}

/** `refused`: the store failed, and the error rules out an effect. `unknown` includes a missing reply. */
export type Outcome = 'answered' | 'refused' | 'unknown';

/** Redis's errors that quote a client's words, which may be any text. */
const quotingError = /^-ERR (unknown (sub)?command|Unsupported option) /;

/** Reads an error as a client would: the reply is all that the gateway sends. */
export const outcomeOf = ({ reply }: Operation): Outcome => {
  if (reply === undefined) return 'unknown';
  if (typeof reply !== 'string' || !reply.startsWith('-') || quotingError.test(reply)) return 'answered';
  if (/^-LOADING|^-CLUSTERDOWN|^-OOM|the script was not run|cannot be counted/.test(reply)) return 'refused';
  if (hasUnknownOutcome(reply)) return 'unknown';
  return /was not (sent|executed)|nothing was (executed|written)/.test(reply) ? 'refused' : 'answered';
};

/** Whether a final read did not reach the store, for example because its connection was still inside MULTI. */
const isLocal = ({ reply }: Operation): boolean => typeof reply === 'string' && /^[+-]/.test(reply);

/** Each unknown outcome can double the search. */
const unknownMax = 4;

/**
 * The first command with an unknown outcome that may take effect out of order. From then on the model cannot predict
 * the keys' values.
 *
 * A command that timed out is ordered only before the commands that its client sends after the error. Even that does
 * not hold for a sharded store, which has no single log, or for scripts, which commit in sessions of their own.
 */
export const firstUnordered = (operations: readonly Operation[], isSharded: boolean): Operation | undefined => {
  const failed = operations.filter((one) => one.reply !== undefined && outcomeOf(one) === 'unknown');
  const [first] = failed;
  if (isSharded || failed.length > unknownMax || failed.some(({ words }) => /^(eval|exec)/.test(nameOf(words))))
    return first;
  const isOvertaken = ({ sent, answered }: Operation): boolean =>
    operations.some(
      (later) => later.sent > sent && !failed.includes(later) && (later.sent < answered || isLocal(later)),
    );
  return failed.find(isOvertaken);
};
