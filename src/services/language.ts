/** A service's requests as lines of text, such as `pay ann bob 7`, and its replies as JSON. Logs store both forms. */

import { askedOf, wordsOf } from '../client/request-words.js';
import { decimalJsonOf, fromSortedPlain, toSortedPlain } from '../protocol/values/plain.js';
import { equalValues, showValue } from '../refinement/values/index.js';
import type { Call, Result, Value } from '../spec/call.js';
import { E } from '../spec/prelude.js';
import { isRefusal, type Refusal, type Request } from './api.js';
import { alternativesOf, describe, type FieldType } from './shape.js';

/** The types of one request. */
export interface Signature {
  readonly args: ReadonlyMap<string, FieldType>;
  readonly returns: FieldType;
  /** Whether only a timer may send the request. */
  readonly isInternal?: boolean;
}

export const resultBytesMax = 1024 * 1024;
export const errorLengthMax = 1024;

/**
 * Session tables hold this text, and replicas compare their results by it, so it is a format. For the same reason, a
 * service's own refusal that starts with it counts as a failure.
 */
const failurePrefix = 'internal error: ';

/** A refusal whose text fits every message. */
export const refusal = (text: string): Refusal => ({ error: Buffer.from(text.slice(0, errorLengthMax)).toString() });

/** The reply to a request that hit a bug in the service. The checkers report it as a violation. */
export const failure = (why: string): Refusal => refusal(`${failurePrefix}${why}`);

export const isFailure = (reply: unknown): reply is Refusal =>
  isRefusal(reply) && reply.error.startsWith(failurePrefix);

/** JSON with sorted fields and without `undefined` ones, so that equal values have equal text. */
export const jsonOf = (value: unknown): string => JSON.stringify(toSortedPlain(value));

/** The start of the JSON of every `failure`. */
export const failureJsonStart = jsonOf(failure('')).slice(0, -'"}'.length);

/** The start of the refusal of an unknown request. Nodes of earlier releases send it too, so it is a format. */
export const unknownRequestPrefix = (service: string, tag: string): string =>
  `${service} has no request ${showValue(tag)}: `;

/** The inverse of `jsonOf`; `undefined` for other text. */
export const fromJson = (text: string): unknown => {
  const value = E.chain(fromSortedPlain)(E.tryCatch(() => JSON.parse(text), String));
  return E.isRight(value) ? value.right : undefined;
};

/** Stands for an optional argument that is omitted. */
const omitted = '_';

/** Whether a history holds values other than strings as strings. */
const hasEncodedValues = ({ shape }: FieldType): boolean =>
  alternativesOf(shape).some(({ kind }) => ['struct', 'list', 'bytes', 'optional', 'bigint'].includes(kind));

/** The inverse of `scalarOf`. */
const typed = (type: FieldType, value: Result): unknown => {
  if (typeof value !== 'string' || !hasEncodedValues(type)) return value;
  if (value === omitted && type.shape.kind === 'optional') return undefined;
  const read = /^["[{]/.test(value) ? fromJson(value) : value;
  return type.parseBigints?.(read) ?? read;
};

/** `value` as text that `read` turns back into it. A bigint keeps its tag only if it would pass for another type. */
const encoded = (type: FieldType, value: unknown, read: (type: FieldType, text: string) => unknown): string => {
  if (type.parseBigints === undefined) return jsonOf(value);
  const text = typeof value === 'bigint' ? String(value) : decimalJsonOf(value);
  return equalValues(read(type, text), value) ? text : jsonOf(value);
};

/** A linearizability history holds only scalars. Other values become their JSON, as do strings that look like it. */
const scalarOf = (type: FieldType, value: unknown): Value => {
  if (value === undefined) return omitted;
  if (typeof value === 'string') return typed(type, value) === value ? value : jsonOf(value);
  const isScalar = value === null || (typeof value !== 'object' && typeof value !== 'bigint');
  return isScalar ? (value as Value) : encoded(type, value, typed);
};

const argumentIn = ({ shape, fits, normalize, parseBigints }: FieldType, word: string): unknown => {
  if (shape.kind === 'text') return word;
  if (shape.kind === 'optional' && word === omitted) return undefined;
  const value = fromJson(word);
  if (value !== undefined && fits(normalize(value))) return value;
  if (parseBigints !== undefined) {
    const withBigints = parseBigints(typeof value === 'number' ? word : value);
    if (withBigints !== undefined && fits(normalize(withBigints))) return withBigints;
  }
  if ((shape.kind === 'optional' ? shape.present : shape).kind === 'bytes') return new TextEncoder().encode(word);
  // A number would show the digits of a long bigint rounded.
  return value === undefined || fits(word) || (shape.kind === 'bigint' && typeof value === 'number') ? word : value;
};

const wordFor = (type: FieldType, value: unknown): string => {
  if (value === undefined) return omitted;
  return typeof value === 'string' && argumentIn(type, value) === value ? value : encoded(type, value, argumentIn);
};

/** A line may end after its last required argument. */
const wordsMinOf = (args: Signature['args']): number =>
  [...args.values()].findLastIndex(({ shape }) => shape.kind !== 'optional') + 1;

const usageOf = (args: Signature['args']): readonly string[] =>
  [...args.keys()].map((name, i) => (i < wordsMinOf(args) ? name : `[${name}]`).toUpperCase());

/** The methods that take a request throw a `RangeError` if it is invalid. */
export class Language {
  readonly #service: string;
  readonly #signatures: ReadonlyMap<string, Signature>;
  /** The requests that clients can send, with the names of their arguments as the command line shows them. */
  readonly askArguments: Readonly<Record<string, readonly string[]>>;

  constructor(service: string, signatures: ReadonlyMap<string, Signature>) {
    this.#service = service;
    this.#signatures = signatures;
    const offered = [...signatures].filter(([, { isInternal }]) => !isInternal);
    this.askArguments = Object.fromEntries(offered.map(([tag, { args }]) => [tag, usageOf(args)]));
  }

  /** The declared arguments of `request` with their defaults, without any other field. */
  argumentsOf(request: Request): Readonly<Record<string, unknown>> {
    const args: Record<string, unknown> = {};
    for (const [name, { fits, shape, normalize }] of this.#signatureOf(request.tag).args) {
      const value = normalize(request[name]);
      if (!fits(value))
        throw new RangeError(`"${name}" of ${request.tag} must be ${describe(shape)}, not ${showValue(request[name])}`);
      if (value !== undefined) args[name] = value;
    }
    return args;
  }

  /** Omitted arguments stay omitted, so a version of the service that lacks them also accepts the line. */
  lineOf(request: Request): string {
    this.argumentsOf(request);
    const args = [...this.#signatureOf(request.tag).args];
    const given = args.slice(0, args.findLastIndex(([name]) => request[name] !== undefined) + 1);
    return askedOf([request.tag, ...given.map(([name, type]) => wordFor(type, request[name]))]);
  }

  parse(line: string): Request {
    const request = this.asWritten(line);
    return { tag: request.tag, ...this.argumentsOf(request) };
  }

  /** `parse` without defaults, and without a check of the arguments' types. */
  asWritten(line: string): Request {
    const [tag = '', ...words] = wordsOf(line);
    const { args } = this.#signatureOf(tag);
    if (words.length !== args.size && (words.length > args.size || words.length < wordsMinOf(args)))
      throw new RangeError(`wrong number of arguments: use ${[tag, ...usageOf(args)].join(' ')}`);
    const values = [...args].map(([name, type], i) => [name, argumentIn(type, words[i] ?? omitted)]);
    return { tag, ...Object.fromEntries(values) };
  }

  /** A request as an operation of a history. */
  callOf(request: Request): Call {
    const values = this.argumentsOf(request);
    const { args } = this.#signatureOf(request.tag);
    return { op: request.tag, args: [...args].map(([name, type]) => scalarOf(type, values[name])) };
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
    return mistake === undefined ? scalarOf(this.#signatureOf(tag).returns, reply) : failure(mistake);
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
    const known = Object.keys(this.askArguments).join(', ');
    throw new RangeError(`${unknownRequestPrefix(this.#service, tag)}use one of ${known}`);
  }
}
