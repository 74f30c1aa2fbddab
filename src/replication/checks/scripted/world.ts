/** The machines, the network and the time of a scripted cluster. Nothing fails here unless the script says so. */
import type { NodeParts } from '../../../checks/simulator/machine/node-parts.js';
import { type SimulatedDatagram, SimulatedNetwork } from '../../../checks/simulator/machine/simulated-network.js';
import { SimulatedNode } from '../../../checks/simulator/machine/simulated-node.js';
import { VirtualTime } from '../../../checks/simulator/machine/virtual-time.js';
import type { SimulatedSystem } from '../../../checks/simulator/simulated-system.js';
import { transportSizes } from '../../../network/sizes.js';
import type { Random } from '../../../platform/random.js';
import { holds, type Violation } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { evidenceLines, violationHeadline } from '../../../tools/status/violation-words.js';
import type { EngineTypes } from '../../refinement/types.js';

/** The time that a datagram or a sync takes. */
const latencyMs = 1;

export type MachineParts = Pick<NodeParts<EngineTypes>, 'me' | 'hosts' | 'constants' | 'onTransition' | 'onViolation'>;

export class World {
  readonly time = new VirtualTime();
  readonly network = new SimulatedNetwork((datagram) => {
    this.time.after(latencyMs, () => this.#deliver(datagram));
  });
  readonly #system: SimulatedSystem<EngineTypes>;
  readonly #random: Random;
  /** The running process of each machine, or the one that will start next. */
  readonly #nodes = new Map<EndPoint, SimulatedNode<EngineTypes>>();
  readonly #running = new Set<EndPoint>();
  #cutOff: readonly EndPoint[] = [];
  #skippedMs = 0;
  #failure: Error | undefined;

  constructor(system: SimulatedSystem<EngineTypes>, random: Random) {
    this.#system = system;
    this.#random = random;
  }

  /** The time since the start, with all that was skipped. */
  get nowMs(): number {
    return Math.floor(this.time.nowMs) + this.#skippedMs;
  }

  /** Adds a machine with an empty disk. */
  async add(parts: MachineParts): Promise<void> {
    const ignore = (): undefined => undefined;
    const node = await SimulatedNode.open<EngineTypes>({
      ...parts,
      definition: this.#system.definition,
      statelessReplies: this.#system.statelessReplies,
      runsService: true,
      network: this.network,
      time: this.time,
      random: this.#random.fork(),
      sizes: transportSizes,
      steering: { foundsAtLatestVersion: true, lastingSyncMs: [latencyMs] },
      start: 'full',
      upgrades: undefined,
      durable: true,
      guarded: { mayRejoin: true, onGoal: ignore },
      crashPoints: 'none',
      comparesAll: false,
      understudies: false,
      isMonitored: false,
      hostFailsAt: undefined,
      handsOver: () => false,
      onBegin: () => holds,
      isJustified: () => holds,
      onReturn: ignore,
      onInput: ignore,
      onExcluded: ignore,
      onStep: ignore,
      conductOf: ignore,
    });
    this.#nodes.set(parts.me, node);
  }

  node(me: EndPoint): SimulatedNode<EngineTypes> {
    return this.#nodes.get(me) as SimulatedNode<EngineTypes>;
  }

  isRunning(me: EndPoint): boolean {
    return this.#running.has(me);
  }

  /** The running nodes that reach each other, if they are a majority; otherwise none. */
  get majority(): readonly EndPoint[] {
    const sides = Map.groupBy(this.#running, (me) => this.#cutOff.includes(me));
    return sides.values().find((side) => 2 * side.length > this.#nodes.size) ?? [];
  }

  start(me: EndPoint): void {
    this.#running.add(me);
    this.node(me).start();
  }

  end(me: EndPoint, how: 'kill' | 'stop' | 'wipe'): void {
    const node = this.node(me);
    if (how === 'stop') node.shutDown();
    this.#running.delete(me);
    this.#nodes.set(me, (how === 'wipe' ? undefined : node.restarted(false)) ?? node.forgotten());
  }

  /** Cuts the links between these nodes and the others, and restores all other links. */
  cutOff(nodes: readonly EndPoint[]): void {
    this.#cutOff = nodes;
  }

  /** Moves all clocks forward at once, as if every process were paused for that long. */
  skip(ms: number): void {
    this.#skippedMs += ms;
    for (const { clock } of this.#nodes.values()) clock.jump(ms);
  }

  /** Makes this and every later run throw. */
  fail(node: string, violation: Violation): void {
    const lines = [`${violationHeadline(violation)} (node ${node}, at ${this.nowMs} ms)`, ...evidenceLines(violation)];
    this.#failure ??= new Error(lines.join('\n'));
  }

  /** Runs until `isDone`, or for `limitMs`. Returns `isDone`. */
  run(limitMs: number, isDone: () => boolean = () => false): boolean {
    let isOver = false;
    const cancel = this.time.after(limitMs, () => {
      isOver = true;
    });
    while (this.#failure === undefined && !isOver && !isDone()) this.time.runNext();
    cancel();
    if (this.#failure !== undefined) throw this.#failure;
    return isDone();
  }

  #deliver(datagram: SimulatedDatagram): void {
    const { source, target } = datagram;
    const isBetweenNodes = this.#nodes.has(source) && this.#nodes.has(target);
    if (isBetweenNodes && this.#cutOff.includes(source) !== this.#cutOff.includes(target)) return;
    if (this.#running.has(target) || !this.#nodes.has(target)) this.network.deliver(datagram);
  }
}
