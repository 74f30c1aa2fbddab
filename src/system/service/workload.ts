/** Generates the requests of one run. It executes them on its own copy of the service, to prefer those that matter. */
import { Random } from '../../checks/simulator/random.js';
import { equalValues } from '../../refinement/values/index.js';
import { isRefusal, type Request } from './api.js';
import { ArgumentSource } from './arguments.js';
import { type Definition, execute } from './definition.js';
import { isFailure } from './language.js';

const attemptsMax = 6;

export class RequestSource {
  readonly #service: Definition;
  readonly #arguments: ArgumentSource;
  /** Each request as often as its weight in this run. */
  readonly #tags: readonly string[];
  #state: unknown;

  constructor(service: Definition, random: Random, hasUniqueValues = true) {
    this.#service = service;
    this.#arguments = new ArgumentSource(service, random, hasUniqueValues);
    this.#tags = [...service.requests.keys()].flatMap((tag) => Array<string>(random.pick([1, 1, 3])).fill(tag));
    this.#state = service.init;
  }

  /** The next request, among those that `isAllowed` accepts. */
  next(random: Random, isAllowed: (tag: string) => boolean = () => true): Request {
    const tag = random.pick(this.#tags.filter(isAllowed));
    const { args, isRead } = this.#service.requests.get(tag) ?? {};
    // The other requests are taken as they come: two clients must also compete for the same seat.
    const attempts = args?.size !== 0 && random.chance(0.5) ? attemptsMax : 1;
    for (let attempt = 1; ; attempt++) {
      const request = this.#arguments.draw(random, tag, attempt === 1);
      const { state, reply } = execute(this.#service, this.#state, request);
      const matters = isRead ? !isRefusal(reply) && reply !== null : !equalValues(state, this.#state);
      if (!matters && !isFailure(reply) && attempt < attempts) continue;
      this.#state = state;
      if (!isRefusal(reply)) this.#arguments.remember(reply);
      return request;
    }
  }
}

/** One example of each request, as a line. It executes nothing. */
export const exampleLines = (service: Definition): readonly string[] => {
  const random = new Random(1);
  const source = new ArgumentSource(service, random, false);
  return [...service.requests].map(([tag, { examples }]) =>
    service.language.lineOf({ ...(examples[0] ?? source.draw(random, tag, false)), tag }),
  );
};
