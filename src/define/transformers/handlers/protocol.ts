/** Runs event handlers as the actions of a protocol. A handler's effects are collected, so each action stays pure. */
import {
  type ActionProtocol,
  type ActionStep,
  actionsOf,
  pureAction,
  type StateRule,
  uncheckedProtocolOf,
  underStateRule,
} from '../../../protocol/actions.js';
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import type { Successor } from '../../../protocol/protocol.js';
import { acceptsHiddenWrite, acceptsReloads } from '../../../protocol/purity/caught-writes.js';
import { pureInit } from '../../../protocol/purity/initial-state.js';
import { withPlainBytes } from '../../../protocol/purity/plain-bytes.js';
import type { StepWords } from '../../../protocol/purity/pure.js';
import { withReloadedState } from '../../../protocol/purity/reloaded.js';
import { growthOf } from '../../../protocol/values/footprint.js';
import type { Tagged } from '../../../refinement/cluster/cluster.js';
import { type Boot, drawInt } from '../../../spec/boot.js';
import type { Members, ParameterTable } from '../../../spec/constants.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { add } from '../../../spec/nat.js';
import type { Packet } from '../../../spec/packet.js';
import { confirmingVersion, reloadsVersion, type Usage, underVersion } from '../service-limits.js';

/** Identifies a client's request. Keep it in the state to reply later. */
export interface RequestId {
  readonly client: EndPoint;
  readonly seqno: number;
}

/** The messages between clients and nodes. */
export type ClientMessage<In, Out> =
  | { readonly tag: 'input'; readonly seqno: number; readonly input: In }
  | { readonly tag: 'output'; readonly seqno: number; readonly output: Out }
  | { readonly tag: 'redirect'; readonly seqno: number; readonly leader: EndPoint };

/** All messages of a system of handlers. `M` are those between its nodes. */
export type HandledMessage<M, In, Out> = M | ClientMessage<In, Out> | Boot;

/** A node and its cluster. */
export interface NodePlace<P extends ParameterTable> extends Members<P> {
  readonly me: EndPoint;
}

/** What a handler can read and do. The effects take place together with the state that it returns. */
export interface HandlerContext<M, Out, P extends ParameterTable = Record<never, never>> extends NodePlace<P> {
  readonly nowMs: number;
  send(target: EndPoint, message: M): void;
  /** Sends to all other nodes. */
  broadcast(message: M): void;
  reply(request: RequestId, output: Out): void;
  /** Tells the client to ask `leader` instead. A retry of the request reaches `onInput` again. */
  redirect(request: RequestId, leader: EndPoint): void;
  /** Calls `onTimeout` once, after `delayMs`. A node has one timer, which this replaces. */
  setTimeout(delayMs: number): void;
  clearTimeout(): void;
  /** A pseudo-random integer from `min` to `max`, both included. Replays draw the same one. */
  random(min: number, max: number): number;
}

/** Each handler returns the next state, and must not change the given one. `undefined` ignores a packet. */
export interface Handlers<S, M, In, Out, P extends ParameterTable> {
  readonly init: (place: NodePlace<P>) => S;
  /** What is left of the state when a process starts. By default, all of it. */
  readonly reboot?: (state: S) => S;
  /** Called when a process starts, after `reboot`. */
  readonly onStart?: (state: S, context: HandlerContext<M, Out, P>) => S;
  /** A client's request. A node that has accepted a request answers its retries without calling this again. */
  readonly onInput?: (state: S, input: In, request: RequestId, context: HandlerContext<M, Out, P>) => S | undefined;
  /** A message from a node of the cluster. */
  readonly onMessage?: (state: S, message: M, source: EndPoint, context: HandlerContext<M, Out, P>) => S | undefined;
  readonly onTimeout?: (state: S, context: HandlerContext<M, Out, P>) => S;
}

/** A node's protocol state. `state` is that of the handlers. */
export interface HandlerNode<S, Out, P extends ParameterTable> {
  readonly place: NodePlace<P>;
  readonly state: S;
  readonly timeoutAtMs: number | null;
  readonly seed: number;
  /** Only with `api`, from protocol version 2 on. */
  readonly usage?: Usage;
  /** Each client's last accepted request, with its reply once there is one. */
  readonly requests: PersistentMap<
    EndPoint,
    { readonly seqno: number; readonly reply: { readonly output: Out } | null }
  >;
}

type AnyNode = HandlerNode<unknown, unknown, ParameterTable>;
type AnyNext = Successor<AnyNode, Tagged> | undefined;

/** What a system with `api` adds to the protocol. */
export interface InputGuard {
  /** The step for a new request, which is normally that of `onInput`. */
  request(s: AnyNode, id: RequestId, input: unknown, onInput: () => AnyNext): AnyNext;
  /** The step for an input of the node's runtime. */
  runtime(s: AnyNode, packet: Packet<Extract<ClientMessage<never, never>, { tag: 'redirect' }>>): AnyNext;
}

const usageAfter = (usage: Usage, before: unknown, after: unknown): Usage =>
  usage.usedBytes === undefined ? usage : { ...usage, usedBytes: usage.usedBytes + growthOf(before, after).bytes };

/**
 * Handlers without a service, or inside a transformer, never switch versions. Their nodes compute alone, so they can
 * use the latest rules at once.
 */
const rulesOf = (usage: Usage | undefined): Usage | undefined => {
  if (usage !== undefined || !acceptsHiddenWrite()) return usage;
  return { version: acceptsReloads() ? reloadsVersion : confirmingVersion };
};

const underRules = <A>(usage: Usage | undefined, run: () => A): A => underVersion(rulesOf(usage), run);

/** The handlers' own state is the only part of a node that they see. */
const stateRule: StateRule<AnyNode> = (name, node, step) => {
  const version = rulesOf(node.usage)?.version ?? 0;
  if (version < reloadsVersion) return version < confirmingVersion ? step(node) : withPlainBytes(node, step);
  const result = withReloadedState(name, node.state, (own) => {
    const next = step(own === node.state ? node : { ...node, state: own });
    return next && { state: next.state.state, next };
  });
  if (result === undefined || result.state === result.next.state.state) return result?.next;
  return { ...result.next, state: { ...result.next.state, state: result.state } };
};

/** The key of a context's hidden field that returns its present seed. */
const seedKey = Symbol('seed');

/** A `random` that draws the same numbers as that of `context` will, without using them up. */
export const trialRandom = (context: object): HandlerContext<never, never>['random'] => {
  let seed = (context as { readonly [seedKey]?: () => number })[seedKey]?.() ?? 0;
  return (min, max) => {
    const drawn = drawInt(seed, min, max);
    seed = drawn.seed;
    return drawn.value;
  };
};

/** Runs one handler on `before`. */
const handle = <S, M, In, Out, P extends ParameterTable>(
  before: HandlerNode<S, Out, P>,
  nowMs: number,
  handler: (context: HandlerContext<M, Out, P>) => S | undefined,
): Successor<HandlerNode<S, Out, P>, HandledMessage<M, In, Out>> | undefined => {
  const { place } = before;
  let { timeoutAtMs, seed, requests } = before;
  const sends: Packet<HandledMessage<M, In, Out>>[] = [];
  const send = (target: EndPoint, message: HandledMessage<M, In, Out>): void => {
    sends.push({ source: place.me, target, message });
  };
  const context: HandlerContext<M, Out, P> & { readonly [seedKey]: () => number } = {
    [seedKey]: () => seed,
    nowMs,
    send,
    broadcast: (message) => {
      for (const node of place.nodes) if (node !== place.me) send(node, message);
    },
    reply: ({ client, seqno }, output) => {
      if (seqno >= (requests.get(client)?.seqno ?? 0)) requests = requests.set(client, { seqno, reply: { output } });
      send(client, { tag: 'output', seqno, output });
    },
    redirect: ({ client, seqno }, leader) => {
      const last = requests.get(client);
      if (last?.seqno === seqno && last.reply === null) requests = forgetting(requests, client, seqno);
      send(client, { tag: 'redirect', seqno, leader });
    },
    setTimeout: (delayMs) => {
      if (!Number.isSafeInteger(delayMs) || delayMs < 0)
        throw new RangeError(`setTimeout takes a whole number of milliseconds from 0, not ${delayMs}`);
      timeoutAtMs = add(nowMs, delayMs);
    },
    clearTimeout: () => {
      timeoutAtMs = null;
    },
    random: (min, max) => {
      const drawn = drawInt(seed, min, max);
      seed = drawn.seed;
      return drawn.value;
    },
    // V8 adds fields after a spread several times as slowly.
    ...place,
  };
  const state = underRules(before.usage, () => handler(context));
  if (state === undefined) return undefined;
  const usage = before.usage && usageAfter(before.usage, before.state, state);
  return { state: { place, state, timeoutAtMs, seed, requests, ...(usage && { usage }) }, sends };
};

/** The step for a client's `input`; `undefined` for a retry. */
export const inputStep =
  <S, M extends Tagged, In, Out, P extends ParameterTable>(
    onInput: Handlers<S, M, In, Out, P>['onInput'],
    guard?: InputGuard,
  ) =>
  (s: HandlerNode<S, Out, P>, packet: Packet<Tagged>, nowMs = 0): Successor<typeof s, Tagged> | undefined => {
    const { seqno, input } = packet.message as Extract<ClientMessage<In, Out>, { tag: 'input' }>;
    const id = { client: packet.source, seqno };
    if (seqno <= (s.requests.get(id.client)?.seqno ?? -1)) return undefined;
    const accepted = { ...s, requests: s.requests.set(id.client, { seqno, reply: null }) };
    const step = () => handle<S, M, In, Out, P>(accepted, nowMs, (context) => onInput?.(s.state, input, id, context));
    return guard === undefined ? step() : (guard.request(s, id, input, step) as ReturnType<typeof step>);
  };

/** Request `seqno` may be accepted again. Earlier ones stay refused: a late copy of one must not execute twice. */
const forgetting = <Out>(
  requests: HandlerNode<unknown, Out, ParameterTable>['requests'],
  client: EndPoint,
  seqno: number,
): typeof requests => (seqno === 0 ? requests.delete(client) : requests.set(client, { seqno: seqno - 1, reply: null }));

const wordsFor = (name: string): StepWords => ({
  name,
  clock: 'Use context.nowMs',
  random: 'Use context.random(min, max)',
});

/** The protocol of `handlers`. `peerTags` are the tags of `M`. It has an action only for each handler that exists. */
export const handlerProtocol = <S, M extends Tagged, In, Out, P extends ParameterTable>(
  name: string,
  peerTags: readonly string[],
  { init, reboot, onStart, onInput, onMessage, onTimeout }: Handlers<S, M, In, Out, P>,
  guard?: InputGuard,
): ActionProtocol<
  Members<P>,
  HandlerNode<S, Out, P>,
  HandledMessage<M, In, Out>,
  ActionStep<HandledMessage<M, In, Out>>
> => {
  type Node = HandlerNode<S, Out, P>;
  type Input = Extract<ClientMessage<In, Out>, { tag: 'input' }>;
  const { on, onAt, at, onBoot } = actionsOf<Node, Tagged>();
  const run = handle<S, M, In, Out, P>;
  const first = (constants: Members<P>, me: EndPoint): Node => {
    const place = { ...constants, me };
    return { place, state: init(place), timeoutAtMs: null, seed: 0, requests: PersistentMap.empty() };
  };
  const returning = (handler: string, next: ReturnType<typeof run>): NonNullable<typeof next> => {
    if (next === undefined) throw new TypeError(`${handler} of ${name} returned undefined: return the next state`);
    return next;
  };
  const start = onBoot((s, { nowMs, seed }) => {
    const state = reboot === undefined ? s.state : underRules(s.usage, () => reboot(s.state));
    const next = run({ ...s, seed }, nowMs, (context) => (onStart === undefined ? state : onStart(state, context)));
    return returning('reboot or onStart', next);
  });
  const input = onAt(['input'], inputStep(onInput, guard));
  // An action of its own for the runtime's inputs would be a coverage goal that a wrapped system never reaches.
  const replyAgain = on(guard ? ['input', 'redirect'] : ['input'], (s, packet: Packet<Tagged>) => {
    const { source, message } = packet;
    if (message.tag === 'redirect') return guard?.runtime(s, packet as never) as Successor<Node, Tagged> | undefined;
    const { seqno, reply } = s.requests.get(source) ?? {};
    if (seqno !== (message as Input).seqno || !reply) return undefined;
    const again = { tag: 'output', seqno, output: reply.output };
    return { state: s, sends: [{ source: s.place.me, target: source, message: again }] };
  });
  const message = onAt(peerTags, (s, packet: Packet<Tagged>, nowMs) =>
    s.place.nodes.includes(packet.source)
      ? run(s, nowMs, (context) => onMessage?.(s.state, packet.message as M, packet.source, context))
      : undefined,
  );
  const timeout = at(
    ({ timeoutAtMs }) => timeoutAtMs ?? Infinity,
    (s, nowMs) =>
      returning(
        'onTimeout',
        run({ ...s, timeoutAtMs: null }, nowMs, (context) => onTimeout?.(s.state, context)),
      ),
  );
  // Services were introduced with frozen arguments, so their logs hold the result of a `catch` around a write.
  const pure: typeof pureAction = guard ? (words, action) => pureAction(words, action) : pureAction;
  const checked: typeof pureAction<Node> = (...parts) =>
    underStateRule(parts[0].name, pure(...parts), stateRule as StateRule<unknown> as StateRule<Node>);
  const table = {
    start: checked(wordsFor(reboot ? 'reboot or onStart' : 'onStart'), start, reboot, onStart),
    ...(onInput && { input: checked(wordsFor('onInput'), input, onInput), replyAgain }),
    ...(onMessage && { message: checked(wordsFor('onMessage'), message, onMessage) }),
    ...(onTimeout && { timeout: checked(wordsFor('onTimeout'), timeout, onTimeout) }),
  };
  return uncheckedProtocolOf(name, pureInit(first, guard !== undefined), table as never) as never;
};
