/**
 * Generates the requests of one sequence of the service search. It varies those of simulated clients, which are made to
 * conflict, so that they also fill collections, hit bounds exactly, and carry awkward but valid values.
 */
import type { Random } from '../platform/random.js';
import { isRefusal, type Request } from './api.js';
import { ArgumentSource, clamped, fitting, scalarsIn } from './arguments.js';
import { type Constants, constantsOf } from './code-constants.js';
import type { Definition, RequestDefinition } from './definition.js';
import type { Shape } from './shape.js';

/**
 * Where an argument's values come from in one sequence. `known` values are in the state or in earlier requests.
 * `constant` values are in the code, or next to one that is.
 */
type Source = 'usual' | 'fresh' | 'wide' | 'known' | 'extreme' | 'constant';

type Scalar = Extract<Shape, { readonly kind: 'int' | 'text' | 'bytes' }>;

/** The texts of a group collide when code joins, trims, folds or parses them, or uses them as an object's keys. */
const awkwardTexts: readonly (readonly string[])[] = [
  ['', 'a'],
  ['', ' ', 'a ', 'a b', 'A', 'a'],
  ['0', '1', '01', '10', '9', '-1'],
  ['constructor', 'toString', '__proto__', 'null', 'undefined'],
  ['é', 'e\u0301', 'ß', '😀', '"', '\\', '\n', '*'],
  ['a', 'aa', 'ab', 'b'],
];

const separators = [...'//::,.-|_ '];
const awkwardFloats = [0, 0.1, 0.2, -0.1, 1e-9, 1e21, Number.MAX_VALUE, -Number.MAX_VALUE];

/** Longer values would only make the search slow. */
const lengthsMax = { text: 1024, list: 64 };

export class VariedRequests {
  readonly #service: Definition;
  readonly #random: Random;
  readonly #usual: ArgumentSource;
  readonly #habits = new Map<string, { readonly source: Source; readonly share: number }>();
  readonly #texts: readonly string[];
  readonly #width: number;
  readonly #earlier: Request[] = [];
  readonly #phaseLength: number;
  #common: readonly string[] = [];
  #inState: readonly unknown[] = [];
  /** The constants for the request that is being drawn. */
  #constants: Constants = { numbers: [], bigints: [], texts: [] };
  /** The constants that were drawn last. A bug may need the same one in several requests. */
  readonly #lastConstants = new Map<string, unknown>();
  readonly #repeatShare: number;

  constructor(service: Definition, random: Random) {
    this.#service = service;
    this.#random = random;
    this.#usual = new ArgumentSource(service, random, true);
    const mark = random.pick(separators);
    this.#texts = random.chance(0.3) ? ['a', `a${mark}a`, `a${mark}`, `${mark}a`, mark] : random.pick(awkwardTexts);
    this.#width = random.pick([4, 12, 50, 300]);
    this.#phaseLength = random.pick([15, 60, 150, Infinity]);
    this.#repeatShare = random.pick([0, 0.5, 0.9]);
    const sources = random.pick<readonly Source[]>([
      ['usual', 'usual', 'known'],
      ['usual', 'fresh', 'wide', 'known'],
      ['usual', 'fresh', 'known'],
      ['usual', 'extreme', 'extreme', 'known', 'fresh'],
      ['usual', 'extreme'],
      ['usual', 'constant', 'known'],
      ['usual', 'constant', 'constant'],
    ]);
    // Requests that draw an argument alike meet at the same keys. Those that do not can add and remove items.
    const isByName = random.chance(0.5);
    for (const [tag, { args }] of service.requests)
      for (const name of args.keys()) {
        const drawn = { source: random.pick(sources), share: random.pick([0.2, 0.6, 1]) };
        const habit = (isByName ? this.#habits.get(name) : undefined) ?? drawn;
        this.#habits.set(name, habit).set(`${tag} ${name}`, habit);
      }
  }

  /** Makes the values in a reply available to later requests. */
  replied(reply: unknown): void {
    if (!isRefusal(reply)) this.#usual.remember(reply);
  }

  next(state: unknown): Request {
    const random = this.#random;
    const earlier = this.#earlier;
    const tags = Object.keys(this.#service.language.askArguments);
    if (earlier.length % this.#phaseLength === 0) this.#common = this.#drawCommon(tags);
    // Reading a large state costs as much as many requests.
    if (random.chance(4 / (this.#inState.length + 4))) this.#inState = scalarsIn(state, true);
    const repeats = earlier.length > 0 && random.chance(0.04);
    const request = repeats ? random.pick(earlier) : this.#draw(random.pick(random.chance(0.03) ? tags : this.#common));
    earlier.push(request);
    return request;
  }

  /** The other kinds of request become rare. A limit is reached only while few requests undo the growth. */
  #drawCommon(tags: readonly string[]): readonly string[] {
    const random = this.#random;
    const writes = tags.filter((tag) => !this.#service.requests.get(tag)?.isRead);
    const share = random.pick([0.1, 0.5, 0.8, 1]);
    const favorite = Array<string>(random.pick([1, 1, 4])).fill(random.pick(writes.length > 0 ? writes : tags));
    return [...favorite, ...tags.filter((tag) => random.chance(writes.includes(tag) ? share : share / 2))];
  }

  #draw(tag: string): Request {
    const random = this.#random;
    const request: Record<string, unknown> = { ...this.#usual.draw(random, tag, random.chance(0.7)) };
    // Several arguments of one earlier request may name an item together, such as a lock and its owner.
    const like = this.#earlier.at(-random.int(1, random.pick([3, this.#earlier.length])));
    const copies = random.chance(0.15);
    const { byRequest, all } = constantsOf(this.#service);
    this.#constants = (random.chance(0.6) ? byRequest.get(tag) : undefined) ?? all;
    for (const [name, { shape, fits }] of (this.#service.requests.get(tag) as RequestDefinition).args) {
      const { source = 'usual', share = 0 } = this.#habits.get(`${tag} ${name}`) ?? {};
      const isCopied = like?.[name] !== undefined && (copies || (source === 'known' && random.chance(0.4)));
      if (!isCopied && (source === 'usual' || !random.chance(share))) continue;
      const value = isCopied ? like[name] : this.#value(shape, source);
      if (fits(value)) request[name] = value;
    }
    return request as Request;
  }

  /** The result may not fit `shape`. */
  #value(shape: Shape, source: Source): unknown {
    const random = this.#random;
    const part = (inner: Shape): unknown => this.#value(inner, source);
    switch (shape.kind) {
      case 'literal':
        return random.pick(shape.values);
      case 'endPoint':
        return `10.0.2.1:${this.#value({ kind: 'int', min: 1, max: 65_535 }, source)}`;
      case 'bytes':
        return new TextEncoder().encode(part({ ...shape, kind: 'text' }) as string);
      case 'list': {
        const isLongest = source === 'extreme' && random.chance(0.3);
        const usual = Math.min(shape.lengthMax, isLongest ? lengthsMax.list : random.int(0, 5));
        const isConstant = source === 'constant' && random.chance(0.3);
        const length =
          (isConstant ? this.#nearConstant(0, Math.min(shape.lengthMax, lengthsMax.text)) : undefined) ?? usual;
        return Array.from({ length }, () => this.#value(shape.item, isLongest ? 'wide' : source));
      }
      case 'struct':
        return Object.fromEntries(Object.entries(shape.fields).map(([name, field]) => [name, part(field)]));
      case 'optional':
        return part(shape.present);
      case 'union':
        return part(random.pick(shape.members));
      case 'bigint':
        return clamped(shape, this.#bigint(shape, source));
      case 'float':
        if (source === 'constant' && this.#constants.numbers.length > 0)
          return random.pick(this.#constants.numbers) + random.pick([0, 0, 0, 1e-6, -1e-6, 1, -1]);
        return source === 'extreme' ? random.pick(awkwardFloats) : random.int(-this.#width, 10 * this.#width) / 10;
      default:
        return this.#scalar(shape, source);
    }
  }

  #bigint(shape: Extract<Shape, { readonly kind: 'bigint' }>, source: Source): bigint {
    const random = this.#random;
    const { bigints } = this.#constants;
    // A number loses digits from 2^53 on, which shows code that converts a bigint to one.
    const extremes = [BigInt(shape.min), BigInt(shape.max), 0n, 2n ** 53n, 2n ** BigInt(random.int(7, 64))];
    const known = source === 'known' ? (fitting(shape, this.#inState) as readonly bigint[]) : [];
    const near = { constant: bigints, extreme: extremes }[source as string] ?? known;
    if (near.length > 0) return random.pick(near) + random.pick([0n, 0n, 1n, -1n]);
    return clamped(shape, 0n) + BigInt(source === 'fresh' ? this.#earlier.length : random.int(0, this.#width));
  }

  /** A whole number between the bounds that is a constant or its neighbor, if there is one. */
  #nearConstant(min: number, max: number): number | undefined {
    const random = this.#random;
    const near = this.#constants.numbers.map(Math.round).filter((value) => value >= min - 1 && value <= max + 1);
    if (near.length === 0) return undefined;
    return Math.max(min, Math.min(max, random.pick(near) + random.pick([0, 0, 1, -1])));
  }

  /** A constant, one with a character more or less, or a text whose length is near a constant. */
  #textConstant(lengthMax: number): string | undefined {
    const random = this.#random;
    const texts = this.#constants.texts.filter((text) => text.length <= lengthMax);
    if (texts.length === 0 || random.chance(0.2)) {
      const length = this.#nearConstant(0, Math.min(lengthMax, lengthsMax.text));
      return length === undefined ? undefined : 'x'.repeat(length);
    }
    const text = random.pick(texts);
    return random.chance(0.6) ? text : random.pick([`${text}a`, `a${text}`, text.slice(0, -1), text.toUpperCase()]);
  }

  #constant(shape: Scalar): unknown {
    const type = shape.kind === 'int' ? `${shape.min} to ${shape.max}` : `text ${shape.lengthMax}`;
    if (!this.#lastConstants.has(type) || !this.#random.chance(this.#repeatShare)) {
      const value =
        shape.kind === 'int' ? this.#nearConstant(shape.min, shape.max) : this.#textConstant(shape.lengthMax);
      this.#lastConstants.set(type, value);
    }
    return this.#lastConstants.get(type);
  }

  #scalar(shape: Scalar, source: Source): unknown {
    const random = this.#random;
    const constant = source === 'constant' ? this.#constant(shape) : undefined;
    if (constant !== undefined) return constant;
    const known = source === 'known' ? fitting(shape, this.#inState) : [];
    const index = source === 'fresh' ? this.#earlier.length : random.int(0, this.#width);
    if (shape.kind !== 'int') {
      if (source !== 'extreme') return known.length > 0 ? random.pick(known) : `k${index}`.slice(-shape.lengthMax);
      const longest = random.pick(['x', 'y']).padStart(Math.min(shape.lengthMax, lengthsMax.text), 'x');
      return random.chance(0.15) ? longest : random.pick(this.#texts);
    }
    const { min, max } = shape;
    if (known.length > 0) return (random.pick(known) as number) + random.pick([0, 0, 0, 0, 1, -1]);
    if (source !== 'extreme') return Math.max(min, Math.min(0, max)) + index;
    return random.pick([min, min, max, max, min + 1, max - 1, 0, -1, random.int(min, max), 2 ** random.int(7, 32)]);
  }
}
