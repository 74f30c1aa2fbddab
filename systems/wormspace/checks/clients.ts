/** Runs the real client between a simulated program and its library, and checks the outcomes that it reports. */
import {
  type ClientHistory,
  type ClientIo,
  type ClientProgram,
  DrivenClients,
  type HistoryVerdict,
} from '../../../src/checks/index.js';
import { E } from '../../../src/protocol/index.js';
import { monitorOf } from '../../../src/refinement/index.js';
import { type Answer, RegisterCore } from '../client/core.js';
import type { RegisterFailure } from '../client/failures.js';
import { addressMax } from '../shared/addresses.js';
import { type Call, type Result, valueBytesLimit } from '../shared/calls.js';
import type { WormMessage } from '../shared/messages.js';
import { registers } from '../spec.js';
import type { User } from './users.js';

type Outcome = E.Either<RegisterFailure, Answer>;

const monitor = monitorOf(registers);

/** What an outcome claims, in the terms of the spec. */
const resultOf = (call: Call, outcome: Outcome): Result => {
  if (E.isRight(outcome)) return outcome.right;
  const { tag, known } = outcome.left;
  if (known === 'unknown') return { is: 'unknown' };
  if (tag === 'Trimmed') return { is: 'trimmed' };
  return call.op === 'listen' ? { is: 'unknown' } : { is: 'refused', reason: 'busy' };
};

/** The clients' requests, each with all of its attempts, must satisfy the spec of the registers too. */
export class RegisterHistory implements ClientHistory<WormMessage> {
  #state = monitor.init;
  #count = 0;
  #hasResult = false;

  /** Records a call, and returns the function that records its result. */
  called(call: Call): (result: Result) => void {
    const key = String(this.#count++);
    this.#state = monitor.called(this.#state, key, call);
    return (result) => {
      this.#hasResult ||= result.is !== 'unknown';
      this.#state = monitor.returned(this.#state, key, result);
    };
  }

  /** A library takes calls only from its own program. */
  strangerSent(): void {}

  spoil(): void {
    this.called({ op: 'read', address: addressMax })({ is: 'written', value: Uint8Array.of(1) });
  }

  judge(): HistoryVerdict {
    const { broken, isUndecided } = this.#state;
    if (broken === null) return { answer: 'linearizable', isEmpty: !this.#hasResult };
    if (isUndecided) return { answer: 'unknown', why: 'the monitor of the registers ran out of its budget' };
    const rule = 'the outcomes that clients report are those of write-once registers';
    return { answer: 'not', violation: { code: 'NOT_LINEARIZABLE', rule, evidence: { ...broken } } };
  }
}

/** `user`, with each of its calls made through a `RegisterCore`. */
export const throughClient = (user: User, history: RegisterHistory): ClientProgram<WormMessage> => {
  const { beside: library, source } = user;
  const settles = new Map<number, (outcome: Outcome) => void>();
  let driven: DrivenClients<WormMessage>;
  const start = (io: ClientIo<WormMessage>): void => {
    const core = new RegisterCore(
      { send: (_, message) => io.send(library, message), settled: (id, outcome) => settles.get(id)?.(outcome) },
      { library, bytesMax: valueBytesLimit, callsMax: io.random.pick([1, 2, 4, 4]) },
    );
    driven = new DrivenClients(io, () => [core]);
    const send: typeof io.send = (_, message) => {
      if (message.tag !== 'registerCall') return false;
      const { id, call } = message;
      // The spec has no result for a trim or a patient listen that was given up.
      const mayTimeOut = call.op !== 'trim' && !(call.op === 'listen' && call.patient);
      const timeoutMs = mayTimeOut ? io.random.pick([3, 60, 500, 500]) : Infinity;
      const returned = history.called(call);
      settles.set(core.request(io.nowMs(), call, timeoutMs), (outcome) => {
        const result = resultOf(call, outcome);
        returned(result);
        user.receive({ source: library, target: source, message: { tag: 'registerReturn', id, result } });
      });
      driven.wake(core);
      return true;
    };
    user.start({ ...io, send });
  };
  return { beside: library, source, start, receive: (packet) => driven.receive(packet) };
};
