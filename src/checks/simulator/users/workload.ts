/**
 * The requests of all users in one run. A stale read is visible only if its value was not written again, so most runs
 * replace each written value by a new one. The others keep the examples, because some bugs need a value to recur.
 */
import { askedOf, wordsOf } from '../../../client/request-words.js';
import type { Random } from '../../../platform/random.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Call } from '../../linearizability/index.js';
import { askingOps } from '../../linearizability/value.js';
import type { SimulatedService } from './service.js';

/** The last argument of a request is a written value if its operation or the argument has one of these names. */
const writingOperation = /^(write|put|set|create|append|enqueue|push|swap|cas)$/i;
const valueArgument = /^\[?(value|new|item)\b/i;

interface Example {
  readonly asked: string;
  readonly call: Call | undefined;
}

/** A client that sends only one kind of request. */
export type Role = 'reader' | 'writer';

const roleOf = ({ call }: Example): Role => (call !== undefined && askingOps.has(call.op) ? 'reader' : 'writer');

export class Workload<M> {
  readonly #service: SimulatedService<M>;
  /** Each example as often as its weight in this run. */
  readonly #examples: readonly Example[];
  readonly #hasUniqueValues: boolean;
  /** The latest replacement of each key's example values. It lets `cas a 1 2` still succeed after `put a 1`. */
  readonly #replacements = new Map<string, string>();
  #lastKey: string | undefined;
  #nextValue = 10;

  constructor(service: SimulatedService<M>, random: Random) {
    this.#service = service;
    this.#hasUniqueValues = random.chance(0.75) && service.exceptions?.uniqueValues === undefined;
    this.#examples = service.asks.flatMap((asked) =>
      Array<Example>(random.pick([1, 1, 4])).fill({ asked, call: this.#callOf(asked) }),
    );
  }

  /** Whether the service has requests for both roles. */
  get hasRoles(): boolean {
    return new Set(this.#examples.map(roleOf)).size === 2;
  }

  /** The next request of any user. Half of them use the key of the previous one, so that the two conflict. */
  next(random: Random, role?: Role): string {
    const examples = this.#examples.filter((example) => role === undefined || roleOf(example) === role);
    const related = examples.filter(({ call }) => call?.key === this.#lastKey);
    const { asked, call } = random.pick(related.length > 0 && random.chance(0.5) ? related : examples);
    this.#lastKey = call?.key;
    return this.#hasUniqueValues && call !== undefined ? this.#withNewValue(asked, call) : asked;
  }

  #withNewValue(asked: string, { op, key, args }: Call): string {
    const { askArguments = {} } = this.#service;
    const [name = '', ...words] = wordsOf(asked);
    const last = words.at(-1);
    if (last === undefined || args.length === 0 || !Object.hasOwn(askArguments, name)) return asked;
    const writes = writingOperation.test(op) || valueArgument.test(askArguments[name]?.at(-1) ?? '');
    const keyIndex = key === undefined ? -1 : words.indexOf(key);
    const replaced = words.map((word, i) =>
      i === keyIndex ? word : (this.#replacements.get(`${key} ${word}`) ?? word),
    );
    const value = `${/^-?\d+$/.test(last) ? '' : last}${this.#nextValue}`;
    const changed = askedOf([name, ...(writes ? replaced.with(-1, value) : replaced)]);
    const call = this.#callOf(changed);
    if (call?.op !== op || call.key !== key) return asked;
    if (writes) {
      this.#replacements.set(`${key} ${last}`, value);
      this.#nextValue++;
    }
    return changed;
  }

  #callOf(asked: string): Call | undefined {
    const { clients, encode, asks } = this.#service;
    const target = clients.targets[0] as EndPoint;
    try {
      const message = clients.request(asked, 1);
      encode?.(message);
      return clients.call({ source: target, target, message });
    } catch (error) {
      // The service threw on a generated argument, so the caller falls back to the unchanged example. An error on an
      // example itself is a bug, and is rethrown.
      if (asks.includes(asked)) throw error;
      return undefined;
    }
  }
}
