/** `linkOf` maps a protocol to a module by their names. Its monitor keeps the packets that a guard asks for. */
import { messagesOf, PersistentMap, S } from 'ironkeel';
import { linkOf } from 'ironkeel/refinement';
import { describe, expect, it } from 'vitest';
import { Monitor } from '../../src/refinement/monitor/monitor.js';
import { E } from '../../src/spec/prelude.js';
import { compileMonitor } from '../../src/tla/monitor/compile.js';
import { Source } from '../../src/tla/syntax/source.js';
import { moduleText } from '../tla/specs.js';

const tla = String.raw;

const tally = tla`EXTENDS Integers, Sequences
CONSTANTS Nodes, Values, Quorums, None
ASSUME Quorums \subseteq SUBSET Nodes /\ \A P, Q \in Quorums : P \cap Q # {}
ASSUME None \notin Values
VARIABLES asks, votes, wins, last
Channels == <<asks, votes, wins>>
Vote == [from : Nodes, round : Nat, val : Values, prev : Values \cup {None}]
Init == asks = {} /\ votes = {} /\ wins = {} /\ last = [n \in Nodes |-> None]
Ask(m) == asks' = asks \cup {m} /\ UNCHANGED <<votes, wins, last>>
Cast(n, m) == /\ m.from = n /\ m.prev = last[n] /\ [val |-> m.val] \in asks
              /\ last' = [last EXCEPT ![n] = m.val] /\ votes' = votes \cup {m} /\ UNCHANGED <<asks, wins>>
Win(n, m) == /\ \E Q \in Quorums : \A a \in Q : \E v \in votes : v.round = m.round /\ v.from = a
             /\ wins' = wins \cup {m} /\ UNCHANGED <<asks, votes, last>>
Next == \/ \E m \in [val : Values] : Ask(m)
        \/ \E n \in Nodes : (\E m \in Vote : Cast(n, m)) \/ (\E m \in [round : Nat] : Win(n, m))
Spec == Init /\ [][Next]_<<asks, votes, wins, last>>
TypeOK == last \in [Nodes -> Values \cup {None}]`;

const compiled = (text: string) => {
  const { code } = compileMonitor(new Source('M.tla', moduleText('M', text)));
  return new Function(code.replace('export const compiled =', 'return'))();
};

const module = compiled(tally);
const text = S.text(8);
const schema = messagesOf({
  ask: { val: S.nullable(text) },
  vote: { round: S.nat, val: text, prev: S.optional(S.nullable(text)), note: S.optional(text) },
  win: { round: S.nat },
});
const nodes = ['a', 'b', 'c'];
const initial = { last: null, asks: [], votes: [] };

const linkWith = (parts: object = {}) => linkOf({} as never, { schema, module, ...parts });

/** The monitor of the node `a`. `send` returns the reason of a refusal, after which the node is of no further use. */
const started = (link = linkWith(), from: object | string | undefined = 'initial', state: object = initial) => {
  const monitor = new Monitor(link, { nodes }, 'a', state, from as never);
  const follow = (packet: object | undefined, sends: readonly object[], after: object) => {
    const transition = { before: {}, step: { packet }, after, sends };
    const verdict = monitor.follow([transition as never], (step) => step.packet);
    return E.isLeft(verdict) ? (verdict.left.evidence.falseGuard ?? verdict.left.evidence.why) : undefined;
  };
  return {
    monitor,
    stored: () => JSON.parse(JSON.stringify(monitor.save())),
    receive: (source: string, message: object, after = state) => follow({ source, target: 'a', message }, [], after),
    send: (message: object) => follow(undefined, [{ source: 'a', target: 'b', message }], state),
  };
};

const vote = (round: number) => ({ tag: 'vote', round, val: 'x', prev: null });
const win = (round: number) => ({ tag: 'win', round });
const noQuorum = expect.stringMatching(/^Win, .*Quorums/);

describe('a guard that reads a channel', () => {
  const winAfter = (...received: readonly (readonly [string, number])[]) => {
    const node = started();
    for (const [source, round] of received) node.receive(source, vote(round));
    return node.send(win(1));
  };

  it('holds once the node has received the packets', () => {
    expect(winAfter(['b', 1], ['c', 1])).toBeUndefined();
  });

  it('is false for too few, for a duplicate, and for another round', () => {
    expect([winAfter(), winAfter(['b', 1], ['b', 1]), winAfter(['b', 1], ['c', 2])]).toEqual(Array(3).fill(noQuorum));
  });

  it('does not count a packet from a sender without a monitor, whatever sender it claims', () => {
    const node = started();
    node.receive('b', vote(1));
    node.receive('client', { ...vote(1), from: 'c' });
    expect(node.send(win(1))).toEqual(noQuorum);
  });

  it("counts a client's packet only if it is in the environment's set", () => {
    const node = started(linkWith({ constants: () => ({ Values: (value: string) => value !== 'y' }) }));
    for (const val of ['x', 'y', null]) expect(node.receive('client', { tag: 'ask', val })).toBeUndefined();
    expect(node.stored().variables.asks).toEqual([{ val: 'x' }]);
    expect(node.send({ tag: 'ask', val: 'x' }), 'a node may forward it').toBeUndefined();
    expect(node.send(vote(1))).toBeUndefined();
    expect(node.send({ ...vote(2), val: 'z', prev: 'x' })).toContain('\\in asks');
  });

  it("has the same packets after a restart, and not those that the protocol's state claims", () => {
    const node = started();
    node.receive('b', vote(1));
    const claims = { ...initial, votes: ['b', 'c'].map((from) => ({ ...vote(1), from })) };
    expect(started(linkWith(), node.stored(), claims).send(win(1))).toEqual(noQuorum);
    const restarted = started(linkWith(), node.stored());
    restarted.receive('c', vote(1));
    expect(restarted.send(win(1))).toBeUndefined();
    expect(started(linkWith(), {}, claims).send(win(1)), 'only an adoption believes the state').toBeUndefined();
  });

  it('makes later packets wait for the disk once the node has counted its own unsynced one', () => {
    const crash = { variables: ['last'], byChannel: { votes: ['last'], wins: [] } };
    const verdictWith = (voter: string) => {
      const node = started(linkWith({ crash, waitsForDisk: () => false }));
      node.monitor.step = 1;
      node.receive('client', { tag: 'ask', val: 'x' });
      node.send(vote(1));
      for (const source of [voter, 'c']) node.receive(source, vote(1));
      const sends = [{ source: 'a', target: 'b', message: win(1) }];
      const refinement = { protocol: { consumes: () => undefined }, codec: { decode: () => E.right(win(1)) } };
      const events = [{ tag: 'send', target: 'b', bytes: new Uint8Array(), settled: true }];
      return node.monitor.check(events as never, [{ before: {}, after: initial, sends }] as never, refinement as never);
    };
    expect(E.isRight(verdictWith('b'))).toBe(true);
    expect(verdictWith('a')).toMatchObject({ left: { evidence: { unsynced: 'last' } } });
  });
});

describe('the received packets', () => {
  const rounds = Array.from({ length: 200 }, (_, round) => round);

  it("stay within twice the protocol's, and include them", () => {
    const node = started();
    for (const round of rounds) {
      const votes = ['b', 'c'].map((from) => ({ ...vote(round), from }));
      node.receive('b', vote(round), { ...initial, votes: votes.slice(0, 1) });
      node.receive('c', vote(round), { ...initial, votes });
      expect(node.monitor.variables.votes.size).toBeLessThanOrEqual(12);
      expect(node.send(win(round))).toBeUndefined();
    }
  });

  it('all stay if the protocol keeps only a summary, and never gain what it claims', () => {
    const node = started();
    const summary = { ...initial, votes: [{ ...vote(0), from: 'c' }] };
    for (const round of rounds) node.receive('b', vote(round), summary);
    expect(node.monitor.variables.votes.size).toBe(rounds.length);
    expect(node.send(win(0))).toEqual(noQuorum);
  });

  it('can be forgotten, unlike a local variable', () => {
    expect(() => started().monitor.forget('last', () => true)).toThrow('no guard of the module reads a channel "last"');
  });
});

describe('null', () => {
  const castWith = (prev: unknown, link = linkWith(), last: string | null = null) => {
    const node = started(link, {}, { ...initial, last, asks: [{ val: 'x' }] });
    return node.send({ tag: 'vote', round: 1, val: 'x', ...(prev !== undefined && { prev }) });
  };
  const wrongPrev = expect.stringContaining('m.prev = last[n]');

  it('is the placeholder, in a packet and in the state, and so is an omitted field', () => {
    expect([castWith(null), castWith(undefined), castWith('x', linkWith(), 'x')]).toEqual(Array(3).fill(undefined));
    expect([castWith('None'), castWith(null, linkWith(), 'x')]).toEqual([wrongPrev, wrongPrev]);
  });

  it('may be a literal, or a constant that the link gives', () => {
    const literal = compiled(tally.replaceAll('{None}', '{-1}').replace('|-> None', '|-> -1'));
    const adopted = (parts: object) => started(linkWith(parts), {}).stored().variables.last;
    expect(adopted({ module: literal, constants: () => ({ Values: () => true }) })).toBe(-1);
    expect(adopted({ constants: () => ({ None: false }) })).toBe(false);
  });

  it('is refused in a field that has no placeholder', () => {
    expect(started().send({ ...vote(1), val: null })).toContain('m \\in Vote');
  });
});

describe('a variable gets the form of its type', () => {
  const adopted = (type: string, last: unknown) => {
    const typed = compiled(tally.replace(/TypeOK.*/, tla`TypeOK == last \in [Nodes -> ${type}]`));
    return started(linkWith({ module: typed }), {}, { ...initial, last }).stored().variables.last;
  };
  const none = { placeholder: 'None' };

  it.each<readonly [string, unknown, unknown]>([
    ['SUBSET Nat', new Set([1, 2]), [1, 2]],
    ['Seq(Nat)', [2, 2], { '#1': 2, '#2': 2 }],
    [tla`Nat \X SUBSET Nat`, [1, [1]], { '#1': 1, '#2': [1] }],
    [tla`[Nat -> Values \cup {None}]`, PersistentMap.empty().set(7, null), { '#7': none }],
    ['[Nat -> Nat]', { 7: 1 }, { '#7': 1 }],
    ['[a : Nat]', { a: 1, unrelated: 2 }, { a: 1 }],
    ['Values', { list: [1, 1], bytes: Uint8Array.of(1) }, { list: { '#1': 1, '#2': 1 }, bytes: { bytes: 'AQ==' } }],
    ['UNION {}', new Map([['k', [null]]]), { k: [none] }],
  ])('%s', (type, value, stored) => {
    expect(adopted(type, value)).toEqual(stored);
  });

  it('or the adoption fails with its name', () => {
    expect(() => adopted('[a : SUBSET Nat]', { a: 1 })).toThrow('needs an array or a Set for last.a, but got 1');
  });
});

it('several messages share a channel of tagged records', () => {
  const tagged = compiled(tla`EXTENDS Naturals
CONSTANT Nodes
VARIABLE msgs
Channels == <<msgs>>
Ask(n, m) == msgs' = msgs \cup {m}
Win(n, m) == (\E p \in msgs : p.type = "vote" /\ p.round = m.round /\ p.to = n) /\ msgs' = msgs \cup {m}
Next == \E n \in Nodes : \/ \E m \in [type : {"vote"}, round : Nat, to : Nodes] : Ask(n, m)
                         \/ \E m \in [type : {"win"}, round : Nat] : Win(n, m)
Spec == msgs = {} /\ [][Next]_msgs`);
  const node = started(linkWith({ module: tagged, channels: { msgs: ['vote', 'win'] } }), 'initial', { msgs: [] });
  node.receive('b', vote(1));
  expect(node.stored().variables.msgs).toEqual([{ type: 'vote', round: 1, to: 'a' }]);
  expect([node.send(win(1)), node.send(win(2))]).toEqual([undefined, expect.stringContaining('p.round = m.round')]);
});

it("a channel's function gives the fields without a namesake, or skips the packet", () => {
  const wins = { win: ({ round }: { round: number }) => (round === 0 ? undefined : { round: round + 1 }) };
  const node = started(linkWith({ channels: { wins } }));
  for (const source of ['b', 'c']) node.receive(source, vote(2));
  expect([node.send(win(0)), node.send(win(1)), node.send(win(2))]).toEqual([undefined, undefined, noQuorum]);
});

describe('a constant', () => {
  it.each([
    ['Quorums', tla`\A P, Q, R \in Quorums : P \cap Q \cap R # {}`],
    ['Quorums', tla`\A Q \in Quorums : Q = Nodes`],
    ['Values', tla`Values \subseteq Nat`],
    ['None', tla`None \in Nat`],
  ])('%s has no default, and is named, if the module assumes %s', (name, assumption) => {
    const link = linkWith({ module: compiled(`${tally}\nASSUME ${assumption}`) });
    expect(() => started(link)).toThrow(`the link to M must supply ${name} as`);
  });

  it('that only a guard tests has no default', () => {
    const withLeaders = tally
      .replace('Quorums, None', 'Quorums, None, Leaders')
      .replace('m.from = n', tla`m.from = n /\ n \in Leaders`);
    const parts = { module: compiled(withLeaders) };
    expect(() => started(linkWith(parts))).toThrow('must supply Leaders as');
    expect(started(linkWith({ ...parts, constants: () => ({ Leaders: ['b'] }) })).send(vote(1))).toContain('Leaders');
  });

  it('keeps its default beside an assumption or a type that a monitor cannot read', () => {
    const recursive = `${tally}\nRECURSIVE Odd(_)\nOdd(k) == k = 1 \\/ Odd(k - 2)\nASSUME Odd(3)`;
    expect(started(linkWith({ module: compiled(recursive) })).send(win(1))).toEqual(noQuorum);
  });
});

it.each<readonly [string, object]>([
  [
    'no message is named like the channel wins',
    { schema: messagesOf({ ask: { val: text }, vote: {} }), channels: { votes: [] } },
  ],
  ['the message win has no field val, which an element of votes needs', { channels: { votes: 'win' } }],
  ["the link's channel wins names won, but the messages are ask, vote, win", { channels: { wins: 'won' } }],
  ['M has no channel vots: choose from asks, votes, wins', { channels: { vots: 'vote' } }],
  ['M has no local variable wins, and no guard reads it', { variables: { wins: () => [] } }],
  ['linkOf has no part adopt', { adopt: () => ({}) }],
  ['run "ironkeel compile M.tla --monitor"', { module: { ...module, outline: undefined } }],
])('a wrong link is refused at once: %s', (message, parts) => {
  expect(() => linkWith(parts)).toThrow(message);
});

it.each(['last', 'votes'])('a monitor does not start if the state has no namesake of %s', (name) => {
  const { [name]: _, ...state } = initial;
  expect(() => started(linkWith(), 'initial', state)).toThrow(`the protocol's state has no field ${name}`);
});
