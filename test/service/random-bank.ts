/** A bank whose code is not deterministic, its clients, and the audit of what they were told. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { connect } from '../../src/index.js';
import { Random } from '../../src/platform/random.js';

const accounts = 20;
const balance = 100_000;

/** Each release charges fees of its own, from `10 * release` on. WormPaxos has no timers. */
export const randomBank = (release: number, hasTimers: boolean): string => `import { randomUUID } from 'node:crypto';
import { PersistentMap, S, service } from 'ironkeel';
// Never cleared, and different in each process.
const fees = new Map();
const feeOf = (account) => fees.getOrInsertComputed(account, () => ${10 * release} + Math.floor(3 * Math.random()));
const add = (all, account, amount) => all.set(account, all.get(account) + amount);
const timeIn = (context) => (${hasTimers} ? context : { nowMs: 0 });
const id = S.text(36);
const order = { token: S.nat, from: S.nat, to: S.nat, amount: S.nat };
const entry = S.struct({ ...order, id, fee: S.nat, nowMs: S.nat, settled: S.list(S.list(S.nat, 2), 9) });
export default service({
  name: 'bank',
  init: {
    accounts: PersistentMap.of(Array.from({ length: ${accounts} }, (_, i) => [i, ${balance}])),
    ledger: PersistentMap.empty(), seats: PersistentMap.empty(), madeAt: Date.now(),
  },
  requests: {
    transfer: { args: order, returns: id, timed: ${hasTimers}, apply: (s, args, context) => {
      const { schedule, nowMs } = timeIn(context);
      const { token, from, to, amount } = args;
      const made = { ...args, id: randomUUID(), fee: feeOf(from), nowMs, settled: [] };
      if (s.accounts.get(from) < amount + made.fee) return { error: 'insufficient funds' };
      if (token % 10 === 0) schedule?.(made.id, 200, { tag: 'settle', place: s.ledger.size });
      const accounts = add(add(add(s.accounts, from, -amount - made.fee), to, amount), token % ${accounts}, made.fee);
      return [{ ...s, accounts, ledger: s.ledger.set(s.ledger.size, made) }, made.id];
    } },
    settle: { args: { place: S.nat }, timed: ${hasTimers}, apply: (s, { place }, context) => {
      const { nowMs } = timeIn(context);
      const made = s.ledger.get(place);
      return [{ ...s, ledger: s.ledger.set(place, { ...made, settled: [...made.settled, [nowMs, Date.now()]] }) }, 'ok'];
    } },
    reserve: { args: { seat: S.nat }, returns: id, apply: (s, { seat }) => {
      const owner = randomUUID();
      return s.seats.has(seat) ? { error: s.seats.get(seat) } : [{ ...s, seats: s.seats.set(seat, owner) }, owner];
    } },
    large: { apply: (s) => [{ ...s, filler: Array.from({ length: 8000 }, () => randomUUID()) }, 'ok'] },
    size: { returns: S.nat, read: (s) => s.ledger.size },
    owners: { args: { first: S.nat }, returns: S.list(S.nullable(id), 1000),
      read: (s, { first }) => Array.from({ length: 1000 }, (_, i) => s.seats.get(first + i) ?? null) },
    entries: { args: { first: S.nat }, returns: S.list(entry, 1000),
      read: (s, { first }) => Array.from({ length: 1000 }, (_, i) => s.ledger.get(first + i) ?? []).flat() },
    balances: { returns: S.list(S.nat, ${accounts}), read: (s) => Array.from(s.accounts, (_, i) => s.accounts.get(i)) },
  },
});`;

const paged = async (page: (first: number) => Promise<unknown[]>, count: number) => {
  const all = [];
  while (all.length < count) all.push(...(await page(all.length)));
  return all;
};

export class BankClients {
  /** The ID of each acknowledged transfer, by its token. */
  readonly acknowledged = new Map<number, string>();
  readonly #refused = new Set<number>();
  readonly #sentMs: number[] = [];
  /** A refusal names the seat's owner, so it shows on which state it was computed. */
  readonly #owners: (readonly [seat: number, owner: string])[] = [];
  readonly #random = new Random(1);
  readonly #config: string;
  readonly #running: Promise<void>[];
  #seats = 0;
  #staleReads = 0;
  #isOver = false;

  constructor(config: string, count: number) {
    this.#config = config;
    this.#running = Array.from({ length: count }).flatMap(() => [this.#steady(), this.#hasty()]);
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#running);
  }

  /**
   * Compares the cluster's ledger with every reply, and returns it. Call it after `stop`, until no timer is pending.
   */
  async audit(client, hasTimers: boolean) {
    const entries = await paged((first) => client.entries({ first }), await client.size());
    const owners = await paged((first) => client.owners({ first }), this.#seats / 6);
    const byToken = new Map(entries.map((entry) => [entry.token, entry]));
    const expected = Array.from({ length: accounts }, () => balance);
    for (const { token, from, to, amount, fee } of entries) {
      expected[from] -= amount + fee;
      expected[to] += amount;
      expected[token % accounts] += fee;
    }
    const isEarly = ({ token, nowMs, settled: [fired] }) =>
      fired && (fired[0] <= nowMs + 200 || fired[1] < this.#sentMs[token] + 199);
    expect({
      lost: [...this.acknowledged].filter(([token, id]) => byToken.get(token)?.id !== id),
      repeated: entries.length - byToken.size,
      refused: entries.filter(({ token }) => this.#refused.has(token)),
      invented: this.#owners.filter(([seat, owner]) => owners[seat] !== owner),
      notFiredOnce: entries.filter(({ token, settled }) => settled.length !== Number(hasTimers && token % 10 === 0)),
      early: entries.filter(isEarly),
      staleReads: this.#staleReads,
    }).toEqual({ lost: [], repeated: 0, refused: [], invented: [], notFiredOnce: [], early: [], staleReads: 0 });
    expect(await client.balances()).toEqual(expected);
    return entries;
  }

  async #steady(): Promise<void> {
    const client = await connect(this.#config, { timeoutMs: 60_000 });
    const user = async () => {
      while (!this.#isOver) await Promise.all([this.#call(client), sleep(this.#random.int(5, 25))]);
    };
    await Promise.all(Array.from({ length: 4 }, user));
    await client.close();
  }

  /** Its requests expire on their way, and it closes its session with requests in flight. */
  async #hasty(): Promise<void> {
    while (!this.#isOver) {
      const client = await connect(this.#config, { timeoutMs: this.#random.int(20, 150) });
      for (let i = 0; i < 20 && !this.#isOver; i++) await Promise.all([this.#call(client), sleep(10)]);
      await Promise.all([this.#call(client), this.#call(client), sleep(1).then(() => client.close())]);
    }
  }

  async #call(client): Promise<void> {
    const random = this.#random;
    const { size } = this.acknowledged;
    if (random.chance(0.002)) await client.large().catch(String);
    else if (random.chance(0.1)) this.#staleReads += Number((await client.size().catch(() => size)) < size);
    else if (random.chance(0.2)) {
      const seat = Math.floor(this.#seats++ / 6);
      const [owner] = /[\da-f-]{36}/.exec(await client.reserve({ seat }).catch(String)) ?? [];
      if (owner !== undefined) this.#owners.push([seat, owner]);
    } else {
      const token = this.#sentMs.push(Date.now()) - 1;
      const [from, to] = [random.int(0, accounts - 1), random.int(0, accounts - 1)];
      await client.transfer({ token, from, to, amount: random.int(1, balance / 4) }).then(
        (id) => this.acknowledged.set(token, id),
        (error) => /insufficient/.test(error.message) && this.#refused.add(token),
      );
    }
  }
}
