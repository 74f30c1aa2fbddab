/** Requests the chunks of a node's files within a congestion window, and repeats only those that were lost. */
import { CubicWindow } from '../../network/large-messages/cubic-window.js';
import { Alarm, type TransportTime } from '../../network/transport-time.js';
import { chunkBytes, chunkPages, pageBytes } from './copy-messages.js';

const windowSizes = { datagram: 2 * pageBytes, min: 2 * chunkBytes, first: 2 * chunkBytes, burst: 16 * chunkBytes };

/** A node that has paused answers all waiting requests before its next step. */
const inFlightMax = 128;

/** The bounds of the silence after which all chunks in flight count as lost. */
const [patienceMsMin, patienceMsMax] = [200, 1600];

/** A file of the node. */
export interface RemoteFile {
  readonly bytes: number;
  request(chunk: number): void;
  /** Takes each chunk once, in any order. */
  write(chunk: Buffer, position: number): void;
}

interface Chunk {
  readonly index: number;
  readonly bytes: Buffer;
  /** One bit for each page. */
  missing: number;
  requests: number;
  /** The time of its last request, and that request's number among all. */
  atMs: number;
  serial: number;
}

/** Reads the files of one node, one after the other. */
export class ChunkReader {
  readonly #time: TransportTime;
  readonly #alarm: Alarm;
  readonly #window = new CubicWindow(windowSizes, () => true);
  /** Each of these is either in flight or lost. */
  readonly #incomplete = new Map<number, Chunk>();
  /** In the order of their requests. */
  readonly #inFlight = new Set<Chunk>();
  readonly #lost = new Set<Chunk>();
  #file: RemoteFile | undefined;
  #next = 0;
  #serial = 0;
  #silentSinceMs = 0;
  #patienceMs = patienceMsMin;
  #isPaced = false;

  constructor(time: TransportTime) {
    this.#time = time;
    this.#alarm = new Alarm(time, () => this.#onTimer());
  }

  /** Call it once the previous file is complete. */
  start(file: RemoteFile): void {
    this.#file = file;
    this.#next = 0;
    this.#pump();
  }

  stop(): void {
    this.#file = undefined;
    this.#alarm.clear();
  }

  /** Takes a page of the current file, and returns whether it completed the file. */
  take(page: number, bytes: Uint8Array): boolean {
    const [file, chunk] = [this.#file, this.#incomplete.get(Math.floor(page / chunkPages))];
    const [bit, at] = [1 << (page % chunkPages), (page % chunkPages) * pageBytes];
    const nowMs = this.#time.nowMs();
    this.#silentSinceMs = nowMs;
    if (file === undefined || chunk === undefined || (chunk.missing & bit) === 0) return false;
    if (bytes.length !== Math.min(pageBytes, chunk.bytes.length - at)) return false;
    chunk.bytes.set(bytes, at);
    chunk.missing &= ~bit;
    // Neighbors may just be reordered.
    this.#loseBefore(chunk.serial - 1, nowMs);
    if (chunk.missing === 0) this.#complete(file, chunk, nowMs);
    const isDone = this.#incomplete.size === 0 && this.#next * chunkBytes >= file.bytes;
    if (isDone) this.stop();
    else this.#pump();
    return isDone;
  }

  #complete(file: RemoteFile, chunk: Chunk, nowMs: number): void {
    this.#incomplete.delete(chunk.index);
    this.#inFlight.delete(chunk);
    this.#lost.delete(chunk);
    // The answer to a repeated request could belong to either copy.
    if (chunk.requests === 1) {
      this.#window.onRoundTrip(nowMs - chunk.atMs, nowMs);
      this.#patienceMs = Math.min(Math.max(patienceMsMin, 1.5 * (nowMs - chunk.atMs)), patienceMsMax);
    }
    this.#window.onArrived(chunk.bytes.length, chunk.atMs, nowMs);
    file.write(chunk.bytes, chunk.index * chunkBytes);
  }

  #loseBefore(serial: number, nowMs: number): void {
    for (const chunk of this.#inFlight) {
      if (chunk.serial >= serial) return;
      this.#inFlight.delete(chunk);
      this.#lost.add(chunk);
      this.#window.onLost(chunk.atMs, nowMs);
    }
  }

  #onTimer(): void {
    const nowMs = this.#time.nowMs();
    if (nowMs >= this.#silentSinceMs + this.#patienceMs) {
      // The node may only be busy, so the window shrinks but keeps its threshold.
      for (const chunk of this.#inFlight) this.#lost.add(chunk);
      this.#inFlight.clear();
      this.#window.onSilence();
      if (this.#window.roundTripMs === 0) this.#patienceMs = Math.min(2 * this.#patienceMs, patienceMsMax);
    }
    this.#pump();
  }

  #pump(): void {
    const [window, nowMs, wasPaced] = [this.#window, this.#time.nowMs(), this.#isPaced];
    this.#isPaced = false;
    while (this.#file !== undefined && this.#inFlight.size + 1 <= Math.min(window.bytes / chunkBytes, inFlightMax)) {
      this.#isPaced = window.pacedUntilMs > nowMs;
      const chunk = this.#isPaced ? undefined : this.#takeNext(this.#file);
      if (chunk === undefined) break;
      if (this.#inFlight.size === 0) this.#silentSinceMs = nowMs;
      chunk.requests++;
      chunk.atMs = nowMs;
      chunk.serial = this.#serial++;
      this.#inFlight.add(chunk);
      window.onSent({ atMs: nowMs, bytes: chunkBytes }, this.#inFlight.size * chunkBytes, wasPaced);
      this.#file.request(chunk.index);
    }
    if (this.#file !== undefined)
      this.#alarm.set(this.#isPaced ? window.pacedUntilMs : this.#silentSinceMs + this.#patienceMs);
  }

  #takeNext(file: RemoteFile): Chunk | undefined {
    const [lost] = this.#lost;
    if (lost !== undefined) {
      this.#lost.delete(lost);
      return lost;
    }
    const length = Math.min(chunkBytes, file.bytes - this.#next * chunkBytes);
    if (length <= 0) return undefined;
    const missing = 2 ** Math.ceil(length / pageBytes) - 1;
    const chunk = { index: this.#next++, bytes: Buffer.alloc(length), missing, requests: 0, atMs: 0, serial: 0 };
    this.#incomplete.set(chunk.index, chunk);
    return chunk;
  }
}
