/** A service that computes other results on some machines, and the check of what its clients received. */
import { S } from '../../../network/codec/fields.js';
import { definitionOf } from '../../../services/definition.js';
import { loggedLine } from '../../../services/logged-request.js';
import { service } from '../../../services/service.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import { serviceApplication } from '../../effects/application.js';
import { ownStateOf } from '../../service/state.js';
import type { AnyApplication } from '../../shared/application.js';

/** What a machine computes for one write: a character for the state, and one that only the reply has. */
export interface Outcome {
  readonly mark: string;
  readonly note: string;
}

export const usualOutcome: Outcome = { mark: '.', note: '+' };

const textMax = 1 << 20;

/**
 * The state has one mark for each write. A write's reply shows the marks before its own, so a wrong mark leaves that
 * reply unchanged. `outcomeAt` gets the number of earlier writes.
 */
export const ledgerApplication = (outcomeAt: (writes: number) => Outcome): AnyApplication => {
  const api = service({
    name: 'ledger',
    init: { marks: '' },
    requests: {
      append: {
        returns: S.text(textMax),
        apply: ({ marks }) => {
          const { mark, note } = outcomeAt(marks.length);
          return [{ marks: marks + mark }, `${marks}|${note}`];
        },
      },
      marks: { returns: S.text(textMax), read: ({ marks }) => marks },
    },
  });
  const requests = ['append', 'append', 'marks'].map((tag) => loggedLine(definitionOf(api), { tag }));
  return { ...serviceApplication(api), requests };
};

export const marksIn = (app: unknown): string => (ownStateOf(app) as { readonly marks: string }).marks;

/** Stands for any error reply. Such a write must have no other reply. */
export const failedText = 'failed';

/** A reply that a client received. */
export interface Acknowledged {
  /** Equal for a write and its retries; absent for a read. */
  readonly request: string | undefined;
  readonly text: string;
  /** The mark that the replying replica stored for the write, if that is known. */
  readonly mark: string | undefined;
}

/** All replies must show prefixes of one history, in which each write has one place and one reply. */
export const oneHistory = (replies: readonly Acknowledged[]): Check => {
  const rule = 'no acknowledged result is lost or changed';
  const requestAt = new Map<number, string>();
  const replyTo = new Map<string, string>();
  let longest = '';
  for (const { request, text, mark = '' } of replies) {
    const [before = '', note] = text.split('|');
    if (request !== undefined && (replyTo.get(request) ?? text) !== text)
      return violated('INVARIANT', rule, { request, reply: replyTo.get(request), 'and then': text });
    if (text === failedText) {
      if (request !== undefined) replyTo.set(request, text);
      continue;
    }
    const marks = note === undefined ? before : before + mark;
    if (!marks.startsWith(longest) && !longest.startsWith(marks))
      return violated('INVARIANT', rule, { acknowledged: longest, 'but also': marks });
    if (marks.length > longest.length) longest = marks;
    if (note === undefined || request === undefined) continue;
    if ((requestAt.get(before.length) ?? request) !== request)
      return violated('INVARIANT', rule, { write: before.length, of: [requestAt.get(before.length), request] });
    replyTo.set(request, text);
    requestAt.set(before.length, request);
  }
  return holds;
};
