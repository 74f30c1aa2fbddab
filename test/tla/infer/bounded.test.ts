/** The circuits of a small model agree with the evaluator, and the SAT solver agrees with trying every input. */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { Random } from '../../../src/platform/random.js';
import { Circuit, not, type Wire } from '../../../src/tla/prove/infer/bounded/circuit.js';
import { Grounder } from '../../../src/tla/prove/infer/bounded/grounder.js';
import { SatSolver } from '../../../src/tla/prove/infer/bounded/sat.js';
import { States } from '../../../src/tla/prove/infer/bounded/states.js';
import { Language } from '../../../src/tla/prove/infer/language/language.js';
import { keyOf } from '../../../src/tla/prove/infer/language/print.js';
import { walkByBallots } from '../../../src/tla/prove/infer/model/ballot-walks.js';
import { integersIn } from '../../../src/tla/prove/infer/model/bounds.js';
import { fingerprintOf } from '../../../src/tla/prove/infer/model/sample.js';
import { Subject } from '../../../src/tla/prove/infer/subject.js';

const tick = (): void => undefined;

it('the solver finds inputs exactly if there are some, and otherwise a core that has none', () => {
  const random = new Random(1);
  const results = new Set<string>();
  for (let round = 0; round < 30; round++) {
    const circuit = new Circuit();
    const inputs = Array.from({ length: 7 }, () => circuit.input());
    const wires = [...inputs];
    const some = (count: number): Wire[] => Array.from({ length: count }, () => random.pick(wires) ^ random.int(0, 1));
    for (let i = 0; i < 40; i++) wires.push(circuit.any(some(random.int(2, 3))));
    const settings = Array.from({ length: 128 }, (_, bits) => new Set(inputs.filter((_, i) => (bits >> i) & 1)));
    const isPossible = (list: readonly Wire[]): boolean => settings.some((on) => list.every(circuit.simulate(on)));
    const solver = new SatSolver(circuit, tick);
    for (let question = 0; question < 10; question++) {
      const asked = some(4);
      const answer = solver.solve(asked, 1e6);
      results.add(answer.result);
      expect(answer.result).toBe(isPossible(asked) ? 'sat' : 'unsat');
      if (answer.result === 'sat') expect(asked.every(circuit.simulate(answer.inputs))).toBe(true);
      if (answer.result === 'unsat') expect(isPossible(answer.core)).toBe(false);
    }
  }
  expect(results).toEqual(new Set(['sat', 'unsat']));
});

it('the solver gives up at its limit, and later shows that eight pigeons do not fit into seven holes', () => {
  const circuit = new Circuit();
  const pigeons = Array.from({ length: 8 }, () => circuit.oneOf(7));
  const clashes = pigeons.flatMap((a, i) =>
    pigeons.slice(0, i).flatMap((b) => a.map((hole, at) => circuit.and(hole, b[at] as Wire))),
  );
  const solver = new SatSolver(circuit, tick);
  expect(solver.solve([not(circuit.any(clashes))], 1_000).result).toBe('unknown');
  expect(solver.solve([not(circuit.any(clashes))], 1e8).result).toBe('unsat');
});

it.each(['Synod', 'RaftVote', 'Views', 'Multi', 'Tpc'])('the circuit of %s has the steps of the evaluator', (name) => {
  const path = fileURLToPath(new URL(`specs/${name}.tla`, import.meta.url));
  const subject = new Subject(path, { invariant: 'TypeOK' });
  const world = subject.worldOf({ config: subject.config });
  const { typing, next } = new Language(subject.claim, (formula) => world.constant(keyOf(formula))).vocabulary;
  const grounder = new Grounder(world);
  const { algebra } = grounder;
  const states = new States(world, grounder, typing.variables);
  const before = states.arbitrary();
  const paths = states.pathsFrom(before, next);
  const solver = new SatSolver(algebra, tick);
  const { variables } = world.claim.modules;
  const isSmall = (state): boolean => state.flatMap(integersIn).every((n) => n <= 3);
  const equals = (symbolic, state): Wire =>
    algebra.all(variables.map(({ name, slot }) => algebra.equal(symbolic.get(name), state[slot])));
  const random = new Random(1);
  const reached = walkByBallots(world, random, { effort: 2_000, tick }).filter(isSmall);
  let count = 0;
  for (const state of Array.from({ length: 4 }, () => random.pick(reached))) {
    const found = new Set([fingerprintOf(state)]);
    const start = equals(before, state);
    // A set of large packets holds only a few of them.
    if (solver.solve([start], 1e8).result !== 'sat') continue;
    for (const path of paths)
      for (const wires = [start, path.guard]; ;) {
        const answer = solver.solve(wires, 1e8);
        if (answer.result !== 'sat') break;
        const after = states.concrete(path.next, algebra.simulate(answer.inputs));
        found.add(fingerprintOf(after));
        wires.push(not(equals(path.next, after)));
      }
    const expected = [state, ...world.stepsFrom(state).map((step) => step.next)].filter(isSmall);
    expect(found).toEqual(new Set(expected.map((one) => fingerprintOf(one))));
    count += found.size - 1;
  }
  expect(count).toBeGreaterThan(0);
});
