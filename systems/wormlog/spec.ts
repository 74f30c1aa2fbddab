/** The shared log as its clients may observe it: which outcome a request may have, given what happened before. */
import { holds, O, PersistentMap, type Service } from '../../src/protocol/index.js';
import type { Message, Outcome, Request } from './shared.js';

/** What was certain when a request began. */
interface Begun {
  readonly request: Request;
  readonly end: number;
  readonly wasClosed: boolean;
}

/** Everything that clients have been told. Entries are in hexadecimal. */
export interface Log {
  readonly open: PersistentMap<string, Begun>;
  /** An entry, or `hole`, for each position that is known to be closed. */
  readonly contents: PersistentMap<number, string>;
  /** For each value, its appends minus the positions that are known to hold it. */
  readonly unplaced: PersistentMap<string, number>;
  /** A request that begins now gets no position below this one. */
  readonly end: number;
  /** No position from this one on may be trimmed. */
  readonly trimmable: number;
}

/** The start or the end of the request `key`. */
export type LogStep =
  { readonly key: string; readonly request: Request } | { readonly key: string; readonly outcome: Outcome };

export const rules = {
  once: 'an entry is in the log once',
  stable: 'a position never changes',
  order: 'a later append has a later position',
  trim: 'only a trim removes positions',
} as const;

type Rule = (typeof rules)[keyof typeof rules];

const textOf = (value: Uint8Array): string => Buffer.from(value).toString('hex');

const begun = (log: Log, key: string, request: Request): Log => {
  const wasClosed = 'position' in request && log.contents.has(request.position);
  const next = { ...log, open: log.open.set(key, { request, end: log.end, wasClosed }) };
  if (request.op === 'trim') return { ...next, trimmable: Math.max(log.trimmable, request.position) };
  if (request.op !== 'append') return next;
  const text = textOf(request.value);
  return { ...next, unplaced: log.unplaced.set(text, (log.unplaced.get(text) ?? 0) + 1) };
};

const holding = (log: Log, position: number, content: string): Log | Rule => {
  const known = log.contents.get(position);
  if (known !== undefined) return known === content ? log : rules.stable;
  const contents = log.contents.set(position, content);
  if (content === 'hole') return { ...log, contents };
  const count = log.unplaced.get(content) ?? 0;
  return count === 0 ? rules.once : { ...log, contents, unplaced: log.unplaced.set(content, count - 1) };
};

const ended = (log: Log, { request, end, wasClosed }: Begun, outcome: Outcome): Log | Rule => {
  if (outcome.is === 'at' && request.op !== 'trim') {
    if (outcome.position < end) return rules.order;
    if (request.op !== 'append') return { ...log, end: Math.max(log.end, outcome.position) };
    return holding({ ...log, end: Math.max(log.end, outcome.position + 1) }, outcome.position, textOf(request.value));
  }
  if (request.op !== 'read' && request.op !== 'fill') return log;
  switch (outcome.is) {
    case 'entry':
      return holding(log, request.position, textOf(outcome.value));
    case 'hole':
      return holding(log, request.position, 'hole');
    case 'empty':
      return wasClosed ? rules.stable : log;
    case 'trimmed':
      return request.position < log.trimmable ? log : rules.trim;
    default:
      return log;
  }
};

/** The log after `step`, or the rule that the step breaks. */
export const afterStep = (log: Log, step: LogStep): Log | Rule => {
  if ('request' in step) return begun(log, step.key, step.request);
  const request = log.open.get(step.key);
  return request === undefined ? rules.once : ended({ ...log, open: log.open.delete(step.key) }, request, step.outcome);
};

/** Every reply is a step of the spec, so no packet needs a justification of its own. */
export const sharedLog: Service<Log, LogStep, Message> = {
  name: 'shared log',
  init: {
    open: PersistentMap.empty(),
    contents: PersistentMap.empty(),
    unplaced: PersistentMap.empty(),
    end: 0,
    trimmable: 0,
  },
  next: (log, step) => {
    const next = afterStep(log, step);
    return typeof next === 'string' ? O.none : O.some(next);
  },
  justifies: () => holds,
  asked: () => holds,
};
