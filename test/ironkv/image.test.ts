/** The snapshot of a replicated host. */
import { expect, it } from 'vitest';
import { E, endPoint } from '../../src/protocol/index.js';
import { KvMachine } from '../../systems/ironkv/host/machine.js';
import { keysIn } from '../../systems/ironkv/shared/image.js';
import { ironkv } from '../../systems/ironkv/system.js';

it('keeps the values and expiry times of the moment at which it was captured', () => {
  const me = endPoint('10.0.0.1:1');
  const constants = ironkv.parts.constants({
    nodes: [{ id: 'a', address: me }],
    application: undefined,
    parameters: {},
  });
  if (E.isLeft(constants)) throw new Error(constants.left.join());
  const machine = new KvMachine(constants.right, me, { send: () => undefined, touch: () => undefined });
  const { table, ttls } = machine.host.parts();
  const put = (key: string, byte: number, ttlMs: number | null): void => {
    table.set(key, Uint8Array.of(byte));
    ttls.give(key, ttlMs);
  };
  machine.begin(0);
  for (const key of 'abc') put(key, 1, key === 'c' ? null : 10);
  const first = machine.capture();
  ttls.remove('a');
  for (const key of 'bcd') put(key, 2, 20);
  const second = machine.capture();
  put('b', 3, null);
  const contents = [first, second].map(({ app }) =>
    keysIn([machine.piece(app, null, 1000).bytes])?.map(([key, value, end]) => `${key} ${value[0]} ${end}`),
  );
  expect(contents).toEqual([
    ['a 1 10', 'b 1 10', 'c 1 undefined'],
    ['b 2 20', 'c 2 20', 'd 2 20'],
  ]);
});
