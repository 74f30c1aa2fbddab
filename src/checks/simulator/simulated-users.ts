/**
 * Who uses clients in a simulation: users that each ask, wait for the outcome, think, and ask again, until they come to
 * rest with an answer.
 */
import type { ClientEffects } from '../../client/session-port.js';
import { showValue } from '../../refinement/values/index.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { type DrivenClient, DrivenClients } from './driven-clients.js';
import type { Progress } from './progress.js';
import type { Random } from './random.js';
import type { ClientIo, ClientProgram } from './simulated-system.js';

/** How the users of one client behave. */
export interface UserHabits {
  /** Each has one request under way. */
  readonly users: number;
  /** The time until the first request, at most. */
  readonly startMsMax: number;
  /** The time between an outcome and the next request, at most. */
  readonly thinkMsMax: number;
  /** After which a request is given up, at least; up to twice that. */
  readonly timeoutMs: number;
  /**
   * Unknown outcomes of all together, before they no longer give up: each may be that of a write, which costs the
   * checks of what clients saw.
   */
  readonly unknownMax: number;
  /** Requests of all together before they stop by themselves. */
  readonly requestsMax: number;
  /** The part of the outcomes after which another client takes over, as when a program ends and the next one begins. */
  readonly changeShare: number;
}

/**
 * How a request ended for its user, who has an answer, or asks on. `unknown`: it may have been executed, or still be.
 */
export type Ending = 'answered' | 'not executed' | 'unknown';

/** The client of some users, as they ask it. `A` is what is asked. */
export interface UsedClient<M, A> extends DrivenClient<M> {
  request(nowMs: number, asked: A, timeoutMs: number): number;
}

/** What some users share. `A` is what they ask, `O` how that ends, `C` their client. */
export interface UsersParts<M, A, O, C extends UsedClient<M, A>> {
  readonly habits: UserHabits;
  /** A client in the place of `before`, which it closes. */
  readonly client: (effects: ClientEffects<M, O>, random: Random, before: C | undefined) => C;
  readonly next: (random: Random) => A;
  /**
   * Records that `user`, who has nothing else under way, is about to ask; what is returned records the outcome.
   * `deadlineMs`: when the request is given up.
   */
  readonly record: (
    io: ClientIo<M>,
    user: string,
    asked: A,
    deadlineMs: number,
  ) => (outcome: O, nowMs: number) => Ending;
}

interface User {
  readonly name: string;
  /** Whether it neither waits nor thinks. */
  idle: boolean;
  /** Whether it has the answer to what it asked after it was to come to rest. */
  rests: boolean;
}

interface UnderWay<O> {
  readonly user: User;
  readonly asked: unknown;
  readonly record: (outcome: O, nowMs: number) => Ending;
  /** Whether its answer is the last that the user wants. */
  readonly last: boolean;
}

/** Some users and their client. */
class Users<M, A, O, C extends UsedClient<M, A>> {
  readonly #io: ClientIo<M>;
  readonly #parts: UsersParts<M, A, O, C>;
  readonly #users: readonly User[];
  readonly #underWay = new Map<number, UnderWay<O>>();
  readonly #wake: (client: C) => void;
  client: C;
  #lastTargets: readonly EndPoint[] = [];
  #requests = 0;
  #unknown = 0;
  #resting = false;

  /** `wake` is called after each new request: the client may want to be called earlier. */
  constructor(io: ClientIo<M>, parts: UsersParts<M, A, O, C>, name: string, wake: (client: C) => void) {
    this.#io = io;
    this.#parts = parts;
    this.#wake = wake;
    const { users } = parts.habits;
    this.#users = Array.from({ length: users }, (_, i) => ({ name: `${name}#${i}`, idle: false, rests: false }));
    this.client = this.#newClient(undefined);
  }

  start(): void {
    for (const user of this.#users) this.#askWithin(user, this.#parts.habits.startMsMax);
  }

  comeToRest(): void {
    this.#resting = true;
    for (const user of this.#users) if (user.idle) this.#askWithin(user, 0);
  }

  get rests(): boolean {
    return this.#users.every((user) => user.rests);
  }

  toString(): string {
    const waiting = this.#users.filter((user) => !user.rests).map(({ name }) => name);
    const requests = [...this.#underWay.values()].map(({ asked }) =>
      typeof asked === 'string' ? `'${asked}'` : showValue(asked),
    );
    const sent = `last sent to ${this.#lastTargets.join(', ') || 'no node'}`;
    return `users ${waiting.join(', ')} without a reply to ${requests.join(', ') || 'their next request'}, ${sent}`;
  }

  get #isPatient(): boolean {
    return this.#resting || this.#unknown >= this.#parts.habits.unknownMax;
  }

  #askWithin(user: User, ms: number): void {
    user.idle = false;
    this.#io.after(this.#io.random.between(0, ms), () => this.#ask(user));
  }

  #ask(user: User): void {
    const { habits, next, record } = this.#parts;
    if (!this.#resting && this.#requests++ >= habits.requestsMax) {
      user.idle = true;
      return;
    }
    const { random } = this.#io;
    const nowMs = this.#io.nowMs();
    const asked = next(random);
    const timeoutMs = this.#isPatient ? Infinity : Math.ceil(habits.timeoutMs * random.between(1, 2));
    const recordEnd = record(this.#io, user.name, asked, nowMs + timeoutMs);
    const id = this.client.request(nowMs, asked, timeoutMs);
    this.#underWay.set(id, { user, asked, record: recordEnd, last: this.#resting });
    this.#wake(this.client);
  }

  readonly #settled = (id: number, outcome: O): void => {
    const { user, record, last } = this.#underWay.get(id) as UnderWay<O>;
    this.#underWay.delete(id);
    const ending = record(outcome, this.#io.nowMs());
    if (ending === 'unknown') this.#unknown++;
    if (last && ending === 'answered') user.rests = true;
    else this.#askWithin(user, this.#parts.habits.thinkMsMax);
    const changes = !this.#isPatient && this.#io.random.chance(this.#parts.habits.changeShare);
    // From outside the client, which is about to go on.
    if (changes) this.#io.after(0, () => (this.client = this.#newClient(this.client)));
  };

  #newClient(before: C | undefined): C {
    const { send, random } = this.#io;
    const effects: ClientEffects<M, O> = {
      send: (targets, message) => {
        this.#lastTargets = targets;
        // Only the host in the client's own process can refuse a message.
        return targets.map((target) => send(target, message)).every(Boolean);
      },
      settled: this.#settled,
    };
    return this.#parts.client(effects, random, before);
  }
}

/** A machine with several clients, which share an end point, and their users. */
export class SimulatedUsers<M, A, O, C extends UsedClient<M, A>> implements ClientProgram<M> {
  readonly beside: EndPoint | undefined;
  readonly #parts: readonly UsersParts<M, A, O, C>[];
  #groups: readonly Users<M, A, O, C>[] = [];
  #driven: DrivenClients<M> | undefined;

  /** `parts`: those of the users of each client. */
  constructor(parts: readonly UsersParts<M, A, O, C>[], beside?: EndPoint) {
    this.#parts = parts;
    this.beside = beside;
  }

  start(io: ClientIo<M>): void {
    const driven = new DrivenClients(io, () => this.#groups.map(({ client }) => client));
    this.#driven = driven;
    this.#groups = this.#parts.map(
      (parts, i) => new Users(io, parts, `${io.me}/${i}`, (client) => driven.wake(client)),
    );
    for (const group of this.#groups) group.start();
  }

  receive(packet: Packet<M>): void {
    this.#driven?.receive(packet);
  }

  /** From now on nothing is given up, and each user asks until it has the answer to one more request. */
  comeToRest(): void {
    for (const group of this.#groups) group.comeToRest();
  }

  /** Whether every user has its answer, after `comeToRest`. */
  get rests(): boolean {
    return this.#groups.every((group) => group.rests);
  }

  /** Who does not rest, in words. */
  toString(): string {
    return this.#groups.filter((group) => !group.rests).join('; ');
  }
}

/** Who comes to rest once it has what it asked for; in words, who it is. */
export interface Resting {
  comeToRest(): void;
  readonly rests: boolean;
}

/**
 * The bounds of what is demanded after a heal, for systems whose own timeouts are seconds at most: far above what any
 * run needs, since they only tell the slow from what never happens.
 */
const withinMs = 30_000;
const withinSteps = 50_000;

/** Has `all` come to rest, and demands that they do, and whatever `also` says. */
export const answersTo = (
  all: readonly Resting[],
  also: Pick<Progress, 'reached' | 'waitingFor' | 'check'> = { reached: () => true, waitingFor: () => [] },
): Progress => {
  for (const one of all) one.comeToRest();
  return {
    ...also,
    withinSteps,
    withinMs,
    reached: () => all.every((one) => one.rests) && also.reached(),
    waitingFor: () => [...all.filter((one) => !one.rests).map(String), ...also.waitingFor()],
  };
};
