/** The requests of a service, with their declared types. */
import type { Result } from '../../checks/linearizability/index.js';
import { badArgument } from '../../client/failure.js';
import { wordsOf } from '../../client/request-words.js';
import { fitsArguments } from '../../define/tools/operations.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { storeRefusalIn } from '../../replication/shared/service-operations.js';
import type { Refusal, Request } from '../../services/api.js';
import { type Definition, isAbortFailure } from '../../services/definition.js';
import { isFailure } from '../../services/language.js';
import { E } from '../../spec/prelude.js';
import { limitProblem } from '../registry/operations.js';
import { CallError } from './call-error.js';
import { type Caller, explainedError } from './caller.js';
import type { EngineCalls } from './engine-calls.js';

type Call = Caller['call'];

/** The arguments of the request `tag` in their declared order. Throws a `CallError` if `named` has other fields. */
export const positionalArguments = ({ requests }: Definition, tag: string, named: unknown = {}): readonly unknown[] => {
  const names = [...(requests.get(tag)?.args.keys() ?? [])];
  if (typeof named === 'object' && named !== null && Object.keys(named).every((name) => names.includes(name)))
    return names.map((name) => Reflect.get(named, name));
  throw new CallError(badArgument(`call it as ${tag}(${names.length === 0 ? '' : `{ ${names.join(', ')} }`})`));
};

/** A refusal or an abort changes nothing. Another bug, such as a result of the wrong type, gives no such guarantee. */
export const refusalError = ({ error: message, code, details }: Refusal): CallError =>
  new CallError(
    isFailure({ error: message })
      ? { tag: 'Failed', known: isAbortFailure(message) ? 'not executed' : 'unknown', message }
      : { tag: storeRefusalIn(message) ?? 'Refused', known: 'not executed', message, code, details },
  );

const requestOf = (tag: string, names: readonly string[], args: readonly unknown[]): Request => {
  const request: Record<string, unknown> = { tag };
  for (let i = 0; i < names.length; i++) request[names[i] as string] = args[i];
  return request as Request;
};

/** Strings may also be the words of `ironkeel client`, such as '7' for a number. */
const mayBeWords = (args: readonly unknown[]): boolean => args.every((arg) => typeof arg === 'string');

/** `call`, for which the requests of the service take and return typed values. */
export const withService =
  ({ requests, language }: Definition, call: Call): Call =>
  async (tag, args, settings) => {
    const names = requests.get(tag)?.args;
    if (names === undefined || !fitsArguments(language.askArguments[tag] ?? [], args.length))
      return call(tag, args, settings);
    const request = requestOf(tag, [...names.keys()], args);
    const line = E.tryCatch(
      () => language.lineOf(request),
      (error) => new CallError(badArgument((error as Error).message)),
    );
    if (E.isLeft(line) && !mayBeWords(args)) return line;
    const outcome = await call(tag, E.isLeft(line) ? args : wordsOf(line.right).slice(1), settings);
    if (E.isRight(outcome)) return E.right(language.valueOf(tag, outcome.right as Result));
    return outcome.left.tag === 'Refused'
      ? E.left(refusalError({ ...outcome.left, error: outcome.left.message }))
      : outcome;
  };

/** `call`, for which well-typed requests go straight to `engine`. `problems` is as in `Caller`. */
export const withEngine = (
  { requests, language }: Definition,
  engine: EngineCalls,
  { config, problems }: { readonly config: ClusterConfig; readonly problems: Set<string> },
  call: Call,
): Call => {
  const allowed = new Map(
    [...requests]
      .filter(([tag, { isInternal, isRead }]) => !isInternal && limitProblem(config, tag, isRead) === undefined)
      .map(([tag, { args }]) => [tag, [...args.keys()]]),
  );
  return async (tag, args, settings) => {
    const names = allowed.get(tag);
    if (names === undefined) return call(tag, args, settings);
    if (args.length !== names.length && !fitsArguments(language.askArguments[tag] ?? [], args.length))
      return call(tag, args, settings);
    const outcome = await engine.call(requestOf(tag, names, args), settings);
    if (E.isRight(outcome)) {
      if (problems.size > 0) problems.clear();
      return outcome;
    }
    const failure = outcome.left;
    if (failure.tag === 'BadArgument' && mayBeWords(args)) return call(tag, args, settings);
    const { known = 'unknown', message } = failure;
    // The engine's client knows whether the replicas have failed the request, or it has rejected their result.
    const isBug = isFailure({ error: message });
    return E.left(isBug ? new CallError({ tag: 'Failed', known, message }) : explainedError(failure, problems));
  };
};
