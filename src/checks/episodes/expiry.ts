/**
 * Moves real time to a deadline, and tests the cluster at that instant. A lease with too small a margin is unsafe only
 * between its end for the grantor and its end for the holder, which random waits hardly ever hit.
 */

import type { Random } from '../../platform/random.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { waitMsMax } from './clocks.js';
import { deadlinesIn, durationsIn } from './deadlines.js';
import { shuffled } from './plan.js';
import type { Stage } from './stage.js';

/** The timers that fire on time on the way to a deadline. The others are late. */
const timersMax = 16;

export class Expiry<T extends SystemTypes> {
  /** The deadlines that time has moved to. */
  reached = 0;
  /** Whether a state was too large to search. */
  isPartial = false;
  /** The distance to the last deadline, which gives delays the protocol's own scale. */
  scaleMs = 100;
  readonly #stage: Stage<T>;
  #durations: readonly number[] | undefined;

  constructor(stage: Stage<T>) {
    this.#stage = stage;
  }

  /** Goes to the last instant before a deadline of a cut-off node, or to the first after that of a connected node. */
  expire(position: number, connected: readonly EndPoint[], random: Random): void {
    const { hosts, clocks, cluster, clients, step, flow } = this.#stage;
    const cutOff = hosts.filter((host) => !connected.includes(host));
    const isBefore = random.chance(cutOff.length > 0 ? 0.6 : 0.2);
    const owner = random.pick(isBefore && cutOff.length > 0 ? cutOff : connected);
    const deadline = this.#deadlineOf(owner, random);
    if (deadline === undefined) return;
    // The protocol may compare with `<` or with `<=`.
    const dueMs = deadline + (isBefore ? -1 : 0) + (random.chance(0.25) ? 1 : 0);
    this.reached++;
    this.scaleMs = Math.max(10, clocks.msUntil(owner, dueMs));
    if (random.chance(0.2)) clients?.write(position + 1, connected, random, true);
    if (random.chance(0.35)) this.#runUntil(owner, dueMs, random.pick([connected, hosts]), random);
    clocks.advance(clocks.msUntil(owner, dueMs));
    if (!cluster.isDue(owner)) step(owner);
    // A node may get a request before its overdue timer fires.
    if (random.chance(0.85)) this.#fireDue(connected, random);
    flow();
    clients?.write(position, connected, random, true);
    flow();
    for (const host of cutOff.length > 0 ? cutOff : [random.pick(hosts)]) clients?.readAt(host, random);
  }

  #deadlineOf(node: EndPoint, random: Random): number | undefined {
    const { system, constants, cluster, clocks } = this.#stage;
    this.#durations ??= durationsIn(constants);
    const state = system.definition.refinement.trace.strip(cluster.stateOf(node));
    const { named, all, isPartial } = deadlinesIn(state, clocks.read(node), cluster.readingsOf(node), this.#durations);
    this.isPartial ||= isPartial;
    const choices = named.length > 0 && random.chance(0.5) ? named : all;
    // A lease outlasts the timers that renew it.
    if (choices.length > 0) return random.chance(0.5) ? choices.at(-1) : random.pick(choices);
    return cluster.isDue(node) || cluster.msUntilTimer(node) >= waitMsMax ? undefined : cluster.wakeAtMs(node);
  }

  #runUntil(owner: EndPoint, dueMs: number, awake: readonly EndPoint[], random: Random): void {
    const { cluster, clocks, flow } = this.#stage;
    flow();
    for (let left = timersMax; left > 0; left--) {
      const ms = Math.min(...awake.map((node) => cluster.msUntilTimer(node)));
      if (!(ms < clocks.msUntil(owner, dueMs))) return;
      clocks.advance(ms);
      this.#fireDue(awake, random);
    }
  }

  /** Each node finishes its exchange before the next one starts, so that candidates do not split the vote. */
  #fireDue(nodes: readonly EndPoint[], random: Random): void {
    const { cluster, step, flow } = this.#stage;
    for (const node of shuffled(random, nodes)) {
      if (!cluster.isDue(node)) continue;
      step(node);
      flow();
    }
  }
}
