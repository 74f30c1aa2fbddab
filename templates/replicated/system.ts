/** A replicated bank. You write the sequential code, and Ironkeel adds the log, the disk and the clients. */
import { PersistentMap, S, service } from 'ironkeel';

const account = S.text(32);
const amount = S.int(1, 1000);

export const api = service({
  name: 'NAME',
  // Settings belong in the state. A request then changes them on every replica at once, without a restart.
  init: { balances: PersistentMap.empty<string, number>(), withdrawalMax: 1000 },
  requests: {
    deposit: {
      args: { account, amount },
      returns: S.nat,
      // `apply` returns the new state and the result. It never changes the old state.
      apply: (bank, { account, amount }) => {
        const balance = (bank.balances.get(account) ?? 0) + amount;
        return [{ ...bank, balances: bank.balances.set(account, balance) }, balance];
      },
    },
    withdraw: {
      args: { account, amount },
      apply: (bank, { account, amount }) => {
        const balance = bank.balances.get(account) ?? 0;
        if (balance < amount) return { error: `${account} has only ${balance}` };
        if (amount > bank.withdrawalMax) return { error: `the limit is ${bank.withdrawalMax}` };
        return [{ ...bank, balances: bank.balances.set(account, balance - amount) }, 'ok'];
      },
    },
    balance: { args: { account }, returns: S.nat, read: ({ balances }, { account }) => balances.get(account) ?? 0 },
    limit: { args: { amount }, apply: (bank, { amount }) => [{ ...bank, withdrawalMax: amount }, 'ok'] },
  },
  invariants: { 'no account is overdrawn': ({ balances }) => [...balances.values()].every((balance) => balance >= 0) },
});

// cluster.yaml names this file, or its bundle, as its application.
export default api;
