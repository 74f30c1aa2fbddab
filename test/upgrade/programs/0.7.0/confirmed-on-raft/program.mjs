import { S, service } from 'ironkeel';

export default service({
  name: 'account',
  init: { balance: 0 },
  requests: {
    deposit: {
      args: { amount: S.int(1, 100) },
      returns: S.nat,
      apply: ({ balance }, { amount }) =>
        balance + amount > 1_000_000 ? { error: 'over the limit' } : [{ balance: balance + amount }, balance + amount],
    },
    balance: { returns: S.nat, read: ({ balance }) => balance },
  },
});
