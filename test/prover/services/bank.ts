/** A bank that charges a fee for small transfers. */
import { PersistentMap, S, service } from 'ironkeel';

interface Account {
  readonly balance: number;
  readonly frozen: boolean;
}

interface Bank {
  readonly accounts: PersistentMap<string, Account>;
  readonly fees: number;
  /** All deposits, less all withdrawals. */
  readonly held: number;
}

const account = S.text(32);
const amount = S.int(1, 1_000_000);
const freeFrom = 25_000;

const feeFor = (amount: number): number => (amount >= freeFrom ? 0 : Math.ceil(amount / 100));

const credit = (accounts: Bank['accounts'], name: string, amount: number): Bank['accounts'] => {
  const old = accounts.get(name) ?? { balance: 0, frozen: false };
  return accounts.set(name, { ...old, balance: old.balance + amount });
};

const init: Bank = { accounts: PersistentMap.empty(), fees: 0, held: 0 };

export const api = service({
  name: 'bank',
  init,
  requests: {
    deposit: {
      args: { account, amount },
      apply: (bank, { account, amount }) => {
        if (bank.held + amount > 1e12) return { error: 'the bank is full' };
        return [{ ...bank, accounts: credit(bank.accounts, account, amount), held: bank.held + amount }, 'ok'];
      },
    },
    withdraw: {
      args: { account, amount },
      apply: (bank, { account, amount }) => {
        const found = bank.accounts.get(account);
        if (!found) return { error: `there is no account ${account}` };
        if (found.frozen) return { error: `${account} is frozen` };
        if (found.balance < amount) return { error: `${account} has only ${found.balance}` };
        return [{ ...bank, accounts: credit(bank.accounts, account, -amount), held: bank.held - amount }, 'ok'];
      },
    },
    transfer: {
      args: { from: account, to: account, amount },
      apply: (bank, { from, to, amount }) => {
        const payer = bank.accounts.get(from);
        const fee = feeFor(amount);
        if (payer === undefined || payer.frozen) return { error: `${from} cannot pay` };
        if (payer.balance < amount + fee) return { error: 'insufficient funds' };
        const accounts = credit(credit(bank.accounts, from, -amount - fee), to, amount);
        return [{ ...bank, accounts, fees: bank.fees + fee }, 'ok'];
      },
    },
    freeze: {
      args: { account, frozen: S.boolean },
      apply: (bank, { account, frozen }) => {
        const found = bank.accounts.get(account);
        return found
          ? [{ ...bank, accounts: bank.accounts.set(account, { ...found, frozen }) }, 'ok']
          : { error: 'unknown' };
      },
    },
    close: {
      args: { account },
      apply: (bank, { account }) =>
        bank.accounts.get(account)?.balance === 0
          ? [{ ...bank, accounts: bank.accounts.delete(account) }, 'ok']
          : { error: 'only an empty account can be closed' },
    },
    balance: {
      args: { account },
      returns: S.nat,
      read: ({ accounts }, { account }) => accounts.get(account)?.balance ?? 0,
    },
  },
  invariants: {
    'money is conserved': ({ accounts, fees, held }) =>
      [...accounts.values()].reduce((sum, { balance }) => sum + balance, 0) + fees === held,
    'no account is overdrawn': ({ accounts }) => [...accounts.values()].every(({ balance }) => balance >= 0),
  },
});

export default api;
