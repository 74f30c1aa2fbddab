/**
 * The clients of an explored protocol. A request is called when a node first acts on it, and returns when a reply is
 * sent. A real client can have this timing, and it is the strictest for the check: the shorter the operations, the
 * fewer linearization orders they allow. States hold only which replies precede which calls, so that interleavings with
 * the same history stay one state.
 */

import { outOfBudget } from '../../refinement/check-kind.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import { equalValues, showValue } from '../../refinement/values/index.js';
import { type Check, holds, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';
import { type Call, type CallId, HistoryRecorder, judgeRecorded, type Result } from '../linearizability/index.js';
import { uncheckedModel } from '../linearizability/models/unchecked.js';
import type { ClientParts } from '../simulator/users/service.js';

/** Lets a model recognize the requests among its `clientPackets`, and their replies. */
export interface ExploredClients<M> {
  readonly words: ClientParts<M>;
  readonly asks: readonly string[];
  /** For a transformed system: the message inside, for which `words` was written. */
  readonly unwrap?: (message: M) => M | undefined;
  /** Whether a request that was sent to several nodes stays with the first that acts on it, until it is redirected. */
  readonly oneNodeAtATime?: boolean;
}

interface Called {
  /** For each request, the number of its replies that had been sent before this call. */
  readonly after: readonly number[];
  /** The distinct replies to this request. The client may receive any of them. */
  readonly replies: readonly Result[];
  /** With `oneNodeAtATime`: the node that is handling the request. */
  readonly node: EndPoint | null;
}

/** By the position of the request; `null` until it is called. */
export type RequestStates = readonly (Called | null)[];

interface Request<M> {
  readonly packet: Packet<M>;
  readonly call: Call;
  readonly label: string;
  /** The arguments for `words.answer`. Without them, the outcome of the request stays unknown. */
  readonly sentAs: { readonly asked: string; readonly seqno: number } | undefined;
}

/** Reads the sequence number of `message` from the field where `one` holds 1 and `two` holds 2. */
const seqnoIn = (message: unknown, one: unknown, two: unknown): number | undefined => {
  if (one === 1 && two === 2) return typeof message === 'number' ? message : undefined;
  if (typeof one !== 'object' || one === null) return undefined;
  const at = (value: unknown, field: string): unknown => (value as Record<string, unknown> | undefined)?.[field];
  return Object.keys(one).flatMap((field) => seqnoIn(at(message, field), at(one, field), at(two, field)) ?? [])[0];
};

const requestOf = <M extends Tagged>(
  { words, asks }: ExploredClients<M>,
  packet: Packet<M>,
  call: Call,
): Request<M> => {
  const candidates = asks.map((asked) => ({
    asked,
    seqno: seqnoIn(packet.message, words.request(asked, 1), words.request(asked, 2)),
  }));
  for (const { asked, seqno = 1 } of candidates)
    if (equalValues(words.request(asked, seqno), packet.message))
      return { packet, call, label: asked, sentAs: { asked, seqno } };
  // The model may supply a request whose arguments match no entry of `asks`. Use an entry with the same operation.
  const { asked, seqno } =
    candidates.find((one) => words.call({ ...packet, message: words.request(one.asked, 1) })?.op === call.op) ?? {};
  const sentAs = asked === undefined || seqno === undefined ? undefined : { asked, seqno };
  return { packet, call, label: showValue(packet.message), sentAs };
};

/** Every choice of one reply for each request, by its position; -1 for a request without any. */
const choicesIn = (states: RequestStates): readonly (readonly number[])[] =>
  states.reduce<readonly (readonly number[])[]>(
    (choices, state) =>
      choices.flatMap((choice) =>
        (state?.replies.length ? [...state.replies.keys()] : [-1]).map((i) => [...choice, i]),
      ),
    [[]],
  );

const repliesBefore = ({ after }: Called): number => after.reduce((sum, count) => sum + count, 0);

export class ClientRequests<M extends Tagged> {
  readonly #clients: ExploredClients<M>;
  readonly #requests: Request<M>[] = [];
  readonly #positions = new WeakMap<Packet<M>, number>();
  readonly #verdicts = new Map<string, Check>();

  constructor(clients: ExploredClients<M>, packets: readonly Packet<M>[]) {
    this.#clients = clients;
    for (const outer of packets) {
      const packet = this.#inner(outer);
      const call = packet && clients.words.call(packet);
      if (packet && call && this.#find(packet) < 0) this.#requests.push(requestOf(clients, packet, call));
    }
    // A reply could belong to either of two requests with the same client and number.
    const keys = this.#requests.map(({ packet, sentAs }) => `${packet.source} ${sentAs?.seqno}`);
    for (const [i, key] of keys.entries())
      if (keys.indexOf(key) !== keys.lastIndexOf(key))
        this.#requests[i] = { ...(this.#requests[i] as Request<M>), sentAs: undefined };
  }

  /** The name of the clients' model; `undefined` for a service that is not linearizable. */
  get model(): string | undefined {
    const { model } = this.#clients.words;
    const name = typeof model === 'string' ? model : model.name;
    return name === uncheckedModel.name ? undefined : name;
  }

  get initial(): RequestStates {
    return this.#requests.map(() => null);
  }

  /** The names of the requests whose replies can be recognized, and of the others. */
  get labels(): { readonly checked: readonly string[]; readonly unchecked: readonly string[] } {
    return {
      checked: this.#requests.flatMap(({ label, sentAs }) => (sentAs ? [label] : [])),
      unchecked: this.#requests.flatMap(({ label, sentAs }) => (sentAs ? [] : [label])),
    };
  }

  /** For each checked request, whether it has a reply. */
  answered(states: RequestStates): readonly boolean[] {
    return this.#requests.flatMap(({ sentAs }, i) => (sentAs ? [Boolean(states[i]?.replies.length)] : []));
  }

  /** False for the copy of a request that another node has taken. */
  mayArrive(states: RequestStates, packet: Packet<M>): boolean {
    return (states[this.#positionOf(packet)]?.node ?? packet.target) === packet.target;
  }

  /**
   * Whether the packet is a copy of a request that is addressed to an additional node. Modeling the loss of such copies
   * would only multiply the states.
   */
  isAlternative(packet: Packet<M>): boolean {
    const first = this.#requests[this.#positionOf(packet)]?.packet;
    return this.#clients.oneNodeAtATime === true && first !== undefined && first.target !== packet.target;
  }

  /** Updates `states` for a step that changed its node or sent something new. */
  after(states: RequestStates, consumed: Packet<M> | undefined, sends: readonly Packet<M>[]): RequestStates {
    let next = states;
    const position = consumed === undefined ? -1 : this.#positionOf(consumed);
    if (consumed !== undefined && position >= 0) {
      const after = this.model === undefined ? [] : states.map((state) => state?.replies.length ?? 0);
      const node = this.#clients.oneNodeAtATime === true ? consumed.target : null;
      next = next.with(position, { after, replies: [], ...states[position], node });
    }
    for (const packet of sends) next = this.#received(next, packet);
    return next;
  }

  /** Whether the history is linearizable, whichever replies the clients receive. */
  check(states: RequestStates): Check {
    const key = JSON.stringify(states);
    const verdict =
      this.#verdicts.get(key) ??
      choicesIn(states).reduce((first, choice) => (E.isLeft(first) ? first : this.#judge(states, choice)), holds);
    this.#verdicts.set(key, verdict);
    return verdict;
  }

  #received(states: RequestStates, outer: Packet<M>): RequestStates {
    const { targets, repliers = [], answer, recorded = answer } = this.#clients.words;
    // A client has one request in flight, so it has given up on those before its latest.
    const [latest] = this.#requests
      .flatMap(({ packet, sentAs }, i) =>
        packet.source === outer.target && states[i] && sentAs ? [{ ...sentAs, i }] : [],
      )
      .sort((a, b) => b.seqno - a.seqno);
    const packet = latest && this.#inner(outer);
    if (latest === undefined || packet === undefined || ![...targets, ...repliers].includes(packet.source))
      return states;
    const state = states[latest.i] as Called;
    const result = recorded(latest.asked, latest.seqno, packet.message);
    if (result === undefined)
      return state.replies.length === 0 && state.node === packet.source
        ? states.with(latest.i, { ...state, node: null })
        : states;
    const isKnown = state.replies.some((reply) => equalValues(reply, result));
    return isKnown ? states : states.with(latest.i, { ...state, replies: [...state.replies, result] });
  }

  #judge(states: RequestStates, choice: readonly number[]): Check {
    const recorder = new HistoryRecorder<Call, Result>(() => 0);
    const open = new Map<number, CallId>();
    const returnBefore = (later: Called | undefined): void => {
      for (const [i, id] of open) {
        const chosen = choice[i] as number;
        if (chosen < 0 || chosen >= (later?.after[i] ?? Infinity)) continue;
        recorder.returned(id, states[i]?.replies[chosen] as Result);
        open.delete(i);
      }
    };
    const called = states.flatMap((state, i) => (state === null ? [] : [{ state, i }]));
    for (const { state, i } of called.sort((a, b) => repliesBefore(a.state) - repliesBefore(b.state))) {
      returnBefore(state);
      const { packet, call } = this.#requests[i] as Request<M>;
      open.set(i, recorder.call(`${packet.source}#${i + 1}`, call));
    }
    returnBefore(undefined);
    const verdict = judgeRecorded(this.#clients.words.model, recorder);
    if (verdict.answer === 'unknown') return violated(outOfBudget, verdict.why);
    return verdict.answer === 'not' ? E.left(verdict.violation) : holds;
  }

  #inner(packet: Packet<M>): Packet<M> | undefined {
    const { unwrap } = this.#clients;
    const message = unwrap === undefined ? packet.message : unwrap(packet.message);
    return message && { ...packet, message };
  }

  #find(given: Packet<M> | undefined): number {
    return this.#requests.findIndex(
      ({ packet }) => packet.source === given?.source && equalValues(packet.message, given.message),
    );
  }

  #positionOf(packet: Packet<M>): number {
    const known = this.#positions.get(packet);
    if (known !== undefined) return known;
    const position = this.#find(this.#inner(packet));
    this.#positions.set(packet, position);
    return position;
  }
}
