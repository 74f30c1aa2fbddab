/**
 * Exceeds each limit of the session table and of a request's work once, at the end of a run. Random clients rarely get
 * that far on an engine that needs many steps per request, so a short campaign would leave the refusals untested.
 */
import type { Progress } from '../../../checks/simulator/checkers/progress.js';
import type { ClientIo, ClientProgram } from '../../../checks/simulator/simulated-system.js';
import { answersTo } from '../../../checks/simulator/users/simulated-users.js';
import { natMax } from '../../../spec/nat.js';
import type { Packet } from '../../../spec/packet.js';
import { joined, type Message, type Refusal, type ServiceMessage } from '../../shared/messages.js';
import type { MachineParts } from './client.js';

const retryMs = 100;

/** The replies to two such requests exceed the smallest `replyBytesMax` that a run draws. */
const operationsPerRequest = 5;

/** A message that is resent until an acceptable answer arrives. */
interface Question {
  readonly what: string;
  readonly message: ServiceMessage;
  readonly accepts: (answer: ServiceMessage) => boolean;
}

/** Yields the questions to ask at the same time, and resumes with their answers in the order of arrival. */
type Script = Generator<readonly Question[], void, readonly ServiceMessage[]>;

const opening = (index: number, opener = 'limit probe'): Question => {
  // The tokens of unauthorized senders' requests are odd.
  const token = 2 ** 52 + 2 * index;
  return {
    what: 'a request for a session to be answered',
    message: { tag: 'open', token, ordered: false, opener },
    accepts: (m) => (m.tag === 'opened' || m.tag === 'noRoom') && m.token === token,
  };
};

/** Another client may evict the session at any time, so `ended` is always acceptable. */
const asking = (what: string, message: Message<'request'>, ...expected: readonly (Refusal | 'reply')[]): Question => ({
  what: `${what} to get ${expected.join(' or ')}`,
  message,
  accepts: (m) => {
    if (!('session' in m) || m.session !== message.session) return false;
    return m.tag === 'ended' || expected.some((one) => one === (m.tag === 'refused' ? m.reason : m.tag));
  },
});

/** Sends requests at once that each use up the budget of a batch. If they share a batch, all but one need a retry. */
function* costlyRequests(
  { history }: MachineParts,
  value: Uint8Array,
  sessions: readonly Message<'request'>[],
  io: ClientIo<never>,
): Script {
  for (const _ of sessions) history.mayAsk(io.me, value, io.nowMs());
  const requests = sessions.map((first) => ({ ...first, seqno: 2, floor: 2, value }));
  if (requests.length > 0) yield requests.map((request) => asking('a costly request', request, 'reply', 'REPLY_GONE'));
}

function* script(parts: MachineParts, operation: Uint8Array, io: ClientIo<never>, costly?: Uint8Array): Script {
  const { history, requestBytesMax } = parts;
  const value = joined(Array.from({ length: operationsPerRequest }, () => operation));
  const requests = (yield [opening(0), opening(1)]).flatMap((m): Message<'request'>[] =>
    m.tag === 'opened' && value.length <= requestBytesMax
      ? [{ tag: 'request', session: m.session, token: m.token, seqno: 1, floor: 1, until: natMax, value }]
      : [],
  );
  for (const request of requests) {
    history.mayAsk(io.me, value, io.nowMs());
    yield [asking('a new request', request, 'reply', 'REPLY_GONE')];
  }
  const [first] = requests;
  if (first !== undefined)
    yield [
      asking('a retry', first, 'reply', 'REPLY_GONE'),
      asking('another request with a used seqno', { ...first, value: joined([operation]) }, 'SEQNO_REUSED'),
      asking('an oversized request', { ...first, value: new Uint8Array(requestBytesMax + 1) }, 'REQUEST_TOO_LARGE'),
    ];
  const costlyValue = costly && joined([costly]);
  if (costlyValue && costlyValue.length <= requestBytesMax) yield* costlyRequests(parts, costlyValue, requests, io);
  // Four sessions of one key exceed `sessionShare`, and those of other keys then exceed a small `sessionsMax`.
  yield [opening(2), opening(3)];
  yield [4, 5, 6, 7, 8, 9].map((index) => opening(index, `limit probe ${index}`));
}

/** Behaves as `client` until `probe` is called. Sharing its socket leaves the run unchanged up to then. */
export class LimitProbe implements ClientProgram<ServiceMessage> {
  readonly #client: ClientProgram<ServiceMessage>;
  readonly #parts: MachineParts;
  #io: ClientIo<ServiceMessage> | undefined;
  #script: Script | undefined;
  #unanswered: readonly Question[] = [];
  readonly #answers: ServiceMessage[] = [];

  constructor(client: ClientProgram<ServiceMessage>, parts: MachineParts) {
    this.#client = client;
    this.#parts = parts;
  }

  start(io: ClientIo<ServiceMessage>): void {
    this.#io = io;
    this.#client.start(io);
  }

  receive(packet: Packet<ServiceMessage>): void {
    if (this.#script === undefined) this.#client.receive(packet);
    const answered = this.#unanswered.find(({ accepts }) => accepts(packet.message));
    if (answered === undefined) return;
    this.#answers.push(packet.message);
    this.#unanswered = this.#unanswered.filter((question) => question !== answered);
    if (this.#unanswered.length === 0) this.#askNext();
  }

  /** Starts the probe, whose requests repeat `operation` or hold `costly`. Each must get its specified answer. */
  probe(operation: Uint8Array, costly?: Uint8Array): Progress {
    this.#script = this.#io && script(this.#parts, operation, this.#io, costly);
    this.#askNext();
    return answersTo([], {
      reached: () => this.#unanswered.length === 0,
      waitingFor: () => this.#unanswered.map(({ what }) => what),
    });
  }

  #askNext(): void {
    this.#unanswered = this.#script?.next(this.#answers.splice(0)).value ?? [];
    for (const question of this.#unanswered) this.#io?.after(0, () => this.#send(question));
  }

  #send(question: Question): void {
    if (!this.#unanswered.includes(question)) return;
    const { replicas, joined: spares } = this.#parts;
    for (const host of [...replicas, ...(spares?.() ?? [])]) this.#io?.send(host, question.message);
    this.#io?.after(retryMs, () => this.#send(question));
  }
}
