/** Sends the steps of key snapshots to hosts, and repeats them until the caller has the reports that it needs. */
import type { ClientMachine } from '../../../src/client/session-port.js';
import { loopNowMs } from '../../../src/network/event-loop.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Command } from '../shared/commands.js';
import type { SnapshotReport, SnapshotRequest } from '../shared/key-snapshots.js';
import type { KvMessage, Message } from '../shared/messages.js';
import type { HostDirectory } from './directory.js';
import { HostsWatch } from './hosts-watch.js';
import type { ClientEffects } from './options.js';
import type { Outages } from './outages.js';

/** A host's answer to a step. */
export type Report = Message<'status'> & { readonly snapshot: SnapshotReport };

/** A request before the port has numbered it. */
export type Step = Omit<SnapshotRequest, 'serial'>;

/** An exchange with some hosts, which are numbered as in the `HostDirectory`. */
export interface Question {
  readonly from: Uint8Array;
  /** What to ask a host now, if anything. A host that has answered is asked again shortly. */
  requestFor(host: number): Step | undefined;
  /** Returns whether the exchange is complete. */
  onReport(host: number, report: Report): boolean;
}

/** How an exchange has ended, or the number of a host that it needs and that is down. */
export type Ending = 'complete' | 'timeout' | number;

interface Attempt {
  readonly step: SnapshotRequest['step'];
  readonly dueMs: number;
  readonly waitMs: number;
}

interface Exchange {
  readonly question: Question;
  readonly deadlineMs: number;
  readonly end: (ending: Ending) => void;
  readonly attempts: Map<number, Attempt>;
}

/** What the port shares with the other clients of its gateway. */
export interface SnapshotPortParts {
  readonly directory: HostDirectory;
  readonly outages: Outages;
  readonly retryMs: number;
  readonly retryMsMax: number;
  readonly reliableHost?: number | undefined;
  readonly nonce: () => number;
}

/** A piece that was in transit when a host answered has usually arrived after this long. */
const pollMs = 2;

/** A client on a gateway's socket that has no session. */
export class SnapshotPort implements ClientMachine<KvMessage, Command> {
  readonly busy = true;
  readonly #parts: SnapshotPortParts;
  readonly #effects: ClientEffects;
  readonly #hosts: HostsWatch;
  /** By serial number. */
  readonly #exchanges = new Map<number, Exchange>();
  readonly #left = new Set<EndPoint>();
  /** The gateway's socket routes reports to this port by it. */
  readonly #nonce: number;
  #serial = 0;

  constructor(parts: SnapshotPortParts, effects: ClientEffects) {
    this.#parts = parts;
    this.#effects = effects;
    this.#nonce = parts.nonce();
    this.#hosts = new HostsWatch(parts.directory, effects);
  }

  /** The known hosts that have not left. */
  get members(): readonly number[] {
    return this.#parts.directory.addresses.flatMap((address, host) => (this.#left.has(address) ? [] : [host]));
  }

  get wakeAtMs(): number {
    return this.#exchanges.size > 0 ? 0 : Infinity;
  }

  /** The error message for an `Ending` that is a number. */
  outageAt(host: number): string {
    return this.#parts.outages.errorAt(host).message;
  }

  ask(question: Question, timeoutMs: number): Promise<Ending> {
    return new Promise((end) => {
      const nowMs = loopNowMs();
      const exchange: Exchange = { question, deadlineMs: nowMs + timeoutMs, end, attempts: new Map() };
      this.#exchanges.set(++this.#serial, exchange);
      this.#sendDue(this.#serial, exchange, nowMs);
    });
  }

  request(): never {
    throw new Error('the client that takes key snapshots takes no requests');
  }

  onPacket(source: EndPoint, message: KvMessage, nowMs: number): void {
    const host = this.#parts.directory.numberOf(source);
    if (host === undefined || message.tag !== 'status') return;
    for (const { address, standing } of message.hosts) if (standing === 'left') this.#left.add(address);
    const { snapshot } = message;
    if (snapshot === undefined) return;
    const { serial } = snapshot;
    this.#hosts.onStatus(message);
    this.#parts.outages.heard(host);
    const exchange = this.#exchanges.get(serial);
    const attempt = exchange?.attempts.get(host);
    if (exchange === undefined || attempt?.step !== snapshot.step) return;
    exchange.attempts.set(host, { ...attempt, dueMs: nowMs + pollMs, waitMs: 0 });
    if (exchange.question.onReport(host, { ...message, snapshot })) this.#end(serial, 'complete');
    else this.#sendDue(serial, exchange, nowMs);
  }

  onTime(nowMs: number): void {
    for (const [serial, exchange] of this.#exchanges) {
      const { attempts, question, deadlineMs } = exchange;
      const isNeeded = (host: number): boolean => attempts.has(host) && question.requestFor(host) !== undefined;
      const down = this.members.find((host) => isNeeded(host) && this.#parts.outages.isDown(host));
      // A host that is down may own nothing, so the others still get the time to answer.
      const isAlone = this.members.every((host) => !isNeeded(host) || this.#parts.outages.isDown(host));
      if (down !== undefined && (isAlone || nowMs >= deadlineMs)) this.#end(serial, down);
      else if (nowMs >= deadlineMs) this.#end(serial, 'timeout');
      else this.#sendDue(serial, exchange, nowMs);
    }
  }

  close(): void {
    for (const serial of this.#exchanges.keys()) this.#end(serial, 'timeout');
  }

  #sendDue(serial: number, { question, attempts }: Exchange, nowMs: number): void {
    const { directory, outages, retryMs, retryMsMax, reliableHost } = this.#parts;
    for (const host of this.members) {
      const snapshot = question.requestFor(host);
      if (snapshot === undefined) continue;
      const last = attempts.get(host);
      const isRepeated = last?.step === snapshot.step;
      if (isRepeated && nowMs < last.dueMs) continue;
      const waitMs = Math.min(Math.max(retryMs, isRepeated ? 1.5 * last.waitMs : 0), retryMsMax);
      attempts.set(host, { step: snapshot.step, dueMs: nowMs + waitMs, waitMs });
      this.#effects.send([directory.at(host)], {
        tag: 'statusRequest',
        nonce: this.#nonce,
        from: question.from,
        snapshot: { ...snapshot, serial },
      });
      if (host !== reliableHost) outages.asked(host);
    }
  }

  #end(serial: number, ending: Ending): void {
    this.#exchanges.get(serial)?.end(ending);
    this.#exchanges.delete(serial);
  }
}
