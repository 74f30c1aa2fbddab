/** The threads of a parallel exploration, as their coordinator sees them: functions from commands to replies. */
import { Worker } from 'node:worker_threads';
import { ExploreRefusal } from './exploration.js';
import { packed, unpacked } from './packed-states.js';
import type { Share } from './share.js';
import { rest } from './slices.js';
import { sharedSliceMs } from './watch.js';
import type { Asked, Command, Reply, Rest, ThreadData, WorkerMessage } from './worker-protocol.js';

/** How long the coordinator's thread works before it yields to the event loop. */
const sliceMs = sharedSliceMs / 2;

/** A thread that explores a share of each level. */
export abstract class Explorer {
  /** The thread's index in the shared progress array. */
  abstract readonly index: number;

  abstract ask(command: Command): Promise<Reply>;

  async rest(command: Command): Promise<Rest> {
    const reply = await this.ask(command);
    if (reply.tag !== 'rest') throw new Error('a model checker worker sent an unexpected reply');
    return reply.rest;
  }
}

/** The coordinator's own thread: it would be idle otherwise, and begins while others still load the model. */
export class OwnThread extends Explorer {
  readonly index = 0;
  readonly #share: Share;
  /** When to yield next. A new command does not reset it, or a series of short levels would starve the event loop. */
  #untilMs = performance.now() + sliceMs;

  constructor(share: Share) {
    super();
    this.#share = share;
  }

  async ask(command: Command): Promise<Reply> {
    if (performance.now() >= this.#untilMs) await this.#giveWay();
    let reply = this.#share.obey(command, this.#untilMs);
    while (reply.tag === 'rest' && reply.rest.why === 'needed') {
      await this.#giveWay();
      reply = this.#share.obey({ tag: 'goOn' }, this.#untilMs);
    }
    return reply;
  }

  async #giveWay(): Promise<void> {
    await rest();
    this.#untilMs = performance.now() + sliceMs;
  }
}

/** Another thread. */
export class OtherThread extends Explorer {
  /** Resolves once the thread has loaded the model, and rejects if it exits first. */
  readonly ready: Promise<void>;
  readonly index: number;
  readonly #worker: Worker;
  readonly #waiting: { resolve: (reply: Reply) => void; reject: (error: Error) => void }[] = [];
  #failure: Error | undefined;

  constructor(data: ThreadData) {
    super();
    this.index = data.index;
    this.#worker = new Worker(new URL('./worker.js', import.meta.url), { workerData: data });
    this.ready = new Promise((resolve, reject) => {
      this.#worker.on('message', (told: WorkerMessage) => {
        if (told.tag === 'ready') resolve();
        else this.#waiting.shift()?.resolve(told.tag === 'given' ? { ...told, states: unpacked(told.states) } : told);
      });
      // A user's model may fail to load only in a worker thread.
      this.#worker.on('error', (error: Error) => {
        reject(new ExploreRefusal(`a worker thread could not start: ${error.message}`));
        this.#fail(error);
      });
      this.#worker.on('exit', (code) => {
        const error = new Error(`a model checker worker exited with code ${code}`);
        reject(error);
        this.#fail(error);
      });
    });
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    for (const { reject } of this.#waiting.splice(0)) reject(this.#failure);
  }

  ask(command: Command): Promise<Reply> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      const asked: Asked = command.tag === 'take' ? { ...command, states: packed(command.states) } : command;
      this.#worker.postMessage(asked);
    });
  }

  async end(): Promise<void> {
    await this.#worker.terminate();
  }
}
