/** A service without sessions, as the simulated and the explored clients see it. */

import type { ClientWords } from '../../../client/asking.js';
import type { Random } from '../../../platform/random.js';
import type { Packet } from '../../../spec/packet.js';
import type { Call, CallModel, ModelName, Result } from '../../linearizability/index.js';
import type { CheckExceptions } from '../exceptions.js';

/** Describes a system's requests, and maps them to the operations of a linearizability model. */
export interface AskingWords<M, Asked, Answer> {
  readonly words: ClientWords<M, Asked, Answer>;
  /** The name of a built-in model, or a model of the system's own; see `checkedBy`. */
  readonly model: ModelName | CallModel<unknown, Call, Result>;
  /** The requests from which users choose uniformly. */
  readonly asks: readonly Asked[];
  /** Maps a packet from any sender to a model operation. Return `undefined` if it is not a request. */
  readonly call: (packet: Packet<M>) => Call | undefined;
  /** Maps a reply to a model result. Return `undefined` if the request was rejected and will never take effect. */
  readonly result: (answer: Answer) => Result | undefined;
}

/** How named requests map to messages, and to the operations of a linearizability model. */
export interface ClientParts<M>
  extends ClientWords<M, string, Result>,
    Pick<AskingWords<M, string, Result>, 'model' | 'call'> {
  /** Extracts what the checkers record of a reply for the linearizability check. By default, its `answer`. */
  readonly recorded?: ClientWords<M, string, Result>['answer'];
  /**
   * Generates the requests of one simulated run, in the place of `asks`. With `hasRoles`, some runs have clients that
   * only read.
   */
  readonly workload?: (
    random: Random,
    hasUniqueValues: boolean,
  ) => { readonly hasRoles: boolean; next(random: Random, role?: 'reader' | 'writer'): string };
}

/** The requests of a service, and the clients of one of its clusters. */
export interface SimulatedService<M> {
  readonly clients: ClientParts<M>;
  /** Example requests, such as `put a 1`. */
  readonly asks: readonly string[];
  /** The names of each request's arguments. Only these requests are sent with other values than the examples'. */
  readonly askArguments?: Readonly<Record<string, readonly string[]>> | undefined;
  /** Throws if the schema does not allow the message. */
  readonly encode?: ((message: M) => unknown) | undefined;
  readonly exceptions?: CheckExceptions | undefined;
}
