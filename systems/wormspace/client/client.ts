/** The typed client of WormSpace. It runs a judged library in the caller's process (README.md, "Client"). */
import { badArgument, timeoutProblem } from '../../../src/client/index.js';
import { E, type EndPoint, guardOf, isInt } from '../../../src/host/index.js';
import {
  type ClusterConfig,
  type LibraryClient,
  openLibraryClient,
  readClusterConfig,
  type TypesOf,
} from '../../../src/index.js';
import { core } from '../core.js';
import { addressMax, segmentMax } from '../shared/addresses.js';
import type { Call } from '../shared/calls.js';
import { parameterTable } from '../shared/configuration.js';
import { type Token, tokenSchema, unsafeToken } from '../shared/tokens.js';
import { type Answer, RegisterCore, valueBytesOf } from './core.js';
import { type RegisterFailure, tooLarge } from './failures.js';

/** The result of a call, or why there is none. The promise never rejects. */
export type RegisterReply<A> = Promise<E.Either<RegisterFailure, A>>;

export interface CallOptions {
  /** By default that of the client. May be `Infinity`. */
  readonly timeoutMs?: number;
}

export interface WormSpaceClientOptions extends CallOptions {
  /** The file of the client's secret key. Used only if the configuration is given as a path. */
  readonly keyFile?: string;
}

export interface WriteOptions extends CallOptions {
  /** The token of a capture, which saves a round trip. */
  readonly token?: Token;
}

/** What `capture` found. A token does not promise that the register is empty. */
export type Captured = Extract<Answer, { readonly is: 'captured' | 'written' }>;

type Connection = LibraryClient<Call, RegisterFailure, Answer>;

/** A larger burst would overflow the servers' socket buffers. */
const callsMax = 256;

const tokenGuard = guardOf(tokenSchema);

const argumentProblem = (call: Call): string | undefined => {
  const [name, number, max] =
    'segment' in call ? ['segment', call.segment, segmentMax] : ['address', call.address, addressMax];
  if (!isInt(number, 0, max)) return `the ${name} must be a whole number from 0 to ${max}, but is ${String(number)}`;
  if (call.op !== 'write' && call.op !== 'alloc') return undefined;
  if (!((call.op === 'write' ? call.value : call.owner) instanceof Uint8Array)) return 'the value must be a Uint8Array';
  const isToken = call.op === 'alloc' || call.token === null || tokenGuard.is(call.token);
  return isToken ? undefined : 'the token must be the result of a capture or of handOver';
};

const writtenValue = (answer: Answer): Uint8Array => (answer as Extract<Answer, { is: 'written' }>).value;
const valueOrNull = (answer: Answer): Uint8Array | null => (answer.is === 'written' ? answer.value : null);

/** A client of a WormSpace cluster. Calls may overlap. Do not modify a value until its call has ended. */
export class WormSpaceClient {
  readonly #connection: Connection;
  readonly #bytesMax: number;
  readonly #timeoutMs: number;

  private constructor(connection: Connection, bytesMax: number, timeoutMs: number) {
    this.#connection = connection;
    this.#bytesMax = bytesMax;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Opens a client on a new UDP port. `cluster` is the cluster configuration or the path of its file. Calls time out
   * after 5,000 ms by default. `Left`: why the client cannot be opened.
   */
  static async open(
    cluster: ClusterConfig | string,
    { timeoutMs = 5000, keyFile }: WormSpaceClientOptions = {},
  ): Promise<E.Either<string, WormSpaceClient>> {
    const read = typeof cluster === 'string' ? readClusterConfig(cluster, core, keyFile) : E.right(cluster);
    if (E.isLeft(read)) return read;
    const config = read.right;
    const bytesMax = config.parameters.registerBytesMax ?? parameterTable.registerBytesMax[0];
    const opened = await openLibraryClient<TypesOf<typeof core>, Call, RegisterFailure, Answer>(
      core,
      config,
      (effects, library) => new RegisterCore(effects, { library, bytesMax, callsMax }),
    );
    return E.isLeft(opened) ? opened : E.right(new WormSpaceClient(opened.right, bytesMax, timeoutMs));
  }

  /** The address to which another client hands a token over. */
  get address(): EndPoint {
    return this.#connection.library.me;
  }

  /** The steps of the library that the judge has checked. */
  get stepsChecked(): number {
    return this.#connection.library.stepsChecked;
  }

  /** Allocates a segment, and returns its owner: `owner`, or that of an earlier allocation. */
  alloc(segment: number, owner: Uint8Array, options?: CallOptions): RegisterReply<Uint8Array> {
    return this.#run({ op: 'alloc', segment, owner }, options, writtenValue);
  }

  /** The owner of a segment; `null` if it is not allocated. */
  owner(segment: number, options?: CallOptions): RegisterReply<Uint8Array | null> {
    return this.#run({ op: 'owner', segment }, options, valueOrNull);
  }

  /** Permanently deletes `segment` and all lower segments of its space. A trim that timed out continues. */
  trim(segment: number, options?: CallOptions): RegisterReply<void> {
    return this.#run({ op: 'trim', segment }, options, () => undefined);
  }

  /** Captures one register, or returns its value. */
  capture(address: number, options?: CallOptions): RegisterReply<Captured> {
    return this.#run({ op: 'capture', address }, options, (answer) => answer as Captured);
  }

  /** Captures all registers of a segment in one round trip. The token is good for one write to each of them. */
  captureSegment(segment: number, options?: CallOptions): RegisterReply<Token> {
    const tokenOf = (answer: Answer): Token => (answer as Extract<Answer, { is: 'captured' }>).token;
    return this.#run({ op: 'captureSegment', segment }, options, tokenOf);
  }

  /** Writes a register unless it is written already, and returns the value that it holds. */
  write(address: number, value: Uint8Array, options?: WriteOptions): RegisterReply<Uint8Array> {
    return this.#run({ op: 'write', address, value, token: options?.token ?? null }, options, writtenValue);
  }

  /** Writes in one round trip without a capture. Only one client should do so for each address. */
  writeUnsafe(address: number, value: Uint8Array, options?: CallOptions): RegisterReply<Uint8Array> {
    return this.write(address, value, { ...options, token: unsafeToken });
  }

  /** Writes `values` to consecutive addresses. The writes share datagrams and disk syncs, but are not atomic. */
  writeBatch(
    address: number,
    values: readonly Uint8Array[],
    options?: WriteOptions,
  ): Promise<readonly Awaited<RegisterReply<Uint8Array>>[]> {
    return Promise.all(values.map((value, i) => this.write(address + i, value, options)));
  }

  /** The value of a register; `null` if it is empty. */
  read(address: number, options?: CallOptions): RegisterReply<Uint8Array | null> {
    return this.#run({ op: 'read', address }, options, valueOrNull);
  }

  /** Waits until a register is written, and returns its value. The segment need not be allocated yet. */
  listen(address: number, options?: CallOptions): RegisterReply<Uint8Array> {
    return this.#run({ op: 'listen', address, patient: false }, options, writtenValue);
  }

  /** Fails all open calls with `Closed`, and closes the socket. */
  async close(): Promise<void> {
    await this.#connection.close();
  }

  async #run<A>(call: Call, options: CallOptions | undefined, pick: (answer: Answer) => A): RegisterReply<A> {
    const timeoutMs = options?.timeoutMs ?? this.#timeoutMs;
    const problem = argumentProblem(call) ?? timeoutProblem(timeoutMs);
    if (problem !== undefined) return E.left(badArgument(problem));
    if (valueBytesOf(call) > this.#bytesMax) return E.left(tooLarge(valueBytesOf(call), this.#bytesMax));
    const outcome = await this.#connection.ask(call, timeoutMs);
    return E.isLeft(outcome) ? outcome : E.right(pick(outcome.right));
  }
}
