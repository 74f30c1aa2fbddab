/** The smallest useful bank. A transfer does what the stored function in bank.sql does. */
import { PersistentMap, S, service } from 'ironkeel';

const account = S.text(32);

export default service({
  name: 'bank',
  init: { balances: PersistentMap.empty() },
  requests: {
    open: {
      args: { account, balance: S.nat },
      apply: ({ balances }, { account, balance }) => [{ balances: balances.set(account, balance) }, 'ok'],
    },
    transfer: {
      args: { from: account, to: account, amount: S.int(1, 1000) },
      returns: S.nat,
      apply: ({ balances }, { from, to, amount }) => {
        const left = (balances.get(from) ?? 0) - amount;
        if (left < 0) return { error: `${from} has too little` };
        const debited = balances.set(from, left);
        return [{ balances: debited.set(to, (debited.get(to) ?? 0) + amount) }, left];
      },
    },
    balance: { args: { account }, returns: S.nat, read: ({ balances }, { account }) => balances.get(account) ?? 0 },
  },
});
