/**
 * Ghost history of ordered sessions: which seqnos were executed as ordered, and where (README.md, "Order within a
 * session").
 */
import { PersistentMap } from '../../../../src/protocol/maps/persistent-map.js';
import type { Evidence } from '../../../../src/refinement/cluster/cluster.js';
import { textOfKey } from '../../shared/commands.js';
import type { Message } from '../../shared/messages.js';
import { isWrite } from '../../spec.js';

/** One session's ordered executions on all hosts, including reads. Immutable. */
export interface Order {
  readonly seqnos: PersistentMap<number, true>;
  /** The highest of them. */
  readonly highest: number;
  /** The highest floor among them. The client had settled all lower seqnos. */
  readonly floor: number;
  /** The highest seqno at each host and on each key, by `placesOf`. */
  readonly places: PersistentMap<string, number>;
}

/** The two scopes in which a request is ordered: its host and its key. */
const placesOf = (host: number, { command }: Message<'request'>): readonly string[] => [
  `host ${host}`,
  `key ${textOfKey(command.key)}`,
];

const none: Order = { seqnos: PersistentMap.empty(), highest: -1, floor: 0, places: PersistentMap.empty() };

/** The order violation, if any, when `host` executes `m` after the executions in `order`. */
export const orderDefect = (order: Order | undefined, host: number, m: Message<'request'>): Evidence => {
  if (order === undefined) return undefined;
  const { session, seqno } = m;
  const first = !order.seqnos.has(seqno);
  // An unexecuted request below the floor was abandoned, so its order is not guaranteed.
  if (first && seqno < order.highest && seqno >= order.floor) return { session, seqno, after: order.highest };
  for (const place of placesOf(host, m)) {
    const last = order.places.get(place) ?? -1;
    // Only the latest request may execute again, and only if it is a read.
    if (seqno < last || (seqno === last && isWrite(m.command))) return { session, seqno, after: last, place };
  }
  return undefined;
};

/** Adds an execution. */
export const withExecuted = (order: Order = none, host: number, m: Message<'request'>): Order => ({
  seqnos: order.seqnos.set(m.seqno, true),
  highest: Math.max(order.highest, m.seqno),
  floor: Math.max(order.floor, m.floor),
  places: order.places.withMutations((draft) => {
    for (const place of placesOf(host, m)) draft.set(place, Math.max(m.seqno, order.places.get(place) ?? -1));
  }),
});

/** Drops the entries below the floor, which the client has settled. `highest` is kept. */
export const withoutSettled = (order: Order): Order => ({
  ...order,
  seqnos: order.seqnos.withMutations((draft) => {
    for (const seqno of order.seqnos.keys()) if (seqno < order.floor) draft.delete(seqno);
  }),
  places: order.places.withMutations((draft) => {
    for (const [place, seqno] of order.places) if (seqno < order.floor) draft.delete(place);
  }),
});
