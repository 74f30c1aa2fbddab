/**
 * The receiving side of a copy of one node's files. It repeats lost requests, and slows down when datagrams are lost.
 */
import { closeSync, mkdirSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { drawNumber } from '../../bootstrap/draw.js';
import type { MachineTime } from '../../host/real-time.js';
import { E } from '../../spec/prelude.js';
import {
  type CopyMessage,
  chunkBytes,
  chunkPages,
  copyMessageIn,
  encodeCopyMessage,
  listingType,
  paddingBytes,
  pageBytes,
} from './copy-messages.js';
import { type CopyKind, copiedFiles } from './frozen-files.js';

/** Why a node's files were not copied, as part of a sentence. */
export interface CopyFailure {
  readonly why: string;
  /** The node did not answer, and so refused nothing. */
  readonly isSilent?: boolean;
}

/** Chunks in one round of requests, at most. */
const windowMax = 64;

const retryMs = 200;

/** One copy. Call `open`, `download` and `close` in this order. */
export class NodeCopy {
  readonly #send: (message: CopyMessage) => void;
  readonly #timeoutMs: number;
  readonly #kind: CopyKind;
  readonly #nonce = drawNumber();
  #opened: Extract<CopyMessage, { tag: 'opened' }> | undefined;
  #onMessage: (message: CopyMessage) => void = () => undefined;
  #window = 2;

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

  /** Makes the node freeze its files. This is the moment that the snapshot shows. */
  open(): Promise<CopyFailure | undefined> {
    return this.#exchange(
      () => this.#send({ tag: this.#kind, nonce: this.#nonce, padding: new Uint8Array(paddingBytes) }),
      (message) => {
        if (message.tag === 'opened') this.#opened = message;
        return message.tag === 'opened';
      },
    );
  }

  /** Writes the files into a new directory, and returns the node's clocks. Throws the errors of the local disk. */
  async download(directory: string): Promise<E.Either<CopyFailure, MachineTime>> {
    const parts: Buffer[] = [];
    const unlisted = await this.#fetch(0, this.#opened?.listingBytes ?? 0, (part) => parts.push(part));
    if (unlisted !== undefined) return E.left(unlisted);
    const json = E.tryCatch((): unknown => JSON.parse(Buffer.concat(parts).toString()), String);
    if (
      E.isLeft(json) ||
      !listingType.is(json.right) ||
      !json.right.files.every(({ name }) => copiedFiles[this.#kind](name))
    )
      return E.left({ why: 'this build cannot read the list of files, so use the build that the node runs' });
    mkdirSync(directory, { mode: 0o700 });
    for (const [i, { name, bytes }] of json.right.files.entries()) {
      const file = openSync(join(directory, name), 'wx', 0o600);
      const failure = await this.#fetch(i + 1, bytes, (part) => {
        for (let at = 0; at < part.length; ) at += writeSync(file, part, at);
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

  async #fetch(file: number, bytes: number, write: (part: Buffer) => void): Promise<CopyFailure | undefined> {
    for (let position = 0; position < bytes; ) {
      const part = Buffer.alloc(Math.min(bytes - position, this.#window * chunkBytes));
      const failure = await this.#fill(part, file, position / pageBytes);
      if (failure !== undefined) return failure;
      write(part);
      position += part.length;
    }
    return undefined;
  }

  async #fill(part: Buffer, file: number, firstPage: number): Promise<CopyFailure | undefined> {
    const token = this.#opened?.token ?? 0;
    const missing = new Set(Array.from({ length: Math.ceil(part.length / pageBytes) }, (_, i) => firstPage + i));
    let rounds = 0;
    const failure = await this.#exchange(
      () => {
        rounds++;
        for (const chunk of new Set([...missing].map((page) => Math.floor(page / chunkPages))))
          this.#send({ tag: 'read', token, file, chunk });
      },
      (message) => {
        if (message.tag !== 'page' || message.file !== file) return false;
        const at = (message.page - firstPage) * pageBytes;
        if (message.bytes.length === Math.min(pageBytes, part.length - at) && missing.delete(message.page))
          part.set(message.bytes, at);
        return missing.size === 0;
      },
    );
    this.#window = rounds > 1 ? Math.ceil(this.#window / 2) : Math.min(windowMax, this.#window + 1);
    return failure;
  }

  /** Repeats `request` until `isDone` accepts a message. Silence is counted in retries, so a local stall is none. */
  #exchange(request: () => void, isDone: (message: CopyMessage) => boolean): Promise<CopyFailure | undefined> {
    return new Promise((resolve) => {
      let silentMs = 0;
      const finish = (failure?: CopyFailure): void => {
        clearInterval(retry);
        this.#onMessage = () => undefined;
        resolve(failure);
      };
      const retry = setInterval(() => {
        silentMs += retryMs;
        if (silentMs < this.#timeoutMs) request();
        else finish({ why: `no answer for ${this.#timeoutMs} ms`, isSilent: true });
      }, retryMs);
      this.#onMessage = (message) => {
        retry.refresh();
        if (message.tag === 'refused') finish({ why: message.why });
        else if (isDone(message)) finish();
      };
      request();
    });
  }
}
