/** A transformer's protocol: the actions of its inner system on unwrapped packets, and some actions of its own. */

import { type ActionProtocol, type ActionStep, ignoring } from '../../protocol/actions.js';
import type { Successor } from '../../protocol/protocol.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { O } from '../../spec/prelude.js';
import { type Envelope, innerPacket } from './envelope.js';
import { innerName, outerName } from './names.js';

/** The state or the host of a transformer. */
export interface Wrapped<Inner> {
  readonly inner: Inner;
}

/** What a transformer adds to a protocol. `S` and `M` are the inner state and messages, `OS` and `OM` the outer. */
export interface ProtocolLayer<C, S, M, OS extends Wrapped<S>, OM> extends Envelope<M, OM> {
  /**
   * The transformer's own actions, its name and the whole initial state. The actions must not change `inner`, and one
   * of them must consume each packet that is not delivered.
   */
  readonly own: ActionProtocol<C, OS, OM, ActionStep<OM>>;
  /** Whether the inner system may consume this packet now. */
  readonly delivers: (state: OS, packet: Packet<OM>) => boolean;
  /** Whether a node should take no inner action for now, without a packet or with this one. Not enforced on hosts. */
  readonly holdsBack?: (state: OS, packet: Packet<OM> | undefined) => boolean;
  /** Whether `after` needs the clock. Every inner action then reads it. */
  readonly timed?: boolean;
  /** The outer result of a step that led the inner system to `next`. */
  readonly after: (state: OS, step: ActionStep<OM>, next: Successor<S, M>) => Successor<OS, OM>;
}

type Named = Pick<ActionProtocol<never, never, never, never>, 'names'>;

/** The names of a layer's own actions. */
export const ownNames = (own: Named): readonly string[] => own.names.filter((name) => name !== ignoring);

/** Returns the function from a step to the inner step that it stands for: `undefined` for the layer's own actions. */
export const innerSteps = <M, OM>({
  own,
  unwrap,
}: {
  readonly own: Named;
  readonly unwrap: (message: OM) => M | undefined;
}): ((step: ActionStep<OM>) => ActionStep<M> | undefined) => {
  const names = ownNames(own);
  return ({ packet: outer, ...step }) => {
    const packet = outer && innerPacket(unwrap, outer);
    if (names.includes(step.tag) || (outer !== undefined && packet === undefined)) return undefined;
    return { ...step, tag: innerName(names, step.tag), ...(packet && { packet }) };
  };
};

class LiftedActions<C, S, M, OS extends Wrapped<S>, OM> {
  readonly #inner: ActionProtocol<C, S, M, ActionStep<M>>;
  readonly #layer: ProtocolLayer<C, S, M, OS, OM>;
  readonly #own: readonly string[];
  readonly #innerStep: (step: ActionStep<OM>) => ActionStep<M> | undefined;

  constructor(inner: ActionProtocol<C, S, M, ActionStep<M>>, layer: ProtocolLayer<C, S, M, OS, OM>) {
    this.#inner = inner;
    this.#layer = layer;
    this.#own = ownNames(layer.own);
    this.#innerStep = innerSteps(layer);
  }

  get names(): readonly string[] {
    return [...this.#inner.names.map((name) => outerName(this.#own, name)), ...this.#own];
  }

  step(s: OS, step: ActionStep<OM>): O.Option<Successor<OS, OM>> {
    const { own, delivers, after } = this.#layer;
    if (this.#own.includes(step.tag)) return own.step(s, step);
    const inner = this.#innerStep(step);
    if (inner === undefined || (step.packet !== undefined && !delivers(s, step.packet))) return O.none;
    return O.map((next: Successor<S, M>) => after(s, step, next))(this.#inner.step(s.inner, inner));
  }

  stepOf(name: string, packet: Packet<OM> | undefined, timeMs: number | undefined, witness: unknown) {
    if (this.#own.includes(name)) return this.#layer.own.stepOf(name, packet, timeMs, witness);
    const bare = this.#bare(packet);
    if ((packet !== undefined && bare === undefined) || (this.#layer.timed && timeMs === undefined)) return undefined;
    const step = this.#inner.stepOf(innerName(this.#own, name), bare, timeMs, witness);
    return step && this.#outer(step, packet, timeMs as number);
  }

  namesFor(packet: Packet<OM> | undefined): readonly string[] {
    const bare = this.#bare(packet);
    const inner = packet !== undefined && bare === undefined ? [] : this.#inner.namesFor(bare);
    return [...inner.map((name) => outerName(this.#own, name)), ...this.#ownNamesFor(packet)];
  }

  stepsFor(name: string, s: OS, packet: Packet<OM> | undefined, nowMs: number): readonly ActionStep<OM>[] {
    const passes = this.#passes(s, packet);
    if (this.#own.includes(name)) return passes && packet ? [] : this.#layer.own.stepsFor(name, s, packet, nowMs);
    if (!passes) return [];
    const steps = this.#inner.stepsFor(innerName(this.#own, name), s.inner, this.#bare(packet), nowMs);
    return steps.map((step) => this.#outer(step, packet, nowMs));
  }

  enabledSteps(s: OS, inbox: readonly Packet<OM>[], nowMs: number): readonly ActionStep<OM>[] {
    const { own } = this.#layer;
    // A model's clock stands still, so the layer's timers count as always due.
    const steps = this.#ownNamesFor(undefined)
      .flatMap((name) => own.stepsFor(name, s, undefined, Number.MAX_SAFE_INTEGER))
      .map((step) => (step.timeMs === undefined ? step : { ...step, timeMs: nowMs }));
    // What the layer does without a timer it does at once. Other orders only delay its packets, as the network can.
    const urgent = steps.find(({ timeMs }) => timeMs === undefined);
    if (urgent !== undefined) return [urgent];
    const outerOf = new Map<Packet<M>, Packet<OM>>();
    for (const packet of inbox) {
      if (this.#passes(s, packet)) outerOf.set(this.#bare(packet) as Packet<M>, packet);
      else for (const name of this.#ownNamesFor(packet)) steps.push(...own.stepsFor(name, s, packet, nowMs));
    }
    for (const step of this.#inner.enabledSteps(s.inner, { inbox: [...outerOf.keys()], nowMs })) {
      const packet = step.packet && outerOf.get(step.packet);
      if (packet !== undefined || this.#passes(s, undefined)) steps.push(this.#outer(step, packet, nowMs));
    }
    return steps;
  }

  wakeAtMs(s: OS, nowMs: number): number {
    const inner = this.#passes(s, undefined) ? this.#inner.wakeAtMs(s.inner, nowMs) : Infinity;
    return Math.min(inner, this.#layer.own.wakeAtMs(s, nowMs));
  }

  /** Whether the inner system gets this packet, or may act without one. */
  #passes(s: OS, packet: Packet<OM> | undefined): boolean {
    const { delivers, holdsBack } = this.#layer;
    return (packet === undefined || delivers(s, packet)) && holdsBack?.(s, packet) !== true;
  }

  #ownNamesFor(packet: Packet<OM> | undefined): readonly string[] {
    return this.#layer.own.namesFor(packet).filter((name) => name !== ignoring);
  }

  #bare(packet: Packet<OM> | undefined): Packet<M> | undefined {
    return packet && innerPacket(this.#layer.unwrap, packet);
  }

  #outer({ packet: _, ...step }: ActionStep<M>, packet: Packet<OM> | undefined, timeMs: number): ActionStep<OM> {
    const tag = outerName(this.#own, step.tag);
    return { ...step, tag, ...(packet && { packet }), ...(this.#layer.timed && { timeMs }) };
  }
}

/** The protocol `inner` inside `layer`. */
export const liftedProtocol = <C, S, M, Step, OS extends Wrapped<S>, OM>(
  inner: ActionProtocol<C, S, M, Step>,
  layer: ProtocolLayer<C, S, M, OS, OM>,
): ActionProtocol<C, OS, OM, ActionStep<OM>> => {
  const actions = new LiftedActions(inner as unknown as ActionProtocol<C, S, M, ActionStep<M>>, layer);
  const { boot } = inner;
  return {
    name: layer.own.name,
    names: actions.names,
    init: (constants: C, me: EndPoint) => layer.own.init(constants, me),
    step: (s, step) => actions.step(s, step),
    consumes: ({ packet }) => packet,
    reads: ({ timeMs }) => timeMs,
    stepOf: (...parts) => actions.stepOf(...parts),
    namesFor: (packet) => actions.namesFor(packet),
    stepsFor: (...parts) => actions.stepsFor(...parts),
    enabledSteps: (s, { inbox, nowMs }) => actions.enabledSteps(s, inbox, nowMs),
    wakeAtMs: (s, nowMs) => actions.wakeAtMs(s, nowMs),
    ...(boot && { boot: (seed) => layer.wrap(boot(seed), 0) }),
  };
};
