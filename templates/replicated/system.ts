/** A replicated bank. You write the sequential code, and Ironkeel adds the log, the disk and the clients. */
import { PersistentMap, S, service } from 'ironkeel';

const account = S.text(32);
const amount = S.int(1, 1000);

export const api = service({
  name: 'NAME',
  init: PersistentMap.empty<string, number>(),
  requests: {
    deposit: {
      args: { account, amount },
      returns: S.nat,
      // `apply` returns the new state and the result. It never changes the old state.
      apply: (balances, { account, amount }) => {
        const balance = (balances.get(account) ?? 0) + amount;
        return [balances.set(account, balance), balance];
      },
    },
    withdraw: {
      args: { account, amount },
      apply: (balances, { account, amount }) => {
        const balance = balances.get(account) ?? 0;
        if (balance < amount) return { error: `${account} has only ${balance}` };
        return [balances.set(account, balance - amount), 'ok'];
      },
    },
    balance: { args: { account }, returns: S.nat, read: (balances, { account }) => balances.get(account) ?? 0 },
  },
  invariants: { 'no account is overdrawn': (balances) => [...balances.values()].every((balance) => balance >= 0) },
});

// cluster.yaml names this file as its application.
export default api;
