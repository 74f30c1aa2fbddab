/** The Lock and Election services. As in etcd, they are made of ordinary keys, leases and transactions. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  campaignRequest,
  campaignResponse,
  leaderRequest,
  leaderResponse,
  lockRequest,
  lockResponse,
  proclaimRequest,
  unlockRequest,
} from '../api/concurrency.js';
import { codes, EtcdError, errors } from '../api/errors.js';
import {
  type Compare,
  compareResults,
  compareTargets,
  deleteRequest,
  grantRequest,
  type KeyRange,
  type KeyValue,
  noLease,
  type Operation,
  putRequest,
  putResponse,
  txnRequest,
  txnResponse,
} from '../api/messages.js';
import type { Sparse } from '../api/protobuf.js';
import { requestBytesMax } from '../api/validate.js';
import type { Gateway } from '../gateway/gateway.js';
import type { Response } from '../gateway/watch-stream.js';
import { newLeaseId } from './lease-id.js';
import { canceled, type LongCall, resultOf } from './long-call.js';
import { type Entry, isTransient, Queue, retryMs } from './queue.js';
import { UnaryRoom } from './unary-room.js';

/** The TTL of the lease that a caller without one gets. Nobody renews it. */
const defaultTtl = 60;

/** The transaction that leaves a queue holds the name four times, and must not be too large. */
const nameBytesMax = requestBytesMax / 6;

/** etcd gives the errors of these services the code UNKNOWN, and clients match their text. */
const failure = (text: string): EtcdError => new EtcdError(codes.unknown, text);

const isCreatedAt = (key: string, createRevision: number): Sparse<Compare> => ({
  key,
  target: compareTargets.indexOf('createRevision'),
  createRevision,
});

/**
 * The transaction that takes back the put of `modRevision`. The caller may have tried again on another node, and own
 * the lock by now. That attempt has put the key again, so this one then deletes nothing.
 */
const withdrawal = (queue: KeyRange, { key, createRevision }: Entry, modRevision: number): Uint8Array => {
  const remove = { deleteRange: { key } };
  // An owner that calls again and gives up still owns the lock.
  const isOwner = { ...isCreatedAt(key, createRevision - 1), ...queue, result: compareResults.indexOf('>') };
  return txnRequest.encode({
    compare: [{ key, target: compareTargets.indexOf('modRevision'), modRevision }],
    success: [createRevision === modRevision ? remove : { txn: { compare: [isOwner], failure: [remove] } }],
  });
};

/** Serves one call. Each method rejects with an `EtcdError`. */
export class Concurrency {
  readonly #gateway: Gateway;
  readonly #call: LongCall;
  readonly #isStopping: () => boolean;

  constructor(gateway: Gateway, call: LongCall, isStopping: () => boolean) {
    this.#gateway = gateway;
    this.#call = call;
    this.#isStopping = isStopping;
  }

  async lock(): Promise<void> {
    await this.#acquire(lockRequest.decode(this.#call.request), ({ key }) => lockResponse.encode({ key }));
  }

  async unlock(): Promise<void> {
    const { revision } = await this.#write(
      'deleteRange',
      deleteRequest.encode(unlockRequest.decode(this.#call.request)),
    );
    this.#call.answer({ revision, body: [] });
  }

  async campaign(): Promise<void> {
    const request = campaignRequest.decode(this.#call.request);
    await this.#acquire(request, ({ key, createRevision: rev }, lease) =>
      campaignResponse.encode({ leader: { name: request.name, key, rev, lease } }),
    );
  }

  proclaim(): Promise<void> {
    return this.#asLeader('put');
  }

  resign(): Promise<void> {
    return this.#asLeader('deleteRange');
  }

  async leader(): Promise<void> {
    const { revision, first } = await this.#queue(leaderRequest.decode(this.#call.request).name).view();
    if (first === undefined) throw failure('election: no leader');
    await this.#report(revision, first);
  }

  async observe(): Promise<void> {
    const queue = this.#queue(leaderRequest.decode(this.#call.request).name);
    for (let seen: KeyValue | undefined; ;) {
      const { revision, kv } = await queue.nextOwner(seen);
      await this.#report(revision, kv);
      seen = kv;
    }
  }

  #queue(name: string): Queue {
    if (name.length > nameBytesMax) throw errors.tooLarge;
    return new Queue(this.#gateway, this.#call, name);
  }

  #report(revision: number, kv: KeyValue): Promise<void> {
    return this.#call.send(kv.key.length + kv.value.length, () => ({
      revision,
      body: [leaderResponse.encode({ kv })],
    }));
  }

  async #asLeader(kind: 'put' | 'deleteRange'): Promise<void> {
    const { leader, value } = proclaimRequest.decode(this.#call.request);
    if (leader === undefined) throw failure('"leader" field must be provided');
    const { key, rev, lease } = leader;
    const operation =
      kind === 'put' ? { put: { key, value, lease, ignoreLease: lease === noLease } } : { deleteRange: { key } };
    const { revision, body } = await this.#write(
      'txn',
      txnRequest.encode({ compare: [isCreatedAt(key, rev)], success: [operation] }),
    );
    if (kind === 'put' && !txnResponse.decode(Buffer.concat(body)).succeeded) throw failure('election: not leader');
    this.#call.answer({ revision, body: [] });
  }

  /** Joins a queue, and answers once the caller is first. A caller that gets no such answer leaves the queue. */
  async #acquire(
    request: { readonly name: string; readonly lease: string; readonly value?: Uint8Array },
    encode: (own: Entry, lease: string) => Uint8Array,
  ): Promise<void> {
    const queue = this.#queue(request.name);
    const lease = request.lease === noLease ? await this.#grant() : request.lease;
    const key = queue.range.key + BigInt(lease).toString(16);
    const put = await this.#write('put', putRequest.encode({ key, value: request.value, lease, prevKv: true }));
    const own = {
      key,
      createRevision: putResponse.decode(Buffer.concat(put.body)).prevKv?.createRevision ?? put.revision,
    };
    try {
      const revision = await queue.turnOf(own);
      if (revision === undefined) throw failure('mutex: session is expired');
      this.#call.answer({ revision, body: [encode(own, lease)] });
    } catch (error) {
      if (error instanceof EtcdError) this.#call.fail(error);
      await this.#insist(withdrawal(queue.range, own, put.revision));
      throw error;
    }
  }

  async #grant(): Promise<string> {
    const id = newLeaseId();
    await this.#call.wait<Response>((done) =>
      this.#gateway.grant({ request: grantRequest.encode({ ttl: defaultTtl }), done }, id),
    );
    return id;
  }

  /** Once it has started, it waits for the outcome even if the caller leaves, so that a put can be taken back. */
  async #write(kind: keyof Operation, request: Uint8Array): Promise<Response> {
    let room: UnaryRoom | undefined;
    try {
      return await resultOf<Response>((done) => {
        room = new UnaryRoom(this.#call.transport, () => done(canceled));
        this.#gateway.operate(kind, { request, done, room });
      });
    } catch (error) {
      throw error instanceof EtcdError && !isTransient(error) ? failure(error.details) : error;
    } finally {
      room?.answered(0);
    }
  }

  /** Repeats a transaction through an outage. A key that stayed would block the queue while its lease is renewed. */
  async #insist(request: Uint8Array): Promise<void> {
    for (; ; await sleep(retryMs, undefined, { ref: false })) {
      const result = await new Promise((done) => this.#gateway.forward('txn', { request, done }));
      if (!isTransient(result) || this.#isStopping()) return;
    }
  }
}
