/** Clients of the etcd gateway, the Redis gateway and the nodes themselves, with one interface. */
import { type ClientHttp2Session, connect as connectHttp2, type IncomingHttpHeaders } from 'node:http2';
import { Redis } from 'ioredis';
import { putRequest, rangeRequest, rangeResponse } from '../../src/etcd/api/messages.js';
import type { connect } from '../../src/index.js';
import { type LinkedNode, ports } from './node.js';

/** One connection. A call rejects if it fails or times out. */
export interface StoreClient {
  put(key: string, value: Buffer): Promise<unknown>;
  get(key: string): Promise<Uint8Array | undefined>;
  close(): unknown;
}

const timeoutMs = 30_000;

/** etcd's own client grows its window up to this size. */
const windowBytes = 2 ** 24;

const prefixBytes = 5;

/** A gRPC client, which connects again after a failure. */
export class EtcdClient implements StoreClient {
  readonly #url: string;
  #session: ClientHttp2Session | undefined;
  #handshake: Promise<boolean> | undefined;

  constructor({ ip }: LinkedNode) {
    this.#url = `http://${ip}:${ports.gateway}`;
  }

  put(key: string, value: Buffer): Promise<unknown> {
    return this.call('KV/Put', putRequest.encode({ key, value }));
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    return rangeResponse.decode(await this.call('KV/Range', rangeRequest.encode({ key }))).kvs[0]?.value;
  }

  /** A unary call, with its messages in protobuf. */
  call(name: string, request: Uint8Array): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const headers = { ':method': 'POST', ':path': `/etcdserverpb.${name}`, 'content-type': 'application/grpc' };
      const stream = this.#connected().request({ ...headers, te: 'trailers' });
      const timer = setTimeout(() => stream.destroy(new Error(`${name} timed out`)), timeoutMs);
      const chunks: Buffer[] = [];
      const status: IncomingHttpHeaders = {};
      for (const event of ['response', 'trailers']) stream.on(event, (fields: object) => Object.assign(status, fields));
      stream.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', reject);
      stream.on('close', () => {
        clearTimeout(timer);
        if (status['grpc-status'] === '0') resolve(Buffer.concat(chunks).subarray(prefixBytes));
        else reject(new Error(`${name} failed: ${status['grpc-message'] ?? 'the connection closed'}`));
      });
      const frame = Buffer.concat([Buffer.alloc(prefixBytes), request]);
      frame.writeUInt32BE(request.length, 1);
      stream.end(frame);
    });
  }

  /** Resolves once the node has completed the HTTP/2 handshake, and rejects if the connection closes first. */
  async ready(): Promise<void> {
    this.#connected();
    if (!(await this.#handshake)) throw new Error(`${this.#url} closed the connection`);
  }

  close(): void {
    this.#session?.destroy();
  }

  #connected(): ClientHttp2Session {
    if (this.#session?.destroyed === false && !this.#session.closed) return this.#session;
    const session = connectHttp2(this.#url, { settings: { initialWindowSize: windowBytes }, maxSessionMemory: 1000 });
    // Each stream reports the connection's error.
    session.on('error', () => undefined).on('connect', () => session.setLocalWindowSize(windowBytes));
    this.#session = session;
    this.#handshake = new Promise((resolve) => {
      session.once('remoteSettings', () => resolve(true)).once('close', () => resolve(false));
    });
    return session;
  }
}

/** All commands share one connection, as a pipeline. */
export const redisClient = ({ ip }: LinkedNode): StoreClient => {
  const options = { commandTimeout: timeoutMs, autoResendUnfulfilledCommands: false };
  const redis = new Redis(ports.gateway, ip, options).on('error', () => undefined);
  return {
    put: (key, value) => redis.set(key, value),
    get: async (key) => (await redis.getBuffer(key)) ?? undefined,
    close: () => redis.disconnect(),
  };
};

/** The root module of this build or an earlier one. */
export interface Library {
  readonly connect: typeof connect;
}

/** The client library, on a key-value store. */
export const libraryClient = async (library: Library, configFile: string): Promise<StoreClient> => {
  const cluster = await library.connect(configFile, { timeoutMs, bytes: true });
  return {
    put: (key, value) => cluster.call('set', key, value),
    get: async (key) => ((await cluster.call('get', key)) as Uint8Array | null) ?? undefined,
    close: () => cluster.close(),
  };
};
