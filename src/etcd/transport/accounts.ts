/** Charges each connection of the etcd port for the memory of its calls (docs/nodes.md). */
import type { ClientMemory, Holder } from '../../network/ports/memory/client-memory.js';
import { Gate } from '../../network/ports/memory/gate.js';
import { Upload, uploadBytesMin } from '../../network/ports/memory/upload.js';
import { Download } from './download.js';
import { narrowBytes, type UploadWindow } from './upload-window.js';

/** The objects of an open call in Node and in the gateway. */
const callBytes = 8 * 1024;

/** What one connection holds. */
export class Account implements Holder {
  bytes = 0;
  stalledSinceMs: number | undefined;
  /** Whether the client's certificate allows only reads. */
  isReadOnly = false;
  /** Only for HTTP/2. */
  window: UploadWindow | undefined;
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

/** What one call holds. All of it is refunded by `close`. */
export class CallAccount {
  readonly connection: Account;
  #download: Download | undefined;
  #upload: Upload | undefined;
  #bytes = 0;
  #isClosed = false;

  constructor(connection: Account) {
    this.connection = connection;
    this.add(callBytes);
  }

  /** Whether the call waits for its turn to send a large request. */
  get awaitsUpload(): boolean {
    return this.#upload?.isWaiting ?? false;
  }

  /** Charges bytes, or refunds them if `bytes` is negative. */
  add(bytes: number): void {
    if (this.#isClosed) return;
    this.#bytes += bytes;
    this.connection.add(bytes);
  }

  /** Returns whether to read more of a request, of which `bytes` have arrived. If not, `resume` is called later. */
  mayUpload(bytes: number, resume: () => void): boolean {
    if (bytes < uploadBytesMin) return true;
    const { memory, window } = this.connection;
    this.#upload ??= new Upload(memory.uploads, () => {
      this.add(-narrowBytes);
      resume();
    });
    // A paused stream still receives one flow-control window.
    if (!this.#upload.isWaiting && !this.#upload.mayContinue(bytes)) this.add(narrowBytes);
    if (this.#upload.isWaiting) window?.narrow();
    else if (memory.uploads.isOpen && !memory.crowded) window?.widen();
    return !this.#upload.isWaiting;
  }

  /** Notes that the request is complete. */
  uploaded(bytes: number): void {
    this.#upload?.complete(bytes, this.connection.memory.crowded);
  }

  /** Notes that a large response holds this many bytes, and that its client has taken all before them. */
  sending(bytes: number): void {
    this.#download?.sending(bytes);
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

  close(): void {
    this.add(-this.#bytes);
    this.#isClosed = true;
    this.#upload?.end();
    this.#download?.end();
  }
}
