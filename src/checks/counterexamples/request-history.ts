/**
 * The history of clients without sessions, from their packets alone. A request is called when a node first receives it,
 * and returns when its client receives a reply.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import {
  type Call,
  type CallId,
  HistoryRecorder,
  type HistoryVerdict,
  judgeRecorded,
  type Result,
} from '../linearizability/index.js';
import type { CheckExceptions } from '../simulator/exceptions.js';
import type { ScheduledClients } from '../simulator/simulated-system.js';
import type { ClientParts } from '../simulator/users/service.js';

/** One transmission of a request. `asked` is its line, which the message alone does not reveal. */
export interface SentRequest {
  readonly client: string;
  readonly seqno: number;
  readonly asked: string;
  readonly transmission: number;
}

export const requestMessage = <M>(words: ClientParts<M>, { asked, seqno, transmission }: SentRequest): M => {
  const message = words.request(asked, seqno);
  return words.stamp?.(message, transmission) ?? message;
};

/** A client's latest request. */
export interface LatestRequest {
  readonly request: SentRequest;
  readonly id: CallId;
  /** The node that got it last, or the one to which that node redirected it. */
  node: EndPoint;
  isAnswered: boolean;
}

/** Histories are short and many. One that needs a long search costs more than the behaviors that it would displace. */
const limits = { stepsMax: 3000, memoryBytesMax: 64 * 1024 * 1024 };

export class RequestHistory<M> implements ScheduledClients<M> {
  readonly #words: ClientParts<M>;
  readonly #requestIn: (packet: Packet<M>) => SentRequest | undefined;
  readonly #recorder = new HistoryRecorder<Call, Result>(() => 0);
  readonly #latest = new Map<string, LatestRequest>();

  constructor(words: ClientParts<M>, requestIn: (packet: Packet<M>) => SentRequest | undefined = () => undefined) {
    this.#words = words;
    this.#requestIn = requestIn;
  }

  get latest(): ReadonlyMap<string, Readonly<LatestRequest>> {
    return this.#latest;
  }

  /**
   * The requests that the `running` nodes must still answer. A client gives up a pinned request if its node is down, or
   * if nodes may abandon requests.
   */
  owedBy(running: readonly EndPoint[], exceptions: CheckExceptions | undefined): readonly Readonly<LatestRequest>[] {
    // Such a protocol may need its host code for a reply, as a PlusCal label with an external resource does.
    if (exceptions?.hostFailures !== undefined) return [];
    const isGivenUp = ({ request, node }: LatestRequest): boolean =>
      this.#words.isPinned?.(request.asked) === true &&
      (exceptions?.abandonedRequests !== undefined || !running.includes(node));
    return [...this.#latest.values()].filter((latest) => !latest.isAnswered && !isGivenUp(latest));
  }

  sends(packet: Packet<M>): boolean {
    const request = this.#requestIn(packet);
    // Inputs of a node's runtime come from outside the cluster too.
    return request === undefined ? this.#words.call(packet) === undefined : this.called(request, packet);
  }

  /** Records that `packet` carries `request`. Returns false if a real client would not have sent it. */
  called(request: SentRequest, packet: Packet<M>): boolean {
    const { client, seqno, asked } = request;
    const latest = this.#latest.get(client);
    if (latest !== undefined && seqno <= latest.request.seqno) {
      if (seqno < latest.request.seqno || (this.#words.isPinned?.(asked) && packet.target !== latest.node))
        return false;
      latest.node = packet.target;
      return true;
    }
    const call = this.#words.call(packet);
    if (call === undefined) return false;
    const id = this.#recorder.call(`${client}#${seqno}`, call);
    this.#latest.set(client, { request, id, node: packet.target, isAnswered: false });
    return true;
  }

  receives({ source, target, message }: Packet<M>): boolean {
    const { targets, repliers, redirect, answer, recorded = answer } = this.#words;
    const latest = this.#latest.get(target);
    if (latest === undefined || latest.isAnswered || !(targets.includes(source) || repliers?.includes(source)))
      return false;
    const { asked, seqno } = latest.request;
    const result = recorded(asked, seqno, message);
    if (result !== undefined) {
      this.#recorder.returned(latest.id, result);
      latest.isAnswered = true;
      return true;
    }
    const leader = redirect?.(asked, seqno, message);
    if (leader === undefined || source !== latest.node || !targets.includes(leader)) return false;
    latest.node = leader;
    return true;
  }

  judge(): HistoryVerdict {
    return judgeRecorded(this.#words.model, this.#recorder, { limits });
  }
}
