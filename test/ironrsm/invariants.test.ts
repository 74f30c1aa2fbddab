/**
 * Each invariant of IronRSM holds of a small honest cluster, and is false, from scratch and by the change, where one
 * thing in it is wrong.
 */
import { describe, expect, it } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { SentPackets } from '../../src/protocol/sent-packets.js';
import { noSessions } from '../../src/replication/protocol/sessions.js';
import type { Packet } from '../../src/spec/packet.js';
import { E } from '../../src/spec/prelude.js';
import { ironrsmProtocol, type Replica } from '../../systems/ironrsm/protocol/protocol.js';
import {
  type Fold,
  type RsmChange,
  type RsmCluster,
  RsmHistory,
} from '../../systems/ironrsm/refinement/history/history.js';
import { ironrsmInvariants } from '../../systems/ironrsm/refinement/invariants/invariants.js';
import { digestOf, joined, type Refusal, type RsmMessage, rsmCodec } from '../../systems/ironrsm/shared/messages.js';
import { membershipOf } from './recorder.js';
import {
  ballot,
  batches,
  client,
  configuration,
  empty,
  execution,
  first,
  from,
  honest,
  later,
  opening,
  replicas,
  value,
} from './two-operations.js';

const asked = { reader: 5, number: 1 };

const machineOf = ({ time, app, sessions: live, endedFirst, endedNext, ended: items, ...rest }: Fold) => {
  const { uses, nextSession, tokens, done, replyBytes, membership } = rest;
  const ended = { first: endedFirst, next: endedNext, items };
  const highs = PersistentMap.of([...items.values()].map(({ session, high }): [number, number] => [session, high]));
  return {
    ...{ time, app, membership },
    sessions: { ...noSessions, uses, nextSession, live, tokens, ended, highs, done, replyBytes },
  };
};

const vote = (batch: Uint8Array) => ({ ballot, batch, digest: digestOf(batch) });

/** A replica that executed the first of the two operations, and has decided the second. */
const honestReplica = (me: typeof first, history: RsmHistory): Replica => {
  const state = ironrsmProtocol.init(configuration, me);
  return {
    ...state,
    acceptor: {
      ...state.acceptor,
      maxBal: ballot,
      votes: PersistentMap.of(batches.map((batch, opn): [number, ReturnType<typeof vote>] => [opn, vote(batch)])),
      voteBytes: opening.length + execution.length,
      checkpoints: [1, 1, 1],
      truncationPoint: 0,
    },
    learner: {
      maxBal: ballot,
      slots: PersistentMap.of([[1, { digest: digestOf(execution), senders: [0, 2], batch: execution }]]),
    },
    executor: {
      opsComplete: 1,
      machine: machineOf(history.folds[1] as Fold),
      decided: { ballot, batch: execution },
      log: PersistentMap.of([[0, opening]]),
      logStart: 0,
      logBytes: opening.length,
    },
    transfer: { ...state.transfer, supplied: PersistentMap.of([[1, execution]]) },
    proposer: { ...state.proposer, ballot, promises: PersistentMap.of([[1, noVotes]]) },
  };
};

const noVotes = { truncationPoint: 0, ahead: 0, votes: PersistentMap.empty<number, never>(), votedMax: -1 };

interface Wrong {
  readonly packets?: readonly Packet<RsmMessage>[];
  readonly state?: (s: Replica, history: RsmHistory) => Replica;
  readonly before?: (s: Replica, history: RsmHistory) => Replica;
}

const clusterWith = ({ packets = [], state = (s) => s, before = (s) => s }: Wrong) => {
  const history = new RsmHistory(configuration);
  history.remember(honest);
  history.remember(packets);
  const sent = new SentPackets<RsmMessage>(rsmCodec.encode);
  for (const packet of [...honest, ...packets]) sent.add(packet);
  const hosts = new Map(replicas.map((me): [typeof first, Replica] => [me, honestReplica(me, history)]));
  const was = hosts.get(first) as Replica;
  const is = state(was, history);
  hosts.set(first, is);
  const cluster: RsmCluster = { hosts, sent, history };
  const change: RsmChange = {
    host: first,
    before: before(was, history),
    after: is,
    consumed: undefined,
    sends: packets,
  };
  return { cluster, change };
};

const piece = (more: object): Packet<RsmMessage> => {
  const history = new RsmHistory(configuration);
  history.remember(honest);
  const bytes = (history.sessionsAt(1) as Uint8Array).subarray(0, 8);
  const at = { tag: 'sessions', offset: 0 } as const;
  const next = { tag: 'sessions', offset: 8 } as const;
  return from(1, { tag: 'statePiece', opn: 1, at, bytes, next, digest: digestOf(bytes), ...more });
};

const executor = (s: Replica, more: Partial<Replica['executor']>): Replica => ({
  ...s,
  executor: { ...s.executor, ...more },
});

const sessions = (s: Replica, more: Partial<Replica['executor']['machine']['sessions']>): Replica =>
  executor(s, { machine: { ...s.executor.machine, sessions: { ...s.executor.machine.sessions, ...more } } });

const acceptor = (s: Replica, more: Partial<Replica['acceptor']>): Replica => ({
  ...s,
  acceptor: { ...s.acceptor, ...more },
});

const slot =
  (more: object) =>
  (s: Replica): Replica => ({
    ...s,
    learner: {
      ...s.learner,
      slots: PersistentMap.of([[1, { digest: digestOf(execution), senders: [0, 1], batch: null, ...more }]]),
    },
  });

const isBounded = 'each table of a replica holds no more than the parameters allow';
const isFold =
  "a replica's application state, sessions and kept replies are the fold of the chosen operations before its position";

const whoActs =
  'a replica proposes, promises or votes only in a configuration that includes it and whose start it has reached';

/** By the invariant's name: what makes it false. */
const wrongs: readonly (readonly [string, string, Wrong])[] = [
  [
    'epochs and pauses are no longer than the parameters allow',
    'an epoch of days',
    { state: (s) => ({ ...s, election: { ...s.election, epochLengthMs: 1e9 } }) },
  ],
  [
    'epochs and pauses are no longer than the parameters allow',
    'a pause of days',
    { state: (s) => ({ ...s, timers: { ...s.timers, retransmitMs: 1e9 } }) },
  ],
  [
    'each table of a replica holds no more than the parameters allow',
    'more suspectors than members',
    { state: (s) => ({ ...s, election: { ...s.election, suspectors: [0, 1, 2, 3] } }) },
  ],
  [
    "a 1a's ballot carries its sender's index",
    'another index',
    { packets: [from(0, { tag: '1a', ballot: later, sentMs: 0 })] },
  ],
  [
    'a vote that a 1b reports is of an earlier ballot and had its 2a',
    'another batch',
    {
      packets: [
        from(2, {
          tag: '1b',
          ballot: later,
          sentMs: 0,
          time: 0,
          truncationPoint: 0,
          votes: [{ opn: 0, ballot, batch: empty }],
        }),
      ],
    },
  ],
  [
    "a 1b reports its sender's votes below its ballot",
    'a vote left out',
    {
      packets: [
        from(2, {
          tag: '1b',
          ballot: later,
          sentMs: 0,
          time: 0,
          truncationPoint: 0,
          votes: [{ opn: 0, ballot, batch: opening }],
        }),
      ],
    },
  ],
  [
    'no acceptor votes below a ballot that it promised, unless the 1b reports the vote',
    'a late vote',
    {
      packets: [
        from(2, { tag: '1b', ballot: later, sentMs: 0, time: 0, truncationPoint: 0, votes: [] }),
        from(2, { tag: '2b', ballot, opn: 3, digest: digestOf(empty) }),
      ],
    },
  ],
  [
    "one value for each ballot and operation in the 2a's",
    'a second one',
    { packets: [from(0, { tag: '2a', ballot, opn: 0, batch: empty })] },
  ],
  [
    "a 2a has a quorum of 1b's that permits it",
    'less than a quorum',
    {
      packets: [
        from(1, { tag: '1b', ballot: later, sentMs: 0, time: 0, truncationPoint: 0, votes: [] }),
        from(1, { tag: '2a', ballot: later, opn: 2, batch: empty }),
      ],
    },
  ],
  [
    'a 2b has a 2a with its ballot, operation number and digest',
    'another digest',
    { packets: [from(1, { tag: '2b', ballot, opn: 1, digest: digestOf(empty) })] },
  ],
  [
    'the digests that quorums chose for an operation agree, and name one batch',
    'two digests',
    { packets: [0, 1].map((i) => from(i, { tag: '2b', ballot: later, opn: 0, digest: digestOf(empty) })) },
  ],
  [
    'the digests that quorums chose for an operation agree, and name one batch',
    'no batch',
    { packets: [0, 1].map((i) => from(i, { tag: '2b', ballot, opn: 2, digest: digestOf(empty) })) },
  ],
  [
    'a batch that an acceptor supplies is that of the ballot and operation',
    'another batch',
    { packets: [from(1, { tag: 'batchSupply', ballot, opn: 0, batch: empty })] },
  ],
  ...[
    ['another batch', { opn: 0, batches: [opening, empty], opsComplete: 2 }] as const,
    ['more than was chosen', { opn: 0, batches: [opening], opsComplete: 3 }] as const,
  ].map(([what, message]): readonly [string, string, Wrong] => [
    'the batches of a catch-up were chosen, and its sender executed no more than was chosen',
    what,
    { packets: [from(1, { tag: 'catchUpSupply', ...message })] },
  ]),
  ...[
    ['other bytes', { bytes: new Uint8Array(16), digest: digestOf(new Uint8Array(16)) }] as const,
    ['another digest', { digest: digestOf(empty) }] as const,
    ['another next cursor', { next: { tag: 'app', after: null } }] as const,
    ['another position', { opn: 0 }] as const,
    ['a cursor without a piece', { at: { tag: 'sessions', offset: 4096 } }] as const,
    ['the wrong application state', { at: { tag: 'app', after: null }, next: null }] as const,
  ].map(([what, more]): readonly [string, string, Wrong] => [
    'a state transfer chunk and its digest match the state after the chosen operations',
    what,
    { packets: [piece(more)] },
  ]),
  [
    "the 1b's that a proposer counts are for its ballot, from distinct replicas",
    'one that was not sent',
    {
      state: (s) => ({ ...s, proposer: { ...s.proposer, ballot: later, promises: PersistentMap.of([[2, noVotes]]) } }),
    },
  ],
  [
    "a vote's ballot does not exceed the acceptor's maxBal",
    'a higher one',
    { state: (s) => acceptor(s, { votes: s.acceptor.votes.set(0, { ...vote(opening), ballot: later }) }) },
  ],
  [
    "an acceptor's vote holds the batch of its 2a, and its digest",
    'another batch',
    { state: (s) => acceptor(s, { votes: s.acceptor.votes.set(0, vote(empty)) }) },
  ],
  [
    "an acceptor's vote holds the batch of its 2a, and its digest",
    'another digest',
    { state: (s) => acceptor(s, { votes: s.acceptor.votes.set(0, { ...vote(opening), digest: digestOf(empty) }) }) },
  ],
  [
    'no replica believes that another one executed more than it did',
    'a higher checkpoint',
    { state: (s) => acceptor(s, { checkpoints: [1, 2, 1] }) },
  ],
  [
    'a quorum has executed past every truncation point within a configuration',
    'a higher point',
    { state: (s) => acceptor(s, { truncationPoint: 2 }) },
  ],
  ...[
    ['a sender twice', { senders: [0, 0] }] as const,
    ['another digest', { digest: digestOf(empty) }] as const,
    ['another batch', { batch: empty }] as const,
  ].map(([what, more]): readonly [string, string, Wrong] => [
    "a learner's slot is backed by 2b's that were sent, and its batch has their digest",
    what,
    { state: slot(more) },
  ]),
  [
    'a decided operation was chosen, and so was every operation before it',
    'another batch',
    { state: (s) => executor(s, { decided: { ballot: null, batch: empty } }) },
  ],
  [
    'the batches that a catch-up brought were chosen',
    'another batch',
    { state: (s) => ({ ...s, transfer: { ...s.transfer, supplied: s.transfer.supplied.set(1, empty) } }) },
  ],
  [
    'the executed log holds only chosen batches below the position of its replica',
    'another batch',
    { state: (s) => executor(s, { log: s.executor.log.set(0, empty) }) },
  ],
  [
    'the log of executed batches has no gap',
    'one missing',
    { state: (s) => executor(s, { log: s.executor.log.delete(0) }) },
  ],
  [isBounded, 'a checkpoint of a non-member', { state: (s) => acceptor(s, { checkpoints: [1, 1, 1, 1] }) }],
  [
    isBounded,
    'more executed batches than are retained',
    { state: (s) => executor(s, { logBytes: s.constants.configuration.parameters.retainBytesMax + 1 }) },
  ],
  [isFold, 'another application state', { state: (s) => executor(s, { machine: { ...s.executor.machine, app: 1 } }) }],
  [
    isFold,
    'a wrong incarnation ID for a member',
    {
      state: (s) =>
        executor(s, {
          machine: { ...s.executor.machine, membership: membershipOf([0, 0, 7], 2, 1) },
        }),
    },
  ],
  [isFold, 'another time', { state: (s) => executor(s, { machine: { ...s.executor.machine, time: 4 } }) }],
  [isFold, 'another id for the next session', { state: (s) => sessions(s, { nextSession: 2 }) }],
  [isFold, 'a session that ended', { state: (s) => sessions(s, { live: PersistentMap.empty() }) }],
  [isFold, 'a session without its token', { state: (s) => sessions(s, { tokens: PersistentMap.empty() }) }],
  [
    isFold,
    'an evicted session',
    {
      state: (s) =>
        sessions(s, { ended: { first: 0, next: 1, items: PersistentMap.of([[0, { session: 0, high: 1 }]]) } }),
    },
  ],
  [
    isFold,
    'wrong positions of evicted sessions',
    { state: (s) => sessions(s, { ended: { first: 1, next: 1, items: PersistentMap.empty() } }) },
  ],
  [isFold, 'another number of uses', { state: (s) => sessions(s, { uses: 2 }) }],
  [
    isFold,
    'a session with a wrong last use',
    {
      state: (s) => {
        const { live } = s.executor.machine.sessions;
        return sessions(s, { live: PersistentMap.of([...live].map(([id, one]) => [id, { ...one, usedAt: 9 }])) });
      },
    },
  ],
  [isFold, 'a wrong total of reply bytes', { state: (s) => sessions(s, { replyBytes: 8 }) }],
  [
    isFold,
    'a reply that was not kept',
    {
      state: (s, history) => {
        const executed = executor(s, { opsComplete: 2, machine: machineOf(history.folds[2] as Fold) });
        return sessions(executed, { done: PersistentMap.empty() });
      },
    },
  ],
  [isFold, 'an operation counted and not executed', { state: (s) => executor(s, { opsComplete: 2 }) }],
  [
    isFold,
    'a state that was transferred without its sessions',
    {
      before: () => ironrsmProtocol.init(configuration, first),
      state: (s, history) => {
        const installed = executor(s, { opsComplete: 2, machine: machineOf(history.folds[2] as Fold) });
        return sessions(installed, { live: PersistentMap.empty() });
      },
    },
  ],
  [
    'a leader counts confirmations that were sent, for its ballot and the round that it counts them for',
    'another round',
    {
      packets: [from(1, { tag: 'confirmed', ballot, round: 1 })],
      state: (s) => ({ ...s, reads: { ...s.reads, round: 2, confirmed: [0, 2, 0] } }),
    },
  ],
  [
    'a replica answers a read only after executing every operation chosen before the read',
    'an answer from a lagging replica',
    {
      packets: [
        { source: client, target: first, message: { tag: 'read', ...asked, value } },
        { source: first, target: client, message: { tag: 'answer', ...asked, value } },
      ],
    },
  ],
  [
    'a replica answers a read only after executing every operation chosen before the read',
    'an answer without a read',
    { packets: [{ source: first, target: client, message: { tag: 'answer', ...asked, value } }] },
  ],
];

/** Of single steps, which one state does not show. */
const wrongSteps: readonly (readonly [string, (s: Replica, history: RsmHistory) => Replica])[] = [
  [
    'no replica holds a request that it executed',
    (s, { folds }) => {
      const fresh = s.election.fresh.set(1, {
        tag: 'execute',
        client,
        session: 0,
        seqno: 1,
        floor: 1,
        until: 9,
        value,
      });
      return executor({ ...s, election: { ...s.election, fresh } }, { machine: machineOf(folds[2] as Fold) });
    },
  ],
  [
    'a replica suspects the leader at the end of an epoch only if a request has waited throughout',
    (s) => ({ ...s, election: { ...s.election, epochEndMs: 99, suspectors: [0] } }),
  ],
  ["a replica's ballots never decrease", (s) => acceptor(s, { maxBal: { seqno: 0, proposer: 0 } })],
  [
    "a replica's ballots never decrease",
    (s) => ({ ...s, election: { ...s.election, view: { seqno: 0, proposer: 0 } } }),
  ],
  ['executed operations and the truncation point only grow', (s) => executor(s, { opsComplete: 0 })],
  ['the bytes of votes and of the log are counted as they come and go', (s) => acceptor(s, { voteBytes: 1 })],
  ['the bytes of votes and of the log are counted as they come and go', (s) => executor(s, { logBytes: 1 })],
];

const isAnswered = 'a retry gets the stored reply only if its request is identical';
const confirmsNoLower = 'a replica confirms no ballot below one that it has promised';
const isOfView = 'a redirect names the view that its sender believes in';
const another = joined([Uint8Array.of(2)]);
const answered = { session: 0, seqno: 1, time: 5 };
const refused = (reason: Refusal): RsmMessage => ({ tag: 'refused', ...answered, reason });
const supply = (count: number): RsmMessage => ({
  tag: 'catchUpSupply',
  opn: 0,
  opsComplete: count,
  batches: Array.from({ length: count }, () => empty),
});
const status = (leading: boolean): RsmMessage => {
  const { members, awaited, limits } = ironrsmProtocol.init(configuration, first).executor.machine.membership;
  const position = { opsComplete: 1, truncationPoint: 0, sessions: 1 };
  return {
    tag: 'status',
    nonce: 0,
    view: ballot,
    leading,
    belongs: true,
    members: members.map(({ address, key }) => ({ address, key })),
    awaited,
    limits,
    ...position,
  };
};

/** Answers to a request under the seqno of the executed one: `right` is true of it, `wrong` is not. */
const wrongAnswers: readonly (readonly [string, string, Uint8Array, right: RsmMessage, wrong: RsmMessage])[] = [
  [isAnswered, 'the reply to another request', another, refused('SEQNO_REUSED'), { tag: 'reply', ...answered, value }],
  [isAnswered, 'SEQNO_REUSED for an identical request', value, refused('REPLY_GONE'), refused('SEQNO_REUSED')],
  [isOfView, 'another view', value, { tag: 'redirect', view: ballot }, { tag: 'redirect', view: later }],
  [
    'a status reports the position of its sender, which claims to lead only in its own view',
    'a premature claim of leadership',
    value,
    status(false),
    status(true),
  ],
  [
    'a catch-up brings one batch, or no more than the parameters allow',
    'one batch too many',
    value,
    supply(1),
    supply(configuration.parameters.catchUpOpsMax + 1),
  ],
];

const invariantNamed = (name: string) => {
  const invariant = ironrsmInvariants.find((known) => known.name === name);
  if (invariant === undefined) throw new Error(`there is no invariant "${name}"`);
  return invariant;
};

describe('the invariants of IronRSM', () => {
  it('hold for a correct cluster', () => {
    const { cluster, change } = clusterWith({ packets: [piece({})] });
    for (const invariant of ironrsmInvariants) {
      expect([invariant.name, invariant.check(cluster)]).toEqual([invariant.name, E.right(undefined)]);
      expect([invariant.name, invariant.checkChange(cluster, change)]).toEqual([invariant.name, E.right(undefined)]);
    }
  });

  it.each(wrongs)('%s: false with %s', (name, _what, wrong) => {
    const { cluster, change } = clusterWith(wrong);
    const invariant = invariantNamed(name);
    expect(invariant.check(cluster)).toMatchObject({ left: { code: 'INVARIANT', rule: name } });
    expect(invariant.checkChange(cluster, change)).toMatchObject({ left: { code: 'INVARIANT', rule: name } });
  });

  it.each(wrongSteps)('%s: false for a step backward', (name, state) => {
    const { cluster, change } = clusterWith({ state });
    expect(invariantNamed(name).checkChange(cluster, change)).toMatchObject({ left: { rule: name } });
  });

  it.each(wrongAnswers)('%s: false with %s', (name, _what, asks, right, wrong) => {
    const request = { tag: 'request', session: 0, token: 1, seqno: 1, floor: 1, until: 9, value: asks } as const;
    const judged = (message: RsmMessage) => {
      const { cluster, change } = clusterWith({ packets: [{ source: first, target: client, message }] });
      const consumed = { source: client, target: first, message: request };
      return invariantNamed(name).checkChange(cluster, { ...change, consumed });
    };
    expect(judged(right)).toEqual(E.right(undefined));
    expect(judged(wrong)).toMatchObject({ left: { code: 'INVARIANT', rule: name } });
  });

  it(`${isAnswered}: false with SEQNO_REUSED for a request that an audit has pruned`, () => {
    const message = { tag: 'request', session: 0, token: 1, seqno: 1, floor: 1, until: 9, value } as const;
    const packets = [{ source: first, target: client, message: refused('SEQNO_REUSED') }];
    const { cluster, change } = clusterWith({ packets });
    cluster.history.executed.clear();
    const retry = { ...change, consumed: { source: client, target: first, message } };
    expect(invariantNamed(isAnswered).checkChange(cluster, retry)).toMatchObject({ left: { rule: isAnswered } });
  });

  it.each([
    ['with an incarnation ID that its configuration does not list', ballot, (s: Replica) => ({ ...s, life: 7 })],
    ['in a configuration that has not begun', { seqno: 2 ** 32 + 1, proposer: 0 }, (s: Replica) => s],
  ])('an active replica belongs to its configuration: false for a replica that proposes %s', (_, of, state) => {
    const { cluster, change } = clusterWith({ packets: [from(0, { tag: '1a', ballot: of, sentMs: 1 })], state });
    expect(invariantNamed(whoActs).checkChange(cluster, change)).toMatchObject({ left: { rule: whoActs } });
  });

  it(`${confirmsNoLower}: false for a replica that promised a higher ballot`, () => {
    const { cluster, change } = clusterWith({ packets: [from(0, { tag: 'confirmed', ballot, round: 1 })] });
    const having = (maxBal: typeof ballot) =>
      invariantNamed(confirmsNoLower).checkChange(cluster, {
        ...change,
        before: acceptor(change.before as Replica, { maxBal }),
      });
    expect(having(ballot)).toEqual(E.right(undefined));
    expect(having(later)).toMatchObject({ left: { code: 'INVARIANT', rule: confirmsNoLower } });
  });

  const fitsLog = "a 2a lies within its sender's log, so its receivers truncate only what a quorum has executed";

  it(`${fitsLog}: false for the first position beyond it`, () => {
    const proposing = (opn: number) => {
      const { cluster, change } = clusterWith({ packets: [from(0, { tag: '2a', ballot, opn, batch: opening })] });
      return invariantNamed(fitsLog).checkChange(cluster, change);
    };
    const { logLengthMax } = configuration.parameters;
    expect(proposing(logLengthMax - 1)).toEqual(E.right(undefined));
    expect(proposing(logLengthMax)).toMatchObject({ left: { code: 'INVARIANT', rule: fitsLog } });
  });

  it('are each falsified here, except for a purely arithmetic invariant', () => {
    const shown = new Set([
      whoActs,
      confirmsNoLower,
      fitsLog,
      ...[...wrongs, ...wrongSteps, ...wrongAnswers].map(([name]) => name),
    ]);
    expect(ironrsmInvariants.map(({ name }) => name).filter((name) => !shown.has(name))).toEqual([
      // Whatever the number of replicas. A quorum of another size is among the planted bugs.
      'any two quorums intersect',
    ]);
  });
});
