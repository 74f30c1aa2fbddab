/** Executes the operations of event readers and consumers. No user's code runs here, and the quota refuses none. */
import type { SenderIdentity } from '../../network/sender-identity.js';
import type { ConsumerStatus } from '../../refinement/service-control.js';
import type { Refusal } from '../../services/api.js';
import { refusal } from '../../services/language.js';
import { type CursorReply, type EventOperation, type PageReply, refusalStarts } from '../shared/service-operations.js';
import type { Contents, Draft } from './contents.js';
import { backlogOf, type Consumer, continuesAfter, type EventLog, eventsAfter, noEvents } from './event-log.js';
import { type Retention, withLog } from './room.js';

type Of<Tag> = Extract<EventOperation, { readonly tag: Tag }>;

interface Result {
  readonly log: EventLog;
  readonly reply: unknown;
}

/** A page ends with the event that takes it beyond this size. */
const pageBytes = 64 * 1024;

const gone = ({ droppedId }: EventLog, id: number): Refusal =>
  refusal(
    `${refusalStarts.EventsGone}${id} ${id < droppedId ? 'are no longer kept' : 'cannot be found: a restore has discarded that event, or it never existed'}. Read after 0 for the oldest that is kept`,
  );

const pageOf = (log: EventLog, { after, limit }: Of<'events'>): PageReply | Refusal => {
  let next = after ?? log.droppedId;
  if (!continuesAfter(log, next)) return gone(log, next);
  const events: PageReply['events'][number][] = [];
  let bytes = 0;
  for (const [id, [, , name, json]] of eventsAfter(log, next)) {
    events.push([id, name, json]);
    next = id;
    bytes += name.length + json.length;
    if (events.length >= limit || bytes >= pageBytes) break;
  }
  return { events, next, lastId: log.lastId };
};

const cursorOf = (log: EventLog, { cursor }: Consumer): CursorReply => ({
  cursor,
  lastId: log.lastId,
  lag: backlogOf(log, cursor).count,
});

/** A worker that has lost its lease still moves the cursor, because it has handled every event up to `id`. */
const moved = (log: EventLog, before: Consumer, { name, id, worker, leaseMs }: Of<'move'>, nowMs: number): Result => {
  if (id > log.lastId && !log.mustJump)
    return { log, reply: refusal(`the cursor of "${name}" cannot move to ${id}: the last event is ${log.lastId}`) };
  if (id > before.cursor && !continuesAfter(log, id)) return { log, reply: gone(log, id) };
  const isActive = worker !== null && (before.worker === worker || before.untilMs <= nowMs);
  const after = {
    ...before,
    cursor: Math.max(before.cursor, id),
    ...(isActive && { worker, untilMs: nowMs + leaseMs }),
  };
  const isChanged = isActive || after.cursor !== before.cursor;
  return {
    log: isChanged ? { ...log, consumers: log.consumers.set(name, after) } : log,
    reply: { ...cursorOf(log, after), ...(worker !== null && { isActive }) },
  };
};

const resultOf = (log: EventLog, operation: EventOperation, sender: SenderIdentity, nowMs: number): Result => {
  if (operation.tag === 'events') return { log, reply: pageOf(log, operation) };
  if (operation.tag === 'lastEvent') return { log, reply: log.lastId };
  const { name } = operation;
  const consumer = log.consumers.get(name);
  if (consumer === undefined) {
    const advice =
      log.consumers.size === 0 ? 'declare it in "consumers"' : `use ${[...log.consumers.keys()].sort().join(', ')}`;
    return { log, reply: refusal(`${refusalStarts.NoConsumer}${JSON.stringify(name)}: ${advice}`) };
  }
  if (operation.tag === 'cursor') return { log, reply: cursorOf(log, consumer) };
  if (operation.tag === 'move') return moved(log, consumer, operation, nowMs);
  if (!sender.isAdministrator)
    return { log, reply: refusal("NOPERM: only an administrator's key may drop a consumer") };
  return { log: { ...log, consumers: log.consumers.delete(name) }, reply: cursorOf(log, consumer) };
};

export const afterEventOperation = (
  draft: Draft,
  operation: EventOperation,
  sender: SenderIdentity,
  retention: Retention,
): { readonly draft: Draft; readonly reply: Uint8Array } => {
  const { log, reply } = resultOf(draft.events ?? noEvents, operation, sender, draft.nowMs);
  return { draft: withLog(draft, log, retention), reply: Buffer.from(JSON.stringify(reply)) };
};

/** `nowMs` is the service's time. */
export const consumersOf = (
  { events = noEvents }: Pick<Contents, 'events'>,
  nowMs: number,
): readonly ConsumerStatus[] =>
  [...events.consumers.keys()].sort().map((name) => {
    const { cursor } = events.consumers.get(name) as Consumer;
    const { count, bytes, sinceMs = nowMs } = backlogOf(events, cursor);
    return { name, cursor, lag: count, lagBytes: bytes, lagMs: Math.max(0, Math.round(nowMs - sinceMs)) };
  });
