/** The requests of a service, with their declared types. */
import type { Result } from '../../checks/linearizability/index.js';
import { badArgument } from '../../client/failure.js';
import { wordsOf } from '../../client/request-words.js';
import { fitsArguments } from '../../define/tools/operations.js';
import { storeRefusalIn } from '../../replication/shared/service-operations.js';
import type { Refusal } from '../../services/api.js';
import type { Definition } from '../../services/definition.js';
import { isFailure } from '../../services/language.js';
import { E } from '../../spec/prelude.js';
import { CallError } from './call-error.js';
import type { Caller } from './caller.js';

type Call = Caller['call'];

/** The arguments of the request `tag` in their declared order. Throws a `CallError` if `named` has other fields. */
export const positionalArguments = ({ requests }: Definition, tag: string, named: unknown = {}): readonly unknown[] => {
  const names = [...(requests.get(tag)?.args.keys() ?? [])];
  if (typeof named === 'object' && named !== null && Object.keys(named).every((name) => names.includes(name)))
    return names.map((name) => Reflect.get(named, name));
  throw new CallError(badArgument(`call it as ${tag}(${names.length === 0 ? '' : `{ ${names.join(', ')} }`})`));
};

/** A service's refusal changes nothing. A bug, such as a result of the wrong type, gives no such guarantee. */
export const refusalError = ({ error: message, code, details }: Refusal): CallError =>
  new CallError(
    isFailure({ error: message })
      ? { tag: 'Failed', known: 'unknown', message }
      : { tag: storeRefusalIn(message) ?? 'Refused', known: 'not executed', message, code, details },
  );

/** `call`, for which the requests of the service take and return typed values. */
export const withService =
  ({ requests, language }: Definition, call: Call): Call =>
  async (tag, args, settings) => {
    const names = requests.get(tag)?.args;
    if (names === undefined || !fitsArguments(language.askArguments[tag] ?? [], args.length))
      return call(tag, args, settings);
    const request = { ...Object.fromEntries([...names.keys()].map((name, i) => [name, args[i]])), tag };
    const line = E.tryCatch(
      () => language.lineOf(request),
      (error) => new CallError(badArgument((error as Error).message)),
    );
    // Strings may also be the words of `ironkeel client`, such as '7' for a number.
    if (E.isLeft(line) && !args.every((arg) => typeof arg === 'string')) return line;
    const outcome = await call(tag, E.isLeft(line) ? args : wordsOf(line.right).slice(1), settings);
    if (E.isRight(outcome)) return E.right(language.valueOf(tag, outcome.right as Result));
    return outcome.left.tag === 'Refused'
      ? E.left(refusalError({ ...outcome.left, error: outcome.left.message }))
      : outcome;
  };
