/** A server as a link of the chain: the head decides, the others copy, and the tail replies (README.md, "Chain"). */
import type { Packet } from '../../../src/protocol/index.js';
import { ownerKeyOf, segmentMax, segmentOfKey } from '../shared/addresses.js';
import { pageBytesMax, quorumOf, usesChain } from '../shared/configuration.js';
import type { Message } from '../shared/messages.js';
import { type Node, type Step, type Store, serverIndex, silently, to, toServer } from './state.js';
import { cellAt, emptyCell, isTrimmed, trimmedThrough, watched, withCell } from './store.js';

export const isChainServer = (s: Node): boolean => usesChain(s.constants) && serverIndex(s, s.me) >= 0;

/** This server's position in its chain, from 0 for the head; -1 if it is no member. */
export const positionOf = (s: Node): number =>
  isChainServer(s) ? s.link.chain.members.indexOf(serverIndex(s, s.me)) : -1;

/** Whether this member still has to copy the head's registers. */
export const isCopying = (s: Node): boolean =>
  positionOf(s) > 0 && s.link.sealedMs === null && s.link.synced < s.link.chain.epoch;

/** A majority must be in sync before an epoch commits anything. Members behind that majority may still be copying. */
const serves = (s: Node): boolean =>
  s.link.sealedMs === null && (s.link.synced === s.link.chain.epoch || positionOf(s) >= quorumOf(s.constants));

/** Overwrites a cell. A value that differs from the head's is left from an epoch that never committed it. */
const withValue = (store: Store, key: number, value: Uint8Array): Store =>
  isTrimmed(store.watermarks, segmentOfKey(key)) ? store : withCell(store, key, { ...emptyCell, value });

/** Stores what the head decided, and sends it to the successor or, from the tail, to the libraries that asked. */
const passOn = (s: Node, pass: Message<'pass'>): Step => {
  const { key, value, trimmed, askers } = pass;
  const { members } = s.link.chain;
  const stored = value === null ? s.store : withValue(s.store, key, value);
  const state = { ...s, store: trimmed ? trimmedThrough(stored, segmentOfKey(key)) : stored };
  const successor = members[positionOf(s) + 1];
  if (successor !== undefined) return { state, sends: [toServer(s, successor, pass)] };
  const head = members[0] as number;
  return {
    state,
    sends: askers.map(({ library, nonce }) => to(s, library, { tag: 'reply', nonce, head, value, trimmed })),
  };
};

/** The head orders a request. A read travels down the chain too, which commits its answer and confirms the epoch. */
export const order = (s: Node, { source, message }: Packet<Message<'request'>>): Step | undefined => {
  if (positionOf(s) !== 0 || !serves(s)) return undefined;
  const { nonce, key } = message;
  const asker = { library: source, nonce };
  const cell = cellAt(s.store, key);
  const trimmed = message.trimmed || isTrimmed(s.store.watermarks, segmentOfKey(key));
  const value = trimmed ? null : (cell.value ?? message.value);
  if (message.watch && !trimmed && value === null) return silently({ ...s, store: watched(s.store, key, asker) });
  const askers = value === null ? [asker] : [asker, ...cell.watchers];
  return passOn(s, { tag: 'pass', epoch: s.link.chain.epoch, key, askers, value, trimmed });
};

export const forward = (s: Node, { source, message }: Packet<Message<'pass'>>): Step | undefined => {
  const { epoch, members } = s.link.chain;
  const position = positionOf(s);
  if (position < 1 || serverIndex(s, source) !== members[position - 1]) return undefined;
  return message.epoch === epoch && serves(s) ? passOn(s, message) : undefined;
};

/** The request for the next page, if this member is copying. */
export const fetchOf = (s: Node): Step['sends'] => {
  const { chain, cursor } = s.link;
  if (!isCopying(s)) return [];
  return [toServer(s, chain.members[0] as number, { tag: 'fetch', epoch: chain.epoch, from: cursor })];
};

/** The values from the key `from` on, within one segment, and the key at which the next page starts. */
const pageFrom = (s: Node, from: number): Pick<Message<'page'>, 'entries' | 'next'> => {
  const [segment] = [...s.store.segments.keys()]
    .filter((other) => other >= segmentOfKey(from) && other <= segmentMax)
    .sort((a, b) => a - b);
  if (segment === undefined) return { entries: [], next: null };
  const entries: { key: number; value: Uint8Array }[] = [];
  let bytes = 0;
  let key = Math.max(from, ownerKeyOf(segment));
  const hasRoom = (): boolean => entries.length < s.constants.parameters.registerPageMax && bytes < pageBytesMax;
  for (; key < ownerKeyOf(segment + 1) && hasRoom(); key++) {
    const { value } = cellAt(s.store, key);
    if (value === null) continue;
    entries.push({ key, value });
    bytes += value.length;
  }
  return { entries, next: key };
};

/**
 * Only the head supplies pages. Another member may hold an uncommitted value, which could overwrite a committed one.
 */
export const supply = (s: Node, { source, message: { epoch, from } }: Packet<Message<'fetch'>>): Step | undefined => {
  if (positionOf(s) !== 0 || serverIndex(s, source) < 0 || epoch !== s.link.chain.epoch) return undefined;
  const watermarks = s.store.watermarks.filter((segment) => segment <= segmentMax);
  return { state: s, sends: [to(s, source, { tag: 'page', epoch, from, watermarks, ...pageFrom(s, from) })] };
};

export const copy = (s: Node, { source, message }: Packet<Message<'page'>>): Step | undefined => {
  const { chain, cursor } = s.link;
  if (!isCopying(s) || serverIndex(s, source) !== chain.members[0]) return undefined;
  if (message.epoch !== chain.epoch || message.from !== cursor) return undefined;
  let store = message.watermarks.reduce(trimmedThrough, s.store);
  for (const { key, value } of message.entries) store = withValue(store, key, value);
  const link = message.next === null ? { ...s.link, synced: chain.epoch } : { ...s.link, cursor: message.next };
  const state = { ...s, store, link };
  return { state, sends: fetchOf(state) };
};
