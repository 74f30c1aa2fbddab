/**
 * Invariants on refusals, redirects and request limits (README.md, "request"). They share no code with the protocol.
 */

import type { Evidence } from '../../../../src/refinement/cluster/cluster.js';
import type { HostState } from '../../protocol/protocol.js';
import { textOfKey } from '../../shared/commands.js';
import { type Message, type Refusal, textOfSession } from '../../shared/messages.js';
import { isWrite } from '../../spec.js';
import { expiredBy, type HostChange, type Invariant, invariant } from './form.js';

type Request = Message<'request'>;

/** The longest key and the longest value anywhere in a command. */
const longest = (part: unknown, name = ''): { readonly key: number; readonly value: number } => {
  if (part instanceof Uint8Array)
    return name === 'key' ? { key: part.length, value: 0 } : { key: 0, value: part.length };
  if (typeof part !== 'object' || part === null) return { key: 0, value: 0 };
  const within = Object.entries(part).map(([field, value]) => longest(value, field));
  return { key: Math.max(0, ...within.map(({ key }) => key)), value: Math.max(0, ...within.map(({ value }) => value)) };
};

/** For each refusal reason, whether it applies to the request, given the host's state `s` and clock reading `time`. */
const reasons: Readonly<Record<Refusal, (m: Request, s: HostState, time: number) => boolean>> = {
  KEY_TOO_LONG: ({ command }, { constants }) => longest(command).key > constants.configuration.parameters.keyBytesMax,
  VALUE_TOO_LARGE: ({ command }, { constants }) =>
    longest(command).value > constants.configuration.parameters.valueBytesMax,
  OUT_OF_WINDOW: ({ seqno, floor }, { constants }) =>
    seqno < floor || seqno >= floor + constants.configuration.parameters.sessionWindowMax,
  SESSION_EXPIRED: ({ session }, { horizons }) => expiredBy(horizons, session.number),
  TOO_LATE: ({ until }, _, time) => time >= until,
  OUT_OF_ORDER: ({ ordered, session, seqno }, { sessions }) =>
    ordered && seqno !== (sessions.get(textOfSession(session))?.next ?? 0),
  PAUSED: ({ command }, { keySnapshots }) =>
    isWrite(command) && keySnapshots?.entries.some(({ phase }) => phase === 'pause' || phase === 'drain') === true,
};

/** The responses of one kind that a step sends to the request that it consumes. */
function* answersOf<T extends 'refused' | 'redirect' | 'reply'>({ consumed, sends }: HostChange, tag: T) {
  if (consumed?.message.tag !== 'request') return;
  for (const { message } of sends) if (message.tag === tag) yield [consumed.message, message as Message<T>] as const;
}

export const refusalsAreTrue: Invariant = invariant(
  'RefusalsAreTrue',
  'README.md, "request": a refusal states its reason',
  () => [],
  function* (_, change): Iterable<Evidence> {
    for (const [request, { reason, time }] of answersOf(change, 'refused'))
      yield reasons[reason](request, change.before, time) ? undefined : { reason, command: request.command, time };
  },
);

/** The limits that every executed request must respect. Lengths are measured here, independently of `longestIn`. */
const misfits = ['KEY_TOO_LONG', 'VALUE_TOO_LARGE', 'OUT_OF_WINDOW'] as const;

export const answeredRequestsFit: Invariant = invariant(
  'AnsweredRequestsFit',
  'README.md, "request": invalid requests, and the limit of a scan',
  () => [],
  function* (_, change): Iterable<Evidence> {
    for (const [request, { outcome, time }] of answersOf(change, 'reply')) {
      const { command } = request;
      const misfit = misfits.find((reason) => reasons[reason](request, change.before, time));
      yield misfit && { misfit, command };
      if (command.tag !== 'keys' || outcome.tag !== 'keys') continue;
      const { keys, next } = outcome;
      const isRight =
        keys.length <= command.count && (next === null || keys.every((key) => Buffer.compare(key, next) < 0));
      yield isRight ? undefined : { command, outcome };
    }
  },
);

export const redirectsAreOfTheMap: Invariant = invariant(
  'RedirectsFollowTheMap',
  'README.md, "redirect"',
  () => [],
  function* (_, change): Iterable<Evidence> {
    const { map, index, roster } = change.before;
    for (const [{ command }, { lo, hi, host, address }] of answersOf(change, 'redirect')) {
      const key = textOfKey(command.key);
      const place = map.findLastIndex((entry) => entry.lo <= key);
      const [entry, next] = [map[place], map[place + 1]];
      const isRight =
        entry?.host === host &&
        host !== index &&
        roster.hosts[host]?.address === address &&
        textOfKey(lo) === entry.lo &&
        (hi === null ? undefined : textOfKey(hi)) === next?.lo;
      yield isRight ? undefined : { key, host, lo: textOfKey(lo), entry };
    }
  },
);
