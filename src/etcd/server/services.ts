/** Binds the gateway to etcd's gRPC services, and limits what their clients can hold. */

import { randomBytes } from 'node:crypto';
import { type handleUnaryCall, type Metadata, Server } from '@grpc/grpc-js';
import type { ClientMemory } from '../../gateway/memory/client-memory.js';
import { attempt, codes, EtcdError, errors, overLimit } from '../api/errors.js';
import { lengthOf } from '../api/protobuf.js';
import { requestBytesMax } from '../api/validate.js';
import type { Call, Gateway } from '../gateway/gateway.js';
import { Accounts } from './accounts.js';
import type { ClusterInfo } from './cluster.js';
import { type Duplex, Stream } from './streams.js';
import { UnaryRoom } from './unary-room.js';
import { unimplemented } from './unimplemented.js';

/** Watch and LeaseKeepAlive streams of one node. */
const streamsMax = 10_000;

/** Unary calls in flight on one node. */
const callsMax = 10_000;

const serverOptions = {
  'grpc.enable_channelz': 0,
  // As in etcd, a request that is slightly too large still gets etcd's own error.
  'grpc.max_receive_message_length': requestBytesMax + 512 * 1024,
  // Above the node's limit, so that a client gets that error instead of waiting for a free stream.
  'grpc.max_concurrent_streams': 2 * streamsMax,
  'grpc.keepalive_time_ms': 120_000,
};

type Handler = (gateway: Gateway, call: Call) => void;

/** Random, so that a cluster that was restored from a backup does not issue the ID of a lease that it has lost. */
const newLeaseId = (): string => String((randomBytes(8).readBigUInt64BE() >> 2n) | (1n << 62n));

const handlersOf = (info: ClusterInfo): Readonly<Record<string, Handler>> => ({
  'KV/Range': (gateway, call) => gateway.operate('range', call),
  'KV/Put': (gateway, call) => gateway.operate('put', call),
  'KV/DeleteRange': (gateway, call) => gateway.operate('deleteRange', call),
  'KV/Txn': (gateway, call) => gateway.operate('txn', call),
  'KV/Compact': (gateway, call) => gateway.compact(call),
  'Lease/LeaseGrant': (gateway, call) => gateway.grant(call, newLeaseId()),
  'Lease/LeaseRevoke': (gateway, call) => gateway.changeLease('revoke', call),
  'Lease/LeaseTimeToLive': (gateway, call) => gateway.timeToLive(call),
  'Lease/LeaseLeases': (gateway, call) => gateway.leases(call),
  'Maintenance/Status': (gateway, call) => info.status(gateway, call),
  'Maintenance/Alarm': (gateway, call) => info.alarm(gateway, call),
  'Cluster/MemberList': (gateway, call) => info.members(gateway, call),
});

const requiresLeader = (metadata: Metadata): boolean => metadata.get('hasleader')[0] === 'true';

const unchanged = (message: Buffer): Buffer => message;

/** The gRPC server of one node. */
export class Services {
  readonly server: Server;
  /** The gateway, or the error that calls get while the node starts or stops. */
  gateway: Gateway | EtcdError = errors.noLeader;
  /** The open streams, and whether each requires a leader. */
  readonly streams = new Map<Stream, boolean>();
  /** Unary calls without a response. */
  calls = 0;
  readonly #info: ClusterInfo;
  readonly #onAnswered: (ms: number) => void;
  readonly #accounts: Accounts;

  constructor(info: ClusterInfo, memory: ClientMemory, onAnswered: (ms: number) => void) {
    this.#accounts = new Accounts(memory);
    this.server = new Server({ ...serverOptions, interceptors: [this.#accounts.interceptor] });
    this.#info = info;
    this.#onAnswered = onAnswered;
    const stream = (name: string, open: (call: Duplex) => void) =>
      this.server.register(`/${name}`, open, unchanged, unchanged, 'bidi');
    for (const [name, handler] of Object.entries(handlersOf(info)))
      this.server.register(`/etcdserverpb.${name}`, this.#unary(handler), unchanged, unchanged, 'unary');
    stream('etcdserverpb.Watch/Watch', (call) => this.#open('watch', call));
    stream('etcdserverpb.Lease/LeaseKeepAlive', (call) => this.#open('keepAlive', call));
    for (const [name, advice] of Object.entries(unimplemented)) {
      const error = new EtcdError(codes.unimplemented, `ironkeel: ${name.split('/')[1]} is not supported; ${advice}`);
      stream(name, (call) => call.emit('error', error));
    }
  }

  #gatewayFor(metadata: Metadata): Gateway {
    const { gateway } = this;
    if (gateway instanceof EtcdError) throw gateway;
    if (!gateway.replica.hasLeader && requiresLeader(metadata)) throw errors.noLeader;
    return gateway;
  }

  #unary(handler: Handler): handleUnaryCall<Buffer, Buffer> {
    return (call, respond) => {
      const { request } = call;
      const startMs = performance.now();
      const account = this.#accounts.of(call.metadata);
      account.received(request);
      account.add(request.length);
      this.calls++;
      const done: Call['done'] = (result) => {
        this.calls--;
        this.#onAnswered(performance.now() - startMs);
        room.answered(result instanceof EtcdError || call.cancelled ? 0 : lengthOf(result.body));
        if (call.cancelled) return;
        if (result instanceof EtcdError) respond(result);
        else respond(null, this.#info.encode(result));
      };
      const room = new UnaryRoom(account, call, () => done(errors.timeout));
      const error = attempt(() => {
        if (request.length > requestBytesMax) throw errors.tooLarge;
        if (this.calls > callsMax) throw errors.tooManyRequests;
        handler(this.#gatewayFor(call.metadata), { request, done, room, isCanceled: () => call.cancelled });
      });
      if (error instanceof EtcdError) done(error);
    };
  }

  #open(kind: 'watch' | 'keepAlive', call: Duplex): void {
    const error = attempt(() => {
      if (this.streams.size >= streamsMax) throw overLimit(`this node has reached its limit of ${streamsMax} streams`);
      const account = this.#accounts.of(call.metadata);
      const stream = new Stream(kind, call, account, this.#gatewayFor(call.metadata), (response) =>
        this.#info.encode(response),
      );
      this.streams.set(stream, requiresLeader(call.metadata));
      call.on('close', () => this.streams.delete(stream));
    });
    if (error instanceof EtcdError) call.emit('error', error);
  }
}
