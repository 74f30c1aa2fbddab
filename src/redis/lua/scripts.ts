/** The scripting state of one gateway: its cache, its queues and its worker threads. */

import { createHash } from 'node:crypto';
import { eventLoop } from '../../network/event-loop.js';
import type { KeyQueue } from '../key-queues.js';
import { errorReply, type Reply } from '../resp-reply.js';
import { type Script, ScriptCache } from './cache.js';
import { type Refusal, type ScriptLimits, scriptLimits, stopped } from './jobs.js';
import { ScriptScheduler, type Task } from './scheduler.js';
import { parseShebang } from './shebang.js';
import { type ScriptRunner, ScriptWorkers } from './workers.js';

/** The connection that sent a script. */
export interface Caller {
  isClosed(): boolean;
  /** Resolves when the connection's earlier commands have been answered, and it has room for more replies. */
  earlierCommands(): Promise<void>;
}

/** Costs nothing until the first script arrives. */
export class Scripts {
  readonly cache: ScriptCache;
  readonly #limits: ScriptLimits;
  readonly #workers: ScriptRunner;
  readonly #scheduler: ScriptScheduler;

  /** `newQueue` returns a place in the gateway's queues of keys. */
  constructor(newQueue: () => KeyQueue, limits: Partial<ScriptLimits> = {}, runner?: ScriptRunner) {
    // Some limits are getters that follow the spare memory, which a spread would read only once.
    this.#limits = Object.defineProperties({ ...scriptLimits }, Object.getOwnPropertyDescriptors(limits));
    this.cache = new ScriptCache(this.#limits);
    this.#workers = runner ?? new ScriptWorkers(this.#limits);
    this.#scheduler = new ScriptScheduler(this.#workers, newQueue);
  }

  /** Checks the syntax of a script and caches it, or returns the error. */
  async load(text: Uint8Array, origin: 'eval' | 'load', caller: Caller): Promise<Script | Reply> {
    const sha = createHash('sha1').update(text).digest('hex');
    let script = this.cache.get(sha);
    if (script === undefined) {
      const parsed = parseShebang(text);
      if ('tag' in parsed) return parsed;
      const result = await this.#workers.run({ tag: 'compile', source: parsed.source }, this.#refusalFor(caller));
      if ('message' in result) return errorReply(result.message);
      script = { sha, source: parsed.source, declaresWrites: parsed.declaresWrites };
    }
    this.cache.add(script, origin);
    return script;
  }

  /** Executes a task atomically and at most once. */
  async execute(task: Omit<Task, 'refusal'>, caller: Caller): Promise<Reply> {
    // The task runs in another session, so it could otherwise overtake a pipelined write of its own connection.
    await caller.earlierCommands();
    return this.#scheduler.execute({ ...task, refusal: this.#refusalFor(caller) });
  }

  /** SCRIPT KILL. Returns whether a script was stopped. */
  kill(): boolean {
    return this.#workers.killSlow();
  }

  /** Stops the running scripts and the worker threads. */
  close(): Promise<void> {
    return this.#workers.close();
  }

  #refusalFor(caller: Caller): Refusal {
    const { waitMsMax } = this.#limits;
    const endMs = eventLoop.nowMs() + waitMsMax;
    return () => {
      if (caller.isClosed()) return stopped('was not run because its client disconnected');
      if (eventLoop.nowMs() <= endMs) return undefined;
      return stopped(`could not commit within ${waitMsMax} ms, because its keys or the interpreter stayed busy`);
    };
  }
}
