/** The packets of one behavior. To a safety check, a packet that is held for ever is lost. */

import type { Random } from '../../platform/random.js';
import { listed } from '../../protocol/sent-packets.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { Episode, Plan } from './plan.js';

const releasedMax = 20;

/** True for a quarter of all texts, which `seed` selects. */
const isSelected = (text: string, seed: number): boolean => {
  let hash = seed;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x9e3779b1) ^ (hash >>> 15);
  return hash >>> 30 === 0;
};

export class EpisodeNetwork<M extends Tagged> {
  readonly #plan: Plan;
  readonly #hosts: readonly EndPoint[];
  readonly #old = new Map<EndPoint, Map<string, Packet<M>[]>>();
  #episode: Episode;
  #flying: Packet<M>[] = [];
  #held: Packet<M>[] = [];

  constructor(plan: Plan, hosts: readonly EndPoint[]) {
    this.#plan = plan;
    this.#hosts = hosts;
    this.#episode = { connected: hosts, filter: 0, restarted: [] };
  }

  get episode(): Episode {
    return this.#episode;
  }

  /** Starts an episode. With `resumes`, its links first deliver their backlog, in order. */
  connect(episode: Episode, resumes: boolean): void {
    this.#episode = episode;
    this.#held.push(...this.#flying.splice(0));
    if (resumes) for (const packet of this.#held.splice(0)) this.send(packet);
  }

  send(packet: Packet<M>): void {
    (this.#passes(packet) ? this.#flying : this.#held).push(packet);
  }

  get inFlight(): number {
    return this.#flying.length;
  }

  /** Keeps a packet back although its link may be up. */
  hold(packet: Packet<M>): void {
    this.#held.push(packet);
  }

  /** Connects `running` for good. Each packet that has not arrived yet is lost with `lossChance`. */
  heal(running: readonly EndPoint[], lossChance: number, random: Random): void {
    this.#held = [...this.#held, ...this.#flying.splice(0)].filter(() => !random.chance(lossChance));
    this.connect({ connected: running, filter: 0, restarted: [] }, true);
  }

  /** Takes the oldest packet in flight. */
  oldest(): Packet<M> | undefined {
    return this.#flying.shift();
  }

  /** Sometimes keeps a copy of a delivered packet, for `releaseSome`. */
  mayDuplicate(packet: Packet<M>, random: Random): void {
    if (random.chance(this.#plan.duplicateChance)) this.#held.push(packet);
  }

  /** Takes the next packet to deliver. */
  next(random: Random): Packet<M> | undefined {
    const { shuffles, holdChance } = this.#plan;
    for (;;) {
      const [packet] = this.#flying.splice(shuffles ? random.int(0, this.#flying.length - 1) : 0, 1);
      if (packet === undefined || !random.chance(holdChance)) return packet;
      this.#held.push(packet);
    }
  }

  /** Notes a packet that may arrive at any later time, and any number of times. */
  remember(packet: Packet<M>): void {
    const byTag = this.#old.get(packet.target) ?? new Map<string, Packet<M>[]>();
    this.#old.set(packet.target, byTag);
    listed(byTag, packet.message.tag, packet);
  }

  /** One remembered packet of each kind for `node`, so that heartbeats do not crowd out the rare kinds. */
  oldPackets(node: EndPoint, random: Random): readonly Packet<M>[] {
    return [...(this.#old.get(node)?.values() ?? [])].map((packets) => random.pick(packets));
  }

  /** Puts old packets in flight again. Sometimes they include those of nodes that are no longer connected. */
  releaseSome(random: Random): void {
    const [share, fromAny] = [random.pick([0.2, 0.5, 1]), random.chance(0.4)];
    const arrives = (packet: Packet<M>): boolean =>
      fromAny ? this.#episode.connected.includes(packet.target) : this.#passes(packet);
    const chosen = new Set(this.#held.filter((packet) => arrives(packet) && random.chance(share)).slice(-releasedMax));
    this.#held = this.#held.filter((packet) => !chosen.has(packet));
    this.#flying.unshift(...chosen);
  }

  #passes({ source, target, message }: Packet<M>): boolean {
    const { connected, filter } = this.#episode;
    if (!connected.includes(target) || (!connected.includes(source) && this.#hosts.includes(source))) return false;
    return filter === 0 || !isSelected(filter % 2 === 0 ? message.tag : source + target, filter);
  }
}
