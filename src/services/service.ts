/** `service`: declares typed requests and their sequential meaning once (docs/services.md). */

import {
  assertRequired,
  assertSchema,
  type Fields,
  type InputsOf,
  type Merged,
  messagesOf,
  S,
  type ValuesOf,
} from '../network/codec/fields.js';
import type { Schema, TypeOf } from '../network/codec/schema.js';
import { asRequest } from '../protocol/purity/hidden-writes.js';
import { storageMistake } from '../protocol/purity/storable.js';
import {
  isRefusal,
  isService,
  type Refusal,
  type Request,
  type ServiceApi,
  type ServiceCalls,
  type ServiceContext,
  type ServiceOver,
} from './api.js';
import { type Definition, definitionKey, definitionOf, execute, type RequestDefinition } from './definition.js';
import { reportFailure } from './failures.js';
import { withInherited } from './inherited-invariants.js';
import { assertFields } from './known-fields.js';
import { errorLengthMax, isFailure, Language } from './language.js';
import { ModuleFault } from './modules/modules.js';
import type { Predicates } from './predicates.js';
import { allowsRefusal, typeOf } from './shape.js';

type ResultAt<Returns, K> = K extends keyof Returns ? (unknown extends Returns[K] ? 'ok' : TypeOf<Returns[K]>) : 'ok';

type ContextAt<Timed, K> = K extends keyof Timed ? (unknown extends Timed[K] ? undefined : ServiceContext) : undefined;

type WithContext<State, Args, Context, Result> = (state: State, args: Args, context: Context) => Result;

/**
 * A request that is not timed gets no third argument. It may still have a third parameter: with a default, whose type
 * it then has, or without one, as `undefined`. TypeScript takes no parameter types from a pair of a plain and a generic
 * signature, unless one is too short to apply. So the second member types only a required third parameter, and the last
 * one accepts that function.
 */
type WithoutContext<State, Args, Result> =
  | ((state: State, args: Args) => Result)
  | (WithContext<State, Args, undefined, Result> & (<_>(state: State, args: Args) => Result))
  | (WithContext<State, Args, undefined, Result> & (<_>(state: State, args: Args, context: undefined) => Result));

type RequestFunction<State, Args, Context, Result> = [Context] extends [undefined]
  ? WithoutContext<State, Args, Result>
  : WithContext<State, Args, Context, Result>;

/** Without the mention of `'ok'`, TypeScript would widen it to `string` in a function without parameters. */
interface Meaning<State, Args, Result, Context = never, Input = Args> {
  /** Returns the next state and the result, or `{ error }` to refuse. It must be pure. */
  readonly apply?: RequestFunction<State, Args, Context, readonly [State, Result | (Result & 'ok')] | Refusal>;
  /** In the place of `apply`, for a request that changes nothing: returns the result. */
  readonly read?: RequestFunction<State, Args, Context, Result | Refusal>;
  /** Arguments for simulated clients, if the service would refuse generated ones. */
  readonly examples?: readonly (Args | Input)[];
  /** Errors that a cluster may give in any state, such as `'aborted'`. The request must then have had no effect. */
  readonly aborts?: readonly string[];
}

/** No value has this type. It names the requests in the compiler's error, which `never` would not. */
interface NeedsTheOldStateType<Request> {
  readonly declareAgainInsteadOfKeeping: Request;
}

/** The argument of `service`. TypeScript infers one type per mapped type, so `requests` is an intersection of three. */
interface ServiceDeclaration<State, Args, Returns, Timed, Old, OldCalls = unknown, Kept = never> {
  readonly name: string;
  readonly init: State;
  readonly requests: {
    readonly [K in keyof Args]: {
      /** The type of each argument. The command line takes them in this order. */
      readonly args?: Args[K] & Fields;
    } & NoInfer<
      Meaning<State, Merged<ValuesOf<Args[K]>>, ResultAt<Returns, K>, ContextAt<Timed, K>, InputsOf<Args[K]>>
    >;
  } & {
    readonly [K in keyof Timed]: {
      /** Passes the log's time, `schedule` and `cancel` to the request as its third argument. */
      readonly timed?: Timed[K] & boolean;
    };
  } & {
    readonly [K in keyof Returns]: {
      /** The type of the result. Without it, the result is `'ok'`. */
      readonly returns?: Returns[K];
    };
  };
  /** What must hold in every state of the service. */
  readonly invariants?: Predicates<NoInfer<State>>;
  /** `false` for a service whose replies may be stale, such as a CRDT. Replies are then checked only for their type. */
  readonly linearizable?: boolean;
  /** By default 1, or one more than that of `upgrade.from`. Without `upgrade`, different versions form no cluster. */
  readonly version?: number;
  /** Makes this the next version of a service. A cluster switches to it once all its members have this code. */
  readonly upgrade?: {
    /** The previous version. */
    readonly from: ServiceOver<Old> & { readonly calls?: OldCalls };
    /** Requests of that version that this one has too. They get the new state, and must preserve its new fields. */
    readonly keep?: readonly (Kept & NoInfer<[State] extends [Old] ? keyof OldCalls : NeedsTheOldStateType<Kept>>)[];
    /** Invariants of that version that no longer apply. This one inherits the others, unless it declares them again. */
    readonly dropInvariants?: readonly string[];
    /** Converts the state at the switch. It must be pure. Without it, the state stays as it is. */
    readonly migrate?: (state: Old, context: ServiceContext) => NoInfer<State>;
  };
}

interface Declared extends Meaning<unknown, Readonly<Record<string, unknown>>, unknown, ServiceContext | undefined> {
  readonly timed?: boolean;
  readonly args?: Fields;
  readonly returns?: Schema<unknown>;
}

const ok = S.literal('ok');
const identifier = /^[A-Za-z][\w-]*$/;

/** An internal error is a bug, which no declaration may excuse. */
const isAbort = (error: unknown): boolean =>
  typeof error === 'string' && error !== '' && error.length <= errorLengthMax && !isFailure({ error });

const requestOf = (tag: string, declared: Declared): RequestDefinition => {
  const place = `the request "${tag}"`;
  const { args = {}, returns = ok, apply, read, examples = [], timed = false, aborts = [] } = declared;
  assertFields(place, declared, ['args', 'returns', 'apply', 'read', 'examples', 'timed', 'aborts']);
  if (!Array.isArray(aborts) || !aborts.every(isAbort))
    throw new ModuleFault(
      `"aborts" of ${place} must be a list of errors, such as ['aborted'], of 1 to ${errorLengthMax} characters that do not begin with "internal error"`,
    );
  if (typeof timed !== 'boolean') throw new ModuleFault(`"timed" of ${place} must be true or false`);
  if (typeof declared !== 'object' || typeof (apply ?? read) !== 'function' || (apply && read))
    throw new ModuleFault(`${place} needs exactly one of the functions "apply" and "read"`);
  if (read && declared.returns === undefined) throw new ModuleFault(`${place} needs "returns", such as S.nat`);
  if (typeof args !== 'object') throw new ModuleFault(`"args" of ${place} must be an object, such as { id: S.nat }`);
  for (const [name, field] of Object.entries(args)) {
    if (name === 'tag' || name === 'seqno' || !identifier.test(name))
      throw new ModuleFault(`${place} cannot have an argument called "${name}": rename it`);
    assertSchema(`the argument "${name}" of ${place}`, field);
  }
  assertRequired(`"returns" of ${place}`, returns);
  const result = typeOf(returns);
  if (allowsRefusal(result.shape))
    throw new ModuleFault(`the result of ${place} looks like a refusal: rename its field "error"`);
  const reading: RequestDefinition['apply'] = (state, given, context) => {
    const value = read?.(state, given, context);
    return isRefusal(value) ? value : [state, value];
  };
  return {
    args: new Map(Object.entries(args).map(([name, field]) => [name, typeOf(field)])),
    returns: result,
    isRead: read !== undefined,
    isTimed: timed,
    examples,
    aborts,
    apply: apply ?? reading,
  };
};

type Lineage = Pick<Definition, 'version' | 'previous' | 'migrate'>;

const lineageOf = ({
  name,
  version,
  upgrade,
}: ServiceDeclaration<unknown, unknown, unknown, unknown, unknown>): Lineage => {
  if (upgrade === undefined) return { version: version ?? 1 };
  if (!isService(upgrade?.from))
    throw new ModuleFault(`"upgrade" of ${name} needs "from": the previous version's result of service({ ... })`);
  assertFields(`"upgrade" of ${name}`, upgrade, ['from', 'migrate', 'keep', 'dropInvariants']);
  const { from, migrate = (state) => state } = upgrade;
  const previous = definitionOf(from);
  if (typeof migrate !== 'function')
    throw new ModuleFault(`"upgrade.migrate" of ${name} must be a function from the old state to the new one`);
  if (previous.name !== name)
    throw new ModuleFault(`${name} cannot upgrade ${previous.name}: give both versions the same name`);
  const next = version ?? Math.floor(previous.version) + 1;
  if (!Number.isSafeInteger(next) || next <= Math.max(0, previous.version))
    throw new ModuleFault(`${name} upgrades version ${previous.version}: give it a higher whole "version", or none`);
  return { version: next, previous, migrate };
};

/** A registered symbol, like `definitionKey`. */
const declaredKey = Symbol.for('ironkeel.service.requests');

type DeclaredRequests = Readonly<Record<string, Declared>>;

/** The requests that the version keeps, and then its own. */
const requestsIn = ({
  name,
  requests,
  upgrade,
}: ServiceDeclaration<unknown, unknown, unknown, unknown, unknown>): DeclaredRequests => {
  const own = (requests ?? {}) as DeclaredRequests;
  if (!isService(upgrade?.from) || upgrade.keep === undefined) return own;
  const earlier: DeclaredRequests = Reflect.get(upgrade.from, declaredKey) ?? {};
  const keep: readonly string[] = upgrade.keep;
  if (!Array.isArray(keep) || !keep.every((tag) => Object.hasOwn(earlier, tag)))
    throw new ModuleFault(
      `"upgrade.keep" of ${name} must list requests of the previous version: choose from ${Object.keys(earlier).join(', ')}`,
    );
  const twice = keep.find((tag) => Object.hasOwn(own, tag));
  if (twice !== undefined) throw new ModuleFault(`${name} both keeps and declares "${twice}": remove one of the two`);
  return { ...Object.fromEntries(keep.map((tag) => [tag, earlier[tag]])), ...own };
};

type WithKept<Calls, OldCalls, Kept> = [Kept] extends [never]
  ? Calls
  : Calls & Extract<Pick<OldCalls, Kept & keyof OldCalls>, ServiceCalls>;

/** New requests come last, so that adding one does not renumber the other messages. */
const clientMessages = (declared: readonly (readonly [string, Declared])[]): Schema<unknown> =>
  messagesOf({
    refused: { seqno: S.nat, error: S.text(errorLengthMax) },
    redirect: { seqno: S.nat, leader: S.endPoint },
    ...Object.fromEntries(
      declared.flatMap(([tag, { args, returns = ok }]): [string, Fields][] => [
        [tag, { seqno: S.nat, ...args }],
        [`${tag}Reply`, { seqno: S.nat, result: returns }],
      ]),
    ),
  });

/**
 * Declares a service: its requests, and what each does when they execute one at a time. The messages, the operations of
 * `ironkeel client`, the simulated clients and the linearizability model are derived from it. Throws if the declaration
 * is invalid.
 */
export const service = <
  State,
  Args,
  Returns,
  Timed = unknown,
  Old = unknown,
  OldCalls = unknown,
  Kept extends string = never,
>(
  declaration: ServiceDeclaration<State, Args, Returns, Timed, Old, OldCalls, Kept>,
): ServiceApi<
  State,
  WithKept<
    { [K in keyof Args]: { args: Merged<ValuesOf<Args[K]>>; input?: InputsOf<Args[K]>; result: ResultAt<Returns, K> } },
    OldCalls,
    Kept
  >
> => {
  const { name, init, invariants = {}, linearizable = true } = declaration;
  assertFields('a service', declaration, [
    'name',
    'init',
    'requests',
    'invariants',
    'linearizable',
    'version',
    'upgrade',
  ]);
  const declared = Object.entries(requestsIn(declaration as never));
  if (typeof name !== 'string' || name === '' || init === undefined || declared.length === 0)
    throw new ModuleFault('a service needs "name", "init" and at least one entry in "requests"');
  const unstorable = storageMistake(undefined, init);
  if (unstorable !== undefined) throw new ModuleFault(`in "init" of ${name}, ${unstorable}`);
  // `ironkeel client status` is a built-in operation, and a client with a method `then` would pass for a promise.
  const reserved = ['status', 'then', 'refused', 'redirect', 'boot', ...declared.map(([tag]) => `${tag}Reply`)];
  for (const [tag] of declared)
    if (reserved.includes(tag) || !identifier.test(tag))
      throw new ModuleFault(`a request cannot be called "${tag}": rename it`);
  const requests = new Map(declared.map(([tag, request]) => [tag, requestOf(tag, request)]));
  const language = new Language(name, requests);
  for (const [tag, { examples }] of requests) for (const args of examples) language.argumentsOf({ ...args, tag });
  const lineage = lineageOf(declaration as never);
  const definition: Definition = {
    name,
    ...lineage,
    init,
    requests,
    invariants: withInherited(lineage.previous, invariants as Predicates<unknown>, declaration.upgrade?.dropInvariants),
    declaredInvariants: Object.keys(invariants),
    linearizable,
    language,
  };
  return {
    kind: 'service',
    name,
    init,
    request: messagesOf(Object.fromEntries(declared.map(([tag, { args = {} }]) => [tag, args]))),
    messages: clientMessages(declared),
    apply: (before: unknown, request: Request, context?: Partial<ServiceContext>) =>
      asRequest<[unknown, Request]>([before, request], (state, own) => {
        const executed = execute(definition, state, own, { nowMs: context?.nowMs ?? 0, isPart: true });
        reportFailure(name, request.tag, executed);
        for (const { key, timer } of executed.timerChanges ?? [])
          if (timer === undefined) context?.cancel?.(key);
          else context?.schedule?.(key, timer.afterMs, timer.request);
        return [executed.state, executed.reply];
      }),
    [definitionKey]: definition,
    [declaredKey]: Object.fromEntries(declared),
  } as never;
};
