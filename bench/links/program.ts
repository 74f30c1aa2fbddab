/** A child process that cannot outlive this one. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';

/** The arguments of `spawn` for a command that gets `signal` when this process ends, however that happens. */
export const tiedToParent = (words: readonly string[], signal = 'KILL'): [string, string[]] => [
  'setpriv',
  ['--pdeathsig', signal, ...words],
];

/** Variables such as `IRONKEEL_DATA_DIR`, `ETCD_NAME` or a proxy must not reach the nodes. */
const env = {
  PATH: process.env.PATH,
  IRONKEEL_BOOTSTRAP: 'true',
  ...(process.arch !== 'x64' && { ETCD_UNSUPPORTED_ARCH: process.arch }),
};

/** A running or finished command. */
export class Program {
  stdout = '';
  stderr = '';
  hasExited = false;
  /** The exit code, or null after a signal. */
  readonly exited: Promise<number | null>;
  readonly #child: ChildProcessWithoutNullStreams;

  constructor(words: readonly string[], cwd: string) {
    this.#child = spawn(...tiedToParent(words), { cwd, env });
    for (const name of ['stdout', 'stderr'] as const)
      this.#child[name].setEncoding('utf8').on('data', (text: string) => {
        this[name] += text;
      });
    this.exited = once(this.#child, 'close').then(([code]) => {
      this.hasExited = true;
      return code as number | null;
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Resolves to the standard output. Rejects unless the exit code is 0. */
  async succeeded(): Promise<string> {
    const code = await this.exited;
    if (code === 0) return this.stdout;
    throw new Error(`${this.#child.spawnargs.join(' ')} exited with ${code}:\n${this.stderr.slice(-2000)}`);
  }

  /** Sends a signal, and waits for the exit. */
  stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<number | null> {
    this.#child.kill(signal);
    return this.exited;
  }
}
