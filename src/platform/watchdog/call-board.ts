/**
 * The running call, in memory that the watchdog thread can read. V8 takes no interrupt inside some built-in functions,
 * so the main thread cannot be asked.
 */

/** A call that the watchdog thread may have to end by killing the process. */
export interface PostedCall {
  /** The path of a file, a line break, and what the thread writes to that file first. */
  readonly note: string;
  /** For how long the call may take no interrupt, in CPU time and in elapsed time. */
  readonly cpuMsMax: number;
  readonly elapsedMsMax: number;
}

const textBytesMax = 8192;
const headBytes = 3 * Float64Array.BYTES_PER_ELEMENT;

export class CallBoard {
  readonly memory: SharedArrayBuffer;
  readonly #numbers: Float64Array;
  readonly #text: Buffer;

  constructor(memory = new SharedArrayBuffer(headBytes + textBytesMax)) {
    this.memory = memory;
    this.#numbers = new Float64Array(memory, 0, 3);
    this.#text = Buffer.from(memory, headBytes);
  }

  /** `undefined` means that nothing may be killed. */
  post(call: PostedCall | undefined): void {
    this.#numbers[0] = call === undefined ? 0 : this.#text.write(call.note);
    this.#numbers[1] = call?.cpuMsMax ?? 0;
    this.#numbers[2] = call?.elapsedMsMax ?? 0;
  }

  /** Only for a main thread that has long stopped writing. */
  read(): PostedCall | undefined {
    const [length = 0, cpuMsMax = 0, elapsedMsMax = 0] = this.#numbers;
    return length === 0 ? undefined : { note: this.#text.toString('utf8', 0, length), cpuMsMax, elapsedMsMax };
  }
}
