/** A generated cluster of one node, whose credentials a test changes. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { Bench, type Running } from '../cli/command-line.js';

export const patiently = { timeout: 60_000, interval: 20 };

/** It ends with the test. */
export class SecuredNode {
  readonly bench = new Bench();
  readonly config = this.at('cluster.yaml');
  #running: Running | undefined;

  constructor() {
    onTestFinished(() => this.bench.clean());
  }

  get log(): string {
    return this.#running?.stderr ?? '';
  }

  at(name: string): string {
    return join(this.bench.folder, name);
  }

  read(name: string): string {
    return readFileSync(this.at(name), 'utf8');
  }

  /** Administrators get a free port, because tests run side by side. */
  async generate(...flags: readonly string[]): Promise<void> {
    const [port, ofAdministrator] = await this.bench.ports(2);
    await this.bench.run('config', 'new', 'shop', `a=127.0.0.1:${port}`, '--dir', this.bench.folder, ...flags);
    this.bench.file('cluster.yaml', this.read('cluster.yaml').replace(':7100"', `:${ofAdministrator}"`));
  }

  async credential(words: string): Promise<void> {
    const ended = await this.bench.run('credential', ...words.split(' '), '--config', this.config);
    expect(ended).toMatchObject({ code: 0, stderr: '' });
  }

  /** Starts the node, and returns the port of its gateway. */
  async serve(gateway?: 'resp' | 'etcd' | 'http'): Promise<number> {
    const tls = ['-cert', '-key'].flatMap((part) => [`--${gateway}${part}`, this.at(`a${part}.pem`)]);
    const flags = [
      ...(gateway === undefined ? [] : [`--${gateway}`, '0', ...tls]),
      ...(gateway === 'etcd' ? ['--etcd-ca', this.at('ca.pem')] : []),
    ];
    const running = this.bench.start(
      'serve',
      '--config',
      this.config,
      '--node',
      'a',
      '--data-dir',
      this.at('data'),
      ...flags,
    );
    this.#running = running;
    await running.printed('"event":"ready"');
    return Number(new RegExp(`"${gateway}":(\\d+)`).exec(running.stderr)?.[1]);
  }

  /** Sends SIGHUP, and returns the log line with its outcome. */
  async reload(): Promise<string> {
    const outcomes = (): readonly string[] => this.log.match(/"event":"reload.*\n/g) ?? [];
    const before = outcomes().length;
    this.#running?.child.kill('SIGHUP');
    await expect.poll(() => outcomes().length, patiently).toBe(before + 1);
    return outcomes().at(-1) as string;
  }

  async change(words: string): Promise<void> {
    await this.credential(words);
    expect(await this.reload()).toContain('"reloaded"');
  }

  /** A copy of the configuration without the clients' limits, so that only the node can enforce them. */
  unlimitedConfig(): string {
    const text = this.read('cluster.yaml').replace(/\{ key: ("[^"]*"), only: [^}]*\}/g, '$1');
    return this.bench.file('unlimited.yaml', text);
  }
}
