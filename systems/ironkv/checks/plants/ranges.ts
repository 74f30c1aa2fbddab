/** Bugs in range moves. */
import { host, hunt, type KvPlant, live, protocol, specFile } from './places.js';

/** Makes a move to a non-peer wait forever, as it does in the protocol, instead of throwing. */
const peersAlone = {
  file: host('deliveries'),
  find: 'return this.peer(index).unacked.length <',
  replace: 'return this.peers.has(index) && this.peer(index).unacked.length <',
};

const ownership: readonly KvPlant[] = [
  {
    id: 'K2',
    title: 'the sender still serves after delegating',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('handover'), find: 'map: given(s.map, { lo: next, hi }, move.recipient),', replace: '' },
      { file: host('mover'), find: 'map.assign(lo, hi, recipient);', replace: '' },
    ],
    hunt,
  },
  {
    id: 'K9',
    title: 'the owner guard is missing: a range that is not owned is moved',
    seenIn: "IronFleet's IronKV, caught by its proof",
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: protocol('shards'),
        find: "if (!ownsAll(s.map, { lo, hi }, s.index)) return 'NOT_OWNER';",
        replace: '',
      },
      {
        file: host('mover'),
        find: "if (!this.#holdings.map.ownsAll(this.#cluster.myIndex, lo, hi)) return 'NOT_OWNER';",
        replace: '',
      },
    ],
    hunt,
  },
  {
    id: 'K9b',
    title: 'the recipient guard is missing: a range is moved to its owner',
    seenIn: "IronFleet's IronKV, caught by its proof",
    planted: 'protocol and host; nothing is sent to non-members',
    checks: ['INV'],
    patches: [
      { file: protocol('shards'), find: "if (recipient === s.index) return 'SAME_HOST';", replace: '' },
      { file: host('mover'), find: "if (recipient === this.#cluster.myIndex) return 'SAME_HOST';", replace: '' },
      peersAlone,
    ],
    hunt,
  },
  {
    id: 'K9c',
    title: 'the recipient guard is missing: a range is moved to a non-member',
    seenIn: "IronFleet's IronKV, caught by its proof",
    planted: 'protocol and host; nothing is sent to non-members',
    checks: ['INV'],
    patches: [
      { file: protocol('shards'), find: "if (recipient < 0) return 'UNKNOWN_HOST';", replace: '' },
      {
        file: protocol('shards'),
        find: "if (standingOf(s, recipient) !== 'member') return 'HAS_LEFT';",
        replace: "if (recipient >= 0 && standingOf(s, recipient) !== 'member') return 'HAS_LEFT';",
      },
      {
        file: host('mover'),
        find: "if (this.#cluster.standingOf(recipient) !== 'member') return 'HAS_LEFT';",
        replace: "if (recipient >= 0 && this.#cluster.standingOf(recipient) !== 'member') return 'HAS_LEFT';",
      },
      {
        file: host('mover'),
        find: 'this.#cluster.indexOf.get(shard.recipient);',
        replace: 'this.#cluster.indexOf.get(shard.recipient) ?? -1;',
      },
      peersAlone,
    ],
    // A differential test may send such a command first. The patched protocol then throws, which counts as RC.
    hunt: { ...hunt, withoutChecks: ['detours'] },
  },
  {
    id: 'K13',
    title: 'ranges overlap after a split: a move takes along the rest of its last entry',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: protocol('delegation-map'),
        find: 'if (hi !== null && head !== undefined)',
        replace: 'if (hi !== null && head !== undefined && head.lo === hi)',
      },
      { file: host('delegation-map'), find: 'if (rest !== host) {', replace: 'if (false) {' },
      {
        file: host('delegation-map'),
        find: '} else if (this.#hosts[to] === host) to++;',
        replace: '} if (this.#hosts[to] === host) to++;',
      },
    ],
    hunt,
  },
];

const contents: readonly KvPlant[] = [
  {
    id: 'K10',
    title: 'off by one at a range boundary: a piece omits the key at its lower bound',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      {
        file: protocol('handover'),
        find: 'pairs, horizons: s.horizons, sessions: news.map(knowledgeOf),',
        replace:
          'pairs: pairs.filter((_, i) => texts[i] !== next), horizons: s.horizons, sessions: news.map(knowledgeOf),',
      },
      {
        file: host('mover'),
        find: 'pairs, horizons: sessions.horizons.slice(),',
        replace: 'pairs: pairs.filter((_, i) => texts[i] !== lo), horizons: sessions.horizons.slice(),',
      },
    ],
    hunt,
  },
  {
    id: 'K11',
    title: 'deleted keys reappear: a host that regains a range finds the entries that it gave away',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      {
        file: protocol('handover'),
        find: '...withoutPairs(s, texts),',
        replace: '...withoutPairs(s, texts), kept: [...(s.kept ?? []), ...pairs],',
      },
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
      // A write copies the state field by field, and would drop `kept`.
      { file: protocol('sessions'), find: 'shards: s.shards,', replace: 'shards: s.shards, kept: s.kept,' },
      {
        file: host('mover'),
        find: 'map.assign(lo, hi, recipient);',
        replace: 'map.assign(lo, hi, recipient); (this.#holdings.table.kept ??= []).push(...pairs);',
      },
      {
        file: host('custody'),
        find: 'for (const { key, value } of piece.pairs) {',
        replace: `const told = new Set(piece.pairs.map(({ key }) => textOfKey(key)));
          const isBack = ({ key }) => {
            const text = textOfKey(key);
            const below = piece.hi === null || text < textOfKey(piece.hi);
            return !told.has(text) && text >= textOfKey(piece.lo) && below;
          };
          for (const { key, value } of [...(table.kept ?? []).filter(isBack), ...piece.pairs]) {`,
      },
    ],
    hunt,
  },
  {
    id: 'K12',
    title: 'a range with more than two keys is silently not moved',
    seenIn: "IronFleet's IronKV, 62 keys",
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      {
        file: protocol('handover'),
        find: 'const { texts, pairs, following } = firstPairs(s, next, move.hi);',
        replace: `let count = 0;
          for (const key of s.table.keysFrom(next)) if (move.hi === null || key < move.hi) count++;
          if (count > 2) return undefined;
          const { texts, pairs, following } = firstPairs(s, next, move.hi);`,
      },
      {
        file: host('mover'),
        find: 'const { sessions, deliveries } = this.#holdings; const { sessionsPerMessageMax }',
        replace: `const { sessions, deliveries, table } = this.#holdings;
          let count = 0;
          for (const [text] of table.from(move.next)) if (move.hi === null || text < move.hi) count++;
          if (count > 2) return;
          const { sessionsPerMessageMax }`,
      },
    ],
    hunt: live,
  },
  {
    id: 'K14',
    title: 'a retry executes again at the new owner, because delegates omit sessions',
    seenIn: 'folklore',
    planted:
      "protocol and host, without the knowledge and order invariants, and with IronFleet's spec, which does not remember executed requests",
    checks: ['LIN'],
    patches: [
      {
        file: protocol('handover'),
        find: 'horizons: s.horizons, sessions: news.map(knowledgeOf),',
        replace: 'horizons: s.horizons, sessions: [],',
      },
      {
        file: host('mover'),
        find: 'horizons: sessions.horizons.slice(), sessions: news.map(knowledgeOf),',
        replace: 'horizons: sessions.horizons.slice(), sessions: [],',
      },
      {
        file: specFile,
        find: 'if (isWrite(command) && state.executed.has(write)) return O.none;',
        replace: '',
      },
    ],
    hunt: {
      ...hunt,
      withoutInvariants: ['OrderIsKept', 'SessionUpdatesAreSent', 'ExecutedIsKnown'],
      // A write must lose its reply, and its key must move before the retry.
      nodes: 2,
      faults: ['loss', 'duplicate', 'delay', 'reorder'],
      strengths: { loss: 0.6 },
      parameters: { sessionsMax: 64 },
      systemOptions: { keys: ['a'], busyAdministrators: true, changingShare: 0, attackedShare: 0 },
    },
  },
];

/** Grouped by topic. */
export const rangePlants: readonly KvPlant[] = [...ownership, ...contents];
