/** A service's events and cursors as a plain list, against which the simulator checks each entry and each page. */
import type { EmittedEvent } from '../../../services/events.js';
import { jsonOf, refusal } from '../../../services/language.js';
import { type EventLog, eventsAfter, noEvents } from '../../effects/event-log.js';
import { type EventOperation, refusalStarts } from '../../shared/service-operations.js';

type Listed = readonly [id: number, name: string, json: string];

const listOf = (log: EventLog): Listed[] =>
  Array.from(eventsAfter(log, 0), ([id, [, , name, json]]) => [id, name, json]);

/** A simulated leader has no date. */
const jump = 1_000_000_000;

export class EventModel {
  readonly #before: EventLog;
  readonly #events: Listed[];
  readonly #cursors: Map<string, number>;

  constructor(before: EventLog = noEvents) {
    this.#before = before;
    this.#events = listOf(before);
    this.#cursors = new Map(Array.from(before.consumers, ([name, { cursor }]) => [name, cursor]));
  }

  get #lastId(): number {
    return this.#events.at(-1)?.[0] ?? this.#before.lastId;
  }

  emit(events: readonly EmittedEvent[] = []): void {
    for (const { name, value } of events) {
      const jumps = this.#before.mustJump && this.#lastId === this.#before.lastId;
      this.#events.push([this.#lastId + (jumps ? jump : 1), name, jsonOf(value)]);
    }
  }

  declare(names: readonly string[] = [], dropsOthers = false): void {
    for (const name of this.#cursors.keys()) if (dropsOthers && !names.includes(name)) this.#cursors.delete(name);
    for (const name of names) this.#cursors.getOrInsert(name, this.#lastId);
  }

  /** The reply to one of the operations that `ServiceTraffic` sends. Its pages are short enough for one reply. */
  reply(operation: EventOperation): unknown {
    const lastId = this.#lastId;
    if (operation.tag === 'lastEvent') return lastId;
    if (operation.tag === 'events') {
      const after = operation.after ?? this.#before.droppedId;
      if (after !== this.#before.droppedId && !this.#events.some(([id]) => id === after))
        return refusal(refusalStarts.EventsGone);
      const events = this.#events.filter(([id]) => id > after).slice(0, operation.limit);
      return { events, next: events.at(-1)?.[0] ?? after, lastId };
    }
    const before = this.#cursors.get(operation.name);
    if (before === undefined) return refusal(refusalStarts.NoConsumer);
    const cursor = Math.max(before, operation.tag === 'move' ? operation.id : 0);
    this.#cursors.set(operation.name, cursor);
    return { cursor, lastId, lag: this.#events.filter(([id]) => id > cursor).length };
  }

  /** What must be in `after`, and what is. It may lack only old events that every consumer has passed. */
  comparedTo(after: EventLog = noEvents): { readonly expected: unknown; readonly found: unknown } {
    const droppedId = Math.max(this.#before.droppedId, Math.min(after.droppedId, ...this.#cursors.values()));
    const events = this.#events.filter(([id]) => id > droppedId);
    const cursors = Array.from(after.consumers, ([name, { cursor }]) => [name, cursor]);
    return {
      expected: { events, droppedId, lastId: this.#lastId, cursors: Object.fromEntries(this.#cursors) },
      found: {
        events: listOf(after),
        droppedId: after.droppedId,
        lastId: after.lastId,
        cursors: Object.fromEntries(cursors),
      },
    };
  }
}
