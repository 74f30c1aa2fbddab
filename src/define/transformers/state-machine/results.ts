/** The digests by which `raft(machine)` and `primaryBackup` confirm a request's result before they reply. */
import { differenceDigest } from '../../../protocol/maps/difference-digest.js';
import { extendedHistory } from '../../../protocol/maps/history-digest.js';
import type { Definition } from '../../../services/definition.js';
import { failureJsonStart } from '../../../services/language.js';
import { requestIn, textOf } from '../../../services/machine.js';
import { E } from '../../../spec/prelude.js';
import type { ResultHistory } from '../../../spec/result-history.js';

/** A request, and what one replica has computed for it. */
export interface Outcome {
  readonly before: unknown;
  readonly request: Uint8Array;
  readonly state: unknown;
  readonly reply: Uint8Array;
}

/** What replicas compare of a request, beside its change of state. */
interface Compared {
  /** For operators. It quotes no data. */
  readonly name: string;
  readonly reply: string | Uint8Array;
  readonly mayChangeState: boolean;
}

export type Comparing = (outcome: Outcome) => Compared;

export const comparingBytes: Comparing = ({ reply }) => ({ name: 'a request', reply, mayChangeState: true });

/** The texts of exceptions and of parse errors are left out, because they may differ between equal replicas. */
export const comparingService =
  ({ language, requests }: Definition): Comparing =>
  (outcome) => {
    const request = requestIn(language, outcome.request);
    if (E.isLeft(request)) return { name: 'an invalid request', reply: 'refused', mayChangeState: false };
    const name = request.right.tag;
    const text = textOf(outcome.reply);
    const reply = text.startsWith(failureJsonStart) ? 'failed' : text;
    return { name, reply, mayChangeState: requests.get(name)?.isRead !== true };
  };

/** A read stays out of the history, as on the engines, so that its code cannot stop a replica. */
export const historyAfter = (history: ResultHistory, comparing: Comparing, outcome: Outcome): ResultHistory => {
  const { name, reply, mayChangeState } = comparing(outcome);
  if (!mayChangeState) return history;
  return extendedHistory(history, differenceDigest(outcome.before, outcome.state), name, reply);
};

/** The digest of one request's reply and change of state. */
export const outcomeDigest = (comparing: Comparing, outcome: Outcome): number => {
  const { name, reply } = comparing(outcome);
  return extendedHistory({ digest: 0 }, differenceDigest(outcome.before, outcome.state), name, reply).digest;
};
