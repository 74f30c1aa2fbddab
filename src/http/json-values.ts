/** The JSON of the HTTP port: bytes are base64, and a bigint is a string of decimal digits. */
import { bigintIn, guardOf } from '../network/codec/schema.js';
import { schemaOf } from '../services/retired.js';
import { alternativesOf, describe, type Shape } from '../services/shape.js';
import { badCall, Problem, quoted } from './problems.js';

/** A part of a JSON value that does not fit its type. */
class Misfit {
  /** Filled in from the innermost part outward. */
  readonly path: (string | number)[] = [];
  readonly shape: Shape;
  /** A field that the object at `path` must not have. */
  readonly unknownField: string | undefined;

  constructor(shape: Shape, unknownField?: string) {
    this.shape = shape;
    this.unknownField = unknownField;
  }

  within(step: string | number): this {
    this.path.unshift(step);
    return this;
  }
}

/** Returns the value, or a `Misfit`. */
type Decoder = (json: unknown) => unknown;

type Struct = Extract<Shape, { kind: 'struct' }>;

const isObject = (json: unknown): json is Readonly<Record<string, unknown>> =>
  typeof json === 'object' && json !== null && !Array.isArray(json);

/** `Buffer` skips what is not base64, so only a round trip shows that the text is. */
const bytesIn = (json: unknown): unknown => {
  const bytes = typeof json === 'string' ? Buffer.from(json, 'base64') : undefined;
  return bytes?.toString('base64') === json && bytes !== undefined ? new Uint8Array(bytes) : undefined;
};

const converterOf = (shape: Shape): Decoder => {
  if (shape.kind === 'bytes') return bytesIn;
  // JSON's -0 is the number 0.
  if (shape.kind !== 'bigint') return (json) => (json === 0 ? 0 : json);
  const min = BigInt(shape.min);
  const max = BigInt(shape.max);
  return (json) => bigintIn(json, min, max);
};

const scalarDecoder = (shape: Shape): Decoder => {
  const { is } = guardOf(schemaOf(shape));
  const convert = converterOf(shape);
  return (json) => {
    const value = convert(json);
    return is(value) ? value : new Misfit(shape);
  };
};

const structDecoder = (shape: Struct): Decoder => {
  const fields = Object.entries(shape.fields).map(([name, field]) => [name, decoderOf(field)] as const);
  return (json) => {
    if (!isObject(json)) return new Misfit(shape);
    for (const name in json) if (!Object.hasOwn(shape.fields, name)) return new Misfit(shape, name);
    const value: Record<string, unknown> = {};
    for (const [name, decode] of fields) {
      const field = decode(Object.hasOwn(json, name) ? json[name] : undefined);
      if (field instanceof Misfit) return field.within(name);
      if (field !== undefined) value[name] = field;
    }
    return value;
  };
};

const listDecoder = (shape: Extract<Shape, { kind: 'list' }>): Decoder => {
  const decode = decoderOf(shape.item);
  return (json) => {
    if (!Array.isArray(json) || json.length > shape.lengthMax) return new Misfit(shape);
    const items = json.map((item) => decode(item));
    const at = items.findIndex((item) => item instanceof Misfit);
    return at < 0 ? items : (items[at] as Misfit).within(at);
  };
};

const unionDecoder = (shape: Extract<Shape, { kind: 'union' }>): Decoder => {
  const members = shape.members.map(decoderOf);
  return (json) => {
    for (const decode of members) {
      const value = decode(json);
      if (!(value instanceof Misfit)) return value;
    }
    return new Misfit(shape);
  };
};

/** Defaults are left to the leader, whose version decides them. */
const decoderOf = (shape: Shape): Decoder => {
  if (shape.kind === 'struct') return structDecoder(shape);
  if (shape.kind === 'list') return listDecoder(shape);
  if (shape.kind === 'union') return unionDecoder(shape);
  if (shape.kind !== 'optional') return scalarDecoder(shape);
  const decode = decoderOf(shape.present);
  return (json) => (json === undefined ? undefined : decode(json));
};

const allowedValues = (shape: Shape): string =>
  alternativesOf(shape)
    .map((one) => (one.kind === 'bytes' ? `${describe(one)} in base64` : describe(one)))
    .join(', or ');

const problemOf = (owner: string, { path, shape, unknownField }: Misfit): Problem => {
  const steps = unknownField === undefined ? path : [...path, unknownField.slice(0, 64)];
  const argument = steps.map((step, i) => (typeof step === 'number' ? `[${step}]` : `${i > 0 ? '.' : ''}${step}`));
  if (steps.length === 0) return badCall(`the arguments of ${owner} must be a JSON object: ${describe(shape)}`);
  const name = argument.join('');
  const allowed = unknownField === undefined ? allowedValues(shape) : describe(shape);
  const detail =
    unknownField === undefined
      ? `"${name}" of ${owner} must be ${allowed}`
      : `${owner} has no argument ${quoted(name)}: use ${allowed}`;
  return new Problem(400, 'BAD_ARGUMENT', detail, { details: { argument: name, allowed } });
};

/** The arguments of a call, by name. */
export type Arguments = Readonly<Record<string, unknown>>;

/** Reads the arguments of one route. */
export class ArgumentReader {
  readonly #owner: string;
  readonly #decode: Decoder;
  readonly #fields: ReadonlyMap<string, Decoder>;

  /** `owner` names the route in errors. */
  constructor(owner: string, fields: Struct['fields']) {
    this.#owner = owner;
    this.#decode = structDecoder({ kind: 'struct', fields });
    this.#fields = new Map(Object.entries(fields).map(([name, field]) => [name, decoderOf(field)]));
  }

  fromJson(json: unknown): Arguments | Problem {
    const value = this.#decode(json);
    return value instanceof Misfit ? problemOf(this.#owner, value) : (value as Arguments);
  }

  /** `query` is the part of a URL after the question mark. */
  fromQuery(query: string): Arguments | Problem {
    const json: Record<string, unknown> = Object.create(null);
    for (const pair of query.split('&')) {
      if (pair === '') continue;
      const at = pair.includes('=') ? pair.indexOf('=') : pair.length;
      const name = unescaped(pair.slice(0, at));
      const text = unescaped(pair.slice(at + 1));
      if (name === undefined || text === undefined) return badCall('the query is not percent-encoded UTF-8');
      if (name in json) return badCall(`the query has ${quoted(name)} twice: write a list as JSON`);
      json[name] = this.#valueOf(name, text);
    }
    return this.fromJson(json);
  }

  /** A string needs no quotes in a query, so the text is JSON only if that gives another value of the right type. */
  #valueOf(name: string, text: string): unknown {
    const decode = this.#fields.get(name);
    if (decode === undefined || !/^(?:[-\d[{]|true$|false$|null$)/.test(text)) return text;
    const json = jsonIn(text);
    if (json instanceof Problem) return text;
    return decode(json) instanceof Misfit && !(decode(text) instanceof Misfit) ? text : json;
  }
}

const unescaped = (text: string): string | undefined => {
  try {
    return decodeURIComponent(text.replaceAll('+', ' '));
  } catch {
    return undefined;
  }
};

/** How deep the lists and objects of a body may nest. */
export const depthMax = 64;

const isTooDeep = (text: string): boolean => {
  let depth = 0;
  let isInString = false;
  for (let i = 0; i < text.length && depth <= depthMax; i++) {
    const character = text[i];
    if (character === '"') isInString = !isInString;
    else if (isInString) i += character === '\\' ? 1 : 0;
    else if (character === '[' || character === '{') depth++;
    else if (character === ']' || character === '}') depth--;
  }
  return depth > depthMax;
};

/** The value of a client's JSON text, or a `Problem`. */
export const jsonIn = (text: string): unknown => {
  if (text.length > 2 * depthMax && isTooDeep(text))
    return new Problem(400, 'BAD_JSON', `the JSON is nested deeper than ${depthMax} levels`);
  try {
    return JSON.parse(text);
  } catch (error) {
    return new Problem(400, 'BAD_JSON', `the body is not JSON: ${(error as Error).message.slice(0, 200)}`);
  }
};

const untagged = (_: string, plain: unknown): unknown => {
  if (!isObject(plain)) return plain;
  if ('#object' in plain) return Object.fromEntries(plain['#object'] as readonly [string, unknown][]);
  return '#undefined' in plain ? undefined : (plain['#bytes'] ?? plain['#bigint'] ?? plain);
};

/** A reply of the leader, whose JSON has tagged values (`toSortedPlain`), as the port's JSON value. */
export const valueInReply = (reply: string): unknown =>
  reply.includes('{"#') ? JSON.parse(reply, untagged) : JSON.parse(reply);

/** Like `valueInReply`, as text. Most replies have no tags, and pass through. */
export const textOfReply = (reply: string): string =>
  reply.includes('{"#') ? JSON.stringify(valueInReply(reply)) : reply;
