/** The replies to the writes that came with an idempotency key. */
import { hash } from 'node:crypto';
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { bytesOfValue } from '../../protocol/values/footprint.js';
import { sortable } from '../service/timers.js';

export interface KeptReplies {
  /** The fingerprint of each request, followed by the JSON of its reply. By the ID of its key. */
  readonly replies: PersistentMap<string, string>;
  /** The time of each reply, followed by its ID. */
  readonly order: OrderedMap<0>;
  /** The footprint of the entries of both maps. */
  readonly bytes: number;
}

export const noReplies: KeptReplies = { replies: PersistentMap.empty(), order: OrderedMap.empty(), bytes: 0 };

/** Of base64, which makes 132 bits. */
const digestLength = 22;
const timeLength = sortable(0).length;

/** The keys and the overhead of the two entries. */
const entriesBytes = 191;

export const digestOf = (text: string): string => hash('sha256', text, 'base64').slice(0, digestLength);

/** A key belongs to its credential. */
export const idOf = (caller: string | null, key: string): string => digestOf(JSON.stringify([caller, key]));

export const replyUnder = ({ replies }: KeptReplies, id: string): { fingerprint: string; json: string } | undefined => {
  const kept = replies.get(id);
  return kept === undefined ? undefined : { fingerprint: kept.slice(0, digestLength), json: kept.slice(digestLength) };
};

export const withReply = (
  { replies, order, bytes }: KeptReplies,
  id: string,
  fingerprint: string,
  json: string,
  nowMs: number,
): KeptReplies => ({
  replies: replies.set(id, fingerprint + json),
  order: order.set(sortable(Math.ceil(nowMs)) + id, 0),
  bytes: bytes + entriesBytes + bytesOfValue(fingerprint + json),
});

export const hasReplyBefore = ({ order }: KeptReplies, timeMs: number): boolean =>
  order.size > 0 && Number.parseInt((order.keyAt(0) as string).slice(0, timeLength), 36) < timeMs;

/** Forgets up to `countMax` replies from before `timeMs`. */
export const withoutRepliesBefore = (kept: KeptReplies, timeMs: number, countMax: number): KeptReplies => {
  let rest = kept;
  for (let count = 0; count < countMax && hasReplyBefore(rest, timeMs); count++) {
    const { replies, order, bytes } = rest;
    const position = order.keyAt(0) as string;
    const id = position.slice(timeLength);
    const freedBytes = entriesBytes + bytesOfValue(replies.get(id));
    rest = { replies: replies.delete(id), order: order.delete(position), bytes: bytes - freedBytes };
  }
  return rest;
};
