/** Generates the requests of one run. It executes them on its own copy of the service, to prefer those that matter. */

import { Random } from '../platform/random.js';
import { kindIfAny } from '../protocol/values/kind.js';
import { equalValues } from '../refinement/values/index.js';
import { isRefusal, type Request } from './api.js';
import { ArgumentSource } from './arguments.js';
import { type Callers, requestCallers } from './callers.js';
import { type Definition, type Executed, execute } from './definition.js';
import { isFailure } from './language.js';
import { callOf, requestSeeds } from './readings.js';

const attemptsMax = 6;

/** The number of array items in a state. */
const itemsIn = (value: unknown): number => {
  const kinded = kindIfAny(value);
  if (kinded === undefined || kinded.kind === 'primitive' || kinded.kind === 'bytes') return 0;
  const parts = kinded.kind === 'map' ? [...kinded.value.values()] : Object.values(kinded.value);
  return parts.reduce((sum: number, part) => sum + itemsIn(part), kinded.kind === 'array' ? parts.length : 0);
};

interface Step extends Executed {
  readonly request: Request;
}

export class RequestSource {
  readonly #service: Definition;
  readonly #arguments: ArgumentSource;
  /** Each request as often as its weight in this run. */
  readonly #tags: readonly string[];
  readonly #itemsMax: number;
  #state: unknown;
  #calls = 0;
  #callers: Callers | undefined;

  /** Once the state's arrays have grown by `growthMax` items, requests that shorten them come first. */
  constructor(service: Definition, random: Random, hasUniqueValues = true, growthMax = Infinity) {
    this.#itemsMax = itemsIn(service.init) + growthMax;
    this.#service = service;
    this.#arguments = new ArgumentSource(service, random, hasUniqueValues);
    this.#tags = Object.keys(service.language.askArguments).flatMap((tag) =>
      Array<string>(random.pick([1, 1, 3])).fill(tag),
    );
    this.#state = service.init;
  }

  /** Gives the following requests these callers, in the place of `null`. `requestCallers` holds them. */
  calledBy(callers: Callers): this {
    this.#callers = callers;
    return this;
  }

  /** The state after the requests so far. */
  get state(): unknown {
    return this.#state;
  }

  /** The next request, among those that `isAllowed` accepts. */
  next(random: Random, isAllowed: (tag: string) => boolean = () => true): Request {
    const tags = this.#tags.filter(isAllowed);
    const { request, state, reply } = this.#shortening(random, tags) ?? this.#step(random, random.pick(tags));
    this.#state = state;
    if (!isRefusal(reply)) this.#arguments.remember(reply);
    return request;
  }

  #shortening(random: Random, tags: readonly string[]): Step | undefined {
    const items = this.#itemsMax === Infinity ? 0 : itemsIn(this.#state);
    if (items <= this.#itemsMax) return undefined;
    const steps = [...new Set(tags)]
      .map((tag) => this.#step(random, tag))
      .filter(({ state }) => itemsIn(state) < items);
    return steps.length === 0 ? undefined : random.pick(steps);
  }

  #step(random: Random, tag: string): Step {
    const { args, isRead } = this.#service.requests.get(tag) ?? {};
    // The other requests are taken as they come: two clients must also compete for the same seat.
    const attempts = args?.size !== 0 && random.chance(0.5) ? attemptsMax : 1;
    for (let attempt = 1; ; attempt++) {
      const request = this.#arguments.draw(random, tag, attempt === 1);
      // The versions of one script must not draw the same IDs.
      const seed = this.#service.version * 2 ** 20 + ++this.#calls;
      requestSeeds.set(request, seed);
      const caller = this.#callers?.next(request) ?? null;
      if (caller !== null) requestCallers.set(request, caller);
      const { state, reply, events } = callOf(this.#service, seed, 0, () =>
        execute(this.#service, this.#state, request, { caller }),
      );
      const matters = isRead
        ? !isRefusal(reply) && reply !== null
        : events !== undefined || !equalValues(state, this.#state);
      if (matters || isFailure(reply) || attempt >= attempts) return { request, state, reply };
    }
  }
}

/** One example of each request that clients can send, as a line. It executes nothing. */
export const exampleLines = (service: Definition): readonly string[] => {
  const random = new Random(1);
  const source = new ArgumentSource(service, random, false);
  const offered = [...service.requests].filter(([, { isInternal }]) => !isInternal);
  return offered.map(([tag, { examples }]) =>
    service.language.lineOf({ ...(examples[0] ?? source.draw(random, tag, false)), tag }),
  );
};
