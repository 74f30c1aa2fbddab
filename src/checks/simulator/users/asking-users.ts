/**
 * Simulated users for systems without sessions. They send random requests through the production client, and record the
 * replies for the linearizability check.
 */
import { AskingCore, type AskingOutcome } from '../../../client/asking.js';
import type { Random } from '../../../platform/random.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { E } from '../../../spec/prelude.js';
import {
  type Call,
  type CallModel,
  HistoryRecorder,
  type HistoryVerdict,
  judgeRecorded,
  type Result,
  spoil,
} from '../../linearizability/index.js';
import { selfTestError, uncheckedModel } from '../../linearizability/models/unchecked.js';
import type { Progress } from '../checkers/progress.js';
import type { ClientHistory, ClientProgram, DrawOptions } from '../simulated-system.js';
import type { AskingWords } from './service.js';
import { answersTo, type Ending, SimulatedUsers, type UserHabits } from './simulated-users.js';

export type { AskingWords };

/**
 * The parts of a system's `clients` that check its histories against a model of its own: `...checkedBy(model)`. A
 * service that is not linearizable passes `'none'`.
 */
export const checkedBy = <S, Op extends Call, Out extends Result>(
  model: CallModel<S, Op, Out> | 'none',
): Pick<AskingWords<unknown, unknown, unknown>, 'model'> => ({
  model: (model === 'none' ? uncheckedModel : model) as unknown as CallModel<unknown, Call, Result>,
});

/** Parts of a `SimulatedCluster`. */
export interface AskingUsers<M> {
  readonly clients: readonly ClientProgram<M>[];
  readonly history: ClientHistory<M>;
  /** The liveness goal: after the faults heal, every user gets one more reply. */
  readonly progress: () => Progress;
}

/** Records what the users of one run asked, and the answers. */
export class AskingHistory<M, Asked, Answer> implements ClientHistory<M> {
  readonly #asking: AskingWords<M, Asked, Answer>;
  readonly #recorder = new HistoryRecorder<Call, Result>(() => this.#nowMs * 1e6);
  #nowMs = 0;
  #strangers = 0;

  constructor(asking: AskingWords<M, Asked, Answer>) {
    this.#asking = asking;
  }

  /** Records the start of a request. Returns a function that records its outcome. */
  asked(
    me: EndPoint,
    user: string,
    asked: Asked,
    nowMs: number,
  ): (outcome: AskingOutcome<Answer>, ms: number) => Ending {
    const { words, call, result } = this.#asking;
    const asks = call({ source: me, target: words.targets[0] as EndPoint, message: words.request(asked, 0) });
    if (asks === undefined)
      throw new Error(
        `"call" returned undefined for the client request ${String(asked)}: map every request that clients send to an operation of the linearizability model`,
      );
    this.#nowMs = nowMs;
    const id = this.#recorder.call(user, asks);
    return (outcome, laterMs) => {
      this.#nowMs = laterMs;
      if (E.isLeft(outcome)) {
        const isKnown = outcome.left.known === 'not executed';
        if (isKnown) this.#recorder.failed(id);
        else this.#recorder.gaveUp(id);
        return isKnown ? 'not executed' : 'unknown';
      }
      const told = result(outcome.right);
      if (told === undefined) this.#recorder.failed(id);
      else this.#recorder.returned(id, told);
      return 'answered';
    };
  }

  strangerSent(packet: Packet<M>): void {
    const asks = this.#asking.call(packet);
    if (asks !== undefined) this.#recorder.call(`${packet.source} ${++this.#strangers}`, asks);
  }

  spoil(): void {
    const { model, words, asks, call } = this.#asking;
    if (typeof model === 'string') {
      spoil(this.#recorder, model);
      return;
    }
    // Nothing is known about a custom model, but it should reject this error as a reply.
    const [target] = words.targets as readonly [EndPoint];
    const asked = call({ source: target, target, message: words.request(asks[0] as Asked, 0) }) as Call;
    this.#recorder.returned(this.#recorder.call('canary', asked), selfTestError);
  }

  /** An abandoned request may take effect at any later time. */
  judge(): HistoryVerdict {
    return judgeRecorded(this.#asking.model, this.#recorder);
  }
}

/** Chooses the behavior of the users on one machine. `rate` is divided among all `machines`. */
export const drawHabits = (
  random: Random,
  machines: number,
  { rate, requests = Infinity }: DrawOptions,
): UserHabits => ({
  users: random.pick([1, 1, 2]),
  startMsMax: 30,
  thinkMsMax: rate === undefined ? random.pick([5, 15, 60]) : (2 * 1000 * machines) / rate,
  timeoutMs: random.pick([50, 300, Infinity]),
  unknownMax: 12,
  requestsMax: requests,
  changeShare: random.pick([0, 0, 0.05]),
});

/**
 * Clients that stay with a node while it answers, each on its own machine, with their history and their liveness goal.
 * `serviceUsers` finds more bugs.
 */
export const askingUsers = <M, Asked, Answer>(
  random: Random,
  options: DrawOptions,
  asking: AskingWords<M, Asked, Answer>,
): AskingUsers<M> => {
  const { words, asks } = asking;
  const history = new AskingHistory(asking);
  const machines = options.clients ?? random.int(1, 4);
  const clients = Array.from({ length: machines }, () => {
    const retries = { retryMs: random.int(10, 60), retryMsMax: random.int(60, 200) };
    return new SimulatedUsers<M, Asked, AskingOutcome<Answer>, AskingCore<M, Asked, Answer>>([
      {
        habits: drawHabits(random, machines, options),
        client: (effects, own, before) => {
          before?.close();
          return new AskingCore(words, before?.nextId ?? 1, effects, { ...retries, random: () => own.next() });
        },
        next: (drawing) => drawing.pick(asks),
        record: (io, user, asked) => history.asked(io.me, user, asked, io.nowMs()),
      },
    ]);
  });
  return { clients, history, progress: () => answersTo(clients) };
};
