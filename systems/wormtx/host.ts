/** WormTX's host code (README.md): a manager with its store of accounts, a coordinator, or both. */
import {
  type ActionRecord,
  bootSource,
  type EndPoint,
  equalBytes,
  type Host,
  type Packet,
  type StepIo,
} from '../../src/host/index.js';
import { type Call, type Result, type Token, unsafeToken } from '../wormspace/public/shared.js';
import {
  balanceMax,
  type Changes,
  type Configuration,
  type Message,
  no,
  type Purpose,
  type Tx,
  variantOf,
  voteAddress,
  yes,
} from './shared.js';

type Io = StepIo<Message, ActionRecord>;
type Entry = { -readonly [Field in keyof Tx]: Tx[Field] };

const receiveMax = 256;

export class TxHost implements Host<Message, ActionRecord> {
  readonly txs = new Map<number, Entry>();
  readonly balances = new Map<string, number>();
  readonly locks = new Map<string, number>();
  readonly calls = new Map<number, Purpose>();
  /** The keys of `txs` that are undecided, so that timers need not look at the others. */
  readonly undecided = new Set<number>();
  nextCall = 0;
  lows: number[];
  top = 0;
  floor = 0;
  allocated = 0;
  trimmed = 0;
  tickAtMs = 0;
  readonly #configuration: Configuration;
  readonly #parameters: Configuration['parameters'];
  readonly #variant: string;
  readonly #me: EndPoint;
  readonly #managers: readonly EndPoint[];
  readonly #otherManagers: readonly EndPoint[];
  /** This node's index among the managers, or -1. */
  readonly #store: number;
  #io!: Io;
  #nowMs = 0;

  constructor(configuration: Configuration, me: EndPoint) {
    this.#configuration = configuration;
    this.#parameters = configuration.parameters;
    this.#variant = variantOf(configuration);
    this.#me = me;
    this.#managers = configuration.roles.manager;
    this.#otherManagers = this.#managers.filter((other) => other !== me);
    this.#store = this.#managers.indexOf(me);
    this.lows = this.#managers.map(() => 0);
  }

  next(io: Io): void {
    this.#io = io;
    const packets = io.receiveAll(receiveMax);
    this.#nowMs = io.clock();
    for (const [index, packet] of packets.entries()) {
      const { top } = this;
      const action = this.#receive(packet) ?? 'ignore';
      const hasRefused = this.#store === 0 && action !== 'begin' && this.top > top;
      io.record(hasRefused ? { action, index, witness: true } : { action, index });
    }
    if (this.#store < 0) return;
    for (const tx of this.undecided) if ((this.txs.get(tx) as Entry).dueMs <= this.#nowMs) this.#recover(tx);
    if (this.tickAtMs <= this.#nowMs) this.#tick();
  }

  wakeAtMs(): number {
    if (this.#store < 0) return Infinity;
    let wakeAtMs = this.tickAtMs;
    for (const tx of this.undecided) wakeAtMs = Math.min(wakeAtMs, (this.txs.get(tx) as Entry).dueMs);
    return wakeAtMs;
  }

  /** The name of the action that consumed the packet, if any. */
  #receive({ source, message: m }: Packet<Message>): string | undefined {
    const sender = this.#managers.indexOf(source);
    switch (m.tag) {
      case 'boot':
        if (source !== bootSource) return undefined;
        this.calls.clear();
        this.#io.touch('calls');
        return 'boot';
      case 'begin':
        if (this.#store !== 0 || this.top >= Math.min(this.#limit, this.allocated * this.#parameters.segmentLength))
          return undefined;
        this.#io.send(source, { tag: 'begun', nonce: m.nonce, tx: this.top++ });
        return 'begin';
      case 'commit':
        return this.#store >= 0 && this.#onCommit(source, m.tx, m.changes) ? 'commit' : undefined;
      case 'start':
        if (sender < 0 || !this.#mayVote(m.tx) || this.txs.get(m.tx)?.changes) return undefined;
        if (!this.#refuseUnbegun(m.tx)) this.#coordinate(m.tx, m.changes);
        return 'start';
      case 'prepare':
        if (this.#store < 0 || !this.#configuration.nodes.includes(source) || !this.#mayVote(m.tx)) return undefined;
        if (!this.#refuseUnbegun(m.tx)) this.#vote(m.tx, this.txs.get(m.tx)?.changes ?? m.changes);
        return 'prepare';
      case 'registerReturn':
        return this.#onReturn(m.id, m.result) ? 'returned' : undefined;
      case 'vote':
        if (sender < 0 || !this.undecided.has(m.tx)) return undefined;
        this.#learn(m.tx, sender, m.value);
        return 'collect';
      case 'decision':
        if (source !== this.#coordinatorOf(m.tx) || !this.undecided.has(m.tx)) return undefined;
        this.#decide(m.tx, m.commit);
        return 'obey';
      case 'progress':
        if (sender < 0 || (m.low <= (this.lows[sender] as number) && m.top <= this.top)) return undefined;
        this.#refuseUnbegun(m.top - 1);
        this.top = Math.max(this.top, m.top);
        this.#advance(sender, m.low);
        return 'progress';
      case 'query':
        if (this.#store < 0 || this.locks.has(m.account)) return undefined;
        this.#io.send(source, { tag: 'balance', nonce: m.nonce, amount: this.balances.get(m.account) ?? 0 });
        return 'query';
      case 'statusRequest': {
        const [store, decided] = this.#store < 0 ? [null, 0] : [this.#store, this.lows[this.#store] as number];
        this.#io.send(source, { tag: 'status', nonce: m.nonce, store, decided, remembered: this.txs.size });
        return 'status';
      }
      default:
        return undefined;
    }
  }

  #onCommit(client: EndPoint, tx: number, changes: Changes): boolean {
    const known = this.txs.get(tx);
    if (tx < this.floor) this.#io.send(client, { tag: 'outcome', tx, changes, is: 'forgotten' });
    else if (known !== undefined && known.commit !== null) this.#sendOutcome(client, tx, known, changes);
    else if (!this.#mayVote(tx) || known?.changes) return false;
    else if (this.#refuseUnbegun(tx)) Object.assign(this.#edit(tx), { changes, client });
    else {
      Object.assign(this.#edit(tx), { changes, client });
      const coordinator = this.#coordinatorOf(tx) as EndPoint;
      if (this.#variant === 'F') this.#vote(tx, changes);
      else if (this.#variant === 'E' || coordinator === this.#me) this.#coordinate(tx, changes);
      else this.#io.send(coordinator, { tag: 'start', tx, changes });
    }
    return true;
  }

  /** The first manager votes no on the numbers up to `tx` that it has not handed out. Returns whether there are any. */
  #refuseUnbegun(tx: number): boolean {
    if (this.#store !== 0 || tx < this.top) return false;
    while (this.top <= tx) Object.assign(this.#edit(this.top), { vote: 'no', dueMs: 0 });
    return true;
  }

  #onReturn(id: number, result: Result): boolean {
    const purpose = this.calls.get(id);
    if (purpose === undefined) return false;
    this.calls.delete(id);
    this.#io.touch('calls', id);
    const { op, tx, store } = purpose;
    if (op === 'trim') this.trimmed = Math.max(this.trimmed, tx + 1);
    else if (op === 'alloc') this.allocated = result.is === 'written' ? tx + 1 : this.allocated;
    else if (!this.undecided.has(tx)) return true;
    else if (result.is === 'captured') this.#write(tx, store, result.token);
    else if (result.is === 'written') {
      const coordinator = this.#coordinatorOf(tx) as EndPoint;
      if ('AB'.includes(this.#variant) && store === this.#store && coordinator !== this.#me)
        this.#io.send(coordinator, { tag: 'vote', tx, value: result.value });
      this.#learn(tx, store, result.value);
    }
    return true;
  }

  #coordinate(tx: number, changes: Changes): void {
    this.#edit(tx).changes = changes;
    this.#io.broadcast(this.#otherManagers, { tag: 'prepare', tx, changes });
    if (this.#variant === 'C') for (const store of this.#managers.keys()) this.#listen(tx, store);
    if (this.#store >= 0) this.#vote(tx, changes);
  }

  #vote(tx: number, changes: Changes): void {
    const store = this.#store;
    const balances = this.#balancesAfter(changes);
    let agrees = changes.every((change) => change.store < this.#managers.length);
    for (const [account, balance] of balances)
      agrees &&= balance >= 0 && balance <= balanceMax && !this.locks.has(account);
    if (agrees) for (const account of balances.keys()) this.#set('locks', account, tx);
    Object.assign(this.#edit(tx), { changes, vote: agrees ? 'yes' : 'no' });
    if ('DEF'.includes(this.#variant))
      for (const other of this.#managers.keys()) if (other !== store) this.#listen(tx, other);
    if (this.#variant !== 'A') this.#write(tx, store, unsafeToken);
    else
      this.#call({ op: 'capture', tx, store }, { op: 'capture', address: voteAddress(this.#configuration, tx, store) });
  }

  #learn(tx: number, store: number, value: Uint8Array): void {
    const t = this.#edit(tx);
    t.known = t.known.with(store, value);
    if (value.length === 0) this.#decide(tx, false);
    else if (t.known.every((other) => other !== null))
      this.#decide(
        tx,
        t.known.every((other) => equalBytes(other, value)),
      );
  }

  #decide(tx: number, commit: boolean): void {
    const t = this.#edit(tx);
    t.commit = commit;
    this.undecided.delete(tx);
    for (const [account, balance] of this.#balancesAfter(t.vote === 'yes' ? (t.changes as Changes) : [])) {
      this.#set('locks', account, undefined);
      if (commit) this.#set('balances', account, balance === 0 ? undefined : balance);
    }
    if ('ABC'.includes(this.#variant) && this.#coordinatorOf(tx) === this.#me)
      this.#io.broadcast(this.#otherManagers, { tag: 'decision', tx, commit });
    if (t.client !== null) this.#sendOutcome(t.client, tx, t, t.changes as Changes);
  }

  #recover(tx: number): void {
    const t = this.#edit(tx);
    t.vote ??= 'no';
    t.dueMs = this.#nowMs + this.#parameters.voteTimeoutMs;
    for (const [store, value] of t.known.entries())
      if (value === null && !this.#isOpen('write', tx, store)) this.#write(tx, store, null);
    this.#io.record({ action: 'recover', witness: tx });
  }

  #tick(): void {
    const { tickMs, segmentLength } = this.#parameters;
    this.tickAtMs = this.#nowMs + tickMs;
    let low = this.lows[this.#store] as number;
    while (this.txs.has(low) && !this.undecided.has(low)) low++;
    for (let tx = low; tx < this.top; tx++) if (!this.txs.has(tx)) this.#edit(tx);
    this.#advance(this.#store, low);
    const others = this.#configuration.nodes.filter((other) => other !== this.#me);
    this.#io.broadcast(others, { tag: 'progress', low, top: this.top });
    this.#io.record({ action: 'tick' });
    if (this.#store !== 0) return;
    const { allocated } = this;
    if (
      allocated * segmentLength < Math.min(this.top + 2 * segmentLength, this.#limit) &&
      !this.#isOpen('alloc', allocated, 0)
    )
      this.#call({ op: 'alloc', tx: allocated, store: 0 }, { op: 'alloc', segment: allocated, owner: no });
    const segment = this.floor / segmentLength - 1;
    if (segment >= this.trimmed && !this.#isOpen('trim', segment, 0))
      this.#call({ op: 'trim', tx: segment, store: 0 }, { op: 'trim', segment });
  }

  /** The manager `store` has decided everything below `low`. */
  #advance(store: number, low: number): void {
    const { retained, segmentLength } = this.#parameters;
    this.lows[store] = Math.max(low, this.lows[store] as number);
    const kept = Math.min(...this.lows) - retained;
    const floor = Math.max(0, kept - (kept % segmentLength));
    if (floor === this.floor) return;
    this.floor = floor;
    for (const tx of this.txs.keys()) {
      if (tx >= floor) continue;
      this.txs.delete(tx);
      this.undecided.delete(tx);
      this.#io.touch('txs', tx);
    }
  }

  /** No transaction from this one on is accepted yet. */
  get #limit(): number {
    return Math.min(...this.lows) + this.#parameters.openMax;
  }

  #mayVote(tx: number): boolean {
    const t = this.txs.get(tx);
    return tx >= this.floor && tx < this.#limit && (t?.vote ?? t?.commit ?? null) === null;
  }

  #coordinatorOf(tx: number): EndPoint | undefined {
    const { coordinator } = this.#configuration.roles;
    return coordinator[tx % coordinator.length];
  }

  /** The record of `tx`, created if necessary, and declared as changed. */
  #edit(tx: number): Entry {
    this.#io.touch('txs', tx);
    const known = this.txs.get(tx);
    if (known !== undefined) return known;
    const dueMs = this.#nowMs + this.#parameters.voteTimeoutMs;
    const t = { changes: null, vote: null, known: this.#managers.map(() => null), commit: null, client: null, dueMs };
    this.txs.set(tx, t);
    this.undecided.add(tx);
    this.top = Math.max(this.top, tx + 1);
    return t;
  }

  #balancesAfter(changes: Changes): ReadonlyMap<string, number> {
    const after = new Map<string, number>();
    for (const { store, account, amount } of changes)
      if (store === this.#store) after.set(account, amount + (after.get(account) ?? this.balances.get(account) ?? 0));
    return after;
  }

  #set(table: 'balances' | 'locks', account: string, value: number | undefined): void {
    if (value === undefined) this[table].delete(account);
    else this[table].set(account, value);
    this.#io.touch(table, account);
  }

  #sendOutcome(client: EndPoint, tx: number, t: Entry, changes: Changes): void {
    const isCommitted =
      t.commit === true && (changes === t.changes || equalBytes(yes(changes), yes(t.changes as Changes)));
    this.#io.send(client, { tag: 'outcome', tx, changes, is: isCommitted ? 'committed' : 'aborted' });
  }

  #write(tx: number, store: number, token: Token | null): void {
    const t = this.txs.get(tx) as Entry;
    const value = store === this.#store && t.vote === 'yes' ? yes(t.changes as Changes) : no;
    this.#call(
      { op: 'write', tx, store },
      { op: 'write', address: voteAddress(this.#configuration, tx, store), value, token },
    );
  }

  #listen(tx: number, store: number): void {
    this.#call(
      { op: 'listen', tx, store },
      { op: 'listen', address: voteAddress(this.#configuration, tx, store), patient: false },
    );
  }

  #isOpen(op: Purpose['op'], tx: number, store: number): boolean {
    for (const open of this.calls.values()) if (open.tx === tx && open.op === op && open.store === store) return true;
    return false;
  }

  #call(purpose: Purpose, call: Call): void {
    const id = this.nextCall++;
    this.calls.set(id, purpose);
    this.#io.touch('calls', id);
    this.#io.send(this.#me, { tag: 'registerCall', id, call });
  }
}
