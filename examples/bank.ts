/** An application for IronRSM in TypeScript: accounts, and transfers that never overdraw one. */
import { PersistentMap } from 'ironkeel/protocol';
import type { Application } from 'ironkeel/systems/ironrsm';

type Accounts = PersistentMap<string, number>;

/** Executes one request. A bad request gets an error reply. */
const execute = (accounts: Accounts, request: string): readonly [Accounts, string] => {
  const [operation, name = '', ...rest] = request.split(' ');
  const of = (account: string): number => accounts.get(account) ?? 0;
  if (operation === 'balance') return [accounts, `${of(name)}`];
  const [amount, to] = [Number(rest[0]), rest[1]];
  if (!Number.isSafeInteger(amount) || amount <= 0) return [accounts, `not understood: ${request}`];
  if (operation === 'deposit') return [accounts.set(name, of(name) + amount), `${of(name) + amount}`];
  if (operation !== 'pay' || to === undefined || to === name) return [accounts, `not understood: ${request}`];
  if (of(name) < amount) return [accounts, `${name} has ${of(name)}`];
  return [accounts.set(name, of(name) - amount).set(to, of(to) + amount), 'done'];
};

const bank: Pick<Application<Accounts>, 'name' | 'initial' | 'apply' | 'requests'> = {
  name: 'bank',
  initial: PersistentMap.empty(),
  apply: (accounts, request) => {
    const [state, reply] = execute(accounts, new TextDecoder().decode(request));
    return { state, reply: new TextEncoder().encode(reply) };
  },
  requests: ['deposit ann 10', 'deposit bob 5', 'pay ann 7 bob', 'pay bob 3 ann', 'balance ann', 'balance bob'],
};

export default bank;
