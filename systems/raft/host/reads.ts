/** Reads that a leader answers without the log (README.md, "Reads"). */
import type { ActionRecord, EndPoint } from '../../../src/host/index.js';
import { hasRoom, PositionQueue, type WaitingRead } from '../../../src/replication/host/index.js';
import type { Message } from '../../../src/replication/shared/index.js';
import type { Consensus } from './consensus.js';
import { redirect, type Service } from './requests.js';

const answering: ActionRecord = { action: 'answerReads' };
const abandoning: ActionRecord = { action: 'abandonReads' };

/** The reads that wait for their barrier. */
export class Reads {
  queue: PositionQueue<WaitingRead>;
  readonly #service: Service;
  readonly #consensus: Consensus;

  constructor(service: Service, consensus: Consensus) {
    this.queue = new PositionQueue(service.cluster.sizes.queueUnusedMax, ({ value }) => value.length);
    this.#service = service;
    this.#consensus = consensus;
  }

  admit(client: EndPoint, { reader, number, value }: Message<'read'>): void {
    const { cluster, scope } = this.#service;
    const { server } = this.#consensus;
    if (server.lead === null) {
      redirect(this.#service, this.#consensus, [client]);
      return;
    }
    if (value.length > cluster.parameters.requestBytesMax) return;
    if (!hasRoom(cluster.parameters, this.queue.length, this.queue.bytes, value.length)) return;
    const read = { client, reader, number, value, round: this.#consensus.roundForRead(), opn: server.log.last };
    scope.touch('reads.queue', this.queue.push(read));
  }

  /** Empties the queue, and returns what it held. */
  clear(): readonly WaitingRead[] {
    for (let at = this.queue.first; at < this.queue.next; at++) this.#service.scope.touch('reads.queue', at);
    return this.queue.take(this.queue.length);
  }

  /** Action `answerReads` or `abandonReads`; returns whether it took one, or left one for the next step. */
  act(): boolean {
    const oldest = this.queue.at(this.queue.first);
    if (oldest === undefined) return false;
    const { scope, cluster } = this.#service;
    const { server, replication } = this.#consensus;
    if (server.lead === null || oldest.round < server.lead.firstRound) {
      scope.record(abandoning);
      redirect(this.#service, this.#consensus, new Set(this.clear().map(({ client }) => client)));
      return true;
    }
    const { confirmedRound } = replication;
    const isReady = (read: WaitingRead | undefined): boolean =>
      read !== undefined && read.round <= confirmedRound && read.opn <= server.applied;
    if (!isReady(oldest)) return false;
    // The step ends as unfinished, so the next one follows at once.
    // Not simulated: a run is too small to reach this limit.
    if (this.#service.hasAnsweredEnough) return true;
    scope.record(answering);
    const isSettled = server.quorum > 1 && this.#consensus.isSettledAt(server.applied);
    for (let bytes = 0; bytes < cluster.parameters.batchBytesMax && isReady(this.queue.at(this.queue.first));) {
      scope.touch('reads.queue', this.queue.first);
      bytes += this.#service.answerRead(this.queue.shift() as WaitingRead, isSettled);
    }
    return true;
  }
}
