/** What remains of exceptions and evidence in a node's log. */
import { expect, it } from 'vitest';
import { thrown } from '../../../src/host/main-loop.js';
import { failAssertion, inLabel } from '../../../src/mpcal/shared/failure.js';
import { DataError } from '../../../src/mpcal/values/data.js';
import { assertStorable } from '../../../src/protocol/purity/pure.js';
import { StopNode } from '../../../src/spec/stop-node.js';
import { violationWithoutData } from '../../../src/system/monitoring/withheld.js';

const errorOf = (run: () => void): unknown => {
  try {
    return run();
  } catch (error) {
    return error;
  }
};

const failsInside = (): void => {
  throw new Error('secret\n    at secret');
};

it.each<[string, unknown, RegExp]>([
  ['a wrapped exception', new Error('failed: secret', { cause: errorOf(failsInside) }), /at failsInside/],
  ['a thrown string', 'secret', /HOST_THREW/],
  ['a stop that quotes its cause', new StopNode('request 3: secret', { cause: new Error('secret') }), /request 3/],
  ['a state that cannot be stored', errorOf(() => assertStorable('put', {}, { secret: () => 0 })), /after put/],
  [
    'an assertion',
    inLabel(
      errorOf(() => failAssertion('x > 0', 'A.tla:3')),
      'P',
      1,
      'l',
    ),
    /A.tla:3: the assertion x > 0/,
  ],
  ['a bad expression', inLabel(new DataError('no key secret'), 'P', 1, 'l', 'A.tla:4'), /A.tla:4.*label l/],
])('%s keeps its place, and loses its data', (_, error, place) => {
  const logged = JSON.stringify(violationWithoutData(thrown(error)));
  expect(logged).toMatch(place);
  expect(logged).not.toContain('secret');
});

it("a system's own evidence is left out, whatever its fields are called", () => {
  const evidence = { component: 'secret', message: 'secret', index: 'secret' };
  expect(violationWithoutData({ code: 'STEP_INVARIANT', rule: 'r', evidence }).evidence).toEqual({});
});
