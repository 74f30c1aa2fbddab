/** A faulty or hostile client, which sends well-formed messages that misuse its own session. */

import type { ClientIo, ClientProgram } from '../../../checks/simulator/simulated-system.js';
import type { Random } from '../../../platform/random.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { natMax } from '../../../spec/nat.js';
import type { Packet } from '../../../spec/packet.js';
import type { ServiceParameters } from '../../shared/configuration.js';
import { joined, type Message, type ServiceMessage, sessionIdsMax } from '../../shared/messages.js';
import type { MachineParts } from './client.js';

/** Limits per run. Each request has an unknown outcome, which makes the linearizability check more expensive. */
const requestsMax = 24;
const executionsMax = 5;

/** Opens a session, and then sends invalid requests without waiting for replies. */
export class FaultyClient implements ClientProgram<ServiceMessage> {
  readonly #parts: MachineParts;
  readonly #requestBytesMax: number;
  readonly #window: number;
  readonly #opens: Message<'open'>;
  #session: number | undefined;
  /** The last reported log time. A request with this deadline is only just too late. */
  #time = 0;
  #left = requestsMax;
  readonly #executions = new Map<string, Uint8Array>();

  constructor(parts: MachineParts, { requestBytesMax, sessionWindow }: ServiceParameters, ordered: boolean) {
    this.#parts = parts;
    this.#requestBytesMax = requestBytesMax;
    this.#window = sessionWindow;
    this.#opens = { tag: 'open', token: natMax - 1, ordered, opener: '' };
  }

  start(io: ClientIo<ServiceMessage>): void {
    const act = (): void => {
      if (this.#left-- <= 0) return;
      for (const target of this.#parts.replicas) io.send(target, this.#next(io.random, io.me, io.nowMs()));
      io.after(io.random.between(1, 60), act);
    };
    io.after(io.random.between(0, 60), act);
  }

  receive({ message }: Packet<ServiceMessage>): void {
    if (message.tag === 'opened') this.#session = message.session;
    if ('time' in message) this.#time = message.time;
  }

  #next(random: Random, me: EndPoint, nowMs: number): ServiceMessage {
    if (this.#session === undefined) return this.#opens;
    const request = this.#request(this.#session, random, me, nowMs);
    switch (random.int(0, 9)) {
      case 0: {
        const value = new Uint8Array(this.#requestBytesMax + 1);
        return request.seqno === 1 ? { ...request, value } : { tag: 'read', reader: 0, number: this.#left, value };
      }
      case 1:
        return {
          ...request,
          floor: request.seqno < natMax ? request.seqno + 1 : 0,
          seqno: Math.min(request.seqno, natMax - 1),
        };
      case 2:
        return { ...request, session: random.pick([sessionIdsMax - 1, sessionIdsMax, natMax]) };
      case 3:
        return this.#opens;
      default:
        return request;
    }
  }

  /** A request that may be executed, with a seqno from a small set of boundary values. */
  #request(session: number, random: Random, me: EndPoint, nowMs: number): Message<'request'> {
    const seqno = random.pick([1, 1, 1, 1, 1, 2, 2, this.#window + 1, natMax - 1, natMax]);
    const floor = random.pick([0, 1, 1, 1, 1, 1, 1, 1, seqno]);
    const named = { tag: 'request', session, token: this.#opens.token } as const;
    const name = `${session}.${seqno}`;
    const known = this.#executions.get(name);
    const value = known !== undefined && random.chance(0.5) ? known : joined([this.#parts.nextValue(random)]);
    if (value !== known) {
      if (this.#executions.size >= executionsMax) return { ...named, seqno: 0, floor: 0, until: 0, value };
      this.#executions.set(name, value);
      this.#parts.history.mayAsk(me, value, nowMs);
    }
    return { ...named, seqno, floor, until: random.pick([this.#time, nowMs, natMax, natMax, natMax, natMax]), value };
  }
}
