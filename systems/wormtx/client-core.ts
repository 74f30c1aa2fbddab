/** Numbers and commits transactions, with retries. It has no clock and no socket, so the simulator runs it too. */
import {
  type ClientEffects,
  E,
  type EndPoint,
  type InFlight,
  InFlightCore,
  type Known,
} from '../../src/client/index.js';
import { equalValues } from '../../src/index.js';
import type { Changes, Message } from './shared.js';

/** Why a request failed. `known` says whether it took effect. */
export interface TxFailure {
  readonly tag: 'BadArgument' | 'Timeout' | 'Forgotten' | 'Closed';
  readonly known: Known;
  readonly message: string;
}

/** `store` is the index of a manager. */
export type TxRequest =
  | { readonly op: 'transact'; readonly changes: Changes }
  | { readonly op: 'balance'; readonly store: number; readonly account: string };

type TxResult = 'committed' | 'aborted' | number;

/** A decision or a balance, or why there is none. */
export type TxOutcome = E.Either<TxFailure, TxResult>;

interface Settings {
  readonly managers: readonly EndPoint[];
  /** Whether a transaction goes to all managers at once, as in variant F. */
  readonly tellsAll: boolean;
  /** A request's nonce is this plus its ID, so that replies to an earlier client on the same port match nothing. */
  readonly nonceBase: number;
  readonly retryMs: number;
}

/** The state of a transaction is its number, once it has one. */
type Pending = InFlight<TxRequest, number | undefined>;

/** The core of `TxClient`. A request's timeout applies to each of its round trips. */
export class TxCore extends InFlightCore<Message, TxRequest, TxFailure, TxResult, Pending['state']> {
  readonly #settings: Settings;

  constructor(effects: ClientEffects<Message, TxOutcome>, settings: Settings) {
    super(effects, settings.retryMs);
    this.#settings = settings;
  }

  onPacket(source: EndPoint, m: Message, nowMs: number): void {
    if (!this.isServer(source)) return;
    if (m.tag === 'outcome') this.#decided(m);
    const pending = 'nonce' in m ? this.inFlight.get(m.nonce - this.#settings.nonceBase) : undefined;
    if (m.tag === 'balance' && pending?.asked.op === 'balance') this.finish(pending, E.right(m.amount));
    // A repeated `begin` gets a second number. Committing under both would apply the changes twice.
    if (m.tag === 'begun' && pending?.asked.op === 'transact' && pending.state === undefined) {
      const numbered = { ...pending, state: m.tx, deadlineMs: nowMs + pending.timeoutMs };
      this.inFlight.set(pending.id, numbered);
      this.begin(numbered, nowMs);
    }
  }

  protected isServer(source: EndPoint): boolean {
    return this.#settings.managers.includes(source);
  }

  protected initialState(): undefined {
    return undefined;
  }

  protected begin(pending: Pending, nowMs: number): void {
    this.#send(pending, this.#settings.tellsAll, nowMs);
  }

  protected retry(pending: Pending, nowMs: number): void {
    this.#send(pending, true, nowMs);
  }

  protected abandon({ state: tx }: Pending): boolean {
    return tx !== undefined;
  }

  #send(pending: Pending, toAllManagers: boolean, nowMs: number): void {
    const { id, asked, state: tx } = pending;
    const { managers, nonceBase } = this.#settings;
    const nonce = nonceBase + id;
    const first = managers.slice(0, 1);
    if (asked.op === 'balance')
      this.effects.send([managers[asked.store] as EndPoint], { tag: 'query', nonce, account: asked.account });
    else if (tx === undefined) this.effects.send(first, { tag: 'begin', nonce });
    else this.effects.send(toAllManagers ? managers : first, { tag: 'commit', tx, changes: asked.changes });
    this.retryLater(pending, nowMs);
  }

  #decided({ tx, changes, is }: Extract<Message, { tag: 'outcome' }>): void {
    for (const pending of this.inFlight.values()) {
      const { asked, state } = pending;
      if (state !== tx || asked.op !== 'transact' || !equalValues(asked.changes, changes)) continue;
      const message = `the managers no longer remember transaction ${tx}; raise the parameter retained`;
      this.finish(pending, is === 'forgotten' ? E.left({ tag: 'Forgotten', known: 'unknown', message }) : E.right(is));
    }
  }
}
