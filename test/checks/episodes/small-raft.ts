/** A small Raft as a user might write it, with a periodic tick, and optionally with one well-known mistake. */

import { type HandlerContext, handlers } from '../../../src/define/transformers/index.js';
import { type EndPoint, messagesOf, PersistentMap, S, service, type TypeOf } from '../../../src/index.js';

export const mistakes = [
  'forgets its vote in a restart',
  'elects the longest log',
  'counts an old vote',
  'commits an entry of an old term',
  'truncates on a late append',
  'reads without a quorum',
] as const;

export type Mistake = (typeof mistakes)[number];

const text = S.text(16);

const api = service({
  name: 'small-raft',
  init: PersistentMap.empty<string, string>(),
  requests: {
    put: { args: { key: text, value: text }, apply: (data, { key, value }) => [data.set(key, value), 'ok'] },
    get: { args: { key: text }, returns: S.nullable(text), read: (data, { key }) => data.get(key) ?? null },
  },
});

const entry = S.struct({ term: S.nat, client: S.endPoint, seqno: S.nat, key: text, value: S.nullable(text) });

const messages = messagesOf({
  ask: { term: S.nat, lastTerm: S.nat, length: S.nat },
  vote: { term: S.nat },
  append: { term: S.nat, from: S.nat, before: S.nat, entries: S.list(entry, 10_000), commit: S.nat },
  appended: { term: S.nat, length: S.nat },
});

type Message = TypeOf<typeof messages>;
type Context = HandlerContext<Message, string | null>;

interface Node {
  readonly term: number;
  readonly votedFor: EndPoint | null;
  readonly votes: readonly EndPoint[];
  readonly leader: EndPoint | null;
  readonly log: readonly TypeOf<typeof entry>[];
  readonly commit: number;
  readonly matched: Readonly<Record<string, number>>;
  readonly dueMs: number;
}

const termAt = ({ log }: Node, length: number): number => log[length - 1]?.term ?? 0;

const valueAt = ({ log }: Node, length: number, key: string): string | null =>
  log.slice(0, length).findLast((one) => one.key === key && one.value !== null)?.value ?? null;

const waiting = (s: Node, { nowMs, random }: Context): Node => ({ ...s, dueMs: nowMs + random(150, 300) });

const replicate = (s: Node, { nodes, me, send }: Context): Node => {
  for (const peer of nodes.filter((node) => node !== me)) {
    const from = s.matched[peer] ?? 0;
    const { term, commit } = s;
    send(peer, { tag: 'append', term, from, before: termAt(s, from), entries: s.log.slice(from), commit });
  }
  return s;
};

const receive = (s: Node, m: Message, source: EndPoint, c: Context, mistake?: Mistake): Node => {
  const { term, log } = s;
  const isQuorum = (count: number): boolean => 2 * count > c.nodes.length;
  if (m.tag === 'vote') {
    if ((m.term < term && mistake !== 'counts an old vote') || s.votes.length === 0) return s;
    const votes = [...new Set([...s.votes, source])];
    return isQuorum(votes.length) ? replicate({ ...s, votes: [], leader: c.me, matched: {} }, c) : { ...s, votes };
  }
  if (m.tag === 'appended') {
    if (m.term < term || s.leader !== c.me) return s;
    const matched = { ...s.matched, [source]: Math.max(m.length, s.matched[source] ?? 0) };
    const isStored = isQuorum(1 + Object.values(matched).filter((length) => length >= m.length).length);
    const isCurrent = termAt(s, m.length) === term || mistake === 'commits an entry of an old term';
    const commit = isStored && isCurrent ? Math.max(s.commit, m.length) : s.commit;
    for (const [i, one] of log.slice(s.commit, commit).entries())
      c.reply(one, one.value === null ? valueAt(s, s.commit + i, one.key) : 'ok');
    return { ...s, matched, commit };
  }
  if (m.term < term) return s;
  if (m.tag === 'ask') {
    const byTerm = mistake === 'elects the longest log' ? 0 : m.lastTerm - termAt(s, log.length);
    if ((byTerm || m.length - log.length) < 0 || (s.votedFor ?? source) !== source) return s;
    c.send(source, { tag: 'vote', term });
    return waiting({ ...s, votedFor: source }, c);
  }
  if (termAt(s, m.from) !== m.before) return s;
  const length = m.from + m.entries.length;
  const isKnown = m.entries.every((one, i) => log[m.from + i]?.term === one.term);
  const next = isKnown && mistake !== 'truncates on a late append' ? log : [...log.slice(0, m.from), ...m.entries];
  c.send(source, { tag: 'appended', term, length });
  const commit = Math.max(s.commit, Math.min(m.commit, length));
  return waiting({ ...s, log: next, commit, leader: source, votes: [] }, c);
};

export const smallRaft = (mistake?: Mistake) =>
  handlers({
    name: 'small-raft',
    nodes: [3, 5],
    api,
    messages,
    sendTo: 'any node',
    init: (): Node => ({ term: 0, votedFor: null, votes: [], leader: null, log: [], commit: 0, matched: {}, dueMs: 0 }),
    reboot: (s) => ({ ...s, leader: null, votes: [], votedFor: mistake === mistakes[0] ? null : s.votedFor }),
    onStart: (s, c) => {
      c.setTimeout(50);
      return waiting(s, c);
    },
    onInput: (s, input, request, c) => {
      const value = input.tag === 'put' ? input.value : null;
      const isSettled = termAt(s, s.commit) === s.term && s.commit === s.log.length;
      if (s.leader === null) return undefined;
      if (s.leader !== c.me) c.redirect(request, s.leader);
      else if (value === null && isSettled && mistake === 'reads without a quorum')
        c.reply(request, valueAt(s, s.commit, input.key));
      else if (!s.log.some(({ client, seqno }) => client === request.client && seqno === request.seqno))
        return replicate({ ...s, log: [...s.log, { term: s.term, ...request, key: input.key, value }] }, c);
      return s;
    },
    onMessage: (s, m, source, c) =>
      receive(
        m.term > s.term ? { ...s, term: m.term, votedFor: null, votes: [], leader: null } : s,
        m,
        source,
        c,
        mistake,
      ),
    onTimeout: (s, c) => {
      c.setTimeout(50);
      if (s.leader === c.me) return replicate(s, c);
      if (c.nowMs < s.dueMs) return s;
      c.broadcast({ tag: 'ask', term: s.term + 1, lastTerm: termAt(s, s.log.length), length: s.log.length });
      return waiting({ ...s, term: s.term + 1, votedFor: c.me, votes: [c.me], leader: null }, c);
    },
    invariants: {
      'committed entries agree': (nodes) =>
        [...nodes.values()].every((a, _, all) =>
          all.every((b) => {
            const last = Math.min(a.commit, b.commit) - 1;
            return JSON.stringify(a.log[last]) === JSON.stringify(b.log[last]);
          }),
        ),
    },
    liveUnder: [],
  });
