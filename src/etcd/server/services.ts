/** Binds the gateway to etcd's services, and limits the number of their calls. */

import type { StartupHold } from '../../network/ports/startup-hold.js';
import { attempt, codes, EtcdError, errors, overLimit } from '../api/errors.js';
import { lengthOf } from '../api/protobuf.js';
import type { Parts } from '../api/slices.js';
import { unimplemented } from '../api/unimplemented.js';
import { requestBytesMax } from '../api/validate.js';
import type { Call, Gateway } from '../gateway/gateway.js';
import { type Done, onSuccess, timeoutMs } from '../gateway/replica.js';
import type { Response, WatchStream } from '../gateway/watch-stream.js';
import type { ServerCall } from '../transport/call.js';
import { sliceBytes } from '../transport/outbox.js';
import type { ClusterInfo } from './cluster.js';
import { Concurrency } from './concurrency.js';
import { checkHealth, watchHealth } from './health.js';
import { newLeaseId } from './lease-id.js';
import { LongCall } from './long-call.js';
import { checkRangeStream, rangeMessages } from './range-stream.js';
import { callsOfReaders } from './read-only-clients.js';
import { chargeRetained } from './retained.js';
import { Stream } from './streams.js';
import { UnaryRoom } from './unary-room.js';

/** The streams of one node, with the calls that wait for a lock or an election. */
export const streamsMax = 10_000;

/** Other calls in flight on one node. */
const callsMax = 10_000;

/** gRPC gives a message's length in 32 bits, and the header needs room too. */
const responseBytesMax = 2 ** 32 - 1024;

const tooManyStreams = overLimit(`this node has reached its limit of ${streamsMax} streams`);
const responseTooLarge = overLimit('the response would exceed 4 GiB; use a limit or a smaller range');

type Handler = (gateway: Gateway, call: Call) => void;

const succeed: Handler = ({ replica }, { done }) =>
  replica.local(onSuccess(done, ({ revision }) => done({ revision, body: [] })));

const streamRange: Handler = (gateway, call) => {
  checkRangeStream(call.request);
  gateway.operate('range', call);
};

const handlersOf = (info: ClusterInfo): Readonly<Record<string, Handler>> => ({
  'KV/Range': (gateway, call) => gateway.operate('range', call),
  'KV/Put': (gateway, call) => gateway.operate('put', call),
  'KV/DeleteRange': (gateway, call) => gateway.operate('deleteRange', call),
  'KV/Txn': (gateway, call) => gateway.transact(call),
  'KV/Compact': (gateway, call) => gateway.compact(call),
  'Lease/LeaseGrant': (gateway, call) => gateway.grant(call, newLeaseId()),
  'Lease/LeaseRevoke': (gateway, call) => gateway.changeLease('revoke', call),
  'Lease/LeaseTimeToLive': (gateway, call) => gateway.timeToLive(call),
  'Lease/LeaseLeases': (gateway, call) => gateway.leases(call),
  'Maintenance/Status': (gateway, call) => info.status(gateway, call),
  'Maintenance/Alarm': (gateway, call) => info.alarm(gateway, call),
  'Cluster/MemberList': (gateway, call) => info.members(gateway, call),
  // A compaction frees its memory by itself.
  'Maintenance/Defragment': succeed,
  'Auth/AuthStatus': succeed,
});

/** Whether a call may stay open without limit. */
type Duration = 'brief' | 'open-ended';

const concurrencyMethods: Readonly<Record<string, readonly [keyof Concurrency, Duration]>> = {
  '/v3lockpb.Lock/Lock': ['lock', 'open-ended'],
  '/v3lockpb.Lock/Unlock': ['unlock', 'brief'],
  '/v3electionpb.Election/Campaign': ['campaign', 'open-ended'],
  '/v3electionpb.Election/Proclaim': ['proclaim', 'brief'],
  '/v3electionpb.Election/Leader': ['leader', 'brief'],
  '/v3electionpb.Election/Observe': ['observe', 'open-ended'],
  '/v3electionpb.Election/Resign': ['resign', 'brief'],
};

/** An open-ended call. */
interface OpenCall {
  readonly watches?: WatchStream | undefined;
  fail(error: EtcdError): void;
}

/** The services of one node. */
export class Services {
  /** The gateway, or the error that calls get while the node starts or stops. */
  gateway: Gateway | EtcdError = errors.noLeader;
  /** The open-ended calls, and whether each requires a leader. A lock's caller counts until it has left the queue. */
  readonly streams = new Map<OpenCall, boolean>();
  /** Other calls without a response. */
  calls = 0;
  readonly #methods = new Map<string, (call: ServerCall) => void>();
  readonly #info: ClusterInfo;
  readonly #hold: StartupHold;
  readonly #onAnswered: (ms: number) => void;
  #isStopping = false;

  constructor(info: ClusterInfo, hold: StartupHold, onAnswered: (ms: number) => void) {
    this.#hold = hold;
    this.#info = info;
    this.#onAnswered = onAnswered;
    const add = (name: string, serve: (call: ServerCall) => void) => this.#methods.set(`/etcdserverpb.${name}`, serve);
    for (const [name, handler] of Object.entries(handlersOf(info)))
      add(name, (call) => call.receiveOne((request) => this.#unary(handler, call, request)));
    add('KV/RangeStream', (call) => call.receiveOne((request) => this.#unary(streamRange, call, request, true)));
    add('Watch/Watch', (call) => this.#open('watch', call));
    add('Lease/LeaseKeepAlive', (call) => this.#open('keepAlive', call));
    // A client that has a password continues without it after this error.
    add('Auth/Authenticate', (call) => call.receiveOne(() => call.end(errors.authNotEnabled)));
    for (const { name, error } of unimplemented) add(name, (call) => call.end(error));
    for (const [path, [method, duration]] of Object.entries(concurrencyMethods))
      this.#addLong(path, duration, (call) =>
        new Concurrency(this.#gatewayFor(call.transport), call, () => this.#isStopping)[method](),
      );
    this.#addLong('/grpc.health.v1.Health/Check', 'brief', (call) => checkHealth(call, this.gateway));
    this.#addLong('/grpc.health.v1.Health/Watch', 'open-ended', (call) => watchHealth(call, () => this.gateway));
  }

  /** Whether the node is a voting member. */
  get isVoter(): boolean {
    return this.#info.isVoter;
  }

  /** The paths of all gRPC methods. */
  get paths(): readonly string[] {
    return [...this.#methods.keys()];
  }

  /** Whether `path` names a gRPC method. */
  has(path: string): boolean {
    return this.#methods.has(path);
  }

  /** Serves a call of the gRPC method at `path`. */
  serve(path: string, call: ServerCall): void {
    const method = this.#methods.get(path);
    if (method === undefined) call.end(new EtcdError(codes.unimplemented, `unknown method ${path.slice(0, 200)}`));
    else if (call.hasEnded) return;
    else if (call.account.connection.isReadOnly && !callsOfReaders.has(path)) call.end(errors.permissionDenied);
    else if (!this.#hold.isHolding) method(call);
    else call.onEnd(this.#hold.wait(timeoutMs, (serves) => (serves ? method(call) : call.end(errors.noLeader))));
  }

  /** Ends the open-ended calls, and refuses new ones. */
  endStreams(): void {
    this.#isStopping = true;
    for (const stream of this.streams.keys()) stream.fail(errors.stopped);
  }

  #gatewayFor({ requiresLeader }: ServerCall): Gateway {
    const { gateway } = this;
    if (gateway instanceof EtcdError) throw gateway;
    if (!gateway.replica.hasLeader && requiresLeader) throw errors.noLeader;
    return gateway;
  }

  #admitStream(): void {
    if (this.#isStopping) throw errors.stopped;
    if (this.streams.size >= streamsMax) throw tooManyStreams;
  }

  /** `isRangeStream`: the one response is sent as several messages. */
  #unary(handler: Handler, call: ServerCall, request: Uint8Array, isRangeStream = false): void {
    const startMs = performance.now();
    this.calls++;
    const done: Done<Response<Parts>> = (result) => {
      this.calls--;
      this.#onAnswered(performance.now() - startMs);
      const length = result instanceof EtcdError || call.hasEnded ? 0 : lengthOf(result.body);
      room.answered(Math.min(length, sliceBytes));
      if (result instanceof EtcdError) return call.end(result);
      if (length > responseBytesMax && !isRangeStream) return call.end(responseTooLarge);
      if (length > sliceBytes && !(this.gateway instanceof EtcdError)) chargeRetained(this.gateway, call, result.body);
      if (isRangeStream) for (const message of rangeMessages(result, this.#info)) call.write(message);
      else call.write(this.#info.withHeader(result));
      call.end();
    };
    const room = new UnaryRoom(call, () => done(errors.timeout));
    const error = attempt(() => {
      if (request.length > requestBytesMax) throw errors.tooLarge;
      if (this.calls > callsMax) throw errors.tooManyRequests;
      const { isReadOnly } = call.account.connection;
      handler(this.#gatewayFor(call), {
        request,
        done,
        doneInParts: done,
        room,
        isReadOnly,
        isCanceled: () => call.hasEnded,
      });
    });
    if (error instanceof EtcdError) done(error);
  }

  #open(kind: 'watch' | 'keepAlive', call: ServerCall): void {
    const error = attempt(() => {
      this.#admitStream();
      const stream = new Stream(kind, call, this.#gatewayFor(call), this.#info);
      this.streams.set(stream, call.requiresLeader);
      call.onEnd(() => this.streams.delete(stream));
    });
    if (error instanceof EtcdError) call.end(error);
  }

  #addLong(path: string, duration: Duration, handler: (call: LongCall) => Promise<void>): void {
    const run = async (call: LongCall): Promise<void> => {
      try {
        if (duration === 'open-ended') {
          this.#admitStream();
          this.streams.set(call, call.transport.requiresLeader);
        } else if (++this.calls > callsMax) throw errors.tooManyRequests;
        if (call.request.length > requestBytesMax) throw errors.tooLarge;
        await handler(call);
        call.transport.end();
      } catch (error) {
        if (!(error instanceof EtcdError)) throw error;
        call.fail(error);
      } finally {
        if (duration === 'open-ended') this.streams.delete(call);
        else this.calls--;
      }
    };
    this.#methods.set(path, (call) => call.receiveOne((request) => void run(new LongCall(call, request, this.#info))));
  }
}
