/** Executes a write once for each idempotency key. Its reply is kept in the same effect as its changes. */
import { isRefusal } from '../../services/api.js';
import type { Definition } from '../../services/definition.js';
import { jsonOf, refusal } from '../../services/language.js';
import { writtenRequest } from '../../services/logged-request.js';
import { textOf } from '../../services/machine.js';
import { E } from '../../spec/prelude.js';
import { refusalStarts } from '../shared/service-operations.js';
import type { Draft } from './contents.js';
import { digestOf, idOf, noReplies, replyUnder, withReply } from './kept-replies.js';
import { withKeptReply } from './room.js';

export interface Answer {
  readonly draft: Draft;
  readonly json: string;
  /** Whether the service has decided on a write. After a failure or a lack of room, a repeat runs again. */
  readonly isFinal: boolean;
}

interface KeyedCall {
  readonly key: string;
  readonly caller: string | null;
  readonly request: Uint8Array;
}

const reusedJson = jsonOf(
  refusal(`${refusalStarts.KeyReused}was used with another request or other arguments: use a new key for each write`),
);

/** A client may spell the same call differently after its upgrade, and a later version may add defaults to it. */
export const fingerprintOf = (service: Definition, line: string): string =>
  digestOf(
    E.toUnion(
      E.tryCatch(
        () => jsonOf(writtenRequest(service, line)),
        () => line,
      ),
    ),
  );

/** A refusal is kept too. Otherwise a delayed copy could succeed after its client was told that it had not. */
export const once = (
  draft: Draft,
  service: Definition,
  { key, caller, request }: KeyedCall,
  run: () => Answer,
): Answer => {
  const keys = draft.keys ?? noReplies;
  const id = idOf(caller, key);
  const fingerprint = fingerprintOf(service, textOf(request));
  const kept = replyUnder(keys, id);
  if (kept !== undefined)
    return { draft, json: kept.fingerprint === fingerprint ? kept.json : reusedJson, isFinal: true };
  const answer = run();
  if (!answer.isFinal) return answer;
  const next = withKeptReply(draft, answer.draft, withReply(keys, id, fingerprint, answer.json, draft.nowMs));
  return isRefusal(next) ? { draft, json: jsonOf(next), isFinal: false } : { ...answer, draft: next };
};
