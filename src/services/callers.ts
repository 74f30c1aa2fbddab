/** Generates the callers of one sequence of requests, for a service on an engine. Elsewhere the caller is `null`. */
import { Random } from '../platform/random.js';
import type { Request } from './api.js';
import { scalarsIn } from './arguments.js';
import { constantsOf } from './code-constants.js';
import type { Definition } from './definition.js';
import { readersOf, unseededService } from './readings.js';

/** The callers of the requests that `RequestSource` has generated, unless they are `null`. */
export const requestCallers: WeakMap<Request, string> = new WeakMap();

const isName = (value: unknown): value is string => typeof value === 'string' && /^[\w.@-]{1,64}$/.test(value);

/** Whether a function may use its third argument, also through a default or a rest parameter. */
const takesContext = (fn: object): boolean =>
  (fn as () => void).length > 2 || /\bcaller\b|^[^)]*\.\.\./.test(String(fn));

const mayReadCaller = (service: Definition): boolean =>
  readersOf(service) !== undefined &&
  unseededService(service)
    .requests.values()
    .some(({ read, apply }) => takesContext(read ?? apply));

export class Callers {
  readonly #service: Definition;
  /** A source of its own, so that the arguments of a seed do not depend on the callers. */
  readonly #random: Random;
  readonly #usual: readonly (string | null)[];
  /** How often the first of those calls. A deep state needs many requests of a caller that owns what they use. */
  readonly #firstShare: number;

  constructor(service: Definition, seed: number) {
    this.#service = service;
    this.#random = new Random(seed);
    // Generated keys have the same names, so a caller is sometimes the owner that an argument names.
    const plain = ['a', 'b', 'c'];
    const known = mayReadCaller(service) ? [...constantsOf(service).all.texts, ...scalarsIn(service.init, true)] : [];
    const names = known.filter(isName);
    this.#firstShare = this.#random.pick([1, 0.9, 0.9, 0.6, 0.2]);
    const drawn = plain.map((name) => (names.length > 0 && this.#random.chance(0.3) ? this.#random.pick(names) : name));
    const all = this.#random.chance(0.15) ? [null, ...drawn] : [...drawn, null];
    this.#usual = mayReadCaller(service) ? all : [];
  }

  next({ tag, ...args }: Request): string | null {
    const random = this.#random;
    if (this.#usual.length === 0 || random.chance(this.#firstShare)) return this.#usual[0] ?? null;
    if (random.chance(0.5)) {
      const named = random.chance(0.5) ? scalarsIn(args, false) : constantsOf(this.#service).byRequest.get(tag)?.texts;
      const names = (named ?? []).filter(isName);
      if (names.length > 0) return random.pick(names);
    }
    return random.pick(this.#usual);
  }
}
