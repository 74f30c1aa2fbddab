/** A server as a Paxos acceptor, for each register separately (README.md, "Paxos"). */
import { type EndPoint, equalBytes, type Packet } from '../../../src/protocol/index.js';
import { addressOf, keyOf, ownerKeyOf, segmentMax, segmentOfKey, segmentSize } from '../shared/addresses.js';
import { usesChain } from '../shared/configuration.js';
import type { Message, paxosRequests, WormMessage } from '../shared/messages.js';
import { type Node, type Step, type Store, serverIndex, to } from './state.js';
import { cellAt, isTrimmed, trimmedThrough, watched, withCell } from './store.js';

const answer = (s: Node, store: Store, target: EndPoint, message: WormMessage): Step => ({
  state: store === s.store ? s : { ...s, store },
  sends: [to(s, target, message)],
});

/** The ballot that was promised for a register, by itself or with its segment. */
const promisedAt = (store: Store, key: number): number => {
  const segment = segmentOfKey(key);
  const ofSegment = key === ownerKeyOf(segment) ? 0 : (store.segments.get(segment) ?? 0);
  return Math.max(cellAt(store, key).promised, ofSegment);
};

const query = (s: Node, source: EndPoint, { nonce, key, watch }: Message<'query'>): Step => {
  const { voted, value } = cellAt(s.store, key);
  const store = watch ? watched(s.store, key, { library: source, nonce }) : s.store;
  return answer(s, store, source, { tag: 'report', nonce, voted, value });
};

const prepare = (s: Node, source: EndPoint, { nonce, key, ballot }: Message<'prepare'>): Step => {
  const promised = promisedAt(s.store, key);
  if (ballot < promised) return answer(s, s.store, source, { tag: 'nack', nonce, ballot, promised });
  const cell = cellAt(s.store, key);
  const store = withCell(s.store, key, { ...cell, promised: ballot });
  return answer(s, store, source, { tag: 'promise', nonce, ballot, voted: cell.voted, value: cell.value });
};

const prepareSegment = (s: Node, source: EndPoint, { nonce, key, ballot }: Message<'prepareSegment'>): Step => {
  const segment = segmentOfKey(key);
  const promised = s.store.segments.get(segment) ?? 0;
  if (ballot < promised) return answer(s, s.store, source, { tag: 'nack', nonce, ballot, promised });
  const first = addressOf(segment, 0);
  let free = first + segmentSize;
  while (free > first && cellAt(s.store, keyOf(free - 1)).value === null) free--;
  const store = { ...s.store, segments: s.store.segments.set(segment, ballot) };
  return answer(s, store, source, { tag: 'promiseSegment', nonce, ballot, free });
};

const accept = (s: Node, source: EndPoint, { nonce, key, ballot, value }: Message<'accept'>): Step => {
  const cell = cellAt(s.store, key);
  const promised = promisedAt(s.store, key);
  // A token that is used twice brings a second value under one ballot. Replacing the vote could undo a chosen value.
  const conflicts = cell.value !== null && cell.voted === ballot && !equalBytes(cell.value, value);
  if (ballot < promised || conflicts) return answer(s, s.store, source, { tag: 'nack', nonce, ballot, promised });
  const { watchers } = cell;
  return {
    state: { ...s, store: withCell(s.store, key, { promised: ballot, voted: ballot, value, watchers }) },
    sends: [
      to(s, source, { tag: 'accepted', nonce, ballot }),
      ...watchers.map((watcher) =>
        to(s, watcher.library, { tag: 'report', nonce: watcher.nonce, voted: ballot, value }),
      ),
    ],
  };
};

/** Answers a proposer. With chain replication, only the configuration registers use Paxos, and only among servers. */
export const acceptor = (
  s: Node,
  { source, message }: Packet<Message<(typeof paxosRequests)[number]>>,
): Step | undefined => {
  const segment = segmentOfKey(message.key);
  const isAllowed = usesChain(s.constants)
    ? segment > segmentMax && serverIndex(s, source) >= 0 && message.tag !== 'prepareSegment'
    : segment <= segmentMax;
  if (serverIndex(s, s.me) < 0 || !isAllowed || message.servers !== s.constants.roles.server.length) return undefined;
  if (message.tag === 'drop' || isTrimmed(s.store.watermarks, segment))
    return answer(s, trimmedThrough(s.store, segment), source, { tag: 'gone', nonce: message.nonce });
  switch (message.tag) {
    case 'query':
      return query(s, source, message);
    case 'prepare':
      return prepare(s, source, message);
    case 'prepareSegment':
      return prepareSegment(s, source, message);
    case 'accept':
      return accept(s, source, message);
  }
};
