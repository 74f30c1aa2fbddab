/**
 * Runs the system's resolver in a child process. `getaddrinfo` cannot be cancelled, and Node.js waits for it even in
 * `process.exit`, so a name server that does not answer would delay the exit of this process.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { lookup } from 'node:dns/promises';

type Answer = { readonly addresses: readonly string[] } | { readonly code: string };

/**
 * The child's source. It ignores the signals that reach the whole process group, such as Ctrl-C, because a node still
 * resolves its peers' names during a graceful shutdown.
 */
const program = `
  process.title = 'ironkeel-dns';
  const end = () => process.kill(process.pid, 'SIGKILL');
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
  process.on('disconnect', end).on('error', end).on('message', ([id, host]) =>
    require('node:dns').lookup(host, { all: true }, (error, found) =>
      process.send([id, error ? { code: error.code } : { addresses: found.map(({ address }) => address) }])));`;

/** The executable of such a program ignores `--eval`. Each child would run the program, and start another child. */
const isPackaged = (): boolean =>
  process.versions.electron !== undefined || process.getBuiltinModule('node:sea').isSea();

/** Starts its child for the first lookup. Neither the child nor a lookup keeps this process alive. */
export class LookupProcess {
  /** The callbacks of pending lookups, by ID. Each gets `undefined` if the child exits before it answers. */
  readonly #waiting = new Map<number, (answer: Answer | undefined) => void>();
  readonly #executable: string;
  #child: ChildProcess | undefined;
  #nextId = 0;

  constructor(executable = process.execPath) {
    this.#executable = executable;
  }

  /** The addresses of `host`. Rejects with an error that has a `code`. */
  async lookUp(host: string): Promise<readonly string[]> {
    const answer = isPackaged() ? undefined : await this.#ask(host).catch(() => undefined);
    // Resolve in this process if no child can run: in a packaged program, in a sandbox, or at the process limit.
    if (answer === undefined) return (await lookup(host, { all: true })).map(({ address }) => address);
    if ('code' in answer) throw Object.assign(new Error(`getaddrinfo ${answer.code} ${host}`), answer);
    return answer.addresses;
  }

  #ask(host: string): Promise<Answer | undefined> {
    return new Promise((resolve) => {
      this.#child ??= this.#start();
      this.#waiting.set(this.#nextId, resolve);
      this.#child.send([this.#nextId++, host]);
    });
  }

  #start(): ChildProcess {
    const child = spawn(this.#executable, ['--eval', program], {
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      env: { ...process.env, NODE_OPTIONS: undefined, NODE_EXTRA_CA_CERTS: undefined },
      windowsHide: true,
    });
    const onEnd = (): void => {
      if (this.#child !== child) return;
      this.#child = undefined;
      for (const resolve of this.#waiting.values()) resolve(undefined);
      this.#waiting.clear();
    };
    child.on('error', onEnd).on('disconnect', onEnd);
    child.on('message', ([id, answer]: [number, Answer]) => {
      this.#waiting.get(id)?.(answer);
      this.#waiting.delete(id);
    });
    child.unref();
    child.channel?.unref();
    return child;
  }
}
