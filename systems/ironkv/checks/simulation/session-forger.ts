/** A faulty client that forges sessions to expire those of other clients (README.md, "Misbehaving clients"). */

import type { ClientIo, ClientProgram } from '../../../../src/checks/simulator/simulated-system.js';
import type { Random } from '../../../../src/platform/random.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import { natMax } from '../../../../src/spec/nat.js';
import type { Packet } from '../../../../src/spec/packet.js';
import { bytesOfKey, type Command } from '../../shared/commands.js';
import type { Parameters } from '../../shared/configuration.js';
import { hostsMax, type KvMessage, type Message, opensMax, wireMax } from '../../shared/messages.js';

/** The session forger's settings. */
export interface ForgerOptions {
  readonly hosts: readonly EndPoint[];
  /** The keys of its ordered reads. It writes only its own key, so that no client's history is affected. */
  readonly keys: readonly string[];
  readonly parameters: Pick<Parameters, 'sessionsMax' | 'sessionsAnnounced'>;
  /** The longest pause between two bursts. */
  readonly pauseMsMax: number;
  /** It forges only the highest possible session numbers, or the highest of the first announced block. */
  readonly inventsHighest?: boolean | undefined;
}

/** No other client uses this key, and it is short enough for every cluster. */
const ownKey = 'misuse';

/** The maximum number of sessions in a burst. One burst cannot fill a larger session table. */
const burstMax = 70;

export class SessionForger implements ClientProgram<KvMessage> {
  readonly #habits: ForgerOptions;
  readonly #sent = new Map<string, Message<'request'>>();
  /** By opener: the highest session count that it was seen to issue. */
  readonly #seen: number[];
  #io: ClientIo<KvMessage> | undefined;
  #resting = false;

  constructor(habits: ForgerOptions) {
    this.#habits = habits;
    this.#seen = habits.hosts.map(() => 0);
  }

  /** Always true, because the liveness check does not wait for this client. */
  get rests(): boolean {
    return true;
  }

  start(io: ClientIo<KvMessage>): void {
    this.#io = io;
    io.after(io.random.between(0, this.#habits.pauseMsMax), () => this.#act(io));
  }

  /** Ends the attack. From now on, other clients must get replies. */
  comeToRest(): void {
    this.#resting = true;
  }

  receive({ message: m }: Packet<KvMessage>): void {
    if (m.tag === 'opened') {
      const [opener, count] = [m.session.number % hostsMax, Math.floor(m.session.number / hostsMax)];
      this.#seen[opener] = Math.max(this.#seen[opener] ?? 0, count);
    }
    if (m.tag !== 'redirect' || this.#resting) return;
    // Follow only one redirect, because a range in transit would cause a loop.
    const name = `${m.session.number}.${m.session.nonce}`;
    const request = this.#sent.get(name);
    const host = this.#habits.hosts[m.host];
    if (request === undefined || host === undefined) return;
    this.#sent.delete(name);
    this.#io?.send(host, request);
  }

  #act(io: ClientIo<KvMessage>): void {
    if (this.#resting) return;
    const { hosts, pauseMsMax } = this.#habits;
    if (io.random.chance(0.3)) io.send(io.random.pick(hosts), { tag: 'open', nonce: io.random.int(0, wireMax.nonce) });
    else this.#burst(io);
    io.after(io.random.between(1, pauseMsMax), () => this.#act(io));
  }

  /** Sends one forged session, or enough with the same opener to force a host that accepts them to expire some. */
  #burst(io: ClientIo<KvMessage>): void {
    const { random } = io;
    const { hosts, keys, parameters } = this.#habits;
    const opener = random.int(0, hosts.length - 1);
    const number = this.#invent(random, opener) * hostsMax + opener;
    const target = random.pick(hosts);
    const count = random.chance(0.5) ? 1 : Math.min(parameters.sessionsMax + 1, burstMax);
    this.#sent.clear();
    for (let i = 0; i < count; i++) {
      const session = { number, nonce: random.int(0, wireMax.nonce) };
      const [ordered, command] = this.#draw(random, keys);
      const request: KvMessage = { tag: 'request', session, seqno: 0, floor: 0, until: natMax, ordered, command };
      this.#sent.set(`${session.number}.${session.nonce}`, request);
      io.send(target, request);
    }
  }

  /** Picks a session count: near the maximum, the last of the first block, or shortly after the highest seen. */
  #invent(random: Random, opener: number): number {
    const { sessionsAnnounced } = this.#habits.parameters;
    const seen = this.#seen[opener] ?? 0;
    switch (random.int(0, this.#habits.inventsHighest === true ? 1 : 3)) {
      case 0:
        return opensMax - random.int(1, 3);
      case 1:
        return sessionsAnnounced - 1;
      default:
        return seen + random.int(0, sessionsAnnounced);
    }
  }

  #draw(random: Random, keys: readonly string[]): readonly [ordered: boolean, Command] {
    const key = bytesOfKey(ownKey);
    if (random.chance(0.7)) return [true, { tag: 'get', key: bytesOfKey(random.pick(keys)) }];
    return [random.chance(0.5), { tag: 'set', key, value: bytesOfKey('x'), when: 'always' }];
  }
}
