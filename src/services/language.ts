/** A service's requests as lines of text, such as `pay ann bob 7`, and its replies as JSON. Logs store both forms. */

import { asWord, wordsOf } from '../client/request-words.js';
import { decimalJsonOf, fromSortedPlain, isUntagged, toSortedPlain } from '../protocol/values/plain.js';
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
export const jsonOf = (value: unknown): string =>
  Number.isFinite(value) ? String(value) : JSON.stringify(toSortedPlain(value));

/** The start of the JSON of every `failure`. */
export const failureJsonStart = jsonOf(failure('')).slice(0, -'"}'.length);

/** The start of the refusal of an unknown request. Nodes of earlier releases send it too, so it is a format. */
export const unknownRequestPrefix = (service: string, tag: string): string =>
  `${service} has no request ${showValue(tag)}: `;

/** Every JSON text matches. Most other words do not, and so cause no exception, which costs more than a request. */
const mayBeJson = /^\s*(?:["[{]|(?:-?\d[\d.eE+-]*|true|false|null)\s*$)/;

const parsed = (text: string): unknown => {
  try {
    return mayBeJson.test(text) ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
};

/** The inverse of `jsonOf`; `undefined` for other text. */
export const fromJson = (text: string): unknown => {
  const json = parsed(text);
  if (isUntagged(json)) return json;
  const value = fromSortedPlain(json);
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

/** No string fits these types, so a word has only one reading. */
const jsonKinds: ReadonlySet<string> = new Set(['int', 'float', 'list', 'struct']);

const argumentIn = ({ shape, fits, normalize, parseBigints }: FieldType, word: string): unknown => {
  if (shape.kind === 'text') return word;
  if (shape.kind === 'optional' && word === omitted) return undefined;
  const value = fromJson(word);
  if (parseBigints === undefined && jsonKinds.has(shape.kind)) return value === undefined ? word : value;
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

/** An argument of a request. */
interface Field extends FieldType {
  readonly name: string;
}

/** A signature in the form in which each call reads it. */
interface Form {
  /** Unlike the word in a line, this string is interned, which speeds up each later lookup by it. */
  readonly tag: string;
  readonly signature: Signature;
  readonly fields: readonly Field[];
  readonly wordsMin: number;
}

const formOf = (tag: string, signature: Signature): Form => ({
  tag,
  signature,
  fields: Array.from(signature.args, ([name, type]) => ({ name, ...type })),
  wordsMin: wordsMinOf(signature.args),
});

/** `given` with its defaults. Throws a `RangeError` unless it fits. */
const checkedArgument = (tag: string, { name, shape, fits, normalize }: Field, given: unknown): unknown => {
  const value = normalize(given);
  if (fits(value)) return value;
  throw new RangeError(`"${name}" of ${tag} must be ${describe(shape)}, not ${showValue(given)}`);
};

/** The methods that take a request throw a `RangeError` if it is invalid. */
export class Language {
  readonly #service: string;
  readonly #forms: ReadonlyMap<string, Form>;
  /** The requests that clients can send, with the names of their arguments as the command line shows them. */
  readonly askArguments: Readonly<Record<string, readonly string[]>>;

  constructor(service: string, signatures: ReadonlyMap<string, Signature>) {
    this.#service = service;
    this.#forms = new Map(Array.from(signatures, ([tag, signature]) => [tag, formOf(tag, signature)]));
    const offered = [...signatures].filter(([, { isInternal }]) => !isInternal);
    this.askArguments = Object.fromEntries(offered.map(([tag, { args }]) => [tag, usageOf(args)]));
  }

  /** The declared arguments of `request` with their defaults, without any other field. */
  argumentsOf(request: Request): Readonly<Record<string, unknown>> {
    const { tag, fields } = this.#formOf(request.tag);
    const args: Record<string, unknown> = {};
    for (const field of fields) {
      const value = checkedArgument(tag, field, request[field.name]);
      if (value !== undefined) args[field.name] = value;
    }
    return args;
  }

  /** Omitted arguments stay omitted, so a version of the service that lacks them also accepts the line. */
  lineOf(request: Request): string {
    const { tag, fields } = this.#formOf(request.tag);
    let line = asWord(tag);
    let skipped = '';
    for (const field of fields) {
      const given = request[field.name];
      checkedArgument(tag, field, given);
      if (given === undefined) skipped += ` ${omitted}`;
      else {
        line += `${skipped} ${asWord(wordFor(field, given))}`;
        skipped = '';
      }
    }
    return line;
  }

  parse(line: string): Request {
    return this.#read(line, true);
  }

  /** `parse` without defaults, and without a check of the arguments' types. */
  asWritten(line: string): Request {
    return this.#read(line, false);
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

  #read(line: string, isChecked: boolean): Request {
    const words = wordsOf(line);
    const { tag, signature, fields, wordsMin } = this.#formOf(words[0] ?? '');
    const count = words.length - 1;
    if (count > fields.length || count < wordsMin)
      throw new RangeError(`wrong number of arguments: use ${[tag, ...usageOf(signature.args)].join(' ')}`);
    const request: Record<string, unknown> = { tag };
    let position = 1;
    for (const field of fields) {
      const written = argumentIn(field, words[position++] ?? omitted);
      const value = isChecked ? checkedArgument(tag, field, written) : written;
      if (value !== undefined || !isChecked) request[field.name] = value;
    }
    return request as Request;
  }

  #signatureOf(tag: string): Signature {
    return this.#formOf(tag).signature;
  }

  #formOf(tag: string): Form {
    const form = this.#forms.get(tag);
    if (form !== undefined) return form;
    const known = Object.keys(this.askArguments).join(', ');
    throw new RangeError(`${unknownRequestPrefix(this.#service, tag)}use one of ${known}`);
  }
}
