/** What a service does with the requests that fail outside its own code (README.md, "Failed positions"). */

import type { ServiceCode } from '../../operations/builds/service-code.js';
import type { CallLimiter, Rehearser, UserCall } from '../../refinement/call-limiter.js';
import { failure, jsonOf } from '../../services/language.js';
import { requestOf } from '../../services/logged-request.js';
import { bytesOf } from '../../services/machine.js';
import { E } from '../../spec/prelude.js';
import type { CallLimits, Containment, LoggedCall } from '../shared/application.js';
import { requestDigest } from '../shared/requests.js';
import { callKey } from './aborts.js';
import { withCommandFailed } from './commands.js';
import { activeDefinition, timersPerTickMax, withTimerFailed } from './execution.js';
import { recorded, withReply } from './history.js';
import { migrationScale, switchKey } from './rehearsal.js';
import { isManaged, type ManagedState, seenStateOf } from './state.js';
import { firstTimer } from './timers.js';

const tagOf = (code: ServiceCode, app: unknown, operation: Uint8Array): string | undefined => {
  const request = requestOf(activeDefinition(code, app), operation);
  return E.isRight(request) ? request.right.tag : undefined;
};

const replyOf = (tag = 'the request', what: string): Uint8Array =>
  bytesOf(jsonOf(failure(`${tag} ${what}, so nothing was changed`)));

const keyOf = (position: number, place: number): string => `log.${position}.${place}`;

/** More than the name of a request needs. */
const nameBytesMax = 256;

type CallFacts = Pick<LoggedCall, 'subject' | 'scale'> & Pick<UserCall, 'position'>;

/** Most calls are never named, and parsing each operation once more would slow them. */
class NamedCall implements UserCall {
  readonly key: string;
  readonly kind: UserCall['kind'];
  readonly position: number | undefined;
  readonly scale: number;
  readonly #code: ServiceCode;
  readonly #app: ManagedState;
  /** Computed in advance, because the watchdog may interrupt another digest, whose scratch space is shared. */
  readonly #digest: number;
  readonly #subject: LoggedCall['subject'];

  constructor(code: ServiceCode, app: ManagedState, key: string, { position, subject, scale }: CallFacts) {
    this.key = key;
    this.kind = typeof subject === 'string' ? subject : 'request';
    this.position = position;
    this.scale = subject === 'migration' ? scale * migrationScale(app) : scale;
    this.#code = code;
    this.#app = app;
    this.#digest = typeof subject === 'string' ? 0 : requestDigest(subject);
    this.#subject = subject;
  }

  /**
   * Any other word than a request's name may be a user's data. The watchdog reads this in the middle of the call. V8
   * crashes if a regular expression starts while another is interrupted, so this must not use one.
   */
  get name(): string {
    const subject = this.#subject;
    if (typeof subject === 'string') return subject === 'timer' ? 'a timer' : 'migrate';
    const head = String.fromCharCode(...subject.subarray(0, nameBytesMax));
    const [versioned = ''] = head.split(' ');
    const [word = ''] = versioned.split('@');
    return this.#code.configured.latest.requests.has(word) ? word : 'a request';
  }

  get rehearsalKey(): string | undefined {
    const subject = this.#subject;
    if (subject === 'timer') return undefined;
    return subject === 'migration' ? switchKey(this.#code, this.#app) : callKey(this.#app, this.#digest);
  }

  toJSON(): UserCall {
    const { key, name, kind, position, rehearsalKey } = this;
    return { key, name, kind, position, rehearsalKey };
  }
}

const limitsOf = (code: ServiceCode, app: ManagedState, limiter: CallLimiter, rehearser: Rehearser): CallLimits => ({
  run: (call, work) => limiter.run(new NamedCall(code, app, keyOf(call.position, call.place), call), work),
  completes: (work) => {
    const outcome = limiter.attempt(work);
    if (E.isRight(outcome)) return true;
    const { call, cause } = outcome.left;
    // The client has retried meanwhile, and a rehearsal of its retry would stall this node once more.
    if (call.rehearsalKey !== undefined) rehearser.convict(call.rehearsalKey, cause);
    return false;
  },
  hasEndedProcess: (position, place) => limiter.crashOf(keyOf(position, place)) !== undefined,
});

/** The same margin as on a replica. */
const toolScale = 4;

/**
 * The result of `work`, or `undefined` if a tool has aborted it. A restore and an audit's spec execute batches without
 * knowing which calls the replicas have skipped.
 */
export const unlessToolAborts = <A>(
  code: ServiceCode,
  app: unknown,
  subject: LoggedCall['subject'],
  work: () => A,
): A | undefined => {
  const { limiter, abortedInTool: aborted } = code.deployment;
  if (limiter === undefined || aborted === undefined || !isManaged(app)) return work();
  const key = `${app.history?.digest}.${typeof subject === 'string' ? subject : requestDigest(subject)}`;
  if (aborted.has(key)) return undefined;
  seenStateOf(app);
  const call = new NamedCall(code, app, key, { subject, scale: toolScale });
  const outcome = limiter.attempt(() => limiter.run(call, work));
  if (E.isRight(outcome)) return outcome.right;
  // An audit executes a request several times. Only a history identifies the state that it has met.
  if (typeof subject !== 'string' && app.history !== undefined) aborted.add(key);
  return undefined;
};

export const containmentOf = (code: ServiceCode): Required<Containment> => ({
  limits: (app) => {
    const { limiter, screening } = code.deployment;
    // A replay repeats calls that have returned. If a lowered limit ended it, the node could never start.
    if (limiter === undefined || screening === undefined || !isManaged(app)) return undefined;
    // This can copy the whole state, which must not count against a request.
    seenStateOf(app);
    return limitsOf(code, app, limiter, screening.rehearser);
  },
  skippedCommand: (app, command) =>
    isManaged(app) ? recorded(app, withCommandFailed(app, command), `the command ${command.command}`) : app,
  skipped: (app, operation) => {
    const tag = tagOf(code, app, operation);
    const isWrite = tag !== undefined && activeDefinition(code, app).requests.get(tag)?.isRead !== true;
    return {
      state: isWrite ? withReply(app as ManagedState, app as ManagedState, tag, 'failed') : app,
      reply: replyOf(tag, 'took too much CPU time or memory, or tried to end the process'),
    };
  },
  disputed: (app, operation) =>
    replyOf(tagOf(code, app, operation), 'was in a batch for which no majority of the replicas had the same result'),
  withTimersFailed: (state, nowMs) => {
    const before = state as ManagedState;
    let app = before;
    for (let count = 0; count < timersPerTickMax; count++) {
      const timer = firstTimer(app.timers);
      if (timer === undefined || timer.dueMs >= nowMs) break;
      app = withTimerFailed(app, timer, 'disputed', nowMs);
    }
    return recorded(before, app, 'a timer');
  },
});
