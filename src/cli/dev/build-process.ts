/** The parent's end of build-main.ts. */
import { type ChildProcess, spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { UsageError } from '../../platform/outcome.js';
import { withoutEnvironmentFlags } from '../../tools/processes/environment.js';
import type { BuildNews, BuildRequest, Method } from './build-main.js';
import type { LoadedBuild } from './loaded-build.js';
import type { Scratch } from './scratch.js';

const errorTextMax = 2_000;

export class BuildProcess {
  /** Gets what the build's modules print while they load. */
  onOutput: (text: string) => void = () => undefined;
  /** Gets each file that the loader reads outside the snapshot. */
  onRead: (file: string, stamp: string) => void = () => undefined;
  readonly #child: ChildProcess;
  readonly #exited: Promise<void>;
  readonly #pending = new Map<number, PromiseWithResolvers<unknown>>();
  #lastId = 0;
  #errorText = '';
  #ending: string | undefined;

  constructor(scratch: Scratch) {
    const main = fileURLToPath(new URL('./build-main.js', import.meta.url));
    const child = spawn(process.execPath, [main, scratch.directory], {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      env: withoutEnvironmentFlags(process.env),
      serialization: 'advanced',
    });
    this.#child = child;
    child.stderr?.on('data', (data: Buffer) => {
      this.#errorText = (this.#errorText + data.toString()).slice(-errorTextMax);
    });
    child.on('message', (news: BuildNews) => this.#receive(news));
    this.#exited = new Promise<unknown>((resolve) =>
      child.on('exit', (code, signal) => resolve(signal ?? code)).on('error', resolve),
    ).then((how) => {
      this.#ending ??= `The code ended its process (${how}). ${this.#errorText}`.trim();
      for (const { reject } of this.#pending.values()) reject(new UsageError(this.#ending));
    });
    scratch.adopt(child.pid, this.#exited);
  }

  get isGone(): boolean {
    return this.#ending !== undefined;
  }

  /** Calls a method in the process. Throws a `UsageError`. */
  async ask<M extends Method>(
    method: M,
    ...args: Parameters<LoadedBuild[M]>
  ): Promise<Awaited<ReturnType<LoadedBuild[M]>>> {
    if (this.#ending !== undefined) throw new UsageError(this.#ending);
    const request: BuildRequest = { id: ++this.#lastId, method, args };
    const reply = Promise.withResolvers<unknown>();
    this.#pending.set(request.id, reply);
    this.#child.send(request, () => undefined);
    return (await reply.promise.finally(() => this.#pending.delete(request.id))) as Awaited<ReturnType<LoadedBuild[M]>>;
  }

  /** Kills the process. Its open calls fail with `why`. */
  end(why: string): Promise<void> {
    this.#ending ??= why;
    this.#child.kill('SIGKILL');
    return this.#exited;
  }

  #receive(news: BuildNews): void {
    if (news.tag === 'output') this.onOutput(news.text);
    else if (news.tag === 'read') this.onRead(news.file, news.stamp);
    else if (news.tag === 'result') this.#pending.get(news.id)?.resolve(news.value);
    else if (news.tag === 'failure') this.#pending.get(news.id)?.reject(new UsageError(news.message));
  }
}
