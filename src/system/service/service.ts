/** `service`: declares typed requests and their sequential meaning once (docs/services.md). */

import { assertSchema, type Fields, type Merged, messagesOf, S, type ValuesOf } from '../../network/codec/fields.js';
import type { Schema, TypeOf } from '../../network/codec/schema.js';
import { storageMistake } from '../../protocol/purity/storable.js';
import { assertFields } from '../known-fields.js';
import { ModuleFault } from '../modules.js';
import type { Predicates } from '../predicates.js';
import { isRefusal, type Refusal, type Request, type ServiceApi } from './api.js';
import { type Definition, definitionKey, execute, type RequestDefinition } from './definition.js';
import { errorLengthMax, Language } from './language.js';
import { alternativesOf, typeOf } from './shape.js';

type ResultAt<Returns, K> = K extends keyof Returns ? (unknown extends Returns[K] ? 'ok' : TypeOf<Returns[K]>) : 'ok';

/** Without the mention of `'ok'`, TypeScript would widen it to `string` in a function without parameters. */
interface Meaning<State, Args, Result> {
  /** Returns the next state and the result, or `{ error }` to refuse. It must be pure. */
  readonly apply?: (state: State, args: Args) => readonly [State, Result | (Result & 'ok')] | Refusal;
  /** In the place of `apply`, for a request that changes nothing: returns the result. */
  readonly read?: (state: State, args: Args) => Result | Refusal;
  /** Arguments for simulated clients, if the service would refuse generated ones. */
  readonly examples?: readonly Args[];
}

/** The argument of `service`. TypeScript infers one type per mapped type, so `requests` is an intersection of two. */
interface ServiceDeclaration<State, Args, Returns> {
  readonly name: string;
  readonly init: State;
  readonly requests: {
    readonly [K in keyof Args]: {
      /** The type of each argument. The command line takes them in this order. */
      readonly args?: Args[K] & Fields;
    } & NoInfer<Meaning<State, Merged<ValuesOf<Args[K]>>, ResultAt<Returns, K>>>;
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
  /** Raise it when a request changes its meaning. Nodes with different versions do not form a cluster. Default 1. */
  readonly version?: number;
}

interface Declared extends Meaning<unknown, Readonly<Record<string, unknown>>, unknown> {
  readonly args?: Fields;
  readonly returns?: Schema<unknown>;
}

const ok = S.literal('ok');
const identifier = /^[A-Za-z][\w-]*$/;

const requestOf = (tag: string, declared: Declared): RequestDefinition => {
  const place = `the request "${tag}"`;
  const { args = {}, returns = ok, apply, read, examples = [] } = declared;
  assertFields(place, declared, ['args', 'returns', 'apply', 'read', 'examples']);
  if (typeof declared !== 'object' || typeof (apply ?? read) !== 'function' || (apply && read))
    throw new ModuleFault(`${place} needs exactly one of the functions "apply" and "read"`);
  if (read && declared.returns === undefined) throw new ModuleFault(`${place} needs "returns", such as S.nat`);
  if (typeof args !== 'object') throw new ModuleFault(`"args" of ${place} must be an object, such as { id: S.nat }`);
  for (const [name, field] of Object.entries(args)) {
    if (name === 'tag' || name === 'seqno' || !identifier.test(name))
      throw new ModuleFault(`${place} cannot have an argument called "${name}": rename it`);
    assertSchema(`the argument "${name}" of ${place}`, field);
  }
  assertSchema(`"returns" of ${place}`, returns);
  const result = typeOf(returns);
  if (alternativesOf(result.shape).some((one) => one.kind === 'struct' && `${Object.keys(one.fields)}` === 'error'))
    throw new ModuleFault(`the result of ${place} looks like a refusal: rename its field "error"`);
  const reading: RequestDefinition['apply'] = (state, given) => {
    const value = read?.(state, given);
    return isRefusal(value) ? value : [state, value];
  };
  return {
    args: new Map(Object.entries(args).map(([name, field]) => [name, typeOf(field)])),
    returns: result,
    isRead: read !== undefined,
    examples,
    apply: apply ?? reading,
  };
};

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
export const service = <State, Args, Returns>(
  declaration: ServiceDeclaration<State, Args, Returns>,
): ServiceApi<State, { [K in keyof Args]: { args: Merged<ValuesOf<Args[K]>>; result: ResultAt<Returns, K> } }> => {
  const { name, init, invariants = {}, linearizable = true, version = 1 } = declaration;
  assertFields('a service', declaration, ['name', 'init', 'requests', 'invariants', 'linearizable', 'version']);
  const declared = Object.entries((declaration.requests ?? {}) as Readonly<Record<string, Declared>>);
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
  const definition: Definition = {
    name,
    version,
    init,
    requests,
    invariants: invariants as Predicates<unknown>,
    linearizable,
    language,
  };
  return {
    kind: 'service',
    name,
    init,
    request: messagesOf(Object.fromEntries(declared.map(([tag, { args = {} }]) => [tag, args]))),
    messages: clientMessages(declared),
    apply: (before: unknown, request: Request) => {
      const { state, reply } = execute(definition, before, request);
      return [state, reply];
    },
    [definitionKey]: definition,
  } as never;
};
