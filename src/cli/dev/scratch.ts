/** What must not outlive `ironkeel dev`: its child processes, and its temporary directory. */
import { spawn } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';

export class Scratch {
  readonly directory = realpathSync(mkdtempSync(join(tmpdir(), 'ironkeel-dev-')));
  readonly #pids = new Set<number>();
  readonly #reaper: Writable;
  readonly #reaped: Promise<unknown>;

  constructor() {
    const main = fileURLToPath(new URL('./reaper-main.js', import.meta.url));
    // Detached, so that a signal to the terminal's process group does not end it first.
    const reaper = spawn(process.execPath, [main, this.directory], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    });
    this.#reaper = reaper.stdin.on('error', () => undefined);
    this.#reaped = new Promise((resolve) => reaper.on('exit', resolve).on('error', resolve));
  }

  /** Has a process killed if it outlives this one. */
  adopt(pid: number | undefined, exited: Promise<unknown>): void {
    if (pid === undefined) return;
    const report = (): void => void this.#reaper.write(`${JSON.stringify([...this.#pids])}\n`);
    this.#pids.add(pid);
    report();
    void exited.then(() => this.#pids.delete(pid) && report());
  }

  async close(): Promise<void> {
    this.#reaper.end();
    await this.#reaped;
    rmSync(this.directory, { recursive: true, force: true });
  }
}
