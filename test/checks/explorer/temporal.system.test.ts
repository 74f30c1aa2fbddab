/** The search for counterexamples to temporal formulas agrees with the definitions, on random small graphs. */
import { expect, it } from 'vitest';
import { explore } from '../../../src/checks/explorer/search.js';
import type { FairnessCondition, Formula } from '../../../src/checks/explorer/temporal/formula.js';
import { Random } from '../../../src/platform/random.js';

const nodes = [0, 1, 2, 3];

/** After the last state, the behavior goes on with the state at `loop`. */
interface Lasso {
  readonly states: readonly number[];
  readonly loop: number;
}

const holdsAt = (formula: Formula<number>, lasso: Lasso, at: number): boolean => {
  const { states, loop } = lasso;
  const later = states.map((_, i) => i).slice(Math.min(at, loop));
  switch (formula.kind) {
    case 'state':
      return formula.holds(states[at] as number);
    case 'step':
      return formula.holds(states[at] as number, states[at + 1] ?? (states[loop] as number));
    case 'not':
      return !holdsAt(formula.operand, lasso, at);
    case 'and':
      return formula.operands.every((operand) => holdsAt(operand, lasso, at));
    case 'or':
      return formula.operands.some((operand) => holdsAt(operand, lasso, at));
    case 'always':
      return later.every((i) => holdsAt(formula.operand, lasso, i));
    case 'eventually':
      return later.some((i) => holdsAt(formula.operand, lasso, i));
  }
};

const isFair = ({ isStrong, enabled, taken }: FairnessCondition<number>, lasso: Lasso): boolean => {
  const cycle = lasso.states.map((_, i) => i).slice(lasso.loop);
  const isOwed = cycle[isStrong ? 'some' : 'every']((i) => holdsAt(enabled, lasso, i));
  return !isOwed || cycle.some((i) => holdsAt(taken, lasso, i));
};

it('reports a fair behavior that violates the formula, and reports one whenever a short one exists', {
  timeout: 120_000,
}, async () => {
  const verdicts = { holds: 0, violated: 0 };
  for (let seed = 1; seed <= 300; seed++) {
    const random = new Random(seed);
    const some = <T>(items: readonly T[]): T[] => items.filter(() => random.int(0, 1) === 0);
    const edges = nodes.map((from) => some(nodes.filter((to) => to !== from)));
    const group = (): FairnessCondition<number> => {
      const own = edges.map(some);
      const enabled = { kind: 'state', holds: (state: number) => own[state]?.length !== 0 } as const;
      return {
        isStrong: random.int(0, 1) === 0,
        enabled,
        taken: { kind: 'step', holds: (from, to) => own[from]?.includes(to) === true },
      };
    };
    const formulaOf = (depth: number): Formula<number> => {
      const members = some(nodes);
      const kind =
        depth === 0
          ? 'state'
          : random.pick(['not', 'and', 'or', 'always', 'eventually', 'always', 'eventually', 'step'] as const);
      if (kind === 'state') return { kind, holds: (state) => members.includes(state) };
      if (kind === 'step') return { kind: 'eventually', operand: group().taken };
      return kind === 'and' || kind === 'or'
        ? { kind, operands: [formulaOf(depth - 1), formulaOf(depth - 1)] }
        : { kind, operand: formulaOf(depth - 1) };
    };
    const [formula, fairness, assumptions] = [
      formulaOf(3),
      some([group(), group(), group(), group()]),
      some([formulaOf(2)]),
    ];
    const refutes = (lasso: Lasso): boolean =>
      fairness.every((condition) => isFair(condition, lasso)) &&
      assumptions.every((assumed) => holdsAt(assumed, lasso, 0)) &&
      !holdsAt(formula, lasso, 0);
    const hasShortRefutation = (states: readonly number[]): boolean => {
      const next = edges[states.at(-1) as number] as number[];
      if (
        states.some((state, loop) => (loop === states.length - 1 || next.includes(state)) && refutes({ states, loop }))
      )
        return true;
      return states.length < 6 && next.some((state) => hasShortRefutation([...states, state]));
    };
    const temporal = { fairness, assumptions, properties: [{ name: 'formula', formula }] };
    const { found } = await explore<number, number>({
      name: 'graph',
      init: () => [0],
      actions: (state) => edges[state] as number[],
      next: (_, to) => to,
      properties: [],
      temporal,
    });
    const [violation] = found;
    verdicts[violation === undefined ? 'holds' : 'violated']++;
    if (violation === undefined) expect(hasShortRefutation([0]), `seed ${seed}`).toBe(false);
    else {
      const [states, loop] = [violation.trace.map(({ value }) => value), violation.loopFrom as number];
      expect(states.at(-1), `seed ${seed}`).toBe(states[loop]);
      expect(refutes({ states: loop === states.length - 1 ? states : states.slice(0, -1), loop }), `seed ${seed}`).toBe(
        true,
      );
    }
  }
  expect(Math.min(verdicts.holds, verdicts.violated)).toBeGreaterThan(60);
});
