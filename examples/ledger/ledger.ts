/** A double-entry ledger with holds that expire (README.md). Amounts are in cents. */
import { OrderedMap, PersistentMap, type RequestContext, S, service, type TypeOf } from 'ironkeel';

/** Money enters the ledger through this account, which alone may be overdrawn. */
const issuer = 'bank';

/** An account keeps only its latest transfers. The events carry all of them to other systems. */
const historyMax = 100;
const pageSize = 20;

const account = S.text(32);
const amount = S.bigint(1n, 2n ** 63n - 1n);
const sum = S.bigint(-(2n ** 127n), 2n ** 127n);
const payment = { from: account, to: account, amount };
const transfer = S.struct({ id: S.nat, ...payment });

const events = {
  posted: transfer,
  held: transfer,
  released: S.struct({ id: S.nat, ...payment, reason: S.literal('captured', 'canceled', 'expired') }),
};

type Transfer = TypeOf<typeof transfer>;
type Context = RequestContext<typeof events>;

interface Account {
  /** The credential that opened the account. It is `null` on a cluster without credentials. */
  readonly owner: string | null;
  readonly balance: bigint;
  /** The part of the balance that pending holds reserve. */
  readonly held: bigint;
  readonly history: OrderedMap<Transfer>;
}

interface Ledger {
  readonly nextId: number;
  readonly accounts: PersistentMap<string, Account>;
  readonly holds: PersistentMap<number, Transfer>;
}

const noAccount = (name: string) => ({ error: `you have no account "${name}"`, code: 'noAccount' }) as const;
const noHold = (id: number) => ({ error: `you have no pending hold ${id}`, code: 'noHold' }) as const;
const paymentErrors = { noAccount: {}, noPayee: {}, insufficient: { available: sum } };

const keyOf = (id: number): string => String(id).padStart(16, '0');

const ownAccount = ({ accounts }: Ledger, name: string, caller: string | null): Account | undefined => {
  const found = accounts.get(name);
  return found?.owner === caller ? found : undefined;
};

/** Why `caller` cannot make or reserve this payment, if there is a reason. */
const objection = (ledger: Ledger, { from, to, amount }: Omit<Transfer, 'id'>, caller: string | null) => {
  const payer = ownAccount(ledger, from, caller);
  if (payer === undefined) return noAccount(from);
  if (to === from || !ledger.accounts.has(to))
    return { error: `"${to}" is no other account`, code: 'noPayee' } as const;
  const available = payer.balance - payer.held;
  if (from === issuer || amount <= available) return undefined;
  return { error: 'the balance is too low', code: 'insufficient', details: { available } } as const;
};

const withAccount = (ledger: Ledger, name: string, change: (before: Account) => Partial<Account>): Ledger => {
  const before = ledger.accounts.get(name) as Account;
  return { ...ledger, accounts: ledger.accounts.set(name, { ...before, ...change(before) }) };
};

const booked = (ledger: Ledger, name: string, change: bigint, entry: Transfer): Ledger =>
  withAccount(ledger, name, ({ balance, history }) => {
    const kept = history.size < historyMax ? history : history.delete(history.keyAt(0) as string);
    return { balance: balance + change, history: kept.set(keyOf(entry.id), entry) };
  });

/** Moves the money, and returns the transfer's ID. */
const post = (ledger: Ledger, { from, to, amount }: Omit<Transfer, 'id'>, { emit }: Context): [Ledger, number] => {
  const entry = { id: ledger.nextId, from, to, amount };
  emit('posted', entry);
  const debited = booked({ ...ledger, nextId: entry.id + 1 }, from, -amount, entry);
  return [booked(debited, to, amount, entry), entry.id];
};

const withoutHold = (ledger: Ledger, { id, from, amount }: Transfer): Ledger =>
  withAccount({ ...ledger, holds: ledger.holds.delete(id) }, from, ({ held }) => ({ held: held - amount }));

/** Only the payee settles or cancels a hold, as a merchant does with a card payment. */
const holdFor = (ledger: Ledger, id: number, caller: string | null): Transfer | undefined => {
  const hold = ledger.holds.get(id);
  return hold && ownAccount(ledger, hold.to, caller) && hold;
};

const total = (amounts: Iterable<bigint>): bigint => Iterator.from(amounts).reduce((a, b) => a + b, 0n);

const init: Ledger = { nextId: 1, accounts: PersistentMap.empty(), holds: PersistentMap.empty() };

export const api = service({
  name: 'ledger',
  init,
  events,
  consumers: ['webhooks'],
  requests: {
    open: {
      args: { account },
      errors: { taken: {} },
      examples: [{ account: issuer }, { account: 'ann' }, { account: 'shop' }],
      apply: (ledger, { account }, { caller }) => {
        if (ledger.accounts.has(account)) return { error: `"${account}" exists already`, code: 'taken' };
        const opened: Account = { owner: caller, balance: 0n, held: 0n, history: OrderedMap.empty() };
        return [{ ...ledger, accounts: ledger.accounts.set(account, opened) }, 'ok'];
      },
    },
    transfer: {
      args: payment,
      returns: S.nat,
      errors: paymentErrors,
      examples: [
        { from: issuer, to: 'ann', amount: 100n },
        { from: 'ann', to: 'shop', amount: 60n },
      ],
      apply: (ledger, order, context) => objection(ledger, order, context.caller) ?? post(ledger, order, context),
    },
    hold: {
      args: { ...payment, forMs: S.int(1, 30 * 86_400_000) },
      returns: S.nat,
      errors: paymentErrors,
      timed: true,
      examples: [{ from: issuer, to: 'ann', amount: 10n, forMs: 60_000 }],
      apply: (ledger, { forMs, ...order }, { caller, emit, schedule }) => {
        const refusal = objection(ledger, order, caller);
        if (refusal !== undefined) return refusal;
        const hold = { id: ledger.nextId, ...order };
        schedule(`hold ${hold.id}`, forMs, { tag: 'expire', id: hold.id });
        emit('held', hold);
        const next = { ...ledger, nextId: hold.id + 1, holds: ledger.holds.set(hold.id, hold) };
        return [withAccount(next, hold.from, ({ held }) => ({ held: held + hold.amount })), hold.id];
      },
    },
    capture: {
      args: { id: S.nat },
      returns: S.nat,
      errors: { noHold: {} },
      timed: true,
      examples: [{ id: 1 }, { id: 2 }],
      apply: (ledger, { id }, context) => {
        const hold = holdFor(ledger, id, context.caller);
        if (hold === undefined) return noHold(id);
        context.cancel(`hold ${id}`);
        context.emit('released', { ...hold, reason: 'captured' });
        return post(withoutHold(ledger, hold), hold, context);
      },
    },
    cancel: {
      args: { id: S.nat },
      errors: { noHold: {} },
      timed: true,
      examples: [{ id: 1 }, { id: 2 }],
      apply: (ledger, { id }, { caller, emit, cancel }) => {
        const hold = holdFor(ledger, id, caller);
        if (hold === undefined) return noHold(id);
        cancel(`hold ${id}`);
        emit('released', { ...hold, reason: 'canceled' });
        return [withoutHold(ledger, hold), 'ok'];
      },
    },
    expire: {
      internal: true,
      args: { id: S.nat },
      apply: (ledger, { id }, { emit }) => {
        // The other ends of a hold cancel its timer, and no client can send this request.
        const hold = ledger.holds.get(id) as Transfer;
        emit('released', { ...hold, reason: 'expired' });
        return [withoutHold(ledger, hold), 'ok'];
      },
    },
    balance: {
      args: { account },
      returns: S.struct({ balance: sum, available: sum }),
      errors: { noAccount: {} },
      read: (ledger, { account }, { caller }) => {
        const own = ownAccount(ledger, account, caller);
        return own ? { balance: own.balance, available: own.balance - own.held } : noAccount(account);
      },
    },
    statement: {
      args: { account, before: S.optional(S.nat) },
      returns: S.list(transfer, pageSize),
      errors: { noAccount: {} },
      read: (ledger, { account, before }, { caller }) => {
        const newestFirst = ownAccount(ledger, account, caller)?.history.entriesBefore(keyOf(before ?? ledger.nextId));
        return newestFirst ? Array.from(newestFirst.take(pageSize), ([, entry]) => entry) : noAccount(account);
      },
    },
  },
  invariants: {
    'the balances add up to zero': ({ accounts }) => total([...accounts.values()].map(({ balance }) => balance)) === 0n,
    'only the issuer is overdrawn': ({ accounts }) =>
      [...accounts].every(([name, { balance, held }]) => name === issuer || balance >= held),
    'the pending holds are what is held': ({ accounts, holds }) =>
      [...accounts].every(
        ([name, { held }]) =>
          held === total([...holds.values()].flatMap((hold) => (hold.from === name ? hold.amount : []))),
      ),
  },
});

export default api;
