/** `service`: declares typed requests and their sequential meaning once (docs/services.md). */

import {
  type Fields,
  type InputsOf,
  type Merged,
  messagesOf,
  type ObjectOf,
  S,
  type ValuesOf,
} from '../network/codec/fields.js';
import type { Schema, TypeOf } from '../network/codec/schema.js';
import { snapshotOf } from '../network/codec/snapshot.js';
import { asRequest } from '../protocol/purity/hidden-writes.js';
import { storageMistake } from '../protocol/purity/storable.js';
import {
  isRefusal,
  isService,
  type ReadContext,
  type Refusal,
  type Request,
  type RequestContext,
  type ServiceApi,
  type ServiceCalls,
  type ServiceContext,
  type ServiceOver,
} from './api.js';
import {
  assertOmittable,
  checkedErrors,
  declaredType,
  errorTypesOf,
  eventPartsOf,
  identifier,
  requiredSnapshotOf,
  retentionPartOf,
} from './declared-types.js';
import {
  type Definition,
  definitionKey,
  definitionOf,
  type Ensures,
  execute,
  type RequestDefinition,
  type Transitions,
} from './definition.js';
import { reportFailure } from './failures.js';
import { withInherited } from './inherited-invariants.js';
import { trimmerOf } from './kept-results.js';
import { assertFields } from './known-fields.js';
import { errorLengthMax, isFailure, Language } from './language.js';
import { ModuleFault } from './modules/modules.js';
import type { Predicates } from './predicates.js';
import { allowsRefusal, typeOf } from './shape.js';

type ResultAt<Returns, K> = K extends keyof Returns ? (unknown extends Returns[K] ? 'ok' : TypeOf<Returns[K]>) : 'ok';

type TimeAt<Timed, K> = K extends keyof Timed ? (unknown extends Timed[K] ? unknown : ServiceContext) : unknown;

type EntryAt<Table, K> = K extends keyof Table ? Table[K] : unknown;

/**
 * The refusals that a request with these `errors` may return. Details without a required field may be left out. The
 * literal keeps TypeScript from widening a code to `string` in a function without parameters.
 */
type RefusalOf<Errors> =
  | { readonly error: string; readonly code?: 'a code of "errors"' | undefined; readonly details?: undefined }
  | {
      [Code in keyof Errors]: { readonly error: string; readonly code: Code } & (Record<never, never> extends InputsOf<
        Errors[Code]
      >
        ? { readonly details?: InputsOf<Errors[Code]> }
        : { readonly details: InputsOf<Errors[Code]> });
    }[keyof Errors];

/** Without the mention of `'ok'`, TypeScript would widen it to `string` in a function without parameters. */
interface Meaning<State, Args, Result, Time, Events, Refused, Input = Args> {
  /** Returns the next state and the result, or `{ error }` to refuse. It must be pure. */
  readonly apply?: (
    state: State,
    args: Args,
    context: RequestContext<Events> & Time,
  ) => readonly [State, Result | (Result & 'ok')] | Refused;
  /** In the place of `apply`, for a request that changes nothing: returns the result. */
  readonly read?: (state: State, args: Args, context: ReadContext & Time) => Result | Refused;
  /** Arguments for simulated clients, if the service would refuse generated ones. */
  readonly examples?: readonly (Args | Input)[];
  /** Errors that a cluster may give in any state, such as `'aborted'`. The request must then have had no effect. */
  readonly aborts?: readonly string[];
  /** What must hold for every execution, also a refused one: `(before, args, reply, after) => boolean`. */
  readonly ensures?: Ensures<State, Args, Result | Refusal>;
}

/** No value has this type. It names the requests in the compiler's error, which `never` would not. */
interface NeedsTheOldStateType<Request> {
  readonly declareAgainInsteadOfKeeping: Request;
}

/** The argument of `service`. TypeScript infers one type per mapped type, so `requests` is an intersection. */
interface ServiceDeclaration<
  State,
  Args,
  Returns,
  Timed,
  Old,
  OldCalls = unknown,
  Kept = never,
  Events = unknown,
  Errors = unknown,
  Internal = unknown,
> {
  readonly name: string;
  readonly init: State;
  /** The type of each event that a request may emit. A later version inherits those that it does not declare. */
  readonly events?: Events & Fields;
  /** An event is kept until each of these has passed it. By default, those of the previous version. */
  readonly consumers?: readonly string[];
  /** How long idempotency keys are kept, and events that every consumer has passed. Each is a day by default. */
  readonly retention?: { readonly eventsMs?: number; readonly keysMs?: number };
  readonly requests: {
    readonly [K in keyof Args]: {
      /** The type of each argument. The command line takes them in this order. */
      readonly args?: Args[K] & Fields;
    } & NoInfer<
      Meaning<
        State,
        Merged<ValuesOf<Args[K]>>,
        ResultAt<Returns, K>,
        TimeAt<Timed, K>,
        Events,
        RefusalOf<EntryAt<Errors, K>>,
        InputsOf<Args[K]>
      >
    >;
  } & {
    readonly [K in keyof Timed]: {
      /** Adds the log's time, `schedule` and `cancel` to the request's context. */
      readonly timed?: Timed[K] & boolean;
    };
  } & {
    readonly [K in keyof Returns]: {
      /** The type of the result. Without it, the result is `'ok'`. */
      readonly returns?: Returns[K];
    };
  } & {
    readonly [K in keyof Errors]: {
      /** The codes with which the request may refuse, each with the types of its details. */
      readonly errors?: Errors[K] & Readonly<Record<string, Fields>>;
    };
  } & {
    readonly [K in keyof Internal]: {
      /** Only a timer can send the request. */
      readonly internal?: Internal[K] & true;
    };
  };
  /** What must hold in every state of the service. */
  readonly invariants?: Predicates<NoInfer<State>>;
  /** What must hold for every request or timer that changes the state: `(before, after) => boolean`. */
  readonly transitions?: Transitions<NoInfer<State>>;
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
    /** Invariants and transitions of that version that no longer apply. This one inherits the others. */
    readonly dropInvariants?: readonly string[];
    /** Converts the state at the switch. It must be pure. Without it, the state stays as it is. */
    readonly migrate?: (state: Old, context: ServiceContext) => NoInfer<State>;
  };
}

interface Declared
  extends Meaning<unknown, Readonly<Record<string, unknown>>, unknown, ServiceContext, Fields, Refusal> {
  readonly internal?: boolean;
  readonly errors?: Readonly<Record<string, Fields>>;
  readonly timed?: boolean;
  readonly args?: Fields;
  readonly returns?: Schema<unknown>;
}

const ok = S.literal('ok');

/** An internal error is a bug, which no declaration may excuse. */
const isAbort = (error: unknown): boolean =>
  typeof error === 'string' && error !== '' && error.length <= errorLengthMax && !isFailure({ error });

const assertClaims = (place: string, claims: unknown, parameters: string): void => {
  const isTable = typeof claims === 'object' && claims !== null && !Array.isArray(claims);
  if (!isTable || !Object.values(claims).every((claim) => typeof claim === 'function'))
    throw new ModuleFault(`${place} must be an object of named functions: { 'name': (${parameters}) => boolean }`);
};

/** A request's declaration with its defaults. A later change to the module's objects does not reach it. */
type Checked = Declared & Required<Omit<Declared, 'apply' | 'read' | 'errors'>>;

/** Throws if the declaration is invalid. */
const checkedRequest = (tag: string, declared: Declared): Checked => {
  const place = `the request "${tag}"`;
  const { args = {}, returns = ok, apply, read, examples = [], timed = false, aborts = [], ensures = {} } = declared;
  const { internal = false, errors } = declared;
  assertFields(place, declared, [
    'args',
    'returns',
    'apply',
    'read',
    'examples',
    'timed',
    'aborts',
    'ensures',
    'errors',
    'internal',
  ]);
  assertClaims(`"ensures" of ${place}`, ensures, 'before, args, reply, after');
  if (!Array.isArray(aborts) || !aborts.every(isAbort))
    throw new ModuleFault(
      `"aborts" of ${place} must be a list of errors, such as ['aborted'], of 1 to ${errorLengthMax} characters that do not begin with "internal error"`,
    );
  if (typeof timed !== 'boolean') throw new ModuleFault(`"timed" of ${place} must be true or false`);
  if (typeof internal !== 'boolean') throw new ModuleFault(`"internal" of ${place} must be true or false`);
  if (internal && read) throw new ModuleFault(`${place} is internal, but a timer cannot send a read: use "apply"`);
  if (typeof declared !== 'object' || typeof (apply ?? read) !== 'function' || (apply && read))
    throw new ModuleFault(`${place} needs exactly one of the functions "apply" and "read"`);
  if (read && declared.returns === undefined) throw new ModuleFault(`${place} needs "returns", such as S.nat`);
  if (typeof args !== 'object') throw new ModuleFault(`"args" of ${place} must be an object, such as { id: S.nat }`);
  const fields = Object.entries(args).map(([name, field]) => {
    if (name === 'tag' || name === 'seqno' || !identifier.test(name))
      throw new ModuleFault(`${place} cannot have an argument called "${name}": rename it`);
    return [name, snapshotOf(`the argument "${name}" of ${place}`, field)] as const;
  });
  return Object.freeze({
    args: Object.freeze(Object.fromEntries(fields)),
    returns: requiredSnapshotOf(`"returns" of ${place}`, returns),
    examples: Object.freeze([...examples]),
    aborts: Object.freeze([...aborts]),
    ensures: Object.freeze({ ...ensures }),
    timed,
    internal,
    ...(errors !== undefined && { errors: checkedErrors(place, errors) }),
    ...(apply && { apply }),
    ...(read && { read }),
  });
};

const requestOf = (tag: string, checked: Checked, isKept: boolean): RequestDefinition => {
  const place = `the request "${tag}"`;
  const { args, returns, apply, read, examples, timed, aborts, ensures, internal, errors } = checked;
  assertOmittable(place, typeOf(S.struct(args)).shape);
  const result = declaredType(place, returns);
  if (allowsRefusal(result.shape))
    throw new ModuleFault(`the result of ${place} looks like a refusal: rename its field "error"`);
  const reading: RequestDefinition['apply'] = (state, given, context) => {
    const value = read?.(state, given, context as ReadContext & ServiceContext);
    return isRefusal(value) ? value : [state, value];
  };
  return {
    args: new Map(Object.entries(args).map(([name, field]) => [name, typeOf(field)])),
    returns: result,
    isRead: read !== undefined,
    isTimed: timed,
    examples,
    aborts,
    ensures,
    ...(internal && { isInternal: true }),
    ...(errors !== undefined && { errors: errorTypesOf(place, errors) }),
    ...(isKept && { trimResult: trimmerOf(result.shape) }),
    apply: (apply as RequestDefinition['apply'] | undefined) ?? reading,
    read,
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

/** Only a request that has `errors` or `internal` gets a field for it. */
type CallExtras<Errors, Internal, K> = (unknown extends EntryAt<Errors, K>
  ? unknown
  : { errors?: { [Code in keyof EntryAt<Errors, K>]: ObjectOf<EntryAt<Errors, K>[Code]> } }) &
  (unknown extends EntryAt<Internal, K> ? unknown : { internal?: true });

/** `api.apply`. */
const applyOf =
  (definition: Definition) =>
  (before: unknown, request: Request, context?: Partial<ServiceContext & RequestContext>): unknown =>
    asRequest<[unknown, Request]>([before, request], (state, own) => {
      // A request may pass on its own context, which throws if it is not timed and is asked for the time.
      const nowMs = definition.requests.get(own.tag)?.isTimed ? (context?.nowMs ?? 0) : 0;
      const executed = execute(definition, state, own, { nowMs, caller: context?.caller ?? null, isPart: true });
      reportFailure(definition.name, request.tag, executed);
      for (const { key, timer } of executed.timerChanges ?? [])
        if (timer === undefined) context?.cancel?.(key);
        else context?.schedule?.(key, timer.afterMs, timer.request);
      for (const { name, value } of executed.events ?? []) context?.emit?.(name, value);
      return [executed.state, executed.reply];
    });

/** New requests come last, so that adding one does not renumber the other messages. */
const clientMessages = (declared: readonly (readonly [string, Checked])[]): Schema<unknown> =>
  messagesOf({
    refused: { seqno: S.nat, error: S.text(errorLengthMax) },
    redirect: { seqno: S.nat, leader: S.endPoint },
    ...Object.fromEntries(
      declared.flatMap(([tag, { args, returns }]): [string, Fields][] => [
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
  Events = unknown,
  Errors = unknown,
  Internal = unknown,
>(
  declaration: ServiceDeclaration<State, Args, Returns, Timed, Old, OldCalls, Kept, Events, Errors, Internal>,
): ServiceApi<
  State,
  WithKept<
    {
      [K in keyof Args]: {
        args: Merged<ValuesOf<Args[K]>>;
        input?: InputsOf<Args[K]>;
        result: ResultAt<Returns, K>;
      } & CallExtras<Errors, Internal, K>;
    },
    OldCalls,
    Kept
  >
> => {
  const { name, init, invariants = {}, transitions = {}, linearizable = true } = declaration;
  assertFields('a service', declaration, [
    'name',
    'init',
    'requests',
    'invariants',
    'transitions',
    'linearizable',
    'version',
    'upgrade',
    'events',
    'consumers',
    'retention',
  ]);
  const given = Object.entries(requestsIn(declaration as never));
  if (typeof name !== 'string' || name === '' || init === undefined || given.length === 0)
    throw new ModuleFault('a service needs "name", "init" and at least one entry in "requests"');
  assertClaims(`"transitions" of ${name}`, transitions, 'before, after');
  const unstorable = storageMistake(undefined, init);
  if (unstorable !== undefined) throw new ModuleFault(`in "init" of ${name}, ${unstorable}`);
  // `ironkeel client status` is a built-in operation, and a client with a method `then` would pass for a promise.
  const reserved = ['status', 'then', 'refused', 'redirect', 'boot', ...given.map(([tag]) => `${tag}Reply`)];
  for (const [tag] of given)
    if (reserved.includes(tag) || !identifier.test(tag))
      throw new ModuleFault(`a request cannot be called "${tag}": rename it`);
  const declared = given.map(([tag, request]) => [tag, checkedRequest(tag, request)] as const);
  const isKept = (tag: string): boolean => !Object.hasOwn(declaration.requests ?? {}, tag);
  const requests = new Map(declared.map(([tag, request]) => [tag, requestOf(tag, request, isKept(tag))]));
  if (requests.values().every(({ isInternal }) => isInternal))
    throw new ModuleFault(`every request of ${name} is internal: add one that clients can send`);
  const language = new Language(name, requests);
  for (const [tag, { examples }] of requests) for (const args of examples) language.argumentsOf({ ...args, tag });
  const lineage = lineageOf(declaration as never);
  const rules = {
    invariants: Object.freeze({ ...invariants }) as Predicates<unknown>,
    transitions: Object.freeze({ ...transitions }) as Transitions,
  };
  const definition: Definition = {
    name,
    ...lineage,
    init,
    requests,
    ...eventPartsOf(name, { ...declaration, requests: Object.fromEntries(declared) }, lineage.previous),
    ...retentionPartOf(name, declaration.retention, lineage.previous),
    ...withInherited(lineage.previous, rules, declaration.upgrade?.dropInvariants),
    declaredInvariants: Object.keys({ ...rules.invariants, ...rules.transitions }),
    linearizable,
    language,
  };
  return {
    kind: 'service',
    name,
    init,
    request: messagesOf(Object.fromEntries(declared.map(([tag, { args }]) => [tag, args]))),
    messages: clientMessages(declared),
    apply: applyOf(definition),
    [definitionKey]: definition,
    [declaredKey]: Object.fromEntries(declared),
  } as never;
};
