/** What an exploration gives to go on with: every broken property, witnesses of goals, traces as values. */
import { describe, expect, it } from 'vitest';
import {
  type ActionModel,
  always,
  alwaysEventually,
  alwaysStep,
  brokenAlong,
  explore,
  follow,
  noDeadlock,
  randomWalks,
  type SuccessorModel,
  sometimes,
  traceItf,
  traceTest,
} from '../../../src/checks/explorer/index.js';

type Action = 'put' | 'take' | { readonly tag: 'drop'; readonly count: number };

/** A shelf for nine things. */
const shelf = (...properties: ActionModel<{ readonly things: number }, Action>['properties']) =>
  ({
    name: 'shelf',
    init: () => [{ things: 0 }],
    actions: () => ['put', 'take', { tag: 'drop', count: 2 }, { tag: 'drop', count: 3 }],
    next: ({ things }, action) => {
      if (action === 'put') return things < 9 ? { things: things + 1 } : undefined;
      const less = action === 'take' ? 1 : action.count;
      return things >= less ? { things: things - less } : undefined;
    },
    properties,
  }) satisfies ActionModel<{ readonly things: number }, Action>;

const below = (n: number) => always(`fewer than ${n}`, ({ things }: { readonly things: number }) => things < n);
const noDrop = alwaysStep('nothing drops', (_: unknown, action: Action) => typeof action !== 'object');

describe('an exploration', () => {
  it('stops at the first violation, unless all are requested', async () => {
    const model = shelf(below(5), below(3), noDrop);
    const first = await explore(model);
    expect(first).toMatchObject({ complete: false, stopped: 'violation' });
    expect(first.found.map(({ rule }) => rule)).toEqual(['fewer than 3', 'nothing drops']);
    const all = await explore(model, { all: true });
    expect(all).toMatchObject({ complete: true, stopped: undefined, distinct: 10 });
    expect(all.found.map(({ rule, trace }) => [rule, trace.length - 1])).toEqual([
      ['fewer than 3', 3],
      ['nothing drops', 3],
      ['fewer than 5', 5],
    ]);
  });

  it('has a shortest trace to each goal, as values that the model can replay', async () => {
    const model = shelf(sometimes('four things', ({ things }) => things === 4));
    const { witnesses } = await explore(model);
    const trace = witnesses['four things'] ?? [];
    expect(trace.map(({ value }) => value.things)).toEqual([0, 1, 2, 3, 4]);
    const actions = trace.flatMap(({ taken }) => taken ?? []);
    expect(follow(model, actions)).toEqual(trace.map(({ value }) => value));
    expect(follow(model, ['put', { tag: 'drop', count: 2 }])).toBeUndefined();
  });

  it('is exported for other tools', async () => {
    const { found } = await explore(shelf(below(2)));
    const text = traceItf(found[0]?.trace ?? [], { model: 'shelf', property: 'fewer than 2', isViolation: true });
    expect(JSON.parse(text)).toMatchObject({
      '#meta': { format: 'ITF', source: 'shelf', description: 'fewer than 2', status: 'violation' },
      vars: ['mbt::actionTaken', 'mbt::nondetPicks', 'state'],
      states: [
        { 'mbt::actionTaken': 'init', state: { things: { '#bigint': '0' } } },
        { 'mbt::actionTaken': 'put', 'mbt::nondetPicks': { action: 'put' } },
        { state: { things: { '#bigint': '2' } } },
      ],
    });
  });
});

describe('an action with several successors', () => {
  /** A toss may win a coin, and two coins buy the prize, which is state 3. */
  const game = (forbidden: number): SuccessorModel<number, string> => ({
    name: 'game',
    init: () => [0],
    successors: (coins, emit) => {
      emit('toss', coins);
      if (coins < 3) emit(coins === 2 ? 'buy' : 'toss', coins + 1);
    },
    properties: [always('is allowed', (state: number) => state !== forbidden)],
  });

  it.each([2, 3])('leads the trace of a random walk to the violating state %i', async (forbidden) => {
    const { found } = await randomWalks(game(forbidden));
    expect(found[0]?.trace.map(({ value }) => value)).toEqual([0, 1, 2, 3].slice(0, forbidden + 1));
  });

  it('is followed to a successor that allows the remaining actions', () => {
    expect(follow(game(3), ['toss', 'toss', 'buy'])).toEqual([0, 1, 2, 3]);
    expect(follow(game(3), ['toss', 'buy'])).toBeUndefined();
  });
});

describe('random behaviors', () => {
  it('find a violation, and show it without unnecessary steps', async () => {
    const { found } = await randomWalks(shelf(below(4)), { seed: 3 });
    expect(found).toMatchObject([{ code: 'INVARIANT', rule: 'fewer than 4' }]);
    expect(found[0]?.trace.map(({ action }) => action)).toEqual([undefined, 'put', 'put', 'put', 'put']);
    const steps = await randomWalks(shelf(noDrop));
    expect(steps.found[0]?.trace).toHaveLength(4);
  });

  it('are the same for the same seed, and as many as asked for', async () => {
    const model = shelf(
      below(10),
      sometimes('one', ({ things }) => things === 1),
      noDeadlock(),
    );
    const options = { seed: 7, walks: 20, steps: 50 };
    const walked = await randomWalks(model, options);
    expect(walked).toMatchObject({ walks: 20, steps: 1_000, found: [] });
    expect(await randomWalks(model, options)).toEqual(walked);
    expect(await randomWalks(model, { ...options, seed: 8 })).not.toEqual(walked);
  });

  it('start in any initial state, and show which', async () => {
    const model = { ...shelf(below(9)), init: () => [{ things: 1 }, { things: 9 }] };
    const { found } = await randomWalks(model, { steps: 1 });
    expect(found[0]?.trace.map(({ value }) => value.things)).toEqual([9]);
    const none = randomWalks({ ...shelf(), init: () => [] });
    await expect(none).rejects.toThrow('the model shelf has no initial state');
  });

  it('ignore stuttering steps', async () => {
    const { found } = await randomWalks({ ...shelf(noDeadlock()), next: (state) => ({ ...state }) });
    expect(found).toMatchObject([{ code: 'DEADLOCK', trace: [{ value: { things: 0 } }] }]);
  });

  it('detect a deadlock', async () => {
    const { found } = await randomWalks({ ...shelf(noDeadlock()), actions: () => ['put'] });
    expect(found).toMatchObject([{ code: 'DEADLOCK' }]);
    expect(found[0]?.trace).toHaveLength(10);
  });
});

describe('a trace that is kept as a test', () => {
  const drop = { tag: 'drop', count: 2 };
  const rules = (...args: Parameters<typeof brokenAlong<{ readonly things: number }, Action>>) =>
    brokenAlong(...args).map(({ rule }) => rule);

  it('has its states and steps checked as far as it can be replayed', () => {
    expect(rules(shelf(below(2), noDrop), ['put', 'put', drop])).toEqual(['fewer than 2', 'nothing drops']);
    expect(rules(shelf(below(2), noDrop), ['put', drop, 'put'])).toEqual([]);
    expect(rules({ ...shelf(noDeadlock()), actions: () => ['take'] }, [])).toEqual(['no deadlock']);
    expect(() => rules(shelf(), [{ '#bytes': 1 }])).toThrow('action 1 of the trace');
  });

  it('is written with its actions, unless it is infinite', async () => {
    const textsOf = async (model: ReturnType<typeof shelf>) =>
      (await explore(model)).found.map((found) => traceTest(found, { from: './shelf.js', name: 'shelf' }));
    expect(await textsOf(shelf(noDrop))).toEqual([
      expect.stringMatching(/"put",\s+"put",\s+\{"tag":"drop","count":2\}/),
    ]);
    expect(await textsOf(shelf(alwaysEventually('ten', ({ things }) => things === 10)))).toEqual([undefined]);
  });
});
