/**
 * A protocol that uses an object, as a model on that object's spec. A call waits, takes effect in any way that the
 * spec allows, and its return waits until the node consumes it. Unlike packets, both then leave nothing behind.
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

/** What a model on a spec needs in addition. */
export interface ObjectModelParts<S> {
  /**
   * Gives a node's open calls the smallest IDs, and says what became of each old ID; `undefined` for a call that the
   * node has forgotten. Without it every retry leads to a new state, and `within` must bound the number of calls.
   */
  readonly renumberCalls?: (state: S) => readonly [S, (id: number) => number | undefined];
}

interface Pending {
  readonly host: EndPoint;
  /** -1 once the caller has forgotten the call. It can still take effect. */
  readonly id: number;
  readonly open: OpenCall;
}

type State<S, M, G> = ExploredCluster<S, M, G> & { readonly object: ObjectState; readonly calls: readonly Pending[] };

/** A step of the object. It carries its result, so that it can be replayed. */
interface ObjectStep {
  readonly tag: string;
  /** The position of the call that takes effect; absent for a step without a call. */
  readonly index?: number;
  readonly choice: number;
  readonly shown: string;
}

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
    const { protocol, renumberCalls } = parts;
    const isCall = ({ source, target, message }: Packet<M>): boolean =>
      message.tag === object.callTag && source === target;
    this.#nodes = protocolModel({
      ...parts,
      protocol: {
        ...protocol,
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
      next: (state, action) =>
        isObjectStep(action) ? this.#afterObject(state, action) : this.#afterNode(state, action),
      showAction: (action) =>
        isObjectStep(action) ? (action.step as Tagged as ObjectStep).shown : (nodes.showAction?.(action) ?? action.tag),
      show: (state) => ({ ...(nodes.show?.(state) as object), object: state.object, calls: state.calls }),
    };
  }

  #returnOf(step: Step): { readonly id: number } | undefined {
    const packet = this.#parts.protocol.consumes(step);
    const isReturn = packet?.message.tag === this.#object.returnTag && packet.source === packet.target;
    return isReturn ? (packet.message as Tagged as Tagged & { readonly id: number }) : undefined;
  }

  *#actions(state: State<S, M, G>): Iterable<HostStep<Step>> {
    const object = this.#object;
    const { enabledSteps, timeMs: nowMs = 0, hosts } = this.#parts;
    const ofObject = (host: EndPoint, step: ObjectStep) => ({ tag: step.tag, host, step: step as Tagged as Step });
    yield* this.#nodes.actions(state);
    for (const [index, { host, id, open }] of state.calls.entries()) {
      for (const [choice, [, after]] of effectsOf(object, state.object, open).entries()) {
        const step = { tag: 'object.call', index, choice };
        const shown = (): string =>
          `${host} ${showValue(open.call)} takes effect: ${showValue(resultOf(object, after) ?? after.results)}`;
        yield ofObject(host, Object.defineProperty(step, 'shown', { get: shown }) as ObjectStep);
      }
      const ended = resultOf(object, open);
      if (ended === undefined || state.crashed?.includes(host)) continue;
      const inbox = [{ source: host, target: host, message: { tag: object.returnTag, id, ...ended } as Tagged as M }];
      for (const step of enabledSteps(state.hosts.get(host) as S, { inbox, nowMs }))
        if (this.#returnOf(step) !== undefined) yield { tag: step.tag, host, step };
    }
    for (const choice of spontaneousStates(object, state.object).keys())
      yield ofObject(hosts[0] as EndPoint, {
        tag: 'object.happen',
        choice,
        shown: `${object.name} changes without a call`,
      });
  }

  #afterObject(state: State<S, M, G>, action: HostStep<Step>): State<S, M, G> | undefined {
    const { index, choice } = action.step as Tagged as ObjectStep;
    if (index === undefined) {
      const object = spontaneousStates(this.#object, state.object)[choice];
      return object && { ...state, object };
    }
    const pending = state.calls[index] as Pending;
    const effect = effectsOf(this.#object, state.object, pending.open)[choice];
    return (
      effect && {
        ...state,
        object: effect[0],
        calls: this.#kept(state.calls.with(index, { ...pending, open: effect[1] })),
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
    return { ...next, calls: this.#kept(calls) };
  }

  #taken(): { readonly calls: readonly Packet<M>[]; readonly idOf: (id: number) => number | undefined } {
    if (this.#last === undefined) throw new Error('a step of a node did not run its protocol');
    return this.#last;
  }

  /** Without the calls whose results no node waits for, and in one order, so that equal states are equal values. */
  #kept(calls: readonly Pending[]): readonly Pending[] {
    return calls.filter(({ id, open }) => id >= 0 || open.results.includes(null)).sort(inOrder);
  }
}

/** The model of a protocol that uses `object`. Its checks see neither calls nor returns among the packets. */
export const objectModel = <C, S, M extends Tagged, Step extends Tagged, G, Spec, SpecStep>(
  object: AtomicObject,
  parts: ProtocolModelParts<C, S, M, Step, G, Spec, SpecStep> & ObjectModelParts<S>,
): ActionModel<ExploredCluster<S, M, G>, HostStep<Step>> => new ObjectExplorer(object, parts).model() as never;
