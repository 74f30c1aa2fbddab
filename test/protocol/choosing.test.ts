/** What a protocol leaves open, and the host says. */
import { expect, test } from 'vitest';
import { actionsOf, protocolOf } from '../../src/protocol/actions.js';
import { endPoint } from '../../src/spec/endpoint.js';

type Message = { readonly tag: 'count' };

const { choosing, on } = actionsOf<number, Message>();

const protocol = protocolOf('counter', () => 0, {
  add: choosing((s) => [s + 1, 1]).when((s, by: number) => ({ state: s + by, sends: [] })),
  count: on('count', (s) => ({ state: s + 1, sends: [] })),
});

test("a record without the host's choice identifies no step", () => {
  expect(protocol.stepOf('add', undefined, undefined, 3)).toEqual({ tag: 'add', witness: 3 });
  expect(protocol.stepOf('add', undefined, undefined, undefined)).toBeUndefined();
  const me = endPoint('10.0.0.1:1');
  const packet = { source: me, target: me, message: { tag: 'count' } } as const;
  expect(protocol.stepOf('count', packet, undefined, undefined)).toEqual({ tag: 'count', packet });
});
