/** A client discovers membership changes by polling replicas (README.md, "What clients add"). */
import { MemberDiscovery } from '../../client/member-discovery.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Message } from '../shared/messages.js';
import type { Leader } from './leader.js';
import type { ClientEffects } from './options.js';

/** Keeps a client's list of members up to date. */
export class MembersWatch {
  readonly #leader: Leader;
  readonly #effects: ClientEffects;
  readonly #periodMs: number;
  readonly #retryMsMax: number;
  readonly #discovery = new MemberDiscovery();
  #heardAtMs: number | undefined;
  #pollsAllFromMs = 0;

  /** `periodMs` is the polling interval while the client gets replies. */
  constructor(leader: Leader, effects: ClientEffects, periodMs: number, retryMsMax: number) {
    this.#retryMsMax = retryMsMax;
    this.#leader = leader;
    this.#effects = effects;
    this.#periodMs = periodMs;
  }

  /** Called on each reply. Polls its sender if the list is due for a refresh. */
  isServed(by: EndPoint, nowMs: number): void {
    this.#heardAtMs ??= nowMs;
    if (nowMs - this.#heardAtMs < this.#periodMs) return;
    this.#heardAtMs = nowMs;
    this.ask([by]);
  }

  /** Called on a retry. Polls every replica ever known, since the leader may not be among the last known members. */
  isNotServed(nowMs: number): void {
    // A poll with every retry would double the load on replicas that are only slow.
    if (this.#periodMs === Infinity || nowMs < this.#pollsAllFromMs) return;
    this.#pollsAllFromMs = nowMs + this.#retryMsMax / 2;
    this.ask(this.#leader.known);
  }

  /** Polls now, whether or not the client gets replies. */
  look(asksAll?: boolean): void {
    this.ask(this.#discovery.next(this.#leader.replicas, this.#leader.known, asksAll));
  }

  ask(replicas: readonly EndPoint[]): void {
    this.#effects.send(replicas, { tag: 'statusRequest', nonce: 0 });
  }

  /** Learns the members and their public keys from a status message. */
  onStatus({ view, members }: Message<'status'>, nowMs: number): void {
    this.#heardAtMs = nowMs;
    this.#discovery.answered();
    for (const { address, key } of members) if (key !== '') this.#effects.know?.(address, key);
    this.#effects.listed?.(members);
    this.#leader.learn(
      view,
      members.map(({ address }) => address),
    );
  }
}
