/** The clients of one behavior. Like `AskingCore`, each has one request in flight, and obeys `isPinned`. */
import { wordsOf } from '../../client/request-words.js';
import type { Random } from '../../platform/random.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import {
  type LatestRequest,
  RequestHistory,
  requestMessage,
  type SentRequest,
} from '../counterexamples/request-history.js';
import type { CheckExceptions } from '../simulator/exceptions.js';
import type { ClientParts, SimulatedService } from '../simulator/users/service.js';
import { Workload } from '../simulator/users/workload.js';
import { type Plan, shuffled } from './plan.js';

/** Requests as lines. Generating one executes the service, so several behaviors share them. */
export interface Requests<M> {
  readonly words: ClientParts<M>;
  /** If no request is known to be a read, all count as writes. */
  readonly writes: readonly string[];
  readonly reads: readonly string[];
  readonly exceptions?: CheckExceptions | undefined;
}

const requestCount = 24;

/** Clients that all retry at the same instant could keep competing proposers from ever finishing. */
const retryChance = 0.3;

export const drawRequests = <M>(service: SimulatedService<M>, random: Random): Requests<M> => {
  const { clients: words, exceptions } = service;
  const workload = words.workload?.(random, exceptions?.uniqueValues === undefined) ?? new Workload(service, random);
  const [writes, reads]: [string[], string[]] = [[], []];
  while (writes.length < requestCount) {
    writes.push(workload.next(random, workload.hasRoles ? 'writer' : undefined));
    if (workload.hasRoles) reads.push(workload.next(random, 'reader'));
  }
  return { words, writes, reads, exceptions };
};

/**
 * Hands a request to its node, and returns false if the node ignores it. A tentative request is then forgotten.
 * Otherwise `onReceived` is called before any reply.
 */
type Offer<M> = (packet: Packet<M>, isTentative: boolean, onReceived: () => void) => boolean;

export class EpisodeClients<M> {
  readonly history: RequestHistory<M>;
  readonly sent: SentRequest[] = [];
  readonly #requests: Requests<M>;
  readonly #offer: Offer<M>;
  readonly #plan: Plan;
  readonly #written: string[] = [];
  /** The last write, if all nodes so far have only redirected it. */
  #redirected: SentRequest | undefined;
  #abandonedWrites = 0;
  /** The retries of each client since the heal. */
  readonly #retries = new Map<string, number>();

  constructor(requests: Requests<M>, plan: Plan, offer: Offer<M>) {
    this.history = new RequestHistory(requests.words);
    this.#requests = requests;
    this.#plan = plan;
    this.#offer = offer;
  }

  /** With `staysInside`, the client reaches only the connected nodes. */
  write(position: number, connected: readonly EndPoint[], random: Random, staysInside = false): void {
    const targets = this.#targets(connected, random, staysInside ? 1 : 0.85);
    const reachable = staysInside ? connected : undefined;
    const waiting = this.#waiting.filter((request) => this.#isWrite(request));
    const isFull = waiting.length + this.#abandonedWrites >= this.#plan.openWritesMax;
    const asked = this.#requests.writes[position % requestCount] as string;
    // Each new request that is only redirected would be one more write with an unknown outcome.
    const again = waiting.find((one) => (isFull || one.client === this.#redirected?.client) && !this.#isPinned(one));
    if (again && this.#plan.retries) this.#send(again, targets, reachable);
    else if (!isFull) {
      this.#written.push(asked);
      this.#submit(asked, targets, random, reachable);
    }
  }

  /** Prefers a read that shares an argument with an earlier write. It may go to several nodes, one after the other. */
  read(connected: readonly EndPoint[], random: Random): void {
    const { reads } = this.#requests;
    if (reads.length === 0) return;
    const related = this.#readsAfter(this.#written.at(-random.int(1, random.pick([2, this.#written.length]))));
    const asked = random.pick(related.length > 0 && random.chance(0.8) ? related : reads);
    for (let left = random.int(1, 2); left > 0; left--)
      this.#submit(asked, this.#targets(connected, random, 0.5), random);
  }

  retry(connected: readonly EndPoint[], random: Random): void {
    const waiting = this.#waiting;
    if (waiting.length === 0) return;
    const request = random.pick(waiting);
    this.#send(request, this.#isPinned(request) ? [this.#nodeOf(request)] : this.#targets(connected, random, 0.85));
  }

  /** Reads from exactly this node. It prefers a read that can see the last write. */
  readAt(node: EndPoint, random: Random): void {
    const { reads, writes, words } = this.#requests;
    if (!words.targets.includes(node)) return;
    const related = this.#readsAfter(this.#written.at(-1));
    const choices = [related, reads].find(({ length }) => length > 0);
    if (choices !== undefined || this.#waiting.length < this.#plan.openWritesMax)
      this.#submit(random.pick(choices ?? writes), [node], random, [node]);
  }

  /** The number of requests that the `running` nodes must still answer. */
  owedBy(running: readonly EndPoint[]): number {
    return this.history.owedBy(running, this.#requests.exceptions).length;
  }

  /**
   * Retries some unanswered requests on a healed network, each at its next node. The schedule keeps the retries that a
   * node ignores, so that a replay on code that handles them no longer shows the stall.
   */
  retrySome(running: readonly EndPoint[], random: Random): void {
    const all = this.#targetsAmong(running);
    for (const { client } of this.#waiting) {
      const { request, node, isAnswered } = this.history.latest.get(client) as LatestRequest;
      if (isAnswered || !random.chance(retryChance)) continue;
      const count = (this.#retries.get(client) ?? random.int(0, all.length)) + 1;
      this.#retries.set(client, count);
      const inTurn = all.map((_, i) => all[(count + i) % all.length] as EndPoint);
      this.#send(request, this.#isPinned(request) ? all.filter((one) => one === node) : inTurn, running, false);
    }
  }

  /** Sends a new client's request to any running node. It waits for a reply even if that node ignores it. */
  probe(running: readonly EndPoint[], random: Random): void {
    const { reads, writes } = this.#requests;
    const asked = random.pick(reads.length > 0 && random.chance(0.3) ? reads : writes);
    const targets = shuffled(random, this.#targetsAmong(running)).slice(0, 1);
    this.#send({ client: this.#newClient, seqno: 1, asked, transmission: 0 }, targets, running, false);
  }

  /** Sends a kind of write that has had no reply, because a goal such as "a value is chosen" needs one. */
  writeMissing(running: readonly EndPoint[], random: Random): void {
    const waiting = this.#waiting;
    const isOpen = ({ client, seqno }: SentRequest): boolean =>
      waiting.some((one) => one.client === client && one.seqno === seqno);
    const answered = new Set(this.sent.filter((request) => !isOpen(request)).map(({ asked }) => wordsOf(asked)[0]));
    const missing = this.#requests.writes.filter((asked) => !answered.has(wordsOf(asked)[0]));
    if (missing.length > 0 && waiting.length < this.#plan.openWritesMax)
      this.#submit(random.pick(missing), shuffled(random, this.#targetsAmong(running)), random, running);
  }

  #readsAfter(write = ''): readonly string[] {
    const [, ...written] = wordsOf(write);
    return this.#requests.reads.filter((read) => written.some((word) => read.endsWith(` ${word}`)));
  }

  get #newClient(): string {
    return `10.9.9.9:${50_000 + this.history.latest.size}`;
  }

  #targetsAmong(running: readonly EndPoint[]): readonly EndPoint[] {
    return this.#requests.words.targets.filter((node) => running.includes(node));
  }

  #isPinned({ asked }: SentRequest): boolean {
    return this.#requests.words.isPinned?.(asked) === true;
  }

  get #waiting(): readonly SentRequest[] {
    return [...this.history.latest.values()].filter(({ isAnswered }) => !isAnswered).map(({ request }) => request);
  }

  #isWrite({ asked }: SentRequest): boolean {
    return !this.#requests.reads.includes(asked);
  }

  #nodeOf({ client }: SentRequest): EndPoint {
    return this.history.latest.get(client)?.node as EndPoint;
  }

  /** A client can also reach a node that is cut off from its peers, such as a deposed leader. */
  #targets(connected: readonly EndPoint[], random: Random, insideChance: number): readonly EndPoint[] {
    const all = shuffled(random, this.#requests.words.targets);
    const isInside = random.chance(insideChance);
    const preferred = all.filter((node) => connected.includes(node) === isInside);
    return preferred.length > 0 ? preferred : all;
  }

  #submit(asked: string, targets: readonly EndPoint[], random: Random, reachable?: readonly EndPoint[]): void {
    const [abandons, isNew] = [random.chance(0.1) && this.#plan.healing === undefined, random.chance(0.3)];
    const { latest } = this.history;
    const free = [...latest.values()].filter(({ isAnswered }) => isAnswered !== abandons);
    const last = isNew || free.length === 0 ? undefined : random.pick(free).request;
    const client = last?.client ?? this.#newClient;
    const isTaken = this.#send({ client, seqno: (last?.seqno ?? 0) + 1, asked, transmission: 0 }, targets, reachable);
    if (isTaken && abandons && last && this.#isWrite(last)) this.#abandonedWrites++;
  }

  /** Sends to the first of `targets` that does not ignore the request, and follows redirects. */
  #send(
    request: SentRequest,
    targets: readonly EndPoint[],
    reachable?: readonly EndPoint[],
    isTentative = true,
  ): boolean {
    let node = targets.find((target) => this.#transmit(request, target, isTentative));
    if (node === undefined) return false;
    for (let hops = 0; hops < 2; hops++) {
      const next = this.#nodeOf(request);
      if (next === node || reachable?.includes(next) === false || !this.#transmit(request, next, isTentative)) break;
      node = next;
    }
    if (this.#isWrite(request)) this.#redirected = this.#nodeOf(request) === node ? undefined : request;
    return true;
  }

  #transmit(request: SentRequest, target: EndPoint, isTentative: boolean): boolean {
    const transmission = (this.sent.findLast(({ client }) => client === request.client)?.transmission ?? 0) + 1;
    const sent = { ...request, transmission };
    const packet = { source: sent.client as EndPoint, target, message: requestMessage(this.#requests.words, sent) };
    // The step may throw, and its replay needs the request.
    this.sent.push(sent);
    const isTaken = this.#offer(packet, isTentative, () => this.history.called(sent, packet));
    if (!isTaken && isTentative) this.sent.pop();
    return isTaken;
  }
}
