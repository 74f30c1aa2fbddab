/** Small services for the tests of the default clients, written as a user would write them. */

import { type HandlerParts, handlers } from '../../src/define/transformers/index.js';
import { type EndPoint, networks, schema } from '../../src/index.js';

const value = schema((S) => S.nullable(S.text(8)));
const messages = schema((S) => S.sum('tag')({ copy: S.struct({ tag: S.literal('copy'), value: value(S) }) }));

type Value = string | null;
type Parts = HandlerParts<Value, { tag: 'copy'; value: Value }, Value, Value, Record<never, never>, null, null, never>;
type OnInput = NonNullable<Parts['onInput']>;

export const registerClients: NonNullable<Parts['clients']> = {
  input: value,
  output: value,
  asks: ['write a', 'read'],
  askArguments: { write: ['VALUE'] },
  parse: ([, written]) => written ?? null,
  result: (output) => output,
  model: 'register',
  call: (input) => (input === null ? { op: 'read', args: [] } : { op: 'write', args: [input] }),
};

export const liveUnder = networks.filter(({ crashes }) => !crashes);

export const redirecting: OnInput = (state, _, request, { nodes, redirect }) => {
  redirect(request, nodes.at(-1) as EndPoint);
  return state;
};

/** A bug: the follower's copy may be stale. */
export const readingLocally: OnInput = (state, input, request, context) => {
  if (input !== null) return redirecting(state, input, request, context);
  context.reply(request, state);
  return state;
};

/** A register on the last node, which copies each write to the others. `follower` handles their requests. */
export const registerWith = (follower: OnInput, changes: Partial<Parts> = {}) =>
  handlers({
    name: 'register',
    nodes: [3, 3],
    messages,
    clients: registerClients,
    init: (): Value => null,
    onInput: (state, input, request, context) => {
      if (context.me !== context.nodes.at(-1)) return follower(state, input, request, context);
      context.reply(request, state);
      if (input !== null) context.broadcast({ tag: 'copy', value: input });
      return input ?? state;
    },
    onMessage: (_, copy) => copy.value,
    simulation: { liveUnder },
    explorations: {
      size: { what: 'nodes', min: 2, max: 2, default: 2 },
      model: (nodes) => ({ constants: { nodes, parameters: {} } }),
    },
    ...changes,
  } satisfies Parts);
