/**
 * The history of a run as its nodes saw it. As in the model checker, a request is called when a node first consumes it,
 * and returns when its reply is sent. A client on a fast network could have this timing. These intervals are shorter
 * than those that the simulated clients observe, so the checker has far fewer orders to try. That keeps a custom model
 * such as a queue checkable, and exposes stale reads sooner.
 */
import type { AskingOutcome } from '../../../client/asking.js';
import { ignoring } from '../../../protocol/actions.js';
import { equalValues } from '../../../refinement/values/index.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { E } from '../../../spec/prelude.js';
import {
  type Call,
  type CallId,
  HistoryRecorder,
  type HistoryVerdict,
  judgeRecorded,
  type Result,
} from '../../linearizability/index.js';
import { selfTestError } from '../../linearizability/models/unchecked.js';
import type { ClientHistory } from '../simulated-system.js';
import type { ObservedStep } from './accepted-request.js';
import type { ClientParts } from './service.js';
import type { Ending } from './simulated-users.js';

/** A reply to a request. `at` is a logical time: a count of the run's events. */
interface Reply {
  readonly at: number;
  readonly result: Result;
}

interface Request<M> {
  readonly user: string;
  readonly asked: string;
  readonly message: M;
  readonly call: Call;
  readonly issuedAt: number;
  readonly sent: Reply[];
  consumedAt?: number;
  received?: Reply;
}

/** The step limit is below the default, because a custom model's step costs many times more than a built-in model's. */
const limits = { stepsMax: 300_000, memoryBytesMax: 128 * 1024 * 1024 };

const seqnoOf = (message: unknown): number => (message as { readonly seqno: number }).seqno;

/** Whether `parts` are the clients of a declared service, whose requests and replies show their `seqno`. */
export const isObservable = <M>(parts: ClientParts<M>, example: string): boolean =>
  parts.workload !== undefined &&
  typeof parts.model !== 'string' &&
  !parts.recorded &&
  !parts.stamp &&
  seqnoOf(parts.request(example, 7)) === 7;

export class ObservedHistory<M> implements ClientHistory<M> {
  readonly #parts: ClientParts<M>;
  readonly #example: string;
  /** By client and `seqno`. Only an unauthorized sender reuses a number. */
  readonly #requests = new Map<string, Request<M>[]>();
  /** The highest `seqno` of each client that a node has consumed. */
  readonly #latest = new Map<EndPoint, number>();
  #now = 0;

  constructor(parts: ClientParts<M>, example: string) {
    this.#parts = parts;
    this.#example = example;
  }

  /** `user` is about to send a request. The result records its outcome. */
  asked(me: EndPoint, user: string, asked: string, seqno: number): (outcome: AskingOutcome<Result>) => Ending {
    const request = this.#add({ source: me, target: me, message: this.#parts.request(asked, seqno) }, user, asked);
    return (outcome) => {
      if (E.isLeft(outcome)) return outcome.left.known === 'not executed' ? 'not executed' : 'unknown';
      const result = outcome.right;
      request.received = request.sent.find((one) => equalValues(one.result, result)) ?? { at: ++this.#now, result };
      return 'answered';
    };
  }

  strangerSent(packet: Packet<M>): void {
    const call = this.#parts.call(packet);
    if (call !== undefined) this.#add(packet, packet.source, call.op);
  }

  observe({ step, sends }: ObservedStep<M>): void {
    const { tag, packet } = step as { readonly tag: string; readonly packet?: Packet<M> };
    if (packet !== undefined && tag !== ignoring) this.#consumed(packet);
    for (const { target, message } of sends) {
      const seqno = seqnoOf(message);
      const [request, other] = this.#requests.get(`${target} ${seqno}`) ?? [];
      // No client could accept a reply to a request that it has replaced by a later one.
      if (request === undefined || other !== undefined || seqno !== this.#latest.get(target)) continue;
      const result = this.#parts.answer(request.asked, seqno, message);
      if (result !== undefined) request.sent.push({ at: ++this.#now, result });
    }
  }

  spoil(): void {
    this.asked(this.#parts.targets[0] as EndPoint, 'canary', this.#example, 0)(E.right(selfTestError));
  }

  judge(): HistoryVerdict {
    const all = [...this.#requests.values()].flat();
    // A wrapper may hide which packets its steps consume. Any request may then have been executed.
    const isBlind = all.some(({ received, consumedAt, user }) => received && !consumedAt && user !== 'canary');
    const events = all.flatMap((request) => {
      const { consumedAt, issuedAt, received, sent } = request;
      if (!isBlind && consumedAt === undefined && received === undefined) return [];
      const reply = received ?? sent[0];
      const call = { request, at: isBlind ? issuedAt : (consumedAt ?? issuedAt), result: undefined };
      return reply === undefined ? [call] : [call, { request, ...reply }];
    });
    let now = 0;
    const recorder = new HistoryRecorder<Call, Result>(() => now);
    const ids = new Map<Request<M>, CallId>();
    for (const { request, at, result } of events.sort((a, b) => a.at - b.at)) {
      now = at;
      // A request that its user gave up may overlap that user's next ones.
      const user = request.received ? request.user : `${request.user} ${request.issuedAt}`;
      if (result === undefined) ids.set(request, recorder.call(user, request.call));
      else recorder.returned(ids.get(request) as CallId, result);
    }
    return judgeRecorded(this.#parts.model, recorder, { limits });
  }

  #add(packet: Packet<M>, user: string, asked: string): Request<M> {
    const { source, message } = packet;
    const request = { user, asked, message, call: this.#parts.call(packet) as Call, issuedAt: ++this.#now, sent: [] };
    const key = `${source} ${seqnoOf(message)}`;
    this.#requests.set(key, [...(this.#requests.get(key) ?? []), request]);
    return request;
  }

  #consumed({ source, message }: Packet<M>): void {
    const seqno = seqnoOf(message);
    for (const request of this.#requests.get(`${source} ${seqno}`) ?? []) {
      if (request.received !== undefined || !equalValues(request.message, message)) continue;
      request.consumedAt ??= ++this.#now;
      this.#latest.set(source, Math.max(seqno, this.#latest.get(source) ?? 0));
    }
  }
}
