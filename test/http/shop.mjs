import { S, service } from 'ironkeel';

export const declaration = {
  name: 'shop',
  init: { stock: 1000, note: '' },
  events: { sold: S.struct({ count: S.nat, to: S.nullable(S.text(64)) }), noted: S.text(60_000) },
  consumers: ['mail', 'warehouse'],
  requests: {
    buy: {
      args: { count: S.int(1, 5000) },
      returns: S.nat,
      errors: { short: { left: S.bigint(0n, 10_000n) } },
      apply: (shop, { count }, { emit, caller }) => {
        if (count > shop.stock) return { error: 'too few', code: 'short', details: { left: BigInt(shop.stock) } };
        emit('sold', { count, to: caller });
        return [{ ...shop, stock: shop.stock - count }, shop.stock - count];
      },
    },
    annotate: {
      args: { note: S.text(60_000) },
      apply: (shop, { note }, { emit }) => {
        if (note === 'throw') throw new Error('a secret');
        if (note === 'refuse') return { error: 'as asked' };
        emit('noted', note);
        return [{ ...shop, note }, 'ok'];
      },
    },
    restock: { internal: true, apply: (shop) => [{ ...shop, stock: 1000 }, 'ok'] },
    stock: { args: { shelf: S.optional(S.nat) }, returns: S.nat, read: ({ stock }) => stock },
    note: { returns: S.text(60_000), read: ({ note }) => (note === 'hidden' ? { error: 'it is hidden' } : note) },
    me: { returns: S.nullable(S.text(64)), read: (_, __, { caller }) => caller },
  },
};

export default service(declaration);
