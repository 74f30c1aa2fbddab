/** The receiving side of a copy of one node's files. */
import { closeSync, mkdirSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import type { MachineTime } from '../../host/real-time.js';
import { realAfter } from '../../network/transport-time.js';
import { drawNumber } from '../../node/bootstrap/draw.js';
import { E } from '../../spec/prelude.js';
import { ChunkReader, type RemoteFile } from './chunk-reader.js';
import {
  type CopyMessage,
  copyMessageIn,
  encodeCopyMessage,
  listingType,
  paddingBytes,
  prefersLog,
} from './copy-messages.js';
import { type CopyKind, copiedFiles } from './frozen-files.js';

/** Why a node's files were not copied, as part of a sentence. */
export interface CopyFailure {
  readonly why: string;
  /** The node did not answer, and so refused nothing. */
  readonly isSilent?: boolean;
}

const retryMs = 200;

/** One copy. Call `open`, `download` and `close` in this order. */
export class NodeCopy {
  readonly #send: (message: CopyMessage) => void;
  readonly #timeoutMs: number;
  readonly #kind: CopyKind;
  readonly #nonce = drawNumber();
  #opened: Extract<CopyMessage, { tag: 'opened' }> | undefined;
  #onMessage: (message: CopyMessage) => void = () => undefined;
  readonly #reader = new ChunkReader({ nowMs: () => performance.now(), after: realAfter });

  /** The copy fails if the node is silent for `timeoutMs`. */
  constructor(send: (bytes: Uint8Array) => void, timeoutMs: number, kind: CopyKind = 'open') {
    this.#kind = kind;
    this.#send = (message) => send(encodeCopyMessage(message));
    this.#timeoutMs = timeoutMs;
  }

  /** Takes a message of the node. */
  receive(bytes: Uint8Array): void {
    const message = copyMessageIn(bytes);
    if (message !== undefined && 'nonce' in message && message.nonce === this.#nonce) this.#onMessage(message);
  }

  /** Makes the node freeze its files, or hand over those of the cut with this token. */
  open(cutToken?: number): Promise<CopyFailure | undefined> {
    const padding = new Uint8Array(paddingBytes);
    if (this.#kind === 'openLog') padding[0] = prefersLog;
    const tag = this.#kind === 'openLog' ? 'open' : this.#kind;
    const nonce = this.#nonce;
    const request = (): void =>
      this.#send(
        cutToken === undefined
          ? { tag, nonce, padding }
          : { tag: 'openCut', nonce, token: cutToken, wantsLog: this.#kind === 'openLog' },
      );
    const ended = this.#until((message) => {
      if (message.tag === 'opened') this.#opened = message;
      return message.tag === 'opened';
    }, request);
    request();
    return ended;
  }

  /** Writes the files into a new directory, and returns the node's clocks. Throws the errors of the local disk. */
  async download(directory: string): Promise<E.Either<CopyFailure, MachineTime>> {
    const listing = Buffer.alloc(this.#opened?.listingBytes ?? 0);
    const unlisted = await this.#fetch(0, listing.length, (part, position) => listing.set(part, position));
    if (unlisted !== undefined) return E.left(unlisted);
    const json = E.tryCatch((): unknown => JSON.parse(listing.toString()), String);
    if (
      E.isLeft(json) ||
      !listingType.is(json.right) ||
      !json.right.files.every(({ name }) => copiedFiles[this.#kind](name))
    )
      return E.left({ why: 'this build cannot read the list of files, so use the build that the node runs' });
    mkdirSync(directory, { mode: 0o700 });
    for (const [i, { name, bytes }] of json.right.files.entries()) {
      const file = openSync(join(directory, name), 'wx', 0o600);
      const failure = await this.#fetch(i + 1, bytes, (part, position) => {
        for (let at = 0; at < part.length;) at += writeSync(file, part, at, part.length - at, position + at);
      }).finally(() => closeSync(file));
      if (failure !== undefined) return E.left(failure);
    }
    return E.right(json.right.machine);
  }

  /** A request that is still waiting fails. */
  close(): void {
    this.#onMessage({ tag: 'refused', nonce: this.#nonce, why: 'the copy was cancelled' });
    if (this.#opened !== undefined) this.#send({ tag: 'close', token: this.#opened.token });
  }

  async #fetch(file: number, bytes: number, write: RemoteFile['write']): Promise<CopyFailure | undefined> {
    if (bytes <= 0) return undefined;
    const token = this.#opened?.token ?? 0;
    const ended = this.#until((m) => m.tag === 'page' && m.file === file && this.#reader.take(m.page, m.bytes));
    this.#reader.start({ bytes, write, request: (chunk) => this.#send({ tag: 'read', token, file, chunk }) });
    return ended;
  }

  /** Waits until `isDone` accepts a message. Silence is counted in periods, so a local stall is none. */
  #until(isDone: (message: CopyMessage) => boolean, retry?: () => void): Promise<CopyFailure | undefined> {
    return new Promise((resolve, reject) => {
      let silentMs = 0;
      const finish = (failure?: CopyFailure): void => {
        clearInterval(timer);
        this.#reader.stop();
        this.#onMessage = () => undefined;
        resolve(failure);
      };
      const timer = setInterval(() => {
        silentMs += retryMs;
        if (silentMs <= this.#timeoutMs) retry?.();
        else finish({ why: `no answer for ${this.#timeoutMs} ms`, isSilent: true });
      }, retryMs);
      this.#onMessage = (message) => {
        silentMs = 0;
        try {
          if (message.tag === 'refused') finish({ why: message.why });
          else if (isDone(message)) finish();
        } catch (error) {
          // An error of the local disk belongs to the download, and not to the socket's handler.
          reject(error);
          finish();
        }
      };
    });
  }
}
