/** The limit on the state in a node's trace. */
import { expect, it } from 'vitest';
import { writeNodeTrace } from '../../src/refinement/host/node-trace.js';
import { endPoint } from '../../src/spec/endpoint.js';

it('refuses to build the trace of a state that would exhaust the heap', () => {
  const parts = {
    system: 'test',
    node: endPoint('10.0.0.1:1'),
    cluster: { nodes: [], application: null, parameters: {} },
    violation: { code: 'STATE_MISMATCH', rule: 'a rule', evidence: {} },
    base: Array(300).fill(new Uint8Array(2 ** 20)),
    steps: [],
  };
  expect(() => writeNodeTrace(parts, (state) => state)).toThrow('keep a copy of the data directory');
});
