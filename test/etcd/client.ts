/** A gRPC client on etcd's own message definitions, which shares no codec with the gateway. */
import { createRequire } from 'node:module';
import {
  type ChannelCredentials,
  Client,
  type ClientDuplexStream,
  credentials,
  Metadata,
  type ServiceError,
} from '@grpc/grpc-js';
import protobuf from 'protobufjs';
import { expect, onTestFinished } from 'vitest';

/** Only ends a test that hangs. */
export const patiently = { timeout: 90_000, interval: 20 };

const root = protobuf.loadSync(createRequire(import.meta.url).resolve('etcd3/proto/rpc.proto'));
// These definitions predate etcd 3.7.
root.define('etcdserverpb', {
  RangeStreamResponse: { fields: { rangeResponse: { type: 'RangeResponse', id: 1 } } },
});
root.lookupService('KV').add(new protobuf.Method('RangeStream', 'rpc', 'RangeRequest', 'RangeStreamResponse'));
root.resolveAll();

/** A version of a key. Integers are decimal, bytes are Latin-1, and fields with their default value are absent. */
export type Kv = Partial<Record<'key' | 'value' | 'createRevision' | 'modRevision' | 'version' | 'lease', string>>;

/** Any response, or an error as its code and text. */
export interface Reply {
  readonly error?: string;
  readonly header?: { readonly revision?: string };
  readonly kvs?: readonly Kv[];
  readonly events?: readonly { readonly type?: number; readonly kv: Kv; readonly prevKv?: Kv }[];
  readonly [field: string]: unknown;
}

const mapLeaves = (value: unknown, leaf: (value: unknown, name: string) => unknown, name = ''): unknown => {
  if (Array.isArray(value)) return value.map((item) => mapLeaves(item, leaf, name));
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return leaf(value, name);
  return Object.fromEntries(Object.entries(value).map(([field, part]) => [field, mapLeaves(part, leaf, field)]));
};

const toBytes = (value: unknown, name: string): unknown =>
  typeof value === 'string' && ['key', 'value', 'rangeEnd'].includes(name) ? Buffer.from(value, 'latin1') : value;

const toText = (value: unknown): unknown => (Buffer.isBuffer(value) ? value.toString('latin1') : value);

const methodOf = (name: string): [string, (request: object) => Buffer, (response: Buffer) => Reply] => {
  const [service, method = ''] = name.split('/');
  const { resolvedRequestType: input, resolvedResponseType: output } =
    root.lookupService(`etcdserverpb.${service}`).methods[method] ?? {};
  if (!input || !output) throw new Error(`etcd has no call ${name}`);
  return [
    `/etcdserverpb.${name}`,
    (request) =>
      Buffer.from(
        request instanceof Uint8Array
          ? request
          : input.encode(input.fromObject(mapLeaves(request, toBytes) as object)).finish(),
      ),
    (response) => mapLeaves(output.toObject(output.decode(response), { longs: String }), toText) as Reply,
  ];
};

const failure = ({ code, details }: ServiceError): Reply => ({ error: `${code} ${details}` });

/** A stream, and all that it has received. */
export class TestStream {
  readonly replies: Reply[] = [];
  readonly call: ClientDuplexStream<object, Reply>;

  constructor(call: ClientDuplexStream<object, Reply>) {
    this.call = call;
    call.on('data', (reply: Reply) => this.replies.push(reply));
    call.on('error', (error: ServiceError) => this.replies.push(failure(error)));
  }

  get events(): NonNullable<Reply['events']> {
    return this.replies.flatMap(({ events = [] }) => events);
  }

  /** Sends a request, and waits for an error or a response that `matches`. */
  async ask(request: object, matches: (reply: Reply) => unknown = ({ events }) => !events): Promise<Reply> {
    const from = this.replies.length;
    const find = (): Reply | undefined => this.replies.slice(from).find((reply) => reply.error ?? matches(reply));
    this.call.write(request);
    await expect.poll(find, { ...patiently, interval: 10 }).toBeDefined();
    return find() as Reply;
  }
}

/** One connection, which closes with the test. A request may also be raw bytes. */
export class TestClient {
  readonly #client: Client;

  /** With several ports, it spreads its calls over those whose connection is up, as etcd's Go client does. */
  constructor(port: number | readonly number[], security: ChannelCredentials = credentials.createInsecure()) {
    this.#client = new Client(`ipv4:${[port].flat().map((one) => `127.0.0.1:${one}`)}`, security, {
      'grpc.service_config': '{"loadBalancingConfig":[{"round_robin":{}}]}',
      'grpc.max_receive_message_length': -1,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.enable_channelz': 0,
      // gRPC then repeats only the calls that the server has provably not received.
      'grpc.enable_retries': Number(typeof port !== 'number'),
      'grpc.enable_http_proxy': 0,
      // TLS takes no IP address as the server's name.
      ...(security._isSecure() && { 'grpc.ssl_target_name_override': 'localhost' }),
      'grpc.initial_reconnect_backoff_ms': 100,
      'grpc.max_reconnect_backoff_ms': 200,
    });
    onTestFinished(() => this.close());
  }

  close(): void {
    this.#client.close();
  }

  call(name: string, request: object = {}): Promise<Reply> {
    return new Promise((resolve) =>
      this.#client.makeUnaryRequest(...methodOf(name), request, (error, reply) =>
        resolve(error ? failure(error) : (reply as Reply)),
      ),
    );
  }

  /** The messages of a RangeStream, or its error. */
  rangeStream(request: object): Promise<readonly Reply[]> {
    const replies: Reply[] = [];
    return new Promise((resolve) =>
      this.#client
        .makeServerStreamRequest(...methodOf('KV/RangeStream'), request)
        .on('data', ({ rangeResponse }: Reply) => replies.push(rangeResponse as Reply))
        .on('error', (error: ServiceError) => resolve([failure(error)]))
        .on('end', () => resolve(replies)),
    );
  }

  stream(name = 'Watch/Watch', requiresLeader = false): TestStream {
    const metadata = new Metadata();
    if (requiresLeader) metadata.set('hasleader', 'true');
    return new TestStream(this.#client.makeBidiStreamRequest(...methodOf(name), metadata));
  }
}
