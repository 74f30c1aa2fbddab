/** How a client hears of other members: it asks a replica now and then (README.md, "What clients add"). */
import { Lookout } from '../../client/lookout.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Message } from '../shared/messages.js';
import type { Leader } from './leader.js';
import type { ClientEffects } from './options.js';

/** Asks who the members are. */
export class MembersWatch {
  readonly #leader: Leader;
  readonly #effects: ClientEffects;
  readonly #periodMs: number;
  readonly #lookout = new Lookout();
  #heardAtMs: number | undefined;

  /** `periodMs`: how old the news may be while the client is served. */
  constructor(leader: Leader, effects: ClientEffects, periodMs: number) {
    this.#leader = leader;
    this.#effects = effects;
    this.#periodMs = periodMs;
  }

  /** A replica answered something. */
  isServed(by: EndPoint, nowMs: number): void {
    this.#heardAtMs ??= nowMs;
    if (nowMs - this.#heardAtMs < this.#periodMs) return;
    this.#heardAtMs = nowMs;
    this.ask([by]);
  }

  /** Nobody answers: those who lead may be others by now, and none of the last members that it heard of. */
  isNotServed(): void {
    if (this.#periodMs < Infinity) this.ask(this.#leader.known);
  }

  /** Asks whether or not the client is served. */
  look(): void {
    this.ask(this.#lookout.next(this.#leader.replicas, this.#leader.known));
  }

  ask(replicas: readonly EndPoint[]): void {
    this.#effects.send(replicas, { tag: 'statusRequest', nonce: 0 });
  }

  /** A replica says how it is. */
  onStatus({ view, members }: Message<'status'>, nowMs: number): void {
    this.#heardAtMs = nowMs;
    this.#lookout.answered();
    for (const { address, key } of members) if (key !== '') this.#effects.know?.(address, key);
    this.#leader.learn(
      view,
      members.map(({ address }) => address),
    );
  }
}
