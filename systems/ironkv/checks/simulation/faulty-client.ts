/** A buggy or hostile client that sends well-formed messages, but breaks the rules within its own sessions. */

import type { ClientIo, ClientProgram } from '../../../../src/checks/simulator/simulated-system.js';
import type { Random } from '../../../../src/platform/random.js';
import { natMax } from '../../../../src/spec/nat.js';
import type { Packet } from '../../../../src/spec/packet.js';
import { type Command, isRead } from '../../shared/commands.js';
import type { Parameters } from '../../shared/configuration.js';
import { type KvMessage, type Message, type Session, wireMax } from '../../shared/messages.js';
import type { MachineParts } from './client.js';
import type { FaultyClientOptions } from './steering.js';

/** Limits per run. Each write has an unknown outcome, which makes the linearizability check more expensive. */
const requestsMax = 40;
const writesMax = 4;
const sessionsMax = 3;

/**
 * Opens sessions, then breaks their rules. It reuses seqnos, moves floors backward or past pending requests, exceeds
 * the window, mixes ordered and unordered requests, and continues past abandoned ones. It ignores the replies.
 */
export class FaultyClient implements ClientProgram<KvMessage> {
  readonly #parts: MachineParts;
  readonly #window: number;
  readonly #valueBytesMax: number;
  readonly #sessions: Session[] = [];
  readonly #ordered: boolean | undefined;
  #left: number;
  /** The writes that it has sent, which may have executed. */
  readonly #writes: Message<'request'>[] = [];

  constructor(parts: MachineParts, { sessionWindowMax, valueBytesMax }: Parameters, habits: FaultyClientOptions = {}) {
    this.#ordered = habits.ordered;
    this.#left = habits.requestsMax ?? requestsMax;
    this.#parts = parts;
    this.#window = sessionWindowMax;
    this.#valueBytesMax = valueBytesMax;
  }

  start(io: ClientIo<KvMessage>): void {
    const act = (): void => {
      if (this.#left-- <= 0) return;
      const message = this.#next(io);
      // Two owners may receive the same request.
      for (const host of this.#parts.hosts) if (io.random.chance(0.7)) io.send(host, message);
      io.after(io.random.between(1, 60), act);
    };
    io.after(io.random.between(0, 60), act);
  }

  receive({ message }: Packet<KvMessage>): void {
    if (message.tag === 'opened' && this.#sessions.length < sessionsMax) this.#sessions.push(message.session);
  }

  #next(io: ClientIo<KvMessage>): KvMessage {
    const { random } = io;
    if (this.#sessions.length === 0 || random.chance(0.1)) {
      return { tag: 'open', nonce: random.int(0, wireMax.nonce) };
    }
    const known = this.#writes.length > 0 && random.chance(0.4) ? random.pick(this.#writes) : undefined;
    // Repeat a write with a new random floor and `ordered` flag.
    if (known !== undefined)
      return { ...known, floor: this.#floorFor(known.seqno, random), ordered: random.chance(0.3) };
    const command = this.#parts.nextCommand(random);
    const request = this.#request(command, random);
    if (this.#left % 8 === 0) return { ...request, command: this.#tooLong(command.key) };
    if (isRead(command)) return request;
    if (this.#writes.length >= writesMax) {
      const { key } = command;
      const count = this.#left % 4;
      return { ...request, command: count === 0 ? { tag: 'get', key } : { tag: 'keys', key, count } };
    }
    this.#writes.push(request);
    this.#parts.history.mayAsk({ source: io.me, target: io.me, message: request }, io.nowMs());
    return request;
  }

  /** An oversized value nested in a `together`, which every host must refuse. */
  #tooLong(key: Uint8Array): Command {
    const value = new Uint8Array(this.#valueBytesMax + 1);
    return { tag: 'together', key, expected: [], commands: [{ tag: 'set', key, value, when: 'always' }] };
  }

  #request(command: Command, random: Random): Message<'request'> {
    const seqno = random.pick([0, 0, 0, 1, 1, 2, 3, this.#window, 2 * this.#window]);
    const [session, floor] = [random.pick(this.#sessions), this.#floorFor(seqno, random)];
    const until = random.pick([0, natMax, natMax, natMax]);
    return { tag: 'request', session, seqno, floor, until, ordered: this.#ordered ?? random.chance(0.4), command };
  }

  #floorFor(seqno: number, random: Random): number {
    return random.pick([0, 0, 0, seqno, seqno, Math.max(0, seqno - 1), seqno + 1]);
  }
}
