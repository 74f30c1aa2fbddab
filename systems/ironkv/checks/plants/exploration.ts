/**
 * Known bugs of sharded stores, planted only in IronKV's protocol for the model checker, each with the smallest bounds
 * that show it. Host refinement cannot find them, because the protocol is its reference.
 */
import type { ExplorationPlant } from '../../../../src/checks/plants/plant.js';
import { invariantsFile, protocol } from './places.js';

const ofDeliveries: readonly ExplorationPlant[] = [
  {
    id: 'K1',
    title: 'a duplicate delegate is applied again',
    seenIn: 'Chapar C1',
    patches: [
      {
        file: protocol('deliveries'),
        find: 'if (seqno <= peer.received) return ack(s, peer.received);',
        replace: 'if (seqno <= peer.received) return ack(accepted(s, from, { seqno, body }, now), peer.received);',
      },
    ],
    ...{ size: 1, bound: 0 },
  },
  {
    id: 'K4',
    title: 'a host accepts a sequence number that skips ahead',
    seenIn: 'folklore',
    patches: [
      { file: protocol('deliveries'), find: 'if (seqno !== successor(peer.received))', replace: 'if (false)' },
      { file: 'systems/ironkv/checks/models/moves.js', find: 'deliveriesMax: 1,', replace: 'deliveriesMax: 2,' },
    ],
    ...{ size: 2, bound: 0 },
  },
  {
    id: 'K6',
    title: 'an ack covers more than was received',
    seenIn: 'folklore',
    patches: [
      {
        file: protocol('deliveries'),
        find: "{ tag: 'ack', seqno: upTo }",
        replace: "{ tag: 'ack', seqno: upTo + 1 }",
      },
    ],
    ...{ size: 1, bound: 0 },
  },
  {
    id: 'K7',
    title: 'a delegate from a non-member is accepted as if the first host had sent it',
    seenIn: 'folklore',
    patches: [
      {
        file: protocol('deliveries'),
        find: 'const index = indexOfHost(s, source);',
        replace: 'const index = Math.max(0, indexOfHost(s, source));',
      },
    ],
    ...{ size: 1, bound: 0 },
  },
];

const ofOrders: readonly ExplorationPlant[] = [
  {
    id: 'K8',
    title: 'a shard command is accepted from any client',
    seenIn: "IronFleet's IronKV",
    patches: [
      {
        file: protocol('shards'),
        find: 'if (indexOfHost(s, source) < 0 && !administrators.includes(source))',
        replace: 'if (false)',
      },
    ],
    ...{ size: 1, bound: 1 },
  },
  {
    id: 'K9',
    title: 'the owner guard is missing: a range that is not owned is moved',
    seenIn: "IronFleet's IronKV, caught by its proof",
    patches: [
      {
        file: protocol('shards'),
        find: "if (!ownsAll(s.map, { lo, hi }, s.index)) return 'NOT_OWNER';",
        replace: '',
      },
    ],
    ...{ size: 1, bound: 4 },
  },
  {
    id: 'K9b',
    title: 'the recipient guard is missing: a range is moved to its owner',
    seenIn: "IronFleet's IronKV, caught by its proof",
    patches: [{ file: protocol('shards'), find: "if (recipient === s.index) return 'SAME_HOST';", replace: '' }],
    ...{ size: 1, bound: 2 },
  },
  {
    id: 'K9c',
    title: 'the recipient guard is missing: a range is moved to a non-member',
    seenIn: "IronFleet's IronKV, caught by its proof",
    patches: [
      { file: protocol('shards'), find: "if (recipient < 0) return 'UNKNOWN_HOST';", replace: '' },
      {
        file: protocol('shards'),
        find: "if (standingOf(s, recipient) !== 'member') return 'HAS_LEFT';",
        replace: "if (recipient >= 0 && standingOf(s, recipient) !== 'member') return 'HAS_LEFT';",
      },
    ],
    ...{ size: 1, bound: 3 },
  },
];

const ofRanges: readonly ExplorationPlant[] = [
  {
    id: 'K2',
    title: 'the sender still serves after delegating',
    seenIn: 'folklore',
    patches: [
      { file: protocol('handover'), find: 'map: given(s.map, { lo: next, hi }, move.recipient),', replace: '' },
    ],
    ...{ size: 1, bound: 0 },
  },
  {
    id: 'K10',
    title: 'off by one at a range boundary: a piece omits the key at its lower bound',
    seenIn: 'folklore',
    patches: [
      {
        file: protocol('handover'),
        find: 'pairs, horizons: s.horizons, sessions: news.map(knowledgeOf),',
        replace:
          'pairs: pairs.filter((_, i) => texts[i] !== next), horizons: s.horizons, sessions: news.map(knowledgeOf),',
      },
    ],
    ...{ size: 2, bound: 0 },
  },
  {
    id: 'K11',
    title: 'deleted keys reappear: a host that regains a range finds the entries that it gave away',
    seenIn: 'folklore',
    patches: [
      {
        file: protocol('handover'),
        find: '...withoutPairs(s, texts),',
        replace: '...withoutPairs(s, texts), kept: [...(s.kept ?? []), ...pairs],',
      },
      // A write copies the state field by field, and would drop `kept`.
      { file: protocol('sessions'), find: 'shards: s.shards,', replace: 'shards: s.shards, kept: s.kept,' },
      {
        file: protocol('pieces'),
        find: 'withPairs({ ...withTtls(s, piece, now), map: given(s.map, rangeOf(piece), s.index) }, piece.pairs);',
        replace: `{
          const range = rangeOf(piece);
          const told = new Set(piece.pairs.map(({ key }) => textOfKey(key)));
          const isBack = ({ key }) => {
            const text = textOfKey(key);
            return !told.has(text) && text >= range.lo && isAbove(range.hi, text);
          };
          const pairs = [...(s.kept ?? []).filter(isBack), ...piece.pairs];
          return withPairs({ ...withTtls(s, piece, now), map: given(s.map, range, s.index) }, pairs);
        };`,
      },
    ],
    ...{ size: 3, bound: 0 },
  },
  {
    id: 'K12',
    title: 'a range with more than one key is silently not moved',
    seenIn: "IronFleet's IronKV, 62 keys",
    patches: [
      {
        file: protocol('handover'),
        find: 'const { texts, pairs, following } = firstPairs(s, next, move.hi);',
        replace: `let count = 0;
          for (const key of s.table.keysFrom(next)) if (move.hi === null || key < move.hi) count++;
          if (count > 1) return undefined;
          const { texts, pairs, following } = firstPairs(s, next, move.hi);`,
      },
    ],
    ...{ size: 2, bound: 0 },
  },
  {
    id: 'K13',
    title: 'ranges overlap after a split: a move takes along the rest of its last entry',
    seenIn: 'folklore',
    patches: [
      {
        file: protocol('delegation-map'),
        find: 'if (hi !== null && head !== undefined)',
        replace: 'if (hi !== null && head !== undefined && head.lo === hi)',
      },
    ],
    ...{ size: 2, bound: 0 },
  },
  {
    id: 'K14',
    title: 'a retry executes again at the new owner, because delegates omit sessions',
    seenIn: 'folklore',
    patches: [
      {
        file: protocol('handover'),
        find: 'horizons: s.horizons, sessions: news.map(knowledgeOf),',
        replace: 'horizons: s.horizons, sessions: [],',
      },
      {
        file: invariantsFile,
        find: 'orderIsKept, recordsAreTrue, toldIsTold, executedIsKnown, ];',
        replace: 'recordsAreTrue, ];',
      },
    ],
    ...{ size: 1, bound: 0 },
  },
];

/** Grouped by topic. K3 is omitted: in the model, a sent packet can always arrive later without retransmission. */
export const ironkvExplorationPlants: readonly ExplorationPlant[] = [...ofDeliveries, ...ofOrders, ...ofRanges];
