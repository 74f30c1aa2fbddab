/**
 * The worker threads that run a gateway's scripts, started on first use. The time limit terminates the thread, because
 * a Lua hook cannot interrupt a library call such as a slow pattern match.
 */
import { Worker } from 'node:worker_threads';
import {
  type Job,
  type JobResult,
  type Refusal,
  type ScriptLimits,
  stopped,
  type WorkerMessage,
  type WorkerOrder,
} from './jobs.js';

/** A second thread serves the other scripts while one is slow. More would compete with the node for the CPU. */
const threadsMax = 2;

/** After this time a script counts as slow: another thread may start, and SCRIPT KILL stops the script. */
const slowMs = 100;

interface Task {
  readonly job: Job;
  readonly refusal: Refusal;
  readonly resolve: (result: JobResult) => void;
  /** Whether its run may exceed `concurrentBytesMax`. */
  isLarge?: boolean;
  /** The lower limit of its last run, if another script was large at that time. */
  reducedBytesMax?: number | undefined;
}

interface Thread {
  readonly worker: Worker;
  state: 'starting' | 'idle' | 'running' | 'slow';
  task: Task | undefined;
  timer: NodeJS.Timeout | undefined;
}

/** The worker threads, or the simulator's interpreter. */
export type ScriptRunner = Pick<ScriptWorkers, 'run' | 'killSlow' | 'close'>;

/** Runs jobs in the order of their arrival. */
export class ScriptWorkers {
  readonly #limits: ScriptLimits;
  readonly #threads = new Set<Thread>();
  readonly #waiting: Task[] = [];
  #isClosed = false;

  constructor(limits: ScriptLimits) {
    this.#limits = limits;
  }

  /** Never rejects. `refusal` is asked when the job's turn comes. */
  run(job: Job, refusal: Refusal): Promise<JobResult> {
    return new Promise((resolve) => {
      this.#waiting.push({ job, refusal, resolve });
      this.#dispatch();
    });
  }

  /** Stops the slow scripts, and returns whether there were any. */
  killSlow(): boolean {
    const slow = [...this.#threads].filter(({ state }) => state === 'slow');
    const message = 'ERR Script killed by user with SCRIPT KILL...';
    for (const thread of slow) this.#retire(thread, { tag: 'stopped', message });
    return slow.length > 0;
  }

  /** Stops all jobs and threads. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const threads = [...this.#threads];
    for (const thread of threads) this.#retire(thread, stopped('was stopped because the gateway closed'));
    await Promise.all(threads.map(({ worker }) => worker.terminate()));
  }

  #dispatch(): void {
    if (this.#isClosed) this.#failWaiting('the gateway closed');
    for (const thread of this.#threads) {
      while (thread.state === 'idle') {
        const next = this.#waiting.findIndex((task) => task.reducedBytesMax === undefined || !this.#runsLarge());
        if (next < 0) break;
        this.#begin(thread, this.#waiting.splice(next, 1)[0] as Task);
      }
    }
    if ([...this.#threads].some(({ state }) => state === 'slow')) this.#dropRefused();
    if (this.#waiting.length === 0 || this.#threads.size >= threadsMax) return;
    if ([...this.#threads].some(({ state }) => state !== 'slow')) return;
    try {
      this.#spawn();
    } catch (error) {
      this.#failToStart(error);
    }
  }

  #runsLarge(): boolean {
    return [...this.#threads].some(({ task }) => task?.isLarge === true);
  }

  /** A job holds the values of its keys, which no longer count against any connection once its own has closed. */
  #dropRefused(): void {
    for (const task of this.#waiting.splice(0)) {
      const refused = task.refusal();
      if (refused === undefined) this.#waiting.push(task);
      else task.resolve(refused);
    }
  }

  #spawn(): void {
    const worker = new Worker(new URL('./worker.js', import.meta.url), {
      workerData: this.#limits,
      // Flags such as --input-type and --import are meant for the main thread, and some prevent a worker from starting.
      execArgv: [],
    });
    const thread: Thread = { worker, state: 'starting', task: undefined, timer: undefined };
    this.#threads.add(thread);
    worker.on('message', (message: WorkerMessage) => this.#receive(thread, message));
    worker.on('error', (error: Error) => {
      // Otherwise the waiting jobs would start one failing thread after another.
      if (thread.state === 'starting') this.#failToStart(error);
      this.#retire(thread, stopped(`was stopped because its thread failed (${error.message})`));
    });
    worker.unref();
  }

  #begin(thread: Thread, task: Task): void {
    const refused = task.refusal();
    if (refused !== undefined) {
      task.resolve(refused);
      return;
    }
    const { runMsMax, memoryBytesMax, concurrentBytesMax = Infinity } = this.#limits;
    task.reducedBytesMax = this.#runsLarge() ? concurrentBytesMax : undefined;
    const order: WorkerOrder = { job: task.job, memoryBytesMax: task.reducedBytesMax ?? memoryBytesMax };
    task.isLarge = order.memoryBytesMax > concurrentBytesMax;
    thread.state = 'running';
    thread.task = task;
    thread.worker.postMessage(order);
    this.#after(thread, Math.min(slowMs, runMsMax), () => {
      thread.state = 'slow';
      this.#after(thread, Math.max(0, runMsMax - slowMs), () =>
        this.#retire(thread, stopped(`exceeded the time limit of ${runMsMax} ms`)),
      );
      this.#dispatch();
    });
  }

  /** Calls `act` if the thread still runs its current task after `ms`. */
  #after(thread: Thread, ms: number, act: () => void): void {
    const { task } = thread;
    // If the main thread was paused, the timer fires before a result that arrived in time is read.
    thread.timer = setTimeout(() => setImmediate(() => thread.task === task && act()), ms);
  }

  #receive(thread: Thread, message: WorkerMessage): void {
    if (!this.#threads.has(thread)) return;
    if (message.tag === 'done' && message.isBloated) {
      this.#retire(thread, message.result);
      return;
    }
    if (message.tag === 'done') this.#finish(thread, message.result);
    thread.state = 'idle';
    this.#dispatch();
  }

  #finish(thread: Thread, result: JobResult): void {
    clearTimeout(thread.timer);
    const { task } = thread;
    const needsMore = task?.reducedBytesMax !== undefined && result.tag === 'stopped' && result.isOutOfMemory;
    // A stopped script has written nothing, so it can run again once the large one has ended.
    if (task !== undefined && needsMore) this.#waiting.unshift(task);
    else task?.resolve(result);
    thread.task = undefined;
  }

  /** Terminates a thread. Its task, if it has one, ends with `result`. */
  #retire(thread: Thread, result: JobResult): void {
    if (!this.#threads.delete(thread)) return;
    void thread.worker.terminate();
    this.#finish(thread, result);
    this.#dispatch();
  }

  #failToStart(error: unknown): void {
    this.#failWaiting(`the Lua interpreter did not start (${error instanceof Error ? error.message : error})`);
  }

  #failWaiting(reason: string): void {
    for (const { resolve } of this.#waiting.splice(0)) resolve(stopped(`was not run because ${reason}`));
  }
}
