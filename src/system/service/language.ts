/** A service's requests as lines of text, such as `pay ann bob 7`, and its replies as JSON. Logs store both forms. */
import type { Call, Result, Value } from '../../checks/linearizability/value.js';
import { askedOf, wordsOf } from '../../client/request-words.js';
import { fromPlain, toPlain } from '../../protocol/values/plain.js';
import { showValue } from '../../refinement/values/index.js';
import { E } from '../../spec/prelude.js';
import { isRefusal, type Refusal, type Request } from './api.js';
import { alternativesOf, describe, type FieldType } from './shape.js';

/** The types of one request. */
export interface Signature {
  readonly args: ReadonlyMap<string, FieldType>;
  readonly returns: FieldType;
}

export const resultBytesMax = 1024 * 1024;
export const errorLengthMax = 1024;

const failurePrefix = 'internal error: ';

/** A refusal whose text fits every message. */
export const refusal = (text: string): Refusal => ({ error: Buffer.from(text.slice(0, errorLengthMax)).toString() });

/** The reply to a request that hit a bug in the service. The checkers report it as a violation. */
export const failure = (why: string): Refusal => refusal(`${failurePrefix}${why}`);

export const isFailure = (reply: unknown): reply is Refusal =>
  isRefusal(reply) && reply.error.startsWith(failurePrefix);

const sortingFields = (_: string, value: unknown): unknown =>
  typeof value !== 'object' || value === null || Array.isArray(value)
    ? value
    : Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));

/** JSON with sorted fields, so that equal values have equal text. */
export const jsonOf = (value: unknown): string => JSON.stringify(toPlain(value), sortingFields);

/** The inverse of `jsonOf`; `undefined` for other text. */
export const fromJson = (text: string): unknown => {
  const value = E.chain(fromPlain)(E.tryCatch(() => JSON.parse(text), String));
  return E.isRight(value) ? value.right : undefined;
};

/** A linearizability history holds only scalars, so other values become their JSON. */
const scalarOf = (value: unknown): Value =>
  typeof value === 'object' && value !== null ? jsonOf(value) : (value as Value);

const argumentIn = ({ shape, fits }: FieldType, word: string): unknown => {
  if (shape.kind === 'text') return word;
  const value = fromJson(word);
  if (fits(value)) return value;
  if (shape.kind === 'bytes') return new TextEncoder().encode(word);
  return value === undefined || fits(word) ? word : value;
};

const wordFor = (type: FieldType, value: unknown): string =>
  typeof value === 'string' && argumentIn(type, value) === value ? value : jsonOf(value);

/** The methods that take a request throw a `RangeError` if it is invalid. */
export class Language {
  readonly #service: string;
  readonly #signatures: ReadonlyMap<string, Signature>;
  /** The names of each request's arguments, as the command line shows them. */
  readonly askArguments: Readonly<Record<string, readonly string[]>>;

  constructor(service: string, signatures: ReadonlyMap<string, Signature>) {
    this.#service = service;
    this.#signatures = signatures;
    this.askArguments = Object.fromEntries(
      [...signatures].map(([tag, { args }]) => [tag, [...args.keys()].map((name) => name.toUpperCase())]),
    );
  }

  /** The declared arguments of `request`, without any other field. */
  argumentsOf(request: Request): Readonly<Record<string, unknown>> {
    const args: Record<string, unknown> = {};
    for (const [name, { fits, shape }] of this.#signatureOf(request.tag).args) {
      if (!fits(request[name]))
        throw new RangeError(`"${name}" of ${request.tag} must be ${describe(shape)}, not ${showValue(request[name])}`);
      args[name] = request[name];
    }
    return args;
  }

  lineOf(request: Request): string {
    const values = this.argumentsOf(request);
    const { args } = this.#signatureOf(request.tag);
    return askedOf([request.tag, ...[...args].map(([name, type]) => wordFor(type, values[name]))]);
  }

  parse(line: string): Request {
    const [tag = '', ...words] = wordsOf(line);
    const { args } = this.#signatureOf(tag);
    if (words.length !== args.size)
      throw new RangeError(`wrong number of arguments: use ${[tag, ...(this.askArguments[tag] ?? [])].join(' ')}`);
    const values = [...args].map(([name, type], i) => [name, argumentIn(type, words[i] as string)]);
    return { tag, ...this.argumentsOf({ tag, ...Object.fromEntries(values) }) };
  }

  /** A request as an operation of a history. */
  callOf(request: Request): Call {
    return { op: request.tag, args: Object.values(this.argumentsOf(request)).map(scalarOf) };
  }

  /** The inverse of `callOf`. */
  requestOf({ op, args }: Call): Request {
    const values = [...this.#signatureOf(op).args].map(([name, type], i) => [name, typed(type, args[i] as Value)]);
    return { tag: op, ...Object.fromEntries(values) };
  }

  /** Why `value` cannot be the result of the request `tag`; `undefined` if it can. */
  resultMistake(tag: string, value: unknown): string | undefined {
    const { fits, shape } = this.#signatureOf(tag).returns;
    if (fits(value)) return undefined;
    return `the result of ${tag} is ${showValue(value)}, but its "returns" allows only ${describe(shape)}`;
  }

  /** A reply as a history holds it, and as the command line prints it. */
  resultOf(tag: string, reply: unknown): Result {
    if (isRefusal(reply)) return reply;
    const mistake = this.resultMistake(tag, reply);
    return mistake === undefined ? scalarOf(reply) : failure(mistake);
  }

  /** `resultOf` for a reply in JSON. */
  resultIn(tag: string, json: string): Result {
    return this.resultOf(tag, fromJson(json));
  }

  /** The inverse of `resultOf`. */
  valueOf(tag: string, result: Result): unknown {
    return typed(this.#signatureOf(tag).returns, result);
  }

  #signatureOf(tag: string): Signature {
    const signature = this.#signatures.get(tag);
    if (signature !== undefined) return signature;
    const known = [...this.#signatures.keys()].join(', ');
    throw new RangeError(`${this.#service} has no request ${showValue(tag)}: use one of ${known}`);
  }
}

/** The inverse of `scalarOf`. No schema allows both strings and compound values. */
const typed = ({ shape }: FieldType, value: Result): unknown =>
  typeof value === 'string' && alternativesOf(shape).some(({ kind }) => ['struct', 'list', 'bytes'].includes(kind))
    ? fromJson(value)
    : value;
