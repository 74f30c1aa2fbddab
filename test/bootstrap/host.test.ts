import { describe, expect, test } from 'vitest';
import { digestOfSettings } from '../../src/node/bootstrap/constants.js';
import type { BootstrapMessage, BootstrapRecord, Message } from '../../src/node/bootstrap/messages.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import {
  askPeriodMs,
  members,
  newDraw,
  run,
  type Sent,
  sameTerms,
  stranger,
  TestMember,
  type Told,
} from './members.js';

const [a, b, c] = members;
const never = Number.POSITIVE_INFINITY;

const ask = (question: number, life = 900): BootstrapMessage => ({
  ...{ tag: 'ask', question, life },
  terms: digestOfSettings(sameTerms),
});
const answer = (question: number, told: Partial<Message<'answer'>> = {}): BootstrapMessage => ({
  ...{ tag: 'answer', question, life: 900, oldest: 1, newest: 1, birth: null },
  ...told,
});

/** Three members that start now; `told` by index. */
const three = (told: readonly Told[] = [], draw = newDraw()) =>
  members.map((me, i) => new TestMember(me, draw, told[i])) as [TestMember, TestMember, TestMember];

/** Three members that take part in one birth, and the numbers that are still to be drawn. */
const born = () => {
  const draw = newDraw();
  const nodes = three([], draw);
  run(nodes);
  return { nodes, draw, birth: nodes[0].host.birth as BootstrapRecord };
};

const to = (target: EndPoint, sends: readonly Sent[]): readonly BootstrapMessage[] =>
  sends.filter((sent) => sent.target === target).map(({ message }) => message);

describe('members without state', () => {
  test("bootstrap one cluster that lists each member's incarnation ID", () => {
    const nodes = three();
    expect(nodes.map(({ host }) => host.missing)).toEqual([
      [1, 2],
      [0, 2],
      [0, 1],
    ]);
    run(nodes);
    const lives = nodes.map(({ host }) => host.life);
    const birth = { id: expect.any(Number), lives, wire: 1 };
    for (const { host } of nodes) {
      expect(host).toMatchObject({ birth, refused: null, missing: [] });
      expect(host.birth).toEqual(nodes[0].host.birth);
      expect(host.wakeAtMs()).toBe(never);
    }
  });

  test('wait for the last member, and query it again each period', () => {
    const [first, second] = three();
    run([first, second]);
    expect(first.host).toMatchObject({ birth: null, missing: [2] });
    expect(first.host.wakeAtMs()).toBe(askPeriodMs);
    expect(first.step(askPeriodMs - 1).sends).toEqual([]);
    const { actions, sends } = first.step(askPeriodMs);
    expect(actions).toEqual([{ action: 'ask' }]);
    const again = {
      tag: 'ask',
      question: first.host.question,
      life: first.host.life,
      terms: digestOfSettings(sameTerms),
    };
    expect(sends.map(({ target, message }) => [target, message])).toEqual([
      [b, again],
      [c, again],
    ]);
  });

  test('are refused if the cluster lists another incarnation of them, including the founder', () => {
    for (const index of [0, 1, 2]) {
      const { nodes, draw, birth } = born();
      nodes[index] = new TestMember(members[index] as EndPoint, draw);
      run(nodes);
      const { host } = nodes[index] as TestMember;
      expect(host).toMatchObject({ birth: null, refused: { reason: 'FORGOTTEN', by: index === 0 ? 1 : 0 } });
      expect(host.wakeAtMs()).toBe(never);
      for (const other of nodes.filter((node) => node.host !== host)) expect(other.host.birth).toEqual(birth);
    }
  });

  test('are refused by a cluster that does not list them', () => {
    const [, , last] = three();
    last.take(a, answer(last.host.question, { birth: { id: 5, lives: [1, 2], wire: 1 } }));
    expect(last.host.refused).toEqual({ reason: 'FORGOTTEN', by: 0 });
  });

  test('complete both rounds in their first step in a single-node cluster', () => {
    const draw = newDraw();
    const alone = new TestMember(a, draw, {}, [a]);
    expect(alone.host.wakeAtMs()).toBe(0);
    const { actions, sends } = alone.step(0);
    expect(actions).toEqual([{ action: 'found', drawn: 3 }, { action: 'found', drawn: 4 }, { action: 'begin' }]);
    expect(sends).toEqual([]);
    expect(alone.host).toMatchObject({ question: 3, birth: { id: 4, lives: [alone.host.life], wire: 1 } });
    expect(alone.host.wakeAtMs()).toBe(never);
  });

  test('must appear exactly once in the member list', () => {
    expect(() => new TestMember(stranger, newDraw())).toThrow('127.0.0.1:9000 is not a member of this cluster');
    expect(() => new TestMember(a, newDraw(), {}, [a, b, b])).toThrow('127.0.0.1:7002 appears twice');
  });
});

describe('the founder', () => {
  /** The founder once both others said "nothing" to its first question: lives 100 and 200. */
  const inSecondRound = () => {
    const founder = new TestMember(a, newDraw());
    const first = founder.host.question;
    founder.step(0);
    founder.deliver(b, answer(first, { life: 100 }));
    founder.deliver(c, answer(first, { life: 200 }));
    return { founder, first, begun: founder.step(1) };
  };

  test('starts the next round in the step that receives the last answer', () => {
    const { founder, begun } = inSecondRound();
    const drawn = founder.host.question;
    expect(begun.actions).toEqual([
      { action: 'process', index: 0, drawn: null },
      { action: 'process', index: 1, drawn: null },
      { action: 'found', drawn },
      { action: 'ask' },
    ]);
    expect(begun.sends.map(({ message }) => message)).toMatchObject([{ question: drawn }, { question: drawn }]);
    expect(founder.host).toMatchObject({ birth: null, found: [founder.host.life, 100, 200], missing: [1, 2] });
  });

  test('starts another round if the second reports a different incarnation ID', () => {
    const { founder } = inSecondRound();
    for (const round of [2, 3]) {
      expect(founder.host.birth, `round ${round}`).toBeNull();
      founder.deliver(b, answer(founder.host.question, { life: 101 }));
      founder.deliver(c, answer(founder.host.question, { life: 200 }));
      founder.step(round);
    }
    expect(founder.host.birth?.lives).toEqual([founder.host.life, 101, 200]);
  });

  test('does not count an answer to the first question in the second round', () => {
    const { founder, first } = inSecondRound();
    const { question, found } = founder.host;
    founder.deliver(b, answer(question, { life: 100 }));
    founder.deliver(c, answer(first, { life: 200 }));
    founder.step(2);
    expect(founder.host).toMatchObject({ birth: null, question, found, missing: [2] });
  });

  test('sends the cluster ID to each member that asked, in reply to its latest question', () => {
    const { founder } = inSecondRound();
    founder.take(c, ask(77));
    founder.take(c, ask(78));
    founder.deliver(b, answer(founder.host.question, { life: 100 }));
    founder.deliver(c, answer(founder.host.question, { life: 200 }));
    const { sends } = founder.step(2);
    const { life, birth } = founder.host;
    expect(birth).not.toBeNull();
    const question = { tag: 'ask' };
    expect(to(c, sends)).toMatchObject([answer(78, { life, birth }), question]);
    expect(to(b, sends)).toMatchObject([question]);
  });

  test('starts once a quorum has joined its cluster ID, and counts no other ID', () => {
    const { founder } = inSecondRound();
    founder.deliver(b, answer(founder.host.question, { life: 100 }));
    founder.deliver(c, answer(founder.host.question, { life: 200 }));
    founder.step(2);
    const { question, birth, life } = founder.host;
    expect(founder.host).toMatchObject({ begun: false, missing: [1, 2] });
    founder.take(b, answer(question, { life, birth: null }), 3);
    founder.take(b, answer(question, { life, birth: { id: 5, lives: [1, 2, 3], wire: 1 } }), 3);
    expect(founder.host.begun).toBe(false);
    founder.take(c, answer(question, { life: 200, birth }), 3);
    expect(founder.host).toMatchObject({ begun: true, missing: [] });
  });
});

describe('a member that reports no cluster ID to the founder', () => {
  test('starts one new round for each question from the founder, and for no other sender', () => {
    const [, , last] = three();
    last.step(0);
    const first = last.host.question;
    last.deliver(b, ask(50));
    last.deliver(a, ask(60));
    last.deliver(a, ask(60));
    const { actions, sends } = last.step(1);
    const drawn = last.host.question;
    expect(drawn).not.toBe(first);
    expect(actions).toEqual([
      { action: 'process', index: 0, drawn: null },
      { action: 'process', index: 1, drawn },
      { action: 'process', index: 2, drawn: null },
      { action: 'ask' },
    ]);
    expect(to(a, sends)).toMatchObject([answer(60, { life: last.host.life }), { tag: 'answer' }, { question: drawn }]);
    expect(last.host).toMatchObject({ answered: 60, asked: [60, 50, 0] });
  });

  test('does not adopt an older cluster ID from a late answer', () => {
    const [, , last] = three();
    last.step(0);
    const old = { id: 5, lives: [1, 2, last.host.life], wire: 1 };
    const late = answer(last.host.question, { birth: old });
    last.take(a, ask(60));
    last.take(b, late);
    expect(last.host).toMatchObject({ birth: null, refused: null });
    last.take(b, answer(last.host.question, { birth: old }));
    expect(last.host.birth).toEqual(old);
  });
});

describe('a refused member', () => {
  test('is not counted by a restarted founder, so the next bootstrap waits for its next incarnation', () => {
    const { nodes, draw } = born();
    const again = [new TestMember(b, draw), new TestMember(c, draw)] as const;
    run([nodes[0], ...again]);
    expect(again.map(({ host }) => host.refused?.reason)).toEqual(['FORGOTTEN', 'FORGOTTEN']);
    const founder = new TestMember(a, draw);
    run([founder, ...again]);
    expect(founder.host).toMatchObject({ birth: null, missing: [1, 2] });
    const all = [founder, new TestMember(b, draw), new TestMember(c, draw)];
    run(all, askPeriodMs);
    expect(new Set(all.map(({ host }) => host.birth?.id)).size).toBe(1);
    expect(founder.host.birth).not.toBeNull();
  });
});

describe('a member other than the founder', () => {
  test('waits for a cluster ID even after all others have answered', () => {
    const [, second, last] = three();
    run([second, last]);
    second.take(a, answer(second.host.question));
    expect(second.host).toMatchObject({ birth: null, found: null, missing: [] });
    expect(second.host.wakeAtMs()).toBe(askPeriodMs);
  });

  test('reports the cluster ID that it joined to the founder, and stops asking', () => {
    const { nodes, birth } = born();
    const { question, life, answered } = nodes[1].host;
    nodes[1].deliver(a, ask(60));
    const { actions, sends } = nodes[1].step(askPeriodMs);
    expect(actions).toEqual([{ action: 'process', index: 0, drawn: null }]);
    expect(sends.map(({ message }) => message)).toEqual([answer(60, { life, birth })]);
    expect(nodes[1].host).toMatchObject({ question, answered });
  });
});

describe('members whose cluster-wide settings differ', () => {
  const other = { terms: [{ name: 'application', value: 'bank' }, ...[{ name: 'batchMax', value: '8' }]] };
  const names = ['application', 'batchMax'];

  test('are refused if they differ from the majority, and all members learn the difference', () => {
    const nodes = three([{}, {}, other]);
    run(nodes);
    expect(nodes[2].host).toMatchObject({ refused: { reason: 'DIFFERENT_TERMS' }, birth: null });
    expect(nodes[2].host.different).toEqual([names, names, []]);
    expect(nodes[0].host).toMatchObject({ refused: null, missing: [2], different: [[], [], names] });
  });

  test('wait if only the founder differs, because it may have lost the state of their cluster', () => {
    const [first, second] = three([other]);
    run([first, second]);
    expect(first.host).toMatchObject({ refused: null, different: [[], names, []] });
    expect(second.host).toMatchObject({ refused: null, different: [names, [], []] });
  });

  test('agree again once one restarts with other settings', () => {
    const [first, second] = three();
    second.take(a, { tag: 'differ', terms: other.terms, binding: false, returned: true });
    expect(second.host.different[0]).toEqual(names);
    run([first, second]);
    expect(second.host.different[0]).toEqual([]);
  });

  test('detect it and wait if they differ only from each other', () => {
    const [, second, last] = three([{}, {}, other]);
    run([second, last]);
    expect(second.host).toMatchObject({ refused: null, different: [[], [], names], missing: [0, 2] });
    expect(last.host).toMatchObject({ refused: null, different: [[], names, []], missing: [0, 1] });
  });

  test('are refused if they differ from an active member, including the founder', () => {
    const { nodes, draw, birth } = born();
    const founder = new TestMember(a, draw, other);
    run([founder, nodes[1]]);
    expect(founder.host.refused).toEqual({ reason: 'DIFFERENT_TERMS', by: 1 });
    expect(nodes[1].host).toMatchObject({ birth, refused: null, different: [names, [], []] });
  });

  test('are refused only for the settings that still differ', () => {
    const [, second] = three();
    second.take(a, { tag: 'differ', terms: sameTerms, binding: true, returned: true });
    expect(second.host).toMatchObject({ refused: null, different: [[], [], []] });
  });

  test('notify each other once', () => {
    const [first] = three();
    const differ = { tag: 'differ', terms: other.terms, binding: false } as const;
    expect(to(c, first.take(c, { ...differ, returned: false }))).toMatchObject([
      { tag: 'differ', terms: sameTerms, binding: false, returned: true },
      { tag: 'ask' },
    ]);
    expect(first.take(c, { ...differ, returned: true })).toEqual([]);
  });
});

describe('members of several versions', () => {
  test('use the highest version that all support', () => {
    const nodes = three([{ newest: 4 }, { newest: 3 }, { oldest: 2, newest: 9 }]);
    run(nodes);
    expect(nodes.map(({ host }) => host.birth?.wire)).toEqual([3, 3, 3]);
  });

  test('do not count a member with no version in common', () => {
    const nodes = three([{ newest: 2 }, { newest: 2 }, { oldest: 3, newest: 4 }]);
    run(nodes);
    expect(nodes.map(({ host }) => host.missing)).toEqual([[2], [2], [0, 1]]);
  });

  test('do not bootstrap if two of them have no version in common', () => {
    const nodes = three([{ newest: 4 }, { newest: 2 }, { oldest: 3, newest: 4 }]);
    run(nodes);
    expect(nodes[0].host).toMatchObject({ birth: null, refused: null, missing: [] });
    expect(nodes[0].host.wakeAtMs()).toBe(askPeriodMs);
  });

  test('cannot join a cluster whose version they do not support', () => {
    for (const wire of [1, 4]) {
      const [, , last] = three([{}, {}, { oldest: 2, newest: 3 }]);
      last.take(b, answer(last.host.question, { birth: { id: 5, lives: [1, 2, last.host.life], wire } }));
      expect(last.host).toMatchObject({ birth: null, refused: { reason: 'OTHER_WIRE', by: 1 } });
    }
  });
});

describe('a sender outside the cluster', () => {
  test("can query a member's status, and nothing else", () => {
    const { nodes, birth } = born();
    const [first] = three();
    first.step(0);
    const inquire = { tag: 'inquire', question: 8 } as const;
    const terms = digestOfSettings(sameTerms);
    const waiting = { tag: 'condition', question: 8, birth: 0, terms, missing: [1, 2], understudy: null };
    for (const source of [stranger, a, b]) {
      expect(first.take(source, inquire)).toEqual([{ source: a, target: source, message: waiting }]);
    }
    expect(to(stranger, nodes[0].take(stranger, inquire))).toEqual([{ ...waiting, birth: birth.id, missing: [] }]);
    const differ = { tag: 'differ', terms: [], binding: true, returned: false } as const;
    const condition = { tag: 'condition', question: 7, birth: 5, terms, missing: [], understudy: null } as const;
    for (const source of [stranger, a]) {
      for (const message of [ask(9), answer(first.host.question), differ]) {
        expect(first.take(source, message)).toEqual([]);
      }
    }
    expect(first.take(b, condition)).toEqual([]);
    expect(first.host).toMatchObject({ ...three()[0].host, nextAskMs: askPeriodMs });
  });

  test('can query which node runs without its host code, since when and why', () => {
    const [first] = three();
    first.step(0);
    const understudy = { code: 'STATE_MISMATCH', rule: 'a rule', sinceMs: 5 };
    first.host.understudy = understudy;
    expect(first.take(stranger, { tag: 'inquire', question: 8 })).toMatchObject([{ message: { understudy } }]);
  });

  test('gets at most 64 packets into a step', () => {
    const [first] = three();
    for (let i = 0; i < 65; i++) first.deliver(endPoint('127.0.0.1:9001'), { tag: 'inquire', question: i });
    expect([first.step(0), first.step(0)].map(({ actions }) => actions.length)).toEqual([65, 1]);
  });
});
