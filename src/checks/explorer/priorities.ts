/**
 * The scheduler of random walks by priorities, after PCT (Burckhardt et al., ASPLOS 2010). Many bugs need one packet
 * to wait while whole operations complete. A uniform choice at each step almost never lets it wait so long.
 */

import type { Random } from '../../platform/random.js';
import { listed } from '../../protocol/sent-packets.js';
import { bootSource } from '../../spec/boot.js';
import type { Packet } from '../../spec/packet.js';
import { kindOf } from '../simulator/light/message-kind.js';
import type { ActionValue } from './model.js';

/** The fields of a cluster's action. Actions of other models are distinguished only by name. */
interface HostAction {
  readonly host?: string;
  readonly step?: { readonly packet?: Packet<unknown> };
}

/**
 * Successive walks cycle through these styles. With `one kind`, one kind of message is slow and all others are fast.
 * With `kind`, all packets of a message kind share a priority, and with `link`, those of a kind on the same link do.
 * With `packet`, each packet has its own priority.
 */
const styles = ['packet', 'one kind', 'kind', 'one kind', 'link', 'one kind', 'one kind'] as const;

/** The share of the slow kind's packets that are fast, so that a broadcast may reach only some nodes. */
const leakChance = 0.15;

/** With this priority, a request waits until the earlier ones have finished or are stuck behind a slow packet. */
const patientPriority = 0.3;

const bootPriority = 0.99;
const repeatChance = 0.1;
const changeChance = 0.02;
const tieBreak = 1e-6;

/** Orders the enabled actions of walks. */
export class Priorities<A extends ActionValue> {
  readonly #random: Random;
  readonly #nameOf: (action: A) => string;
  readonly #isNode: (address: string) => boolean;
  readonly #ofGroups = new Map<string, number>();
  readonly #ofActions = new Map<unknown, number>();
  /** The kinds of messages between nodes that any walk has seen. They take turns as the slow kind, in this order. */
  readonly #kinds = new Set<string>();
  #walks = 0;
  #style: (typeof styles)[number] = 'packet';
  #slowKind: string | undefined;
  #hasPatientClients = false;

  constructor(random: Random, nameOf: (action: A) => string, initial: unknown) {
    const { hosts } = (initial ?? {}) as { readonly hosts?: { readonly has?: (address: string) => boolean } };
    this.#random = random;
    this.#nameOf = nameOf;
    this.#isNode = (address) => hosts?.has?.(address) ?? true;
  }

  /** Forgets the priorities of the last walk. */
  beginWalk(): void {
    this.#ofGroups.clear();
    this.#ofActions.clear();
    this.#style = styles[this.#walks++ % styles.length] ?? 'packet';
    [this.#slowKind] = this.#style === 'one kind' ? this.#kinds : [];
    if (this.#slowKind !== undefined && this.#kinds.delete(this.#slowKind)) this.#kinds.add(this.#slowKind);
    this.#hasPatientClients = this.#slowKind !== undefined || this.#random.chance(0.5);
  }

  /** Yields the actions by descending priority. A yielded action is usually demoted below all untried actions. */
  *order(actions: Iterable<A>): Generator<A> {
    const random = this.#random;
    // The actions that could consume one packet are tried together, because most of them are disabled.
    const byKey = new Map<unknown, A[]>();
    for (const action of actions) listed(byKey, this.#keyOf(action), action);
    const ranked = Array.from(byKey, ([key, list]) => ({ key, list, rank: this.#of(key, list[0] as A) }));
    if (random.chance(changeChance)) this.#ofGroups.clear();
    for (const { key, list, rank } of ranked.sort((a, b) => b.rank - a.rank)) {
      this.#ofActions.set(key, Math.floor(rank) + random.next() - (random.chance(repeatChance) ? 0 : 1));
      while (list.length > 0) yield* list.splice(random.int(0, list.length - 1), 1);
    }
  }

  /**
   * The states of a walk share their packets, so a packet's identity is stable. Boot packets are recreated in each
   * state, so they are keyed by name. The returns of an `objectModel` are recreated too, and get a new priority in each
   * state.
   */
  #keyOf(action: A): unknown {
    const { host, step } = action as HostAction;
    const packet = step?.packet?.source === bootSource ? undefined : step?.packet;
    return packet ?? `${host} ${this.#nameOf(action)}`;
  }

  #of(key: unknown, action: A): number {
    const { step } = action as HostAction;
    const priority = this.#ofActions.get(key) ?? this.#draw(step?.packet) + tieBreak * this.#random.next();
    this.#ofActions.set(key, priority);
    return priority;
  }

  #draw(packet: Packet<unknown> | undefined): number {
    const drawn = this.#random.next();
    if (packet === undefined) return drawn;
    if (packet.source === bootSource) return bootPriority;
    if (!this.#isNode(packet.source)) return this.#hasPatientClients ? patientPriority : drawn;
    const kind = kindOf(packet.message);
    this.#kinds.add(kind);
    if (this.#style === 'packet') return drawn;
    if (kind === this.#slowKind && !this.#random.chance(leakChance)) return drawn * patientPriority;
    if (this.#style === 'one kind') return patientPriority + drawn * (1 - patientPriority);
    const group = kind + (this.#style === 'link' ? packet.source + packet.target : '');
    if (!this.#ofGroups.has(group)) this.#ofGroups.set(group, drawn);
    return this.#ofGroups.get(group) as number;
  }
}
