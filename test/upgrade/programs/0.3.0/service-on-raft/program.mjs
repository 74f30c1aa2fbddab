import { PersistentMap, S, service } from 'ironkeel';
import { raft } from 'ironkeel/systems/raft';

const account = S.text(32);

export const api = service({
  name: 'bank',
  init: PersistentMap.of([['treasury', 100]]),
  requests: {
    pay: {
      args: { from: account, to: account, amount: S.int(1, 100) },
      apply: (accounts, { from, to, amount }) => {
        const left = (accounts.get(from) ?? 0) - amount;
        if (left < 0) return { error: 'insufficient funds' };
        const debited = accounts.set(from, left);
        return [debited.set(to, (debited.get(to) ?? 0) + amount), 'ok'];
      },
    },
    balances: {
      args: { of: S.list(account, 8) },
      returns: S.list(S.struct({ account, balance: S.nullable(S.nat) }), 8),
      read: (accounts, { of }) => of.map((account) => ({ account, balance: accounts.get(account) ?? null })),
    },
    // A bug that only fails its own request. The log holds that request too.
    audit: {
      apply: () => {
        throw new Error('not implemented');
      },
    },
  },
});

export default raft(api);
