/** The first node sends 1, 2, 3 and so on to the second, which needs each number once and in order. */
import { onceEach } from '../../src/checks/simulator/checkers/progress.js';
import { handlers } from '../../src/define/transformers/index.js';
import { schema } from '../../src/network/codec/schema.js';
import { ordered } from '../../src/protocol/network.js';
import type { EndPoint } from '../../src/spec/endpoint.js';

const messages = schema((S) => S.sum('tag')({ next: S.struct({ tag: S.literal('next'), number: S.nat }) }));

export const counting = handlers({
  name: 'counting',
  nodes: [2, 2],
  parameters: { periodMs: [10, 0, 1_000, 'between two numbers'], last: [1e9, 1, 1e9, 'the last number'] },
  messages,
  init: () => ({ count: 0, inOrder: true }),
  onStart: (state, { me, nodes, setTimeout }) => {
    if (me === nodes[0]) setTimeout(0);
    return state;
  },
  onTimeout: (state, { parameters, broadcast, setTimeout }) => {
    if (state.count === parameters.last) return state;
    broadcast({ tag: 'next', number: state.count + 1 });
    setTimeout(parameters.periodMs);
    return { ...state, count: state.count + 1 };
  },
  onMessage: ({ count }, { number }) => ({ count: number, inOrder: number === count + 1 }),
  invariants: {
    'numbers arrive in order': (states) => [...states.values()].find(({ inOrder }) => !inOrder),
  },
  simulation: {
    safeUnder: [ordered],
    liveUnder: [ordered],
    progress: ({ nodes }, { stateOf }) => {
      const sent = stateOf(nodes[0] as EndPoint).state.count;
      return onceEach(nodes.slice(1), (node) => stateOf(node).state.count > sent, 'receive a new number');
    },
  },
  explorations: {
    size: { what: 'nodes', min: 2, max: 2, default: 2 },
    model: (nodes) => ({ constants: { nodes, parameters: { periodMs: 0, last: 3 } } }),
  },
});
