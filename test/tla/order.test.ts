/** Which specs must stay on one thread by default, because the order of their search matters. */
import { expect, it } from 'vitest';
import { type Behavior, behaviorOf } from '../../src/tla/model/behavior.js';
import { workerModel } from '../../src/tla/model/compiled-spec.js';
import { compileModel } from '../../src/tla/model/model.js';
import { directoryWith, moduleText, specOf } from './specs.js';

const tla = String.raw;

it.each([
  [false, tla`x' \in S`, ''],
  [false, tla`x' \in S`, 'SYMMETRY All'],
  [false, tla`x' = CHOOSE s \in S : s # x`, ''],
  [true, tla`x' = CHOOSE s \in S : s # x`, 'SYMMETRY All'],
  [false, tla`x' \in S`, 'SYMMETRY All INVARIANT Little'],
  [true, tla`x' \in S`, 'SYMMETRY All INVARIANT NotFirst'],
  [true, tla`x' \in S`, 'VIEW Little'],
  [true, tla`x' \in S /\ PrintT(x)`, ''],
])('the order matters: %s, for %s %s', (isOrdered, next, config) => {
  const body = tla`EXTENDS TLC CONSTANT S VARIABLE x
All == Permutations(S)
Little == x \in S
NotFirst == x # CHOOSE s \in S : TRUE
Init == x \in S
Next == ${next}`;
  const spec = specOf(body, `CONSTANT S = {a, b, c} INIT Init NEXT Next ${config}`);
  expect(compileModel(spec, behaviorOf(spec) as Behavior).isOrdered()).toBe(isOrdered);
});

it('a thread refuses a spec that is not the one with which the search began', () => {
  const directory = directoryWith({
    'M.tla': moduleText('M', "VARIABLE x\nInit == x = 0\nNext == x' = x"),
    'M.cfg': 'INIT Init NEXT Next',
  });
  expect(() => workerModel(`${directory}/M.tla`, '{}', 'warnings', 'another digest')).toThrow('has changed');
});
