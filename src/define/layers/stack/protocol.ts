/** The protocol of a stack. Every node has the state of both layers, and each step is a step of one of them. */
import { type ActionProtocol, type ActionStep, ignoring } from '../../../protocol/actions.js';
import type { Successor } from '../../../protocol/protocol.js';
import type { Tagged } from '../../../refinement/cluster/cluster.js';
import type { Packet } from '../../../spec/packet.js';
import { O } from '../../../spec/prelude.js';
import { type Layers, type Routes, type Side, sides } from './routes.js';

type Step = ActionStep<Tagged>;
type State = Layers<unknown>;
type Received = Packet<Tagged> | undefined;

/** A protocol whose types are hidden. */
export type AnyProtocol<C = unknown, S = unknown> = ActionProtocol<C, S, Tagged, Step>;

interface LayerAction {
  readonly side: Side;
  readonly name: string;
}

const stepWith = (tag: string, packet: Received, { timeMs, witness }: Step): Step => {
  // Field by field, as in an action table: the judge makes two of these for each action.
  const step: { -readonly [Name in keyof Step]: Step[Name] } = { tag };
  if (packet !== undefined) step.packet = packet;
  if (timeMs !== undefined) step.timeMs = timeMs;
  if (witness !== undefined) step.witness = witness;
  return step;
};

/** The actions of both layers. Each has its layer's name as a prefix, except `ignore`, which goes by its packet. */
export class StackedActions {
  readonly #layers: Layers<AnyProtocol>;
  readonly #routes: Routes;
  readonly #actions = new Map<string, LayerAction>();
  readonly #spontaneous: readonly string[];

  constructor(layers: Layers<AnyProtocol>, routes: Routes) {
    this.#layers = layers;
    this.#routes = routes;
    for (const side of sides)
      for (const name of layers[side].names)
        if (name !== ignoring) this.#actions.set(this.#outerName(side, name), { side, name });
    this.#spontaneous = sides.flatMap((side) => this.#namesIn(side, undefined));
  }

  get names(): readonly string[] {
    return [...this.#actions.keys(), ignoring];
  }

  /** The step of the layer `side` that `step` stands for; `undefined` for a step of the other layer. */
  innerStep(side: Side, step: Step): Step | undefined {
    const action = this.#actionOf(step.tag, step.packet);
    return action?.side === side ? stepWith(action.name, this.#inner(step.packet), step) : undefined;
  }

  step(s: State, step: Step): O.Option<Successor<State, Tagged>> {
    const { tag, packet } = step;
    const action = this.#actionOf(tag, packet);
    if (action === undefined) return this.#isUnrouted(tag, packet) ? O.some({ state: s, sends: [] }) : O.none;
    const { side, name } = action;
    const next = this.#layers[side].step(s[side], stepWith(name, this.#inner(packet), step));
    if (O.isNone(next)) return next;
    const { state: own, sends } = next.value;
    const changed = side === 'upper' ? { upper: own, lower: s.lower } : { upper: s.upper, lower: own };
    const state = own === s[side] ? s : changed;
    return O.some({ state, sends: side === 'upper' ? sends : this.#lowerSends(packet, sends) });
  }

  stepOf(tag: string, packet: Received, timeMs: number | undefined, witness: unknown): Step | undefined {
    const action = this.#actionOf(tag, packet);
    if (action === undefined) return packet && this.#isUnrouted(tag, packet) ? { tag, packet } : undefined;
    const step = this.#layers[action.side].stepOf(action.name, this.#inner(packet), timeMs, witness);
    return step && stepWith(tag, packet, step);
  }

  namesFor(packet: Received): readonly string[] {
    if (packet === undefined) return this.#spontaneous;
    const side = this.#routes.receiver(packet);
    return side === undefined ? [ignoring] : this.#namesIn(side, packet);
  }

  stepsFor(tag: string, s: State, packet: Received, nowMs: number): readonly Step[] {
    const action = this.#actionOf(tag, packet);
    if (action === undefined) return packet && this.#isUnrouted(tag, packet) ? [{ tag, packet }] : [];
    const { side, name } = action;
    const steps = this.#layers[side].stepsFor(name, s[side], this.#inner(packet), nowMs);
    return steps.map((step) => stepWith(tag, packet, step));
  }

  #lowerSends(consumed: Received, sends: readonly Packet<Tagged>[]): readonly Packet<Tagged>[] {
    const outer: Packet<Tagged>[] = [];
    const boot = consumed && this.#routes.upperBoot(consumed);
    if (consumed && boot) outer.push({ source: consumed.target, target: consumed.target, message: boot });
    // The packets of a broadcast share one message, which lets the judge compare it once.
    let last: Tagged | undefined;
    let wrapped: Tagged | undefined;
    for (const { source, target, message } of sends) {
      if (message !== last || wrapped === undefined) wrapped = this.#routes.outer('lower', message);
      last = message;
      outer.push({ source, target, message: wrapped });
    }
    return outer;
  }

  #actionOf(tag: string, packet: Received): LayerAction | undefined {
    const action = this.#actions.get(tag);
    if (packet === undefined) return action;
    const side = this.#routes.receiver(packet);
    if (tag === ignoring) return side && { side, name: ignoring };
    return action?.side === side ? action : undefined;
  }

  #isUnrouted(tag: string, packet: Received): boolean {
    return tag === ignoring && packet !== undefined && this.#routes.receiver(packet) === undefined;
  }

  #namesIn(side: Side, packet: Received): readonly string[] {
    return this.#layers[side].namesFor(this.#inner(packet)).map((name) => this.#outerName(side, name));
  }

  #outerName(side: Side, name: string): string {
    return name === ignoring ? name : this.#routes.prefixed(side, name);
  }

  #inner(packet: Received): Received {
    return packet && this.#routes.inner(packet);
  }
}

/** The protocol of the stack of `layers`. */
export const stackedProtocol = (
  layers: Layers<AnyProtocol>,
  routes: Routes,
  actions: StackedActions,
): AnyProtocol<State, State> => {
  const { upper, lower } = layers;
  const lowerBoot = lower.boot;
  const boot = lowerBoot === undefined ? upper.boot : (seed: number) => routes.outer('lower', lowerBoot(seed));
  return {
    name: upper.name,
    names: actions.names,
    init: (constants, me) => ({ upper: upper.init(constants.upper, me), lower: lower.init(constants.lower, me) }),
    step: (s, step) => actions.step(s, step),
    consumes: ({ packet }) => packet,
    reads: ({ timeMs }) => timeMs,
    stepOf: (tag, packet, timeMs, witness) => actions.stepOf(tag, packet, timeMs, witness),
    namesFor: (packet) => actions.namesFor(packet),
    stepsFor: (tag, s, packet, nowMs) => actions.stepsFor(tag, s, packet, nowMs),
    enabledSteps: (s, { inbox, nowMs }) =>
      [undefined, ...inbox].flatMap((packet) =>
        actions.namesFor(packet).flatMap((tag) => actions.stepsFor(tag, s, packet, nowMs)),
      ),
    wakeAtMs: (s, nowMs) => Math.min(upper.wakeAtMs(s.upper, nowMs), lower.wakeAtMs(s.lower, nowMs)),
    layerOf: (packet, end) => {
      const side = routes[end](packet);
      return side && routes.names[side];
    },
    ...(boot && { boot }),
  };
};
