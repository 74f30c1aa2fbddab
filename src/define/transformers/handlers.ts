/** `handlers`: a system from event handlers, as in Verdi (Wilcox et al., PLDI 2015, section 2). */

import type { Call, CallModel, ModelName, Result } from '../../checks/linearizability/index.js';
import { checkedBy } from '../../checks/simulator/users/asking-users.js';
import { bootSchema } from '../../network/codec/boot-schema.js';
import { joinSchemas, tagsOf } from '../../network/codec/join.js';
import { type Schema, schema } from '../../network/codec/schema.js';
import type { ActionStep } from '../../protocol/actions.js';
import type { ClusterModel, Evidence, Tagged } from '../../refinement/cluster/cluster.js';
import type { UserCode } from '../../refinement/user-code.js';
import type { AnyService } from '../../services/api.js';
import { definitionOf } from '../../services/definition.js';
import { assertFields } from '../../services/known-fields.js';
import { ModuleFault } from '../../services/modules/modules.js';
import type { Members, ParameterTable } from '../../spec/constants.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { ShortSimulation } from '../checks/short-simulation.js';
import { type AskArguments, wordsOf } from '../clients/ask-words.js';
import type { ClientParts } from '../clients/asked-system.js';
import type { Carrier } from '../clients/service-clients.js';
import { type Promises, withDefaults } from '../defaults.js';
import { type Bundle, type SystemParts, systemOf, type TypedSystem } from '../define-system.js';
import { assertRecovery, type Recovery } from '../recovery.js';
import { keepingWrites } from './handlers/hidden-writes.js';
import { inputGuard, limitParts, type TryInput } from './handlers/limits.js';
import {
  type ClientMessage,
  type HandledMessage,
  type HandlerNode,
  type Handlers,
  handlerProtocol,
  inputStep,
} from './handlers/protocol.js';
import { adapted, handlerCarrier, outputSchema } from './handlers/service.js';

/** The types of a system of handlers. */
export type HandlerTypes<S, M, In, Out, P extends ParameterTable, G, Spec, SpecStep> = Bundle<
  Members<P>,
  unknown,
  HandlerNode<S, Out, P>,
  HandledMessage<M, In, Out>,
  ActionStep<HandledMessage<M, In, Out>>,
  G,
  Spec,
  SpecStep
>;

/** The clients of a system of handlers. They ask the first node, follow redirects, and try the next after a timeout. */
export interface HandlerClients<In, Out> {
  readonly input: Schema<In>;
  readonly output: Schema<Out>;
  /** The requests that simulated clients send, such as `put a 1`. */
  readonly asks: readonly string[];
  readonly askArguments?: AskArguments;
  /** The input for a request's words. It may throw to refuse the arguments. */
  readonly parse: (words: readonly string[]) => In;
  /** An output as `ironkeel client` prints it, and as the linearizability model sees it. */
  readonly result: (output: Out) => Result;
  /** The sequential behavior that replies must have; `'none'` for a service that is not linearizable. */
  readonly model: ModelName | 'none' | CallModel<unknown, Call, Result>;
  /** An input as an operation of the model. */
  readonly call: (input: In) => Call | undefined;
}

/** The argument of `handlers` for a system without `api`. */
export interface HandlerParts<S, M extends Tagged, In, Out, P extends ParameterTable, G, Spec, SpecStep>
  extends Handlers<S, M, In, Out, P>,
    Pick<SystemParts<NoInfer<HandlerTypes<S, M, In, Out, P, G, Spec, SpecStep>>>, 'explorations' | 'health'> {
  readonly name: string;
  /** The smallest and the largest cluster. */
  readonly nodes: readonly [number, number];
  readonly parameters?: P;
  /** The messages between nodes. The tags `input`, `output`, `redirect` and `boot` are reserved. */
  readonly messages?: Schema<M>;
  readonly clients?: HandlerClients<In, Out>;
  /** Invariants over the states of all nodes, by name. Each returns `undefined` if it holds, and evidence otherwise. */
  readonly invariants?: Readonly<Record<string, (states: ReadonlyMap<EndPoint, NoInfer<S>>) => Evidence>>;
  /** A spec, and invariants over packets and history, as in `defineSystem`. */
  readonly cluster?: (
    constants: Members<P>,
  ) => ClusterModel<NoInfer<HandlerNode<S, Out, P>>, NoInfer<HandledMessage<M, In, Out>>, G, Spec, SpecStep>;
  /** By default, runs have up to five nodes, or the least number if that is more, and default parameters. */
  readonly simulation: Partial<ShortSimulation<NoInfer<HandlerTypes<S, M, In, Out, P, G, Spec, SpecStep>>>> &
    Pick<ShortSimulation<never>, 'liveUnder'>;
}

/** The argument of `handlers`. */
interface HandlerDeclaration<S, M extends Tagged, In, Out, P extends ParameterTable, G, Spec, SpecStep>
  extends Omit<
      HandlerParts<S, M, In, Out, P, G, Spec, SpecStep>,
      'invariants' | 'simulation' | keyof Handlers<S, M, In, Out, P>
    >,
    Handlers<S, M, In, NoInfer<Out>, P>,
    Promises<NoInfer<S>> {
  /** Lets a node that has lost its data directory get its state back from the others. */
  readonly recovery?: Recovery<NoInfer<S>>;
  /** The service that the handlers implement, from `service`. `onInput` gets its requests. It replaces `clients`. */
  readonly api?: AnyService & { readonly request: Schema<In>; readonly replies?: readonly Out[] };
  /** By default, runs have up to five nodes, or the least number if that is more, and default parameters. */
  readonly simulation?: Partial<ShortSimulation<NoInfer<HandlerTypes<S, M, In, Out, P, G, Spec, SpecStep>>>>;
}

const clientSchema = <In, Out>({
  input,
  output,
}: Pick<HandlerClients<In, Out>, 'input' | 'output'>): Schema<ClientMessage<In, Out>> =>
  schema((S) =>
    S.sum('tag')({
      input: S.struct({ tag: S.literal('input'), seqno: S.nat, input: input(S) }),
      output: S.struct({ tag: S.literal('output'), seqno: S.nat, output: output(S) }),
      redirect: S.struct({ tag: S.literal('redirect'), seqno: S.nat, leader: S.endPoint }),
    }),
  );

const clientParts = <M extends Tagged, In, Out>(
  { parse, result, model, call }: HandlerClients<In, Out>,
  targets: readonly EndPoint[],
): ClientParts<HandledMessage<M, In, Out>> => {
  const as = <Tag extends ClientMessage<In, Out>['tag']>(tag: Tag, message: Tagged) =>
    message.tag === tag ? (message as Extract<ClientMessage<In, Out>, { tag: Tag }>) : undefined;
  return {
    targets,
    request: (asked, seqno) => ({ tag: 'input', seqno, input: parse(wordsOf(asked)) }),
    answer: (_, seqno, message) => {
      const reply = as('output', message);
      return reply?.seqno === seqno ? result(reply.output) : undefined;
    },
    redirect: (_, seqno, message) => {
      const hint = as('redirect', message);
      return hint?.seqno === seqno ? hint.leader : undefined;
    },
    call: ({ message }) => {
      const request = as('input', message);
      if (request === undefined) return undefined;
      return model === 'none' && call === undefined ? { op: 'request', args: [] } : call(request.input);
    },
    ...(typeof model === 'string' && model !== 'none' ? { model } : checkedBy(model)),
  };
};

const ownParts = ['name', 'nodes', 'messages', 'clients', 'invariants', 'timedInvariants', 'eventually', 'recovery'];
const handlerNames = ['init', 'reboot', 'onStart', 'onInput', 'onMessage', 'onTimeout'];

/** The parts that mean the same as in `defineSystem`. */
const passedOn = [
  'api',
  'parameters',
  'cluster',
  'simulation',
  'explorations',
  'health',
  'liveUnder',
  'safeUnder',
  'clocks',
  'sendTo',
] as const;

type OverNodes<S, Rest extends unknown[]> = Readonly<
  Record<string, (nodes: ReadonlyMap<EndPoint, S>, ...rest: Rest) => boolean | Evidence>
>;

const overStates = <S, Rest extends unknown[]>(
  predicates: OverNodes<S, Rest>,
): OverNodes<{ readonly state: S }, Rest> =>
  Object.fromEntries(
    Object.entries(predicates).map(([rule, predicate]) => [
      rule,
      (nodes, ...rest) => predicate(new Map([...nodes].map(([node, { state }]) => [node, state])), ...rest),
    ]),
  );

const recoveryOfNode = <S, N extends { readonly state: S }>(recovery: Recovery<S>): Recovery<N> => {
  assertRecovery(recovery);
  return {
    ...recovery,
    start: (initial, incarnation) => ({ ...initial, state: recovery.start(initial.state, incarnation) }),
    isRecovering: ({ state }) => state !== undefined && recovery.isRecovering(state),
  };
};

const reservedTags = ['input', 'output', 'redirect', 'boot'];

const mistakeIn = (parts: Readonly<Record<string, unknown>>, peerTags: readonly string[]): string | undefined => {
  const missing = ['name', 'nodes', 'init'].find((part) => parts[part] === undefined);
  if (missing !== undefined) return `handlers needs "${missing}"`;
  for (const [handler, part] of Object.entries({ onInput: parts.clients ? 'clients' : 'api', onMessage: 'messages' }))
    if ((parts[handler] === undefined) !== (parts[part] === undefined))
      return `${parts.name} has only one of "${handler}" and "${part}": give both or neither`;
  const reserved = peerTags.find((tag) => reservedTags.includes(tag));
  return reserved && `${parts.name} has a message "${reserved}", which handlers reserves: rename it`;
};

/**
 * Makes a system from event handlers. Its nodes run the handlers directly, and every check and transformer applies to
 * it. Throws a `ModuleFault` if a part is missing.
 */
export const handlers = <
  S,
  M extends Tagged = never,
  In = never,
  Out = never,
  const P extends ParameterTable = Record<never, never>,
  G = null,
  Spec = null,
  SpecStep = never,
>(
  parts: HandlerDeclaration<S, M, In, Out, P, G, Spec, SpecStep>,
): TypedSystem<HandlerTypes<S, M, In, Out, P, G, Spec, SpecStep>> => {
  type Types = HandlerTypes<S, M, In, Out, P, G, Spec, SpecStep>;
  const { name, nodes, messages, api, clients, invariants = {}, timedInvariants = {}, eventually } = parts;
  const peerTags = messages === undefined ? [] : tagsOf(messages);
  const mistake = mistakeIn({ ...parts }, peerTags);
  if (mistake !== undefined) throw new ModuleFault(mistake);
  const requests =
    api && definitionOf(api)
      ? clientSchema({ input: api.request, output: outputSchema })
      : clients && clientSchema(clients);
  // The system's own messages come last, so that it can add one without renumbering the others.
  const schemas = [bootSchema, ...(requests ? [requests] : []), ...(messages ? [messages] : [])];
  // A system that describes its own simulation and clients also says whether it has a model.
  const isShort = api !== undefined || parts.simulation?.liveUnder === undefined;
  if (isShort) assertFields(name, parts, [...ownParts, ...handlerNames, ...passedOn]);
  const kept = keepingWrites(parts, api !== undefined);
  const own = isShort ? adapted(kept, api !== undefined) : kept;
  const guard = api && inputGuard(definitionOf(api), parts.sendTo);
  const protocol = handlerProtocol(name, peerTags, own, guard);
  const userCode: UserCode<Members<P>, Types['state'], unknown> = {
    stateOf: ({ state }) => state,
    api,
    requestSchema: api?.request,
    peerSchema: messages,
  };
  const limits: object | undefined =
    guard && limitParts(inputStep(own.onInput, guard) as TryInput, parts.health as never);
  const declaration = {
    ...(!isShort && { explorations: () => ({}) }),
    ...Object.fromEntries(passedOn.flatMap((part) => (parts[part] === undefined ? [] : [[part, parts[part]]]))),
    ...limits,
    nodes,
    protocol,
    userCode,
    schema: joinSchemas(...schemas) as Schema<Types['message']>,
    fixed: ['place'] as const,
    invariants: overStates(invariants),
    timedInvariants: overStates(timedInvariants),
    ...(eventually && { eventually: overStates(eventually) }),
    ...(parts.recovery !== undefined && { recovery: recoveryOfNode<S, Types['state']>(parts.recovery) }),
    ...(requests && { toleratesRetries: true }),
    ...(clients && {
      asks: clients.asks,
      askArguments: clients.askArguments ?? {},
      clients: (constants: Members<P>) => clientParts<M, In, Out>(clients, constants.nodes),
    }),
  };
  return systemOf(withDefaults<Types>(declaration, handlerCarrier as unknown as Carrier<Types['message']>));
};
