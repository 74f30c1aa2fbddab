/** The host. It never sets a timer: after each step, the runtime asks `wakeAtMs` when the next one is due. */
import type { ActionRecord, EndPoint, Host, Packet, StepIo } from 'ironkeel/host';
import type { Constants, Message } from './messages.js';

type Io = StepIo<Message, ActionRecord>;

class LeaseHost implements Host<Message, ActionRecord> {
  readonly #constants: Constants;
  readonly #grantor: EndPoint;
  readonly #isGrantor: boolean;
  token = 0;
  owner: EndPoint | null = null;
  grantedUntilMs = 0;
  heldUntilMs = 0;
  askAtMs = 0;

  constructor(constants: Constants, me: EndPoint) {
    this.#constants = constants;
    this.#grantor = constants.nodes[0] as EndPoint;
    this.#isGrantor = me === this.#grantor;
  }

  next(io: Io): void {
    // A step first receives, then reads the clock once, and then sends.
    const packets = io.receiveAll(64);
    const nowMs = io.clock();
    for (const [index, packet] of packets.entries())
      io.record({ action: this.#isGrantor ? this.#grant(io, packet, nowMs) : this.#hold(io, packet), index });
    if (nowMs < this.wakeAtMs()) return;
    this.askAtMs = nowMs + this.#constants.parameters.retryMs;
    io.touch('askAtMs');
    io.send(this.#grantor, { tag: 'ask', askedMs: nowMs });
    io.record({ action: 'ask' });
  }

  wakeAtMs(): number {
    return this.#isGrantor ? Infinity : this.askAtMs;
  }

  #grant(io: Io, { source, message }: Packet<Message>, nowMs: number): string {
    const { nodes, parameters } = this.#constants;
    if (message.tag !== 'ask' || !nodes.includes(source)) return 'ignore';
    if (nowMs >= this.grantedUntilMs) this.token++;
    else if (source !== this.owner) return 'ignore';
    this.owner = source;
    this.grantedUntilMs = nowMs + parameters.leaseMs;
    for (const field of ['token', 'owner', 'grantedUntilMs']) io.touch(field);
    io.send(source, { tag: 'grant', askedMs: message.askedMs, token: this.token });
    return 'grant';
  }

  #hold(io: Io, { source, message }: Packet<Message>): string {
    if (message.tag !== 'grant' || source !== this.#grantor || message.token <= this.token) return 'ignore';
    const { leaseMs } = this.#constants.parameters;
    this.token = message.token;
    this.heldUntilMs = message.askedMs + Math.floor(leaseMs * 0.85);
    this.askAtMs = message.askedMs + 2 * leaseMs;
    for (const field of ['token', 'heldUntilMs', 'askAtMs']) io.touch(field);
    return 'hold';
  }
}

export const createHost = (constants: Constants, me: EndPoint): Host<Message, ActionRecord> =>
  new LeaseHost(constants, me);
