/** Explorations that go on from a file: what stands there is judged again. */
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  type ActionValue,
  always,
  alwaysStep,
  type Exploration,
  ExploreRefusal,
  explore,
  leadsTo,
  noDeadlock,
  type Property,
  type StateModel,
  sometimes,
} from '../../../src/checks/explorer/index.js';
import { twoPhaseCommit } from '../../../src/checks/explorer/models/two-phase-commit.js';

interface Counter {
  readonly n: number;
}

type Up = 'one' | 'two';

const plus = (n: number, action: Up): number => n + (action === 'one' ? 1 : 2);

/** Counts to 3,000 in steps of one and two. Its states are numbers, which the table of states holds. */
const numbers = (parts: Partial<StateModel<number, Up>> = {}): StateModel<number, Up> => ({
  name: 'numbers',
  init: () => [0],
  actions: () => ['one', 'two'],
  next: (n, action) => (plus(n, action) > 3_000 ? undefined : plus(n, action)),
  properties: [],
  ...(parts as object),
});

/** The same with states that must be made again. */
const counter = (parts: Partial<StateModel<Counter, Up>> = {}): StateModel<Counter, Up> => ({
  name: 'counter',
  init: () => [{ n: 0 }],
  actions: () => ['one', 'two'],
  next: ({ n }, action) => (plus(n, action) > 3_000 ? undefined : { n: plus(n, action) }),
  properties: [],
  ...(parts as object),
});

/** Applies a property of numbers to a counter's `n`. */
const ofCounter = (p: Property<number, Up>): Property<Counter, Up> => {
  switch (p.kind) {
    case 'always':
      return { ...p, holds: ({ n }: Counter) => p.holds(n) };
    case 'alwaysStep':
      return { ...p, holds: (from, action, to) => p.holds(from.n, action, to.n) };
    case 'sometimes':
      return { ...p, holds: ({ n }: Counter) => p.holds(n) };
    case 'noDeadlock':
      return { ...p, mayEnd: ({ n }) => p.mayEnd(n) };
    case 'leadsTo':
      return {
        ...p,
        premise: ({ n }) => p.premise(n),
        goal: ({ n }) => p.goal(n),
        recurring: ({ n }) => p.recurring(n),
      };
  }
};

/** Properties that hold at first and not later, under one name; how that is told, and the length of the trace. */
const stricter: readonly (readonly [string, (good: boolean) => Property<number, Up>, string, number])[] = [
  ['an invariant', (good) => always('p', (n) => good || n !== 5), 'INVARIANT', 4],
  ['an invariant of steps', (good) => alwaysStep('p', (n, _, m) => good || n !== 5 || m !== 6), 'STEP_INVARIANT', 5],
  ['a goal', (good) => sometimes('p', (n) => good && n === 5), 'NEVER_REACHED', 0],
  [
    'leads-to',
    (good) =>
      leadsTo(
        'p',
        (n) => n === 5,
        (n) => good && n > 5,
      ),
    'LEADS_TO',
    1_502,
  ],
];

describe('an exploration resumed from a checkpoint', () => {
  let folder: string;
  let file: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'ironkeel-explore-'));
    file = join(folder, 'checkpoint');
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const same = ({ seconds: _, ...result }: Exploration) => result;

  /** Explores `model` up to so many states, and goes on with `then`. */
  const inTwoParts = async <S, A extends ActionValue>(
    model: StateModel<S, A>,
    statesMax: number,
    then = model,
    symmetry = false,
  ): Promise<Exploration> => {
    const first = await explore(model, { checkpoint: file, statesMax, symmetry });
    expect(first).toMatchObject({ complete: false, stopped: 'states' });
    return explore(then, { resume: file, symmetry });
  };

  it('has the same result as an uninterrupted run', async () => {
    const grid: StateModel<{ x: number; y: number }, string> = {
      name: 'grid',
      init: () => [{ x: 0, y: 0 }],
      actions: () => ['right', 'up'],
      next: ({ x, y }, a) =>
        a === 'right' ? (x < 30 ? { x: x + 1, y } : undefined) : y < 30 ? { x, y: y + 1 } : undefined,
      within: ({ x, y }) => x + y < 50,
      properties: [sometimes('end', ({ x, y }) => x + y === 49), always('low', ({ x }) => x <= 30)],
      stateClass: ({ x }) => (x % 2 === 0 ? 'even' : 'odd'),
    };
    const expectSame = async <S, A extends ActionValue>(model: StateModel<S, A>, symmetry: boolean): Promise<void> => {
      expect(same(await inTwoParts(model, 60, model, symmetry))).toEqual(same(await explore(model, { symmetry })));
    };
    await expectSame(grid, false);
    await expectSame(numbers({ properties: [noDeadlock((n) => n === 3_000)] }), false);
    for (const symmetry of [false, true]) await expectSame(twoPhaseCommit(symmetry ? 6 : 4), symmetry);
  });

  it.each(stricter)('rechecks %s in the saved states', async (_, property, code, states) => {
    const [good, bad] = [property(true), property(false)];
    const ofNumbers = await inTwoParts(numbers({ properties: [good] }), 1_000, numbers({ properties: [bad] }));
    const ofCounters = await inTwoParts(
      counter({ properties: [ofCounter(good)] }),
      1_000,
      counter({ properties: [ofCounter(bad)] }),
    );
    for (const { found } of [ofNumbers, ofCounters]) {
      expect(found).toMatchObject([{ code, rule: 'p' }]);
      expect(found[0]?.trace).toHaveLength(states);
    }
  });

  it('rechecks whether the saved terminal states are allowed', async () => {
    const ends = (mayEnd: boolean): Partial<StateModel<number, Up>> => ({
      next: (n, action) => (n === 9 || plus(n, action) > 3_000 ? undefined : plus(n, action)),
      properties: [noDeadlock((n) => n === 3_000 || mayEnd)],
    });
    const { found } = await inTwoParts(numbers(ends(true)), 1_000, numbers(ends(false)));
    expect(found).toMatchObject([{ code: 'DEADLOCK' }]);
    expect(found[0]?.trace).toHaveLength(6);
  });

  it('finds a violation in the new states with a shortest trace', async () => {
    const model = numbers({ properties: [always('below 1,500', (n) => n < 1_500)] });
    expect((await inTwoParts(model, 1_000)).found[0]?.trace).toHaveLength(751);
  });

  it('can check newly added properties', async () => {
    const more = numbers({ properties: [always('never 5', (n) => n !== 5)] });
    expect((await inTwoParts(numbers(), 1_000, more)).found).toMatchObject([{ rule: 'never 5' }]);
  });

  it('can be interrupted while it rechecks', async () => {
    await explore(numbers(), { checkpoint: file, statesMax: 1_000 });
    const again = join(folder, 'again');
    const stopped = await explore(numbers(), { resume: file, checkpoint: again, signal: AbortSignal.abort() });
    expect(stopped).toMatchObject({ complete: false, stopped: 'interrupted' });
    expect(same(await explore(numbers(), { resume: again }))).toEqual(same(await explore(numbers())));
  });

  it.each<[string, (n: number) => boolean, (n: number) => boolean]>([
    ['narrower', () => true, (n) => n !== 500],
    ['wider', (n) => n !== 500, () => true],
  ])('is refused within %s bounds', async (_, before, now) => {
    await explore(numbers({ within: before }), { checkpoint: file, statesMax: 1_000 });
    await explore(counter({ within: ({ n }) => before(n) }), { checkpoint: `${file}2`, statesMax: 1_000 });
    for (const resume of [
      () => explore(numbers({ within: now }), { resume: file }),
      () => explore(counter({ within: ({ n }) => now(n) }), { resume: `${file}2` }),
    ]) {
      const resumed = resume();
      await expect(resumed).rejects.toThrow(ExploreRefusal);
      await expect(resumed).rejects.toThrow(
        /with different bounds than (numbers|counter) has now: start a new search\.$/,
      );
    }
  });

  const elsewhere =
    /^the model is not deterministic: a step led to a different state when it was repeated: if the model has changed .* start again$/;

  it.each<[string, Partial<StateModel<number, Up>>]>([
    [
      'a step leads to another state',
      { next: (n, action) => (n === 400 && action === 'one' ? 7_000 : plus(n, action)) },
    ],
    ['it has an additional initial state', { init: () => [0, 5_000] }],
  ])('notices that the model has changed since: %s', async (_, parts) => {
    const endless = { next: plus };
    await explore(numbers(endless), { checkpoint: file, statesMax: 1_000 });
    const { fault, complete } = await explore(numbers({ ...endless, ...parts }), { resume: file, statesMax: 2_000 });
    expect(complete).toBe(false);
    expect(fault).toMatchObject({ kind: 'not-deterministic', sentence: expect.stringMatching(elsewhere) });
  });

  it('detects a change in a step that led to a saved state', async () => {
    const { fault } = await inTwoParts(counter(), 1_000, counter({ next: ({ n }) => ({ n: n + 2 }) }));
    expect(fault).toMatchObject({ kind: 'not-deterministic', sentence: expect.stringMatching(elsewhere) });
  });

  it('says in one sentence that a step throws now', async () => {
    const next = ({ n }: Counter): Counter => {
      throw new Error(`no ${n}`);
    };
    const { fault } = await inTwoParts(counter(), 1_000, counter({ next }));
    expect(fault).toMatchObject({
      kind: 'threw',
      sentence: expect.stringMatching(/^a step from the state {n: 0} threw Error: no 0 \(\S+\.test\.ts:\d+\)$/),
    });
  });

  it('is refused if the file is truncated, corrupt, foreign, or from another model or other options', async () => {
    await explore(twoPhaseCommit(4), { checkpoint: file, statesMax: 100 });
    const bytes = readFileSync(file);
    const damaged = Buffer.from(bytes);
    damaged[damaged.length - 40] = (damaged.at(-40) as number) ^ 1;
    const cases: readonly [Buffer | string, RegExp][] = [
      [bytes.subarray(0, -9), /is a truncated or damaged checkpoint/],
      [damaged, /is a truncated or damaged checkpoint/],
      ['{"format":"something else"}', /is not a model checker checkpoint/],
      ['', /is not a model checker checkpoint/],
    ];
    for (const [contents, words] of cases) {
      writeFileSync(join(folder, 'bad'), contents);
      const resumed = explore(twoPhaseCommit(4), { resume: join(folder, 'bad') });
      await expect(resumed).rejects.toThrow(ExploreRefusal);
      await expect(resumed).rejects.toThrow(words);
    }
    const otherwise: readonly [() => Promise<unknown>, RegExp][] = [
      [() => explore(twoPhaseCommit(5), { resume: file }), /is a checkpoint of two-phase-commit with 4 .*, not of/],
      [() => explore(twoPhaseCommit(4), { resume: file, symmetry: true }), /was explored without symmetry/],
      [() => explore(twoPhaseCommit(4), { resume: join(folder, 'none') }), /cannot be read \(Error: ENOENT/],
      [
        () => explore(twoPhaseCommit(5), { checkpoint: join(folder, 'no/file'), statesMax: 10 }),
        /cannot be written \(Error: ENOENT/,
      ],
    ];
    for (const [explored, words] of otherwise) await expect(explored()).rejects.toThrow(words);
  });

  it.runIf(existsSync('/dev/full'))('is incomplete if the disk is full', async () => {
    symlinkSync('/dev/full', `${file}.part`);
    const full = explore(twoPhaseCommit(4), { checkpoint: file, statesMax: 100 });
    await expect(full).rejects.toThrow(ExploreRefusal);
    await expect(full).rejects.toThrow(/checkpoint .* cannot be written \(Error: ENOSPC[^\n]*\)\.$/);
  });
});
