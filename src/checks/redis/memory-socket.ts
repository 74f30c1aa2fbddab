/** The gateway's end of a TCP connection, in memory. It splits input anywhere, and its client may read slowly. */
import { EventEmitter } from 'node:events';
import type { EventLoop } from '../../network/event-loop.js';
import type { Random } from '../../platform/random.js';

/** The client's end. */
export interface Peer {
  onData(text: string): void;
  onClose(): void;
}

/** The part of Node's `Socket` that a connection uses. */
export class MemorySocket extends EventEmitter {
  readonly localAddress = '10.9.9.9';
  readonly localPort = 6379;
  bytesRead = 0;
  writableNeedDrain = false;
  destroyed = false;
  readonly #loop: EventLoop;
  readonly #random: Random | undefined;
  readonly #peer: Peer;
  readonly #isSlow: boolean;
  #input = '';
  #output = '';
  #isPaused = false;
  #isReading = false;
  #endsInput = false;

  /** Without `random`, input is not split, and the client reads at once. */
  constructor(loop: EventLoop, random: Random | undefined, peer: Peer) {
    super();
    this.#loop = loop;
    this.#random = random;
    this.#peer = peer;
    this.#isSlow = random?.chance(0.25) ?? false;
  }

  get readableLength(): number {
    return Math.min(this.#input.length, 65_536);
  }

  get writableLength(): number {
    return this.#output.length;
  }

  /** The client writes, and closes its half of the connection if `ends`. */
  send(text: string, ends = false): void {
    this.#input += text;
    this.#endsInput ||= ends;
    this.#readSoon();
  }

  /** The client reads all that the gateway has written. */
  flush(): void {
    const [text, needsDrain] = [this.#output, this.writableNeedDrain];
    this.#output = '';
    this.writableNeedDrain = false;
    if (text !== '') this.#peer.onData(text);
    if (needsDrain) this.#loop.setImmediate(() => this.emit('drain'));
  }

  write(piece: string | Buffer): void {
    if (this.destroyed) return;
    if (this.#output === '') this.#soon(() => this.flush());
    this.#output += typeof piece === 'string' ? piece : piece.toString('latin1');
    this.writableNeedDrain = this.#output.length >= (this.#isSlow ? 16 : 16_384);
  }

  isPaused(): boolean {
    return this.#isPaused;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#readSoon();
  }

  end(): void {
    this.destroy();
  }

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.#loop.setImmediate(() => {
      this.flush();
      this.emit('close');
      this.#peer.onClose();
    });
  }

  setNoDelay(): void {}
  setKeepAlive(): void {}
  cork(): void {}
  uncork(): void {}

  #soon(callback: () => void): void {
    if (this.#isSlow && this.#random?.chance(0.3)) this.#loop.setTimeout(callback, this.#random.int(1, 5));
    else this.#loop.setImmediate(callback);
  }

  #readSoon(): void {
    if (this.#isReading || (this.#input === '' && !this.#endsInput)) return;
    this.#isReading = true;
    this.#soon(() => this.#read());
  }

  #read(): void {
    this.#isReading = false;
    if (this.#isPaused || this.destroyed) return;
    if (this.#input === '') {
      this.#endsInput = false;
      this.emit('end');
      return;
    }
    const { readableLength } = this;
    // The gateway counts the size of a chunk's whole underlying buffer. With a slice of Node's shared pool, that count
    // would depend on earlier runs, so allocate a separate buffer.
    const chunk = Buffer.alloc(
      this.#random?.chance(0.5) === false ? this.#random.int(1, readableLength) : readableLength,
    );
    this.#input = this.#input.slice(chunk.write(this.#input, 'latin1'));
    this.bytesRead += chunk.length;
    this.emit('data', chunk);
    this.#readSoon();
  }
}
