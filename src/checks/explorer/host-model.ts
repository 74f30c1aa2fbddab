/**
 * Model-checks real host code in small clusters, under all delivery orders, with the node's judge on each step. Host
 * code is imperative and cannot be rolled back, so each host is re-executed from the start on the same packets
 * (stateless search, after Godefroid's VeriSoft, 1997). States are deduplicated by their abstraction
 * (docs/explore.md, "Check a protocol").
 */
import { PhasedStepIo } from '../../host/step/phased-step-io.js';
import { Inbox } from '../../network/inbox.js';
import { packetKeyBy } from '../../protocol/global-state.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import { HostJudge } from '../../refinement/host/host-judge.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { type Violation, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';
import { always, type StateProperty, type SuccessorModel } from './model.js';
import { PartPool } from './part-pool.js';

/** One host's input history: the packets that it received in each step, in order. */
type Inputs<T extends HostTypes> = readonly (readonly Packet<T['message']>[])[];

/**
 * A state of the model: each host's abstract state without its constants, every sent packet, and the inputs that
 * brought each host to its state.
 */
export interface HostedState<T extends HostTypes> {
  readonly hosts: readonly object[];
  readonly sent: PersistentMap<string, Packet<T['message']>>;
  readonly inputs: readonly Inputs<T>[];
  /** The judge's verdict on the step that led here, if it was bad. */
  readonly refused: { readonly host: EndPoint; readonly code: string; readonly rule: string } | null;
}

/** A step of one host, identified by the packets that it receives. */
export interface HostedStep<T extends HostTypes> {
  readonly tag: 'step';
  readonly host: EndPoint;
  readonly taken: readonly Packet<T['message']>[];
}

/** The definition of a model of host code. */
export interface HostModelParts<T extends HostTypes> {
  readonly name: string;
  readonly definition: SystemDefinition<T>;
  readonly constants: T['constants'];
  readonly hosts: readonly EndPoint[];
  /** The maximum number of packets per step. Every ordered selection up to this size is tried, including none. */
  readonly receiveMax: number;
  /** The maximum number of steps per host. The clock always reads 0. */
  readonly stepsMax: number;
  readonly clientPackets?: readonly Packet<T['message']>[];
  readonly within?: (hosts: ReadonlyMap<EndPoint, T['state']>) => boolean;
  /** Properties over the hosts' protocol states and the sent packets. */
  readonly properties: readonly StateProperty<Reading<T>>[];
}

/** The view of a state that properties receive. */
export interface Reading<T extends HostTypes> {
  readonly hosts: ReadonlyMap<EndPoint, T['state']>;
  readonly sent: readonly Packet<T['message']>[];
}

interface Outcome<T extends HostTypes> {
  readonly after: object;
  readonly sends: readonly Packet<T['message']>[];
  readonly violation: Violation | undefined;
  readonly inputs: Inputs<T>;
}

const refines = 'every step of host code is what the protocol allows';

class HostExplorer<T extends HostTypes> {
  readonly #parts: HostModelParts<T>;
  readonly #keyOf: (packet: Packet<T['message']>) => string;
  readonly #states = new PartPool<object>();
  readonly #sets = new PartPool<HostedState<T>['sent']>();
  readonly #outcomes = new Map<Inputs<T>, Map<string, Outcome<T>>>();

  constructor(parts: HostModelParts<T>) {
    this.#parts = parts;
    this.#keyOf = packetKeyBy(parts.definition.refinement.codec.encode);
  }

  model(): SuccessorModel<HostedState<T>, HostedStep<T>> {
    const { name, within, stepsMax } = this.#parts;
    const property = (p: StateProperty<Reading<T>>): StateProperty<HostedState<T>> => {
      const read = (state: HostedState<T>) => ({ hosts: this.#restored(state), sent: [...state.sent.values()] });
      if (p.kind === 'always') return { ...p, holds: (state) => p.holds(read(state)) };
      if (p.kind === 'sometimes') return { ...p, holds: (state) => p.holds(read(state)) };
      if (p.kind === 'noDeadlock') return { ...p, mayEnd: (state) => p.mayEnd(read(state)) };
      return {
        ...p,
        premise: (state) => p.premise(read(state)),
        goal: (state) => p.goal(read(state)),
        recurring: (state) => p.recurring(read(state)),
      };
    };
    return {
      name,
      init: () => [this.#initial()],
      successors: (state, emit) => this.#from(state, emit),
      within: (state) =>
        state.inputs.every(({ length }) => length <= stepsMax) &&
        (within === undefined || within(this.#restored(state))),
      properties: [
        always(
          refines,
          ({ refused }) => refused === null || violated(refused.code, refused.rule, { host: refused.host }),
        ),
        ...this.#parts.properties.map(property),
      ],
      scope: { notChecked: ['invariants, the spec and replies (the model of the protocol checks them)'] },
      key: (state) => this.#key(state),
      finerThanKey: [],
      show: ({ hosts, sent, refused }) => ({ hosts, sent: [...sent.values()], refused }),
      showAction: ({ host, taken }) =>
        `step(${host} takes ${taken.map(({ source, message }) => `${message.tag} of ${source}`).join(', ') || 'nothing'})`,
    };
  }

  #initial(): HostedState<T> {
    const { hosts, clientPackets = [] } = this.#parts;
    const sent = PersistentMap.of(clientPackets.map((packet) => [this.#keyOf(packet), packet] as const));
    const none: Inputs<T> = [];
    return {
      hosts: hosts.map((me) => this.#run(me, none).state),
      sent: this.#sets.of(sent).value,
      inputs: hosts.map(() => none),
      refused: null,
    };
  }

  #key({ hosts, sent, refused }: HostedState<T>): Int32Array {
    const parts = [...hosts.map((host) => this.#states.of(host)), this.#sets.of(sent)];
    return Int32Array.from([refused === null ? 0 : 1, ...parts.flatMap(({ hi, lo }) => [hi, lo])]);
  }

  #restored({ hosts }: HostedState<T>): ReadonlyMap<EndPoint, T['state']> {
    const { definition, constants, hosts: names } = this.#parts;
    const { protocol, trace } = definition.refinement;
    return new Map(names.map((me, i) => [me, trace.restore(protocol.init(constants, me), hosts[i])]));
  }

  #from(state: HostedState<T>, emit: (action: HostedStep<T>, next: HostedState<T>) => void): void {
    if (state.refused !== null) return;
    const packets = [...state.sent.values()];
    this.#parts.hosts.forEach((me, i) => {
      const inbox = packets.filter(({ target }) => target === me);
      for (const taken of deliveries(inbox, this.#parts.receiveMax)) {
        const { after, sends, violation, inputs } = this.#step(me, state, i, taken);
        const sent = this.#with(state.sent, sends);
        const action: HostedStep<T> = { tag: 'step', host: me, taken };
        const refused = violation === undefined ? null : { host: me, code: violation.code, rule: violation.rule };
        const before = this.#states.of(state.hosts[i] as object).value;
        if (after === before && sent === state.sent && refused === null) emit(action, state);
        else emit(action, { hosts: state.hosts.with(i, after), sent, inputs: state.inputs.with(i, inputs), refused });
      }
    });
  }

  #with(sent: HostedState<T>['sent'], sends: readonly Packet<T['message']>[]): HostedState<T>['sent'] {
    const more = sends.filter((packet) => !sent.has(this.#keyOf(packet)));
    if (more.length === 0) return sent;
    const after = sent.withMutations((draft) => {
      for (const packet of more) draft.set(this.#keyOf(packet), packet);
    });
    return this.#sets.of(after).value;
  }

  #step(me: EndPoint, state: HostedState<T>, i: number, taken: readonly Packet<T['message']>[]): Outcome<T> {
    const before = state.inputs[i] as Inputs<T>;
    let known = this.#outcomes.get(before);
    if (known === undefined) {
      known = new Map();
      this.#outcomes.set(before, known);
    }
    const key = JSON.stringify([me, ...taken.map(this.#keyOf)]);
    const old = known.get(key);
    if (old !== undefined) return old;
    const inputs = [...before, taken];
    const { earlier, state: after, sends, violation } = this.#run(me, inputs);
    if (earlier !== this.#states.of(state.hosts[i] as object).value)
      throw new Error(`the host code of ${me} is not deterministic: the same packets led to a different state`);
    const outcome = { after, sends, violation, inputs };
    known.set(key, outcome);
    return outcome;
  }

  /** Runs a fresh host on `inputs`. Returns its state before and after the last step, and that step's packets. */
  #run(me: EndPoint, inputs: Inputs<T>) {
    const { definition, constants } = this.#parts;
    const { refinement } = definition;
    const { codec } = refinement;
    const host = definition.createHost(constants, me);
    const judge = new HostJudge(refinement, constants, me, 'full');
    const inbox = new Inbox<T['message']>(1_000);
    const io = new PhasedStepIo<T['message'], T['action']>({ me, inbox, codec, nowMs: () => 0, ghost: true });
    const abstract = (): object => this.#states.of(refinement.trace.strip(judge.state) as object).value;
    const first = judge.compareAll(host);
    let violation = E.isLeft(first) ? first.left : undefined;
    let earlier = abstract();
    let sends: readonly Packet<T['message']>[] = [];
    inputs.forEach((packets, step) => {
      earlier = abstract();
      for (const packet of packets) inbox.push({ packet, bytes: codec.encode(packet.message) });
      host.next(io.begin(step + 1));
      const record = io.finish();
      const verdict = judge.judge(record, host);
      if (E.isLeft(verdict)) violation = verdict.left;
      sends = record.events.flatMap((event): readonly Packet<T['message']>[] => {
        if (event.tag !== 'send') return [];
        const message = codec.decode(event.bytes);
        return E.isLeft(message) ? [] : [{ source: me, target: event.target, message: message.right }];
      });
    });
    return { earlier, state: abstract(), sends: violation === undefined ? sends : [], violation };
  }
}

/** Every list of at most `max` different packets. */
const deliveries = <M>(inbox: readonly Packet<M>[], max: number): readonly (readonly Packet<M>[])[] => {
  const lists: (readonly Packet<M>[])[] = [[]];
  for (let from = 0; from < lists.length; from++) {
    const list = lists[from] as readonly Packet<M>[];
    if (list.length < max) for (const packet of inbox) if (!list.includes(packet)) lists.push([...list, packet]);
  }
  return lists;
};

/** The model of a cluster of host code, within bounds. */
export const hostModel = <T extends HostTypes>(
  parts: HostModelParts<T>,
): SuccessorModel<HostedState<T>, HostedStep<T>> => new HostExplorer(parts).model();
