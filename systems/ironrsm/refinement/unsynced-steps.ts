/** What the monitor knows about the steps that a power failure could erase. This file is trusted. */
import type { Linked } from '../../../src/refinement/monitor/monitor.js';
import { equalValues } from '../../../src/refinement/values/index.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Packet } from '../../../src/spec/packet.js';
import type { RsmMessage } from '../shared/messages.js';
import type { RsmTypes } from './types.js';

/** A ballot that a restart would end, and the step since which that is so. */
interface Held {
  readonly cfg: number;
  readonly bal: number;
  readonly step: number;
}

/** It concerns one process, so no checkpoint holds it. */
export class UnsyncedSteps {
  readonly #linked: Linked<RsmTypes>;
  #held: Held | undefined;
  #heldOnDisk: Held | undefined;
  /** By slot, the step of this node's vote, oldest first. */
  readonly #votes = new Map<number, number>();
  /** The last step whose vote this node has needed for a decision. */
  #countedStep = 0;
  /** The packets of the host step `#sentIn` that were sent before it counted an unsynced vote. */
  readonly #independent: (readonly Packet<RsmMessage>[])[] = [];
  #sentIn = 0;

  /** As for every adoption, the steps before the monitor's start are taken on trust, so `adopted` counts as on disk. */
  constructor(linked: Linked<RsmTypes>, adopted: Omit<Held, 'step'> | undefined) {
    this.#linked = linked;
    this.#held = adopted && { ...adopted, step: 0 };
  }

  get #step(): number {
    return this.#linked.step ?? 0;
  }

  #isOnDisk(step: number): boolean {
    return step <= (this.#linked.durableStep ?? 0);
  }

  /** After the current step, a restart would end this ballot. */
  holds(cfg: number, bal: number): void {
    const held = this.#held;
    if (held !== undefined && this.#isOnDisk(held.step)) this.#heldOnDisk = held;
    if (held?.cfg !== cfg || held.bal !== bal) this.#held = { cfg, bal, step: this.#step };
  }

  /** Whether no crash can let this node use the ballot again. */
  isHeldOnDisk(cfg: number, bal: number): boolean {
    return this.#heldOnDisk?.cfg === cfg && this.#heldOnDisk.bal === bal;
  }

  /** The current step casts a new vote. */
  votes(slot: number): void {
    for (const [other, step] of this.#votes) {
      if (!this.#isOnDisk(step)) break;
      this.#votes.delete(other);
    }
    this.#votes.delete(slot);
    this.#votes.set(slot, this.#step);
  }

  /** Whether the disk may lack this node's vote in the slot. */
  lacksVote(slot: number): boolean {
    return !this.#isOnDisk(this.#votes.get(slot) ?? 0);
  }

  /** The current step decides the slot, and needs this node's vote for that. */
  counts(slot: number): void {
    this.#countedStep = Math.max(this.#countedStep, this.#votes.get(slot) ?? 0);
  }

  /** Call it for each protocol step, after `counts`. */
  sends(packets: readonly Packet<RsmMessage>[]): void {
    if (this.#sentIn !== this.#linked.hostSteps) this.#independent.length = 0;
    this.#sentIn = this.#linked.hostSteps ?? 0;
    if (packets.length > 0 && this.#isOnDisk(this.#countedStep)) this.#independent.push(packets);
  }

  /** Whether a packet of the current host step follows a decision that a crash could undo. */
  dependsOnVote(target: EndPoint, message: () => RsmMessage): boolean {
    if (this.#isOnDisk(this.#countedStep)) return false;
    const sent = message();
    return !this.#independent.flat().some((packet) => packet.target === target && equalValues(packet.message, sent));
  }
}
