/** Atomic commit over stores of accounts: a transaction is decided once, and changes all of its stores or none. */

import { holds, O, PersistentMap, type Service, violated } from '../../src/protocol/index.js';
import { equalValues } from '../../src/refinement/index.js';
import type { Changes, Message } from './shared.js';

export interface Bank {
  /** The changes of each committed transaction, and `null` for each aborted one. */
  readonly decided: PersistentMap<number, { readonly changes: Changes | null }>;
  /** By `keyOf`. An account without an entry holds 0. */
  readonly balances: PersistentMap<string, number>;
}

/** The decision of a transaction. The spec may abort any transaction. */
export interface Decision {
  readonly tx: number;
  readonly changes: Changes | null;
}

export const keyOf = (store: number, account: string): string => `${store} ${account}`;

const next = (bank: Bank, { tx, changes }: Decision): O.Option<Bank> => {
  if (bank.decided.has(tx)) return O.none;
  let { balances } = bank;
  for (const { store, account, amount } of changes ?? [])
    balances = balances.set(keyOf(store, account), (balances.get(keyOf(store, account)) ?? 0) + amount);
  const isCovered = (changes ?? []).every(({ store, account }) => (balances.get(keyOf(store, account)) ?? 0) >= 0);
  return isCovered ? O.some({ decided: bank.decided.set(tx, { changes }), balances }) : O.none;
};

/** The spec of a cluster whose managers are `managers`. */
export const atomicCommit = (managers: readonly string[]): Service<Bank, Decision, Message> => ({
  name: 'atomic commit',
  init: { decided: PersistentMap.empty(), balances: PersistentMap.empty() },
  next,
  justifies: ({ decided }, { source, message: m }) => {
    if (m.tag !== 'outcome' || m.is === 'forgotten' || !managers.includes(source)) return holds;
    const isCommitted = equalValues(decided.get(m.tx)?.changes, m.changes);
    return decided.has(m.tx) && isCommitted === (m.is === 'committed')
      ? holds
      : violated('WRONG_OUTCOME', 'a reply carries the decision of its transaction', { tx: m.tx, told: m.is });
  },
  asked: ({ tx, changes }, sent) => {
    if (changes === null) return holds;
    for (const { message: m } of sent.packets())
      if (m.tag === 'commit' && m.tx === tx && equalValues(m.changes, changes)) return holds;
    return violated('WRONG_OUTCOME', 'only changes that a client sent are committed', { tx });
  },
});
