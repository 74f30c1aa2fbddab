/**
 * A child process that runs a campaign's items. The worker itself only talks to the server, so it can send heartbeats
 * during a long run, and it survives a run that crashes, hangs or exhausts the heap.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { withPlant } from '../processes/planted-process.js';
import type { LocalNames, Outcome } from './kind.js';
import type { Campaign } from './records.js';

/** The first request names the campaign, and each further one an item. */
export type JobRequest = { readonly campaign: Campaign; readonly names: LocalNames } | { readonly item: number };

/** `cpuMs` is the CPU time of the process since its start. */
export type JobAnswer = { readonly outcome: Outcome; readonly cpuMs: number } | { readonly crash: string };

const outputKeptMax = 4000;

/** One job process. It answers one request at a time. */
export class JobProcess {
  readonly campaignId: string;
  readonly #child: ChildProcess;
  readonly #msMax: number;
  #output = '';
  #end: string | undefined;
  #answer: (answer: JobAnswer) => void = () => undefined;

  constructor(main: URL, { id, itemMsMax }: Campaign, plant: string | undefined) {
    const { execArgv, env } = plant === undefined ? { execArgv: [], env: process.env } : withPlant(plant);
    this.campaignId = id;
    this.#msMax = itemMsMax;
    this.#child = fork(main, {
      execArgv,
      // The code under test has no use for the queue's credentials.
      env: Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('NATS_'))),
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.#child.stderr?.on('data', (data: Buffer) => {
      this.#output = (this.#output + data.toString()).slice(-outputKeptMax);
    });
    this.#child.on('message', (answer: JobAnswer) => this.#answer(answer));
    this.#child.on('error', (error) => this.stop(error.message));
    this.#child.once('close', (code, signal) => {
      const error = this.#output.split('\n').find((line) => /error\b.*:/i.test(line));
      this.stop(`the job process exited with ${signal ?? `code ${code}`}${error ? ` (${error.trim()})` : ''}`);
    });
  }

  /** Whether it can take another request. */
  get isAlive(): boolean {
    return this.#end === undefined;
  }

  /** Never rejects. After a crash the process is gone, because its state is unknown. */
  async ask(request: JobRequest): Promise<JobAnswer> {
    if (this.#end !== undefined) return { crash: this.#end };
    const timer = setTimeout(
      () => this.stop(`it ran for more than ${this.#msMax / 1000} s (--job-limit)`),
      this.#msMax,
    );
    const answer = await new Promise<JobAnswer>((resolve) => {
      this.#answer = resolve;
      this.#child.send(request);
    });
    clearTimeout(timer);
    if ('crash' in answer) this.stop(answer.crash);
    return answer;
  }

  /** Kills the process. A request in flight is answered with `why` as its crash. */
  stop(why = 'stopped'): void {
    this.#end ??= why;
    this.#child.kill('SIGKILL');
    this.#answer({ crash: this.#end });
  }
}
