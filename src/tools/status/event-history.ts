/** The recent events of a cluster: those that its nodes report, and the changes that only an outside tool can see. */

import type { ShardsView } from '../../define/tools/shards-view.js';
import type { ReportedEvent } from '../../operations/admin/reports/report.js';
import type { EventView, NodeView } from './cluster-view.js';

type NewEvent = Omit<EventView, 'id'>;

const eventsMax = 200;

const stateChange = (before: NodeView, { id, state }: NodeView): Omit<NewEvent, 'timeMs' | 'node'> | undefined => {
  if (state === before.state) return undefined;
  if (state === 'down') return { level: 'warn', event: 'nodeDown', text: `Node ${id} does not answer.` };
  if (state === 'removed') return { level: 'info', event: 'nodeRemoved', text: `Node ${id} was removed.` };
  if (before.state !== 'down' || state === 'not a member') return undefined;
  return { level: 'info', event: 'nodeUp', text: `Node ${id} answers again.` };
};

/** Keeps the last events. */
export class EventHistory {
  #events: readonly EventView[] = [];
  #added = 0;
  #nodes: readonly NodeView[] = [];
  #owned: ShardsView['ranges'] = [];

  /** Oldest first. */
  get events(): readonly EventView[] {
    return this.#events;
  }

  /** Adds the events of one poll, which `reported` has by node ID. */
  add(
    timeMs: number,
    reported: ReadonlyMap<string, readonly ReportedEvent[]>,
    nodes: readonly NodeView[],
    shards: ShardsView | undefined,
  ): void {
    const ofNodes = [...reported].flatMap(([node, events]) =>
      events.map(({ number: _, ...event }) => ({ ...event, node })),
    );
    ofNodes.sort((a, b) => a.timeMs - b.timeMs);
    const events = [...this.#events];
    for (const event of [...ofNodes, ...this.#stateChanges(timeMs, nodes), ...this.#moves(timeMs, shards)]) {
      // Every member logs a new leader.
      const isRepeat = event.event === 'leader' && events.some(({ text }) => text === event.text);
      if (!isRepeat) events.push({ id: ++this.#added, ...event });
    }
    this.#events = events.slice(-eventsMax);
  }

  #stateChanges(timeMs: number, nodes: readonly NodeView[]): readonly NewEvent[] {
    const changes = nodes.flatMap((node) => {
      const before = this.#nodes.find(({ address }) => address === node.address);
      const change = before && stateChange(before, node);
      return change === undefined ? [] : [{ timeMs, node: node.id, ...change }];
    });
    this.#nodes = nodes;
    return changes;
  }

  /** Compares only settled maps, so that a move is one event however many polls it takes. */
  #moves(timeMs: number, shards: ShardsView | undefined): readonly NewEvent[] {
    if (shards === undefined || shards.moves.length > 0 || shards.ranges.some(({ owner }) => owner === null)) return [];
    const ownerIn = (ranges: ShardsView['ranges'], key: string): string | undefined =>
      ranges.findLast(({ lo }) => lo <= key)?.owner ?? undefined;
    const moves = new Map<string, NewEvent>();
    for (const { lo } of [...this.#owned, ...shards.ranges]) {
      const [from, to] = [ownerIn(this.#owned, lo), ownerIn(shards.ranges, lo)];
      if (from === undefined || to === undefined || from === to) continue;
      const kind = this.#nodes.some(({ group }) => group !== undefined) ? 'group' : 'node';
      const text = `A range of keys moved from ${kind} ${from} to ${kind} ${to}.`;
      moves.set(text, { timeMs, node: to, level: 'info', event: 'rangeMoved', text });
    }
    this.#owned = shards.ranges;
    return [...moves.values()];
  }
}
