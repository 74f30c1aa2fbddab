/** Each invariant of IronKV can fail: in a cluster that keeps them all, one thing is made wrong. */

import { describe, expect, it } from 'vitest';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { SentPackets } from '../../src/protocol/sent-packets.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { natMax } from '../../src/spec/nat.js';
import type { Packet } from '../../src/spec/packet.js';
import { E } from '../../src/spec/prelude.js';
import { type HostState, ownerOf, type Peer, type SessionEntry } from '../../systems/ironkv/protocol/protocol.js';
import { type KvCluster, remember } from '../../systems/ironkv/refinement/history/history.js';
import { ironkvInvariants } from '../../systems/ironkv/refinement/invariants/invariants.js';
import { delegateOf } from '../../systems/ironkv/shared/delegate.js';
import { type KvMessage, kvCodec, textOfSession } from '../../systems/ironkv/shared/messages.js';
import { sized } from '../campaign-size.js';
import { RandomWalk } from './random-walk.js';
import { counters } from './scripted-host.js';

/** What is made wrong: a host's state, what it executes, or what it sends. */
interface Wrong {
  readonly host: EndPoint;
  readonly after?: HostState;
  readonly consumed?: Packet<KvMessage>;
  readonly sends?: readonly KvMessage[];
}

const client = endPoint('10.0.2.1:9000');

const statesIn = (cluster: KvCluster): readonly HostState[] => [...cluster.hosts.values()];

const inHost = (cluster: KvCluster, change: (s: HostState) => HostState | undefined): Wrong | undefined => {
  for (const state of statesIn(cluster)) {
    const after = change(state);
    if (after !== undefined) return { host: state.constants.me, after };
  }
  return undefined;
};

const inSession = (
  cluster: KvCluster,
  change: (e: SessionEntry, s: HostState) => SessionEntry | undefined,
): Wrong | undefined =>
  inHost(cluster, (s) => {
    for (const entry of s.sessions.values()) {
      const wrong = change(entry, s);
      if (wrong !== undefined) return { ...s, sessions: s.sessions.set(textOfSession(entry.session), wrong) };
    }
    return undefined;
  });

const inPeer = (cluster: KvCluster, change: (p: Peer) => Peer): Wrong | undefined =>
  inHost(cluster, (s) => {
    const [index, peer] = [...s.peers][0] as [number, Peer];
    return { ...s, peers: s.peers.set(index, change(peer)) };
  });

const fromHost = (cluster: KvCluster, messages: (s: HostState) => readonly KvMessage[]): Wrong => {
  const state = statesIn(cluster)[0] as HostState;
  return { host: state.constants.me, sends: messages(state) };
};

const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');

const delegate = (lo: string, hi: string): KvMessage => ({
  tag: 'deliver',
  seqno: 1000,
  body: delegateOf({ lo: bytes(lo), hi: bytes(hi), pairs: [], horizons: [], sessions: [] }),
});

const session = { number: 0, nonce: 7 };

/** A host that executes the last ordered request of a session once more, as a write that may be `until` then. */
const again = (cluster: KvCluster, until: number): Wrong | undefined => {
  for (const state of statesIn(cluster)) {
    for (const [text, entry] of state.sessions) {
      const last = cluster.history.orders.get(text)?.places.get(`host ${state.index}`);
      if (last === undefined) continue;
      const command = { tag: 'delete', key: bytes('a') } as const;
      return {
        host: state.constants.me,
        after: { ...state, sessions: state.sessions.set(text, { ...entry, stamp: state.counts.stamp + 1 }) },
        consumed: {
          source: client,
          target: state.constants.me,
          message: {
            tag: 'request',
            ...{ session: entry.session, seqno: last, floor: 0, until, ordered: true },
            command,
          },
        },
      };
    }
  }
  return undefined;
};

/** A request of a short key, where there is nothing to refuse. */
const request = {
  tag: 'request',
  ...{ session, seqno: 0, floor: 0, until: natMax, ordered: false },
  command: { tag: 'get', key: bytes('a') },
} as const;

/** The first host answers so to what it is asked. */
const answering = (
  cluster: KvCluster,
  answer: (s: HostState) => KvMessage,
  message: KvMessage = request,
  sourceOf: (s: HostState) => EndPoint = () => client,
): Wrong => {
  const state = statesIn(cluster)[0] as HostState;
  const { me } = state.constants;
  return { host: me, consumed: { source: sourceOf(state), target: me, message }, sends: [answer(state)] };
};

const anotherHost = ({ constants }: HostState): EndPoint => constants.configuration.hosts[1] as EndPoint;

/** For each invariant, by its name and maybe a case, what breaks it; none where the cluster offers no occasion. */
const breaks: Readonly<Record<string, (cluster: KvCluster) => Wrong | undefined>> = {
  EachKeyClaimedInExactlyOnePlace: (c) =>
    inHost(c, (s) => (s.map.length > 1 ? { ...s, map: [{ lo: '', host: s.index }] } : undefined)),
  RostersAgree: (c) => inHost(c, (s) => ({ ...s, roster: { ...s.roster, hosts: s.roster.hosts.slice(1) } })),
  PartialMovesAreUnowned: (c) =>
    inHost(c, (s) => (s.held.size > 0 ? { ...s, held: s.held.delete([...s.held.keys()][0] as string) } : undefined)),
  RemovedHostsAreEmpty: (c) =>
    inHost(c, (s) => {
      const owner = statesIn(c).find((other) => other !== s && other.map.some(({ host }) => host === other.index));
      const hosts = s.roster.hosts.map((h, i) => (i === owner?.index ? { ...h, standing: 'left' as const } : h));
      return owner && { ...s, roster: { version: 1, hosts } };
    }),
  MapIsCanonical: (c) =>
    inHost(c, (s) => ({ ...s, map: [...s.map, { lo: '\xff\xff', host: s.map.at(-1)?.host ?? 0 }] })),
  StoredKeysAreOwned: (c) =>
    inHost(c, (s) => {
      const foreign = s.map.find(({ host }) => host !== s.index)?.lo;
      return foreign === undefined ? undefined : { ...s, table: s.table.set(foreign, bytes('1')) };
    }),
  ExpiriesHaveKeys: (c) => inHost(c, (s) => ({ ...s, ends: s.ends.set('\xff\xfe', 5) })),
  VersionsAreOwned: (c) =>
    inHost(c, (s) => ({
      ...s,
      protocolVersion: 2,
      // A version that this host has not issued.
      watched: { ...s.watched, issued: 0, versions: OrderedMap.empty<number>().set('a', 5) } as HostState['watched'],
    })),
  DelegateIsWellFormed: (c) => fromHost(c, () => [delegate('b', 'a')]),
  UnackedIsSequential: (c) =>
    inHost(c, (s) => {
      const [key] = s.unacked.keys();
      return key === undefined ? undefined : { ...s, unacked: s.unacked.delete(key) };
    }),
  UnackedBytesAreBounded: (c) => inPeer(c, (p) => ({ ...p, unackedBytes: p.unackedBytes + 1 })),
  SeqnosAreUnique: (c) => fromHost(c, () => [delegate('a', 'b'), delegate('a', 'c')]),
  OnlySentIsReceived: (c) => inPeer(c, (p) => ({ ...p, received: p.received + 100 })),
  OnlyReceivedIsAcked: (c) => fromHost(c, () => [{ tag: 'ack', seqno: 1000 }]),
  ExecutedIsKnown: (c) =>
    inHost(c, (s) => {
      for (const [text, { records }] of s.sessions) {
        const executed = [...(c.history.executions.get(text)?.values() ?? [])].flat();
        const mine = executed.some(
          ({ seqno, key }) => ownerOf(s.map, key) === s.index && records.some((r) => r.seqno === seqno),
        );
        if (mine) return { ...s, sessions: s.sessions.delete(text) };
      }
      return undefined;
    }),
  RecordsAreTrue: (c) =>
    inSession(c, (e) => {
      const [first, ...rest] = e.records;
      const outcome = { tag: 'number', number: 123_456 } as const;
      return first && { ...e, records: [{ ...first, outcome }, ...rest] };
    }),
  NextIsTrue: (c) => inSession(c, (e) => ({ ...e, next: 1_000_000 })),
  OrderIsKept: (c) => again(c, natMax),
  NothingTooLate: (c) => again(c, 0),
  FloorsWereAsked: (c) => inSession(c, (e) => ({ ...e, floor: 1_000_000, records: [] })),
  SessionsAreBounded: (c) =>
    inSession(c, (e, { constants }) => {
      const seqno = e.floor + constants.configuration.parameters.sessionWindowMax;
      return { ...e, records: [{ seqno, outcome: { tag: 'done', done: true } }] };
    }),
  TablesAreBounded: (c) => inHost(c, (s) => ({ ...s, bounds: s.roster.hosts.concat(s.roster.hosts).map(() => 0) })),
  StampsAreUnique: (c) => inSession(c, (e, s) => ({ ...e, stamp: s.counts.stamp + 1 })),
  SessionUpdatesAreSent: (c) =>
    inSession(c, (e, s) => {
      const told = Math.max(...[...s.peers.values()].map((p) => p.told));
      return e.stamp <= told ? { ...e, next: 1_000_000 } : undefined;
    }),
  MovesAreOwned: (c) =>
    inHost(c, (s) => {
      const foreign = s.map.find(({ host }) => host !== s.index);
      if (foreign === undefined) return undefined;
      const move = { administrator: client, seqno: 1, next: foreign.lo, hi: null, recipient: foreign.host, last: null };
      return { ...s, moves: [...s.moves, move] };
    }),
  OnlyTheAllowedMove: (c) =>
    inHost(c, (s) => ({ ...s, shards: s.shards.set(client, { seqno: 1, verdict: 'accepted' }) })),
  SessionsAreOpenedOnce: (c) =>
    fromHost(c, () => [
      { tag: 'opened', session: { number: 1 << 20, nonce: 1 }, time: 0 },
      { tag: 'opened', session: { number: 1 << 20, nonce: 2 }, time: 0 },
    ]),
  RedirectsLeadAway: (c) =>
    fromHost(c, (s) => [
      {
        tag: 'redirect',
        session,
        seqno: 0,
        time: 0,
        lo: bytes(''),
        hi: null,
        host: s.index,
        address: s.constants.me,
        key: '',
      },
    ]),
  RedirectsFollowTheMap: (c) =>
    answering(c, (s) => ({
      ...{ tag: 'redirect', session, seqno: 0, time: 0, lo: bytes('b'), hi: null },
      ...{ host: s.index + 1, address: s.constants.me, key: '' },
    })),
  RefusalsAreTrue: (c) => answering(c, () => ({ tag: 'refused', session, seqno: 0, time: 0, reason: 'KEY_TOO_LONG' })),
  'AnsweredRequestsFit: a request out of its window': (c) =>
    answering(c, () => ({ tag: 'reply', session, seqno: 0, time: 0, outcome: { tag: 'done', done: true } }), {
      ...request,
      floor: 1,
    }),
  'AnsweredRequestsFit: more keys than were asked for': (c) =>
    answering(
      c,
      () => ({
        ...{ tag: 'reply', session, seqno: 0, time: 0 },
        outcome: { tag: 'keys', keys: [bytes('a'), bytes('b')], next: null },
      }),
      { ...request, command: { tag: 'keys', key: bytes('a'), count: 1 } },
    ),
  'AdminRepliesAreTrue: a move': (c) =>
    answering(
      c,
      () => ({ tag: 'shardReply', seqno: 1_000_000, verdict: 'BAD_RANGE' }),
      { tag: 'shard', seqno: 1_000_000, lo: bytes('a'), hi: bytes('b'), recipient: client },
      anotherHost,
    ),
  'AdminRepliesAreTrue: a change of the hosts': (c) =>
    answering(
      c,
      () => ({ tag: 'memberReply', host: client, change: 'join', verdict: 'done' }),
      { tag: 'member', host: client, key: '', change: 'join' },
      ({ constants }) => constants.configuration.administrators[0] as EndPoint,
    ),
  LoadReportsMatchKeys: (c) =>
    fromHost(c, (s) => [
      {
        ...{ tag: 'status', nonce: 0, next: null, hosts: [], moves: [], keys: 0, sessions: 0, counters },
        ranges: [
          {
            ...{ lo: bytes(''), hi: null, host: s.index },
            load: { requests: 0, keys: s.table.size + 1, bytes: 0, cuts: [] },
          },
        ],
      },
    ]),
  SessionsAreAnnounced: (c) =>
    inHost(c, (s) => {
      const invented: SessionEntry = {
        session: { number: 2 ** 40 * 256, nonce: 1 },
        floor: 0,
        next: 0,
        records: [],
        stamp: s.counts.stamp + 1,
      };
      return { ...s, sessions: s.sessions.set(textOfSession(invented.session), invented) };
    }),
  BoundsAreAnnounced: (c) => inHost(c, (s) => ({ ...s, bounds: s.bounds.map((b) => b + 1_000_000) })),
  KnowledgeGrows: (c) =>
    inHost(c, (s) => (s.counts.stamp > 0 ? { ...s, counts: { ...s.counts, stamp: s.counts.stamp - 1 } } : undefined)),
};

const invariantOf = (name: string): string => name.replace(/:.*/, '');

/** Those of steps, which one state does not show. */
const ofSteps = [
  ...['KnowledgeGrows', 'RedirectsFollowTheMap', 'RefusalsAreTrue'],
  ...['AnsweredRequestsFit', 'AdminRepliesAreTrue', 'LoadReportsMatchKeys'],
];

/** The cluster with what is wrong in it, judged by `name` in both forms. */
const judged = (name: string, cluster: KvCluster, wrong: Wrong): readonly [fromScratch: boolean, byChange: boolean] => {
  const before = cluster.hosts.get(wrong.host) as HostState;
  const after = wrong.after ?? before;
  const { configuration } = before.constants;
  const target = configuration.hosts.find((host) => host !== wrong.host) as EndPoint;
  const sends: readonly Packet<KvMessage>[] = (wrong.sends ?? []).map((message) => ({
    source: wrong.host,
    target: message.tag === 'deliver' || message.tag === 'ack' ? target : client,
    message,
  }));
  const sent = new SentPackets<KvMessage>(kvCodec.encode);
  for (const packet of [...cluster.sent.packets(), ...sends]) sent.add(packet);
  const changed: KvCluster = {
    hosts: new Map(cluster.hosts).set(wrong.host, after),
    sent,
    history: { ...cluster.history },
  };
  const change = { host: wrong.host, before, after, consumed: wrong.consumed, sends };
  remember(changed.history, change);
  const invariant = ironkvInvariants.find((i) => i.name === name);
  if (invariant === undefined) throw new Error(`no invariant ${name}`);
  return [E.isRight(invariant.check(changed)), E.isRight(invariant.checkChange(changed, change))];
};

/** What breaks the invariant, in one of many random clusters. */
const broken = (name: string): readonly (readonly [boolean, boolean])[] => {
  const verdicts: (readonly [boolean, boolean])[] = [];
  for (let seed = 100; seed < 140 && verdicts.length < sized(1, 3); seed++) {
    const walk = new RandomWalk(seed);
    for (let i = 0; i < 5; i++) {
      walk.run(150);
      const wrong = breaks[name]?.(walk.cluster);
      if (wrong === undefined) continue;
      verdicts.push(judged(invariantOf(name), walk.cluster, wrong));
      break;
    }
  }
  return verdicts;
};

describe('a broken invariant is reported by both the full and the incremental check', () => {
  it('has a case for each listed invariant', () => {
    expect([...new Set(Object.keys(breaks).map(invariantOf))].sort()).toEqual(
      ironkvInvariants.map(({ name }) => name).sort(),
    );
  });

  it.each(Object.keys(breaks))('%s', (name) => {
    const fromScratch = ofSteps.includes(invariantOf(name));
    const verdicts = broken(name);
    expect(verdicts.length).toBeGreaterThan(0);
    for (const verdict of verdicts) expect(verdict).toEqual([fromScratch, false]);
  });
});
