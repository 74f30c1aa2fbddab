/**
 * Models a protocol that calls an atomic object, such as a register that a lower layer provides. The object's spec
 * replaces its implementation. A pending call takes effect in any way that the spec allows, and its return waits until
 * the node consumes it. Unlike packets, completed calls and their returns are removed from the state.
 */
import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { AtomicObject } from '../../refinement/objects/object.js';
import {
  effectsOf,
  initialObject,
  type ObjectState,
  type OpenCall,
  openCall,
  resultOf,
  spontaneousStates,
} from '../../refinement/objects/object-state.js';
import { showValue } from '../../refinement/values/index.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { O } from '../../spec/prelude.js';
import type { ActionModel } from './model.js';
import { type ExploredCluster, type HostStep, type ProtocolModelParts, protocolModel } from './protocol-model.js';

/** Additional options for a model that runs on an object's spec. */
export interface ObjectModelParts<S> {
  /** Changes the initial state of a node, to leave a preparation such as an allocation out of the model. */
  readonly prepared?: (state: S) => S;
  /**
   * Renumbers a node's open calls with the smallest IDs. Returns the new state and a mapping from old to new IDs, which
   * gives `undefined` for a call that the node has abandoned. Without this function every retry leads to a new state,
   * and `within` must bound the number of calls.
   */
  readonly renumberCalls?: (state: S) => readonly [S, (id: number) => number | undefined];
  /**
   * Makes a call return in the step in which it takes effect, and drops an abandoned call once it cannot change the
   * object. The model is then much smaller, but omits the behaviors in which a node learns of its call's effect from
   * another node before the call returns.
   */
  readonly promptReturns?: boolean;
}

interface Pending {
  readonly host: EndPoint;
  /** -1 once the caller has abandoned the call, which can still take effect. */
  readonly id: number;
  readonly open: OpenCall;
}

type State<S, M, G> = ExploredCluster<S, M, G> & { readonly object: ObjectState; readonly calls: readonly Pending[] };

/** A step of the object. `call` and `results` are there for the reader of a trace. */
interface ObjectStep extends Partial<OpenCall> {
  readonly tag: string;
  /** The position of the call that takes effect; absent for a step without a call. */
  readonly index?: number;
  readonly choice: number;
}

/** A step of a node or of the object. With `effect`, the call takes effect in the same step as its return. */
type Action<Step> = HostStep<Step> & { readonly effect?: HostStep<Step> };

const isObjectStep = ({ tag }: Tagged): boolean => tag === 'object.call' || tag === 'object.happen';

const inOrder = (a: Pending, b: Pending): number =>
  a.host === b.host ? a.id - b.id || (showValue(a.open) < showValue(b.open) ? -1 : 1) : a.host < b.host ? -1 : 1;

class ObjectExplorer<C, S, M extends Tagged, Step extends Tagged, G, Spec, SpecStep> {
  readonly #object: AtomicObject;
  readonly #parts: ProtocolModelParts<C, S, M, Step, G, Spec, SpecStep> & ObjectModelParts<S>;
  readonly #nodes: ActionModel<ExploredCluster<S, M, G>, HostStep<Step>>;
  /** The calls of the protocol step that ran last, and its renumbering. */
  #last: { readonly calls: readonly Packet<M>[]; readonly idOf: (id: number) => number | undefined } | undefined;

  constructor(object: AtomicObject, parts: ProtocolModelParts<C, S, M, Step, G, Spec, SpecStep> & ObjectModelParts<S>) {
    this.#object = object;
    this.#parts = parts;
    const { protocol, renumberCalls, prepared } = parts;
    const isCall = ({ source, target, message }: Packet<M>): boolean =>
      message.tag === object.callTag && source === target;
    this.#nodes = protocolModel({
      ...parts,
      protocol: {
        ...protocol,
        ...(prepared && { init: (_: unknown, me: EndPoint) => prepared(protocol.init(parts.constants, me)) }),
        consumes: (step) => (this.#returnOf(step) === undefined ? protocol.consumes(step) : undefined),
        step: (before, step) => {
          const next = protocol.step(before, step);
          if (O.isNone(next)) return next;
          const { sends } = next.value;
          const [state, idOf] = renumberCalls?.(next.value.state) ?? [next.value.state, (id: number) => id];
          this.#last = { calls: sends.filter(isCall), idOf };
          return O.some({ state, sends: sends.filter((packet) => !isCall(packet)) });
        },
      },
    });
  }

  model(): ActionModel<State<S, M, G>, HostStep<Step>> {
    const nodes = this.#nodes;
    return {
      ...(nodes as unknown as ActionModel<State<S, M, G>, HostStep<Step>>),
      name: `${nodes.name}, on the spec of ${this.#object.name}`,
      init: () => [...nodes.init()].map((state) => ({ ...state, object: initialObject, calls: [] })),
      actions: (state) => this.#actions(state),
      next: (state, action) => this.#next(state, action),
      show: (state) => ({ ...(nodes.show?.(state) as object), object: state.object, calls: state.calls }),
    };
  }

  #returnOf(step: Step): { readonly id: number } | undefined {
    const packet = this.#parts.protocol.consumes(step);
    const isReturn = packet?.message.tag === this.#object.returnTag && packet.source === packet.target;
    return isReturn ? (packet.message as Tagged as Tagged & { readonly id: number }) : undefined;
  }

  *#actions(state: State<S, M, G>): Iterable<Action<Step>> {
    // A first boot commutes with the steps of other nodes and with the object's, so one order of them is enough.
    const [booting] = state.boots?.waiting.filter((host) => state.crashed?.includes(host) !== true) ?? [];
    if (booting !== undefined) {
      for (const action of this.#nodes.actions(state)) if (action.host === booting) yield action;
      return;
    }
    yield* this.#nodes.actions(state);
    for (const pending of state.calls) yield* this.#returns(state, pending);
    const object = this.#object;
    const action = (host: EndPoint, step: ObjectStep) => ({ tag: step.tag, host, step: step as Tagged as Step });
    for (const [index, pending] of state.calls.entries())
      for (const [choice, [, open]] of effectsOf(object, state.object, pending.open).entries()) {
        const effect = action(pending.host, { tag: 'object.call', index, choice, ...open });
        const returns = this.#parts.promptReturns === true ? [...this.#returns(state, { ...pending, open })] : [];
        if (returns.length === 0) yield effect;
        for (const one of returns) yield { ...one, effect };
      }
    for (const choice of this.#spontaneousStates(state).keys())
      yield action(this.#parts.hosts[0] as EndPoint, { tag: 'object.happen', choice });
  }

  #spontaneousStates({ object, calls }: State<S, M, G>): readonly ObjectState[] {
    const open = calls.map((pending) => pending.open);
    return spontaneousStates(this.#object, object, open);
  }

  *#returns({ crashed, hosts }: State<S, M, G>, { host, id, open }: Pending): Iterable<HostStep<Step>> {
    const { enabledSteps, timeMs: nowMs = 0 } = this.#parts;
    const ended = resultOf(this.#object, open);
    if (ended === undefined || id < 0 || crashed?.includes(host)) return;
    const message = { tag: this.#object.returnTag, id, ...ended } as Tagged as M;
    for (const step of enabledSteps(hosts.get(host) as S, { inbox: [{ source: host, target: host, message }], nowMs }))
      if (this.#returnOf(step) !== undefined) yield { tag: step.tag, host, step };
  }

  #next(state: State<S, M, G>, action: Action<Step>): State<S, M, G> | undefined {
    if (isObjectStep(action)) return this.#tidied(this.#afterObject(state, action));
    const from = action.effect === undefined ? state : this.#afterObject(state, action.effect);
    return from && this.#tidied(this.#afterNode(from, action));
  }

  #afterObject(state: State<S, M, G>, action: HostStep<Step>): State<S, M, G> | undefined {
    const { index, choice } = action.step as Tagged as ObjectStep;
    if (index === undefined) {
      const object = this.#spontaneousStates(state)[choice];
      return object && { ...state, object };
    }
    const pending = state.calls[index] as Pending;
    const effect = effectsOf(this.#object, state.object, pending.open)[choice];
    return (
      effect && {
        ...state,
        object: effect[0],
        calls: state.calls.with(index, { ...pending, open: effect[1] }),
      }
    );
  }

  #afterNode(state: State<S, M, G>, action: HostStep<Step>): State<S, M, G> | undefined {
    const { host, step, fault } = action;
    this.#last = undefined;
    const next = this.#nodes.next(state, action) as State<S, M, G> | undefined;
    if (next === undefined || fault === 'lose' || fault === 'crash') return next;
    const { calls: made, idOf } = this.#taken();
    const returned = this.#returnOf(step)?.id;
    const calls = [
      ...state.calls.filter((pending) => pending.host !== host || pending.id !== returned),
      ...made.map(({ message }): Pending => {
        const { id, call } = message as Tagged as Tagged & { readonly id: number; readonly call: unknown };
        return { host, id, open: openCall(this.#object, call) };
      }),
    ].map((pending) => (pending.host === host ? { ...pending, id: idOf(pending.id) ?? -1 } : pending));
    return { ...next, calls };
  }

  #taken(): { readonly calls: readonly Packet<M>[]; readonly idOf: (id: number) => number | undefined } {
    if (this.#last === undefined) throw new Error('a step of a node did not run its protocol');
    return this.#last;
  }

  /** Drops the abandoned calls that no longer matter, and sorts the rest, so that equal states are equal values. */
  #tidied(state: State<S, M, G> | undefined): State<S, M, G> | undefined {
    const matters = ({ id, open }: Pending): boolean => {
      if (id >= 0) return true;
      if (this.#parts.promptReturns !== true) return open.results.includes(null);
      const { object } = state as State<S, M, G>;
      return effectsOf(this.#object, object, open).some(([next]) => next !== object);
    };
    return state && { ...state, calls: state.calls.filter(matters).sort(inOrder) };
  }
}

/** The model of a protocol that uses `object`. Its checks see neither calls nor returns among the packets. */
export const objectModel = <C, S, M extends Tagged, Step extends Tagged, G, Spec, SpecStep>(
  object: AtomicObject,
  parts: ProtocolModelParts<C, S, M, Step, G, Spec, SpecStep> & ObjectModelParts<S>,
): ActionModel<ExploredCluster<S, M, G>, HostStep<Step>> => new ObjectExplorer(object, parts).model() as never;
