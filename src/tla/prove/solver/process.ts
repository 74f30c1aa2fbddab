/** A solver's process. It is kept between proofs, and does not keep this process alive while it is idle. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';

/** The solver crashed, printed an error or ran out of time, so the proof cannot go on. */
export class SolverFailure extends Error {}

/** The solver cannot be started. */
export class SolverMissing extends SolverFailure {}

const outputLengthMax = 50_000_000;

/** On Windows, Node.js itself ends a process's children with it. */
const hasProcessGroups = process.platform !== 'win32';

/** Ties the solver's life to this process. Returns a function that kills it, with the children of a wrapper script. */
const supervise = (child: ChildProcessWithoutNullStreams): (() => void) => {
  const { pid } = child;
  if (pid === undefined) return () => undefined;
  if (!hasProcessGroups) return () => child.kill('SIGKILL');
  const main = fileURLToPath(new URL('./watchdog-main.js', import.meta.url));
  const watchdog = spawn(process.execPath, [main, `${pid}`], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] });
  watchdog.on('error', () => child.kill('SIGKILL')).unref();
  (watchdog.stdin as Socket).unref();
  return () => {
    watchdog.kill('SIGKILL');
    try {
      process.kill(-pid, 'SIGKILL');
    } catch {
      // The group has already ended.
    }
  };
};

/** Exchanges SMT-LIB text with a command, which is started on demand. */
export class SolverProcess {
  readonly #command: string;
  readonly #args: readonly string[];
  #child: ChildProcessWithoutNullStreams | undefined;
  #kill: (() => void) | undefined;
  #requests = 0;

  constructor(command: string, args: readonly string[]) {
    this.#command = command;
    this.#args = args;
  }

  /** Kills the process. The next request starts a new one. */
  readonly stop = (): void => {
    this.#kill?.();
    this.#kill = undefined;
    this.#child = undefined;
    process.off('exit', this.stop);
  };

  /** The output for `commands`, or `undefined` after `timeoutMs`. Rejects with a `SolverFailure`. */
  send(commands: string, timeoutMs: number): Promise<string | undefined> {
    const child = this.#child ?? this.#start();
    // Each request has its own marker, so that an answer cannot be attributed to another query.
    const marker = `end-${++this.#requests}`;
    const ending = new RegExp(`"?${marker}"?\\r?\\n$`);
    return new Promise((resolve, reject) => {
      let [output, errors] = ['', ''];
      const finish = (result: string | undefined | SolverFailure): void => {
        clearTimeout(timer);
        child.off('close', onClose).off('error', onError);
        child.stdout.off('data', onOutput);
        child.stderr.off('data', onErrorOutput);
        if (typeof result !== 'string') this.stop();
        if (result instanceof SolverFailure) reject(result);
        else resolve(result);
      };
      const onError = ({ code }: NodeJS.ErrnoException): void =>
        finish(new SolverMissing(`the solver ${this.#command} cannot be run (${code}); install it, or give its path`));
      const onClose = (code: number | null, signal: string | null): void => {
        const said = `${output}${errors}`.trim().slice(0, 300);
        finish(new SolverFailure(`the solver ended with ${signal ?? `exit code ${code}`}${said && `: ${said}`}`));
      };
      const onErrorOutput = (data: string): void => {
        errors = (errors + data).slice(0, 1000);
      };
      const onOutput = (data: string): void => {
        output += data;
        if (output.length > outputLengthMax) finish(new SolverFailure('the solver printed too much'));
        else if (/error/i.test(errors)) finish(new SolverFailure(`the solver printed: ${errors.trim()}`));
        else if (ending.test(output.slice(-40))) finish(output.replace(ending, '').trim());
      };
      const timer = setTimeout(() => finish(undefined), Math.min(timeoutMs, 2 ** 31 - 1));
      child.on('close', onClose).on('error', onError);
      child.stdout.on('data', onOutput);
      child.stderr.on('data', onErrorOutput);
      child.stdin.write(`${commands}\n(echo "${marker}")\n`);
    });
  }

  #start(): ChildProcessWithoutNullStreams {
    const child = spawn(this.#command, this.#args, { detached: hasProcessGroups });
    this.#kill = supervise(child);
    // A write fails only if the process has ended, which `send` reports.
    child.stdin.on('error', () => undefined);
    child.stdout.setEncoding('utf8');
    child.stderr.setEncoding('utf8');
    child.once('exit', () => this.#child === child && this.stop());
    child.unref();
    for (const stream of [child.stdin, child.stdout, child.stderr]) (stream as Socket).unref();
    process.once('exit', this.stop);
    this.#child = child;
    return child;
  }
}
