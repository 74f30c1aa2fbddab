/** A service as the framework sees it: without its types, and with every execution checked. */

import { isWriteRefused } from '../../protocol/purity/pure.js';
import { freeze, storageMistake } from '../../protocol/purity/storable.js';
import { showValue } from '../../refinement/values/index.js';
import { ModuleFault } from '../modules.js';
import type { Predicates } from '../predicates.js';
import { type AnyService, isRefusal, isService, type Request } from './api.js';
import { failure, jsonOf, type Language, refusal, resultBytesMax, type Signature } from './language.js';

type Arguments = Readonly<Record<string, unknown>>;

export interface RequestDefinition extends Signature {
  readonly isRead: boolean;
  readonly examples: readonly Arguments[];
  readonly apply: (state: unknown, args: Arguments) => unknown;
}

export interface Definition {
  readonly name: string;
  readonly version: number;
  readonly init: unknown;
  readonly requests: ReadonlyMap<string, RequestDefinition>;
  readonly invariants: Predicates<unknown>;
  readonly linearizable: boolean;
  readonly language: Language;
}

/** A registered symbol, because a test runner and the command line may each load a copy of this module. */
export const definitionKey = Symbol.for('ironkeel.service');

/** Throws a `ModuleFault` if `api` is not a service. */
export const definitionOf = (api: AnyService): Definition => {
  if (!isService(api) || !(definitionKey in api)) throw new ModuleFault('"api" must be the result of service({ ... })');
  return api[definitionKey] as Definition;
};

/** The text forms of a service's requests and replies. */
export const languageOf = (api: AnyService): Language => definitionOf(api).language;

export interface Executed {
  readonly state: unknown;
  readonly reply: unknown;
  /** The exception, if there was one. Its stack differs between nodes, so the reply does not include it. */
  readonly thrown?: unknown;
}

const returnMistake = (language: Language, tag: string, returned: unknown): string | undefined => {
  if (returned instanceof Promise) return `${tag} returned a promise: it must not be asynchronous`;
  if (!Array.isArray(returned) || returned.length !== 2 || returned[0] === undefined)
    return `${tag} returned ${showValue(returned)}: return [nextState, result], or { error: 'why' } to refuse`;
  if (isRefusal(returned[1])) return `${tag} returned a state and an error: to refuse, return only { error: 'why' }`;
  const mistake = language.resultMistake(tag, returned[1]);
  if (mistake !== undefined || Buffer.byteLength(jsonOf(returned[1])) <= resultBytesMax) return mistake;
  return `the result of ${tag} is larger than ${resultBytesMax} bytes: return it in pages`;
};

/**
 * Executes one request. A bug in the service fails only that request: an exception would stop every replica, and stop
 * it again when it replays its log. Throws a `RangeError` if the request is invalid.
 */
export const execute = ({ requests, language }: Definition, state: unknown, request: Request): Executed => {
  const { tag } = request;
  const args = language.argumentsOf(request);
  freeze(args);
  freeze(state);
  try {
    const returned = (requests.get(tag) as RequestDefinition).apply(state, args);
    if (isRefusal(returned)) return { state, reply: refusal(returned.error) };
    const mistake = returnMistake(language, tag, returned);
    if (mistake !== undefined) return { state, reply: failure(mistake) };
    const [next, reply] = returned as readonly [unknown, unknown];
    const unstorable = storageMistake(state, next);
    return unstorable === undefined ? { state: next, reply } : { state, reply: failure(`after ${tag}, ${unstorable}`) };
  } catch (thrown) {
    // Another replica may have enough stack or memory, and would then reach another state.
    if (thrown instanceof RangeError && /call stack|allocation failed/.test(thrown.message)) throw thrown;
    const why = isWriteRefused(thrown)
      ? 'changed its state in place: return a changed copy'
      : `threw ${String(thrown)} (to refuse a request, return { error })`;
    return { state, reply: failure(`${tag} ${why}`), thrown };
  }
};
