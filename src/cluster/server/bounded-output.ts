/**
 * Makes stdout or stderr harmless to a node. Without this, a reader that exits ends the process with EPIPE, and a
 * reader that stalls either blocks the event loop or lets the stream's buffer grow without limit.
 */
import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';

/** Output that may wait for a stalled reader. Later lines are dropped. */
const bufferedBytesMaxDefault = 1024 * 1024;

const flushPollMs = 5;

type WriteCallback = (error?: Error | null) => void;

/** Pipes, sockets and terminals have this handle. */
interface OutputStream extends Writable {
  readonly _handle?: { readonly setBlocking?: (blocking: boolean) => unknown };
}

const linesIn = (chunk: string | Uint8Array): number => {
  const text = typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString('latin1');
  return text.split('\n').length - 1;
};

/** Replaces the stream's `write`, so that the bound also covers `console.log` in an application's module. */
export class BoundedOutput {
  readonly #stream: OutputStream;
  readonly #write: (chunk: string | Uint8Array, encoding: BufferEncoding, done: WriteCallback) => boolean;
  readonly #onResumed: (droppedLines: number) => void;
  readonly #bufferedBytesMax: number;
  #dropped = 0;
  #reported = 0;

  /** `onResumed` is called when the stream works again, with the number of lines dropped since the previous call. */
  constructor(
    stream: OutputStream,
    onResumed: (droppedLines: number) => void,
    bufferedBytesMax = bufferedBytesMaxDefault,
  ) {
    this.#stream = stream;
    this.#write = stream.write.bind(stream);
    this.#onResumed = onResumed;
    this.#bufferedBytesMax = bufferedBytesMax;
    // Each failed write is counted in its callback.
    stream.on('error', () => undefined);
    stream.write = (chunk: string | Uint8Array, encoding?: BufferEncoding | WriteCallback, done?: WriteCallback) =>
      typeof encoding === 'function'
        ? this.#offer(chunk, 'utf8', encoding)
        : this.#offer(chunk, encoding ?? 'utf8', done);
  }

  /** Lines that did not fit in the buffer, or whose write failed. */
  get droppedLines(): number {
    return this.#dropped;
  }

  /** Resolves when everything is written, or after `waitMsMax`. */
  async flush(waitMsMax: number): Promise<void> {
    const untilMs = performance.now() + waitMsMax;
    while (this.#stream.writableLength > 0 && performance.now() < untilMs) await sleep(flushPollMs);
  }

  /** Always returns true: a writer that waited for `drain` would wait for the reader. */
  #offer(chunk: string | Uint8Array, encoding: BufferEncoding, done: WriteCallback | undefined): boolean {
    if (this.#stream.writableLength >= this.#bufferedBytesMax) {
      this.#dropped += linesIn(chunk);
      if (done !== undefined) process.nextTick(done);
      return true;
    }
    // Node makes terminals blocking. The flag of a pipe is shared, and another writer resets it when it exits.
    this.#stream._handle?.setBlocking?.(false);
    this.#write(chunk, encoding, (error) => {
      if (error) this.#dropped += linesIn(chunk);
      else this.#reportDropped();
      done?.(error);
    });
    return true;
  }

  #reportDropped(): void {
    const lines = this.#dropped - this.#reported;
    if (lines === 0 || this.#stream.writableLength >= this.#bufferedBytesMax / 2) return;
    this.#reported = this.#dropped;
    this.#onResumed(lines);
  }
}
