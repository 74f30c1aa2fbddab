// An application for IronRSM: accounts, and transfers between them. examples/accounts.yaml replicates it.
import { PersistentMap } from 'ironkeel';

const text = (words) => new TextEncoder().encode(words);

/** "deposit NAME AMOUNT", "transfer FROM TO AMOUNT" or "balance NAME"; what makes no sense is told so, never thrown. */
const execute = (accounts, words) => {
  const [operation, ...rest] = words.split(' ');
  const amount = Number(rest.at(-1));
  const of = (name) => accounts.get(name) ?? 0;
  if (operation === 'balance' && rest.length === 1) return { state: accounts, answer: of(rest[0]) };
  if (!Number.isSafeInteger(amount) || amount <= 0) return { state: accounts, answer: `not understood: ${words}` };
  if (operation === 'deposit' && rest.length === 2) {
    const sum = of(rest[0]) + amount;
    return { state: accounts.set(rest[0], sum), answer: sum };
  }
  if (operation !== 'transfer' || rest.length !== 3) return { state: accounts, answer: `not understood: ${words}` };
  const [from, to] = rest;
  if (of(from) < amount) return { state: accounts, answer: `${from} has ${of(from)}` };
  const paid = accounts.set(from, of(from) - amount);
  return { state: paid.set(to, (paid.get(to) ?? 0) + amount), answer: 'done' };
};

export default {
  name: 'accounts',
  version: 1,
  initial: PersistentMap.empty(),
  // For `ironkeel simulate ironrsm --application`.
  requests: ['deposit ann 10', 'deposit bob 5', 'transfer ann bob 7', 'balance ann', 'balance bob'],
  apply: (accounts, request) => {
    const { state, answer } = execute(accounts, new TextDecoder().decode(request));
    return { state, reply: text(String(answer)) };
  },
};
