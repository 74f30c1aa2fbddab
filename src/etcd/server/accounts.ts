/** Charges each connection of the etcd port for the memory of its calls (docs/memory.md). */
import type { Http2Session, ServerHttp2Stream } from 'node:http2';
import type { Metadata, ServerInterceptingCall, ServerInterceptor } from '@grpc/grpc-js';
import type { ClientMemory, Holder } from '../../gateway/memory/client-memory.js';
import { Gate } from '../../gateway/memory/gate.js';
import { Upload, uploadBytesMin } from '../../gateway/memory/upload.js';
import { Download } from './download.js';

/** The objects of an open call in Node and in the gRPC library. */
const callBytes = 8 * 1024;

/** gRPC's prefix of each message. */
const prefixBytes = 5;

/** A paused stream still receives one flow-control window. */
const windowBytes = 64 * 1024;

/** What one connection holds. */
export class Account implements Holder {
  bytes = 0;
  stalledSinceMs: number | undefined;
  readonly memory: ClientMemory;
  readonly downloads: Gate;
  readonly #close: () => void;
  #isEvicted = false;

  constructor(memory: ClientMemory, close: () => void) {
    this.memory = memory;
    this.downloads = new Gate(memory.bytesMax / 16);
    this.#close = close;
  }

  /** Charges bytes, or refunds them if `bytes` is negative. */
  add(bytes: number): void {
    this.bytes += bytes;
    if (bytes < 0) this.stalledSinceMs = undefined;
    else if (bytes > callBytes) this.stalledSinceMs ??= performance.now();
    if (!this.#isEvicted) this.memory.tell(this, this.bytes);
  }

  evict(): void {
    this.#isEvicted = true;
    this.#close();
  }
}

/** What one call holds. All of it is refunded when its stream closes. */
export class CallAccount {
  readonly connection: Account;
  readonly #stream: ServerHttp2Stream;
  #download: Download | undefined;
  #upload: Upload | undefined;
  #bytes = 0;
  #inputBytes = 0;
  #isClosed = false;

  constructor(connection: Account, stream: ServerHttp2Stream, isUnary: boolean) {
    this.connection = connection;
    this.#stream = stream;
    this.add(callBytes);
    stream.on('data', ({ length }: Buffer) => {
      this.#inputBytes += length;
      this.add(length);
      if (isUnary && this.#inputBytes >= uploadBytesMin) this.#paceUpload();
    });
    stream.on('close', () => {
      this.add(-this.#bytes);
      this.#isClosed = true;
      this.#upload?.end();
      this.#download?.end();
    });
  }

  /** Charges bytes, or refunds them if `bytes` is negative. */
  add(bytes: number): void {
    if (this.#isClosed) return;
    this.#bytes += bytes;
    this.connection.add(bytes);
  }

  /** Notes that a request has been read. A compressed one is larger than what it was charged. */
  received({ length }: Uint8Array): void {
    const bytes = Math.min(this.#inputBytes, length + prefixBytes);
    this.#inputBytes -= bytes;
    this.add(-bytes);
    this.#upload?.complete(length);
  }

  /** The turn for the call's large responses, which ends with the call at the latest. */
  download(onGranted: () => void): Download {
    this.#download ??= new Download(this.connection.downloads, this.connection.memory.downloads, onGranted);
    return this.#download;
  }

  /** Notes that a unary call has its response. A client that does not read it must not keep its turn to upload. */
  answered(): void {
    this.#upload?.end();
  }

  #paceUpload(): void {
    this.#upload ??= new Upload(this.connection.memory.uploads, () => {
      this.add(-windowBytes);
      this.#stream.resume();
    });
    if (this.#upload.isWaiting || this.#upload.mayContinue(this.#inputBytes)) return;
    this.add(windowBytes);
    this.#stream.pause();
  }
}

/** The accounts of a gRPC server. */
export class Accounts {
  readonly #memory: ClientMemory;
  readonly #connections = new WeakMap<Http2Session, Account>();
  readonly #calls = new WeakMap<Metadata, CallAccount>();

  constructor(memory: ClientMemory) {
    this.#memory = memory;
  }

  /**
   * Opens a call's account when its headers arrive. The library has no public access to a request that is still
   * incomplete, so this reads two private fields of the pinned version.
   */
  readonly interceptor: ServerInterceptor = ({ requestStream }, call) => {
    const { stream, metadata } = call as unknown as { stream: ServerHttp2Stream; metadata: Metadata };
    const { session } = stream;
    if (session !== undefined) {
      const account = this.#connections.get(session) ?? new Account(this.#memory, () => session.destroy());
      this.#connections.set(session, account);
      this.#calls.set(metadata, new CallAccount(account, stream, !requestStream));
    }
    return call as ServerInterceptingCall;
  };

  /** The account of the call with this metadata. */
  of(metadata: Metadata): CallAccount {
    return this.#calls.get(metadata) as CallAccount;
  }
}
