/** A user of `ironkeel dev`, who edits files, reads the log and presses keys. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { CallReply } from '../../../src/cli/dev/model.js';
import type { Bench, Running } from '../command-line.js';

/** Options for `expect.poll`. They only end a test that hangs. */
export const patiently = { timeout: 120_000, interval: 50 };

export const counterService = `import { S, service } from 'ironkeel';
import { step } from './step.js';
console.log('loading the counter');
export default service({
  name: 'tally',
  init: { total: 0 },
  requests: {
    add: { returns: S.nat, apply: (state) => {
      for (const word of ['adding', 'adding']) console.log(word);
      return [{ ...state, total: state.total + step }, state.total + step];
    } },
    echo: { args: { text: S.text(99), times: S.optional(S.int(1, 3), 1) }, returns: S.text(300), read: (_, { text, times }) => {
      if (text === 'throw') throw new Error('as asked');
      return text.repeat(times);
    } },
  },
});
`;

/** Writes the counter's project. */
export const counterProject = async (bench: Bench, nodes: number): Promise<void> => {
  bench.file('step.ts', 'export const step: number = 1;\n');
  bench.file('counter.ts', counterService);
  await bench.cluster(nodes, 'system: ironrsm\napplication: ./counter.ts\n');
};

const processes = (): readonly (readonly [pid: number, parent: number])[] =>
  execFileSync('ps', ['-A', '-o', 'pid=,ppid=,stat='], { encoding: 'utf8' })
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .flatMap(([pid, parent, state]) => (state?.startsWith('Z') ? [] : [[Number(pid), Number(parent)] as const]));

export const stillAlive = (pids: readonly number[]): readonly number[] =>
  processes().flatMap(([pid]) => (pids.includes(pid) ? [pid] : []));

export class Developer {
  readonly command: Running;
  readonly #directory: string;
  #readLength = 0;

  constructor(command: Running, directory: string) {
    this.command = command;
    this.#directory = directory;
  }

  static start(bench: Bench, ...args: readonly string[]): Developer {
    return new Developer(bench.startWith({ cwd: bench.folder, hasInput: true }, ['dev', ...args]), bench.folder);
  }

  get url(): URL {
    return new URL(/http:\/\/\S+/.exec(this.command.stdout)?.[0] as string);
  }

  /** All processes below the command. */
  get descendants(): readonly number[] {
    const all = processes();
    const found = [this.command.child.pid];
    for (const one of found) found.push(...all.flatMap(([pid, parent]) => (parent === one ? [pid] : [])));
    return found.slice(1) as number[];
  }

  /** Waits for `text` in the unread part of the log. Returns that part, up to the end of the text's line. */
  async read(text: string): Promise<string> {
    const { command } = this;
    const pattern = new RegExp(`^[^]*?${RegExp.escape(text)}.*\\n`);
    const unread = (): string => command.stdout.slice(this.#readLength);
    await expect.poll(() => (command.child.exitCode === null ? unread() : `${text}\n`), patiently).toMatch(pattern);
    const part = pattern.exec(unread())?.[0];
    if (part === undefined) throw new Error(`ended without printing "${text}": ${command.stdout}${command.stderr}`);
    this.#readLength += part.length;
    return part;
  }

  edit(file: string, before: string, after: string): void {
    const path = join(this.#directory, file);
    const text = readFileSync(path, 'utf8');
    expect(text).toContain(before);
    writeFileSync(path, text.replace(before, after));
  }

  press(key: string): void {
    this.command.child.stdin?.write(key);
  }

  async reset(): Promise<void> {
    this.press('r');
    await this.read('Press y');
    this.press('y');
  }

  /** The reply that the dashboard's form would show. */
  async call(name: string, ...words: readonly string[]): Promise<string> {
    return (await this.request<CallReply>('POST', 'call', { name, words: JSON.stringify(words) })).lines.join('\n');
  }

  async request<A>(method: string, path: string, query: Readonly<Record<string, string>>): Promise<A> {
    const { origin, search } = this.url;
    return (await fetch(`${origin}/${path}${search}&${new URLSearchParams(query)}`, { method })).json() as Promise<A>;
  }
}
