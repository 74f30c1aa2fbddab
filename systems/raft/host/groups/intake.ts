/** A leader's inputs and reads, from their arrival to their entry or answer (GROUPS.md, "Actions"). */
import type { ActionRecord, EndPoint } from '../../../../src/host/index.js';
import { PositionQueue } from '../../../../src/replication/host/index.js';
import type { GroupParameters } from '../../shared/groups/constants.js';
import { batchCodec, type Input, inputBytesMax } from '../../shared/groups/entries.js';
import type { HostMachine, InnerMessages } from '../../shared/groups/machine.js';
import type { InnerMessage } from '../../shared/groups/messages.js';
import type { Consensus } from '../consensus.js';
import type { Replica } from './replica.js';

/** An encoded input, and the expected size of its reply. */
export interface QueuedInput {
  readonly bytes: Uint8Array;
  readonly replyBytes: number;
}

/** A read that waits until a quorum has confirmed `round`, and `index` is applied. */
export interface QueuedRead {
  readonly source: EndPoint;
  readonly message: InnerMessage;
  readonly round: number;
  readonly index: number;
  readonly time: number;
}

const abandoning: ActionRecord = { action: 'abandon' };
const answering: ActionRecord = { action: 'answerRead', witness: null };
const logging: ActionRecord = { action: 'logRead', witness: null };

const unusedSlotsMax = 1024;

/** The two queues of a member. They are empty unless it leads. */
export class Intake {
  queue = new PositionQueue<QueuedInput>(unusedSlotsMax, ({ bytes }) => bytes.length);
  reads = new PositionQueue<QueuedRead>(unusedSlotsMax);
  /** The reads that were answered without the log since the process started. */
  readsAnswered = 0;
  readonly #parameters: GroupParameters;
  readonly #inner: InnerMessages;
  readonly #consensus: Consensus;
  readonly #replica: Replica<HostMachine<InnerMessage>>;
  /** The last entry of this leader whose actions were chosen from the applied state. */
  #chosenIndex = 0;
  /** The number of inputs in each of this leader's last entries, by index modulo `pipelineMax`. */
  readonly #counts: number[] = [];

  constructor(
    parameters: GroupParameters,
    inner: InnerMessages,
    consensus: Consensus,
    replica: Replica<HostMachine<InnerMessage>>,
  ) {
    this.#parameters = parameters;
    this.#inner = inner;
    this.#consensus = consensus;
    this.#replica = replica;
  }

  /** The node's own time at which the inner host wants an entry, if the leader can append it then. */
  get dueMs(): number {
    return this.#mayAppend && this.#isCurrent ? this.#replica.machine.dueMs() - this.#consensus.server.ahead : Infinity;
  }

  /** Queues an input if there is room. */
  offer(input: Input): void {
    const { requestsHeldMax, heldBytesMax } = this.#parameters;
    if (this.queue.length >= requestsHeldMax || this.queue.bytes >= heldBytesMax) return;
    const bytes = this.#inner.inputs.encode(input);
    if (bytes.length > inputBytesMax) return;
    const replyBytes = input.tag === 'packet' ? this.#replica.machine.expect(input.message) : 0;
    this.#touch('group.queue', this.queue.push({ bytes, replyBytes }));
  }

  /** Queues a read if there is room. */
  offerRead(source: EndPoint, message: InnerMessage): void {
    if (this.reads.length >= this.#parameters.requestsHeldMax) return;
    const { server, replication } = this.#consensus;
    const time = replication.stamp;
    server.clockStamp = time;
    server.clockAtMs = server.now;
    const read = { source, message, round: this.#consensus.roundForRead(), index: server.log.last, time };
    this.#touch('group.reads', this.reads.push(read));
  }

  clear(): void {
    this.#take(this.queue, 'group.queue', this.queue.length);
    this.#take(this.reads, 'group.reads', this.reads.length);
  }

  /** Action `abandon`. */
  abandon(): void {
    const { server } = this.#consensus;
    if (this.reads.length === 0 && this.queue.length === 0) return;
    const round = this.reads.at(this.reads.first)?.round ?? Infinity;
    if (server.lead !== null && round >= server.lead.firstRound) return;
    server.record(abandoning);
    this.clear();
  }

  /** Actions `answerRead` and `logRead`. Returns false if it left reads for later, because the replies were large. */
  answerReads(): boolean {
    const { server, replication } = this.#consensus;
    if (this.reads.length === 0 || server.lead === null) return true;
    const { confirmedRound } = replication;
    for (let bytes = 0; bytes <= this.#parameters.batchBytesMax;) {
      const read = this.reads.at(this.reads.first);
      if (read === undefined || read.round > confirmedRound || read.index > server.applied) return true;
      const { source, message, time } = read;
      this.#touch('group.reads', this.reads.first);
      this.reads.shift();
      bytes += this.#replica.machine.expect(message);
      const witness = this.#replica.answer(source, message, time);
      if (witness === undefined) {
        server.record(logging);
        this.offer({ tag: 'packet', source, message });
      } else {
        server.record(witness === null ? answering : { action: answering.action, witness });
        this.readsAnswered++;
      }
    }
    return false;
  }

  /** Action `propose`; returns whether it took it. */
  propose(): boolean {
    if (!this.#mayAppend) return false;
    const { server, replication } = this.#consensus;
    const { machine } = this.#replica;
    const isCurrent = this.#isCurrent;
    const isDue = isCurrent && replication.stamp >= machine.dueMs();
    const count = this.#fittingCount();
    if (!isDue && (count === 0 || this.#waitsForMore(count))) return false;
    const plan = machine.plan(Math.max(replication.stamp, this.#replica.time), count > 0, isCurrent);
    if (plan === undefined) return false;
    const { before, after } = plan;
    server.record({ action: 'propose', witness: { count, before, after } });
    const inputs = this.#take(this.queue, 'group.queue', count).map(({ bytes }) => bytes);
    replication.append(batchCodec.encode({ before, inputs, after }), null);
    this.#counts[server.log.last % this.#parameters.pipelineMax] = count;
    if (isCurrent) this.#chosenIndex = server.log.last;
    return true;
  }

  get #mayAppend(): boolean {
    const { server, membership } = this.#consensus;
    return membership.mayPropose && server.log.last - server.commit < this.#parameters.pipelineMax;
  }

  /** An earlier leadership's `#chosenIndex` may lie beyond the log, which was truncated since. */
  get #isCurrent(): boolean {
    const { applied, log, lead } = this.#consensus.server;
    return applied >= (lead?.start ?? Infinity) && applied >= Math.min(this.#chosenIndex, log.last);
  }

  #fittingCount(): number {
    const { batchRequestsMax, batchBytesMax } = this.#parameters;
    const countMax = Math.min(this.queue.length, batchRequestsMax);
    let total = 0;
    for (let count = 0; count < countMax; count++) {
      const { bytes, replyBytes } = this.queue.at(this.queue.first + count) as QueuedInput;
      total += bytes.length + replyBytes;
      if (total > batchBytesMax && count > 0) return count;
    }
    return countMax;
  }

  /** An entry costs every member a step and a sync, however small it is. So a small one waits behind larger ones. */
  #waitsForMore(count: number): boolean {
    const { commit, log } = this.#consensus.server;
    const { pipelineMax, batchRequestsMax } = this.#parameters;
    if (count < this.queue.length || count === batchRequestsMax) return false;
    let uncommitted = 0;
    for (let index = commit + 1; index <= log.last; index++) uncommitted += this.#counts[index % pipelineMax] ?? 0;
    return uncommitted > count + pipelineMax;
  }

  #take<A>(queue: PositionQueue<A>, component: string, count: number): A[] {
    for (let i = 0; i < count; i++) this.#touch(component, queue.first + i);
    return queue.take(count);
  }

  #touch(component: string, position: number): void {
    this.#consensus.server.io?.touch(component, position);
  }
}
