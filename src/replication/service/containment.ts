/** What a service does with the requests that fail outside its own code (README.md, "Failed positions"). */
import type { CallLimiter, UserCall } from '../../refinement/call-limiter.js';
import { E } from '../../spec/prelude.js';
import type { ServiceCode } from '../../system/builds/service-code.js';
import { failure, jsonOf } from '../../system/service/language.js';
import { bytesOf } from '../../system/service/machine.js';
import type { CallLimits, Containment, LoggedCall } from '../shared/application.js';
import { activeDefinition, requestOf, timersPerTickMax, withTimerFailed } from './execution.js';
import { recorded, withReply } from './history.js';
import type { ManagedState } from './state.js';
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

/** Most calls are never named, and parsing each operation once more would slow them. */
class NamedCall implements UserCall {
  readonly key: string;
  readonly kind: UserCall['kind'];
  readonly position: number;
  readonly scale: number;
  readonly #code: ServiceCode;
  readonly #subject: LoggedCall['subject'];

  constructor(code: ServiceCode, { position, place, subject, scale }: LoggedCall) {
    this.key = keyOf(position, place);
    this.kind = typeof subject === 'string' ? subject : 'request';
    this.position = position;
    this.scale = scale;
    this.#code = code;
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

  toJSON(): UserCall {
    return { key: this.key, name: this.name, kind: this.kind, position: this.position };
  }
}

const limitsOf = (code: ServiceCode, limiter: CallLimiter): CallLimits => ({
  run: (call, work) => limiter.run(new NamedCall(code, call), work),
  completes: (work) => E.isRight(limiter.attempt(work)),
  hasEndedProcess: (position, place) => limiter.crashOf(keyOf(position, place)) !== undefined,
});

export const containmentOf = (code: ServiceCode): Containment => ({
  limits: () => code.deployment.limiter && limitsOf(code, code.deployment.limiter),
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
