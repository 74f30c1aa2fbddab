/** A real nats-server on a loopback port of its own, and the commands that use it. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { releasePorts } from '../../../src/tools/processes/free-ports.js';
import { type Bench, type Ended, lastJson } from '../command-line.js';

/** Debian installs it outside a normal user's PATH. */
export const natsServerProgram: string | undefined = ['nats-server', '/usr/sbin/nats-server'].find(
  (program) => spawnSync(program, ['--version']).status === 0,
);

/** A suite that is skipped, and says why in its name, if nats-server is missing. */
export const describeWithNats = (name: string, suite: () => void): void => {
  describe.skipIf(natsServerProgram === undefined)(natsServerProgram ? name : `${name} (no nats-server)`, suite);
};

/** The result of `campaign watch --json`. */
export interface Watched extends Ended {
  readonly json: Record<string, unknown>;
}

/** One server. It keeps its port and its store across restarts. */
export class NatsServer {
  readonly port: number;
  readonly #bench: Bench;
  readonly #args: readonly string[];
  #child: ChildProcess | undefined;

  private constructor(bench: Bench, port: number, args: readonly string[]) {
    this.#bench = bench;
    this.port = port;
    this.#args = args;
  }

  /** `configuration` is the text of a configuration file. */
  static async start(bench: Bench, configuration = 'jetstream: enabled'): Promise<NatsServer> {
    const [port = 0] = await bench.ports(1);
    const store = mkdtempSync(join(bench.folder, 'nats-'));
    const file = bench.file(`nats-${port}.conf`, `${configuration}\n`);
    const args = ['--config', file, '--addr', '127.0.0.1', '--port', String(port), '--store_dir', store];
    const server = new NatsServer(bench, port, args);
    releasePorts([port]);
    await server.resume();
    return server;
  }

  get url(): string {
    return `nats://127.0.0.1:${this.port}`;
  }

  /** Starts the process, and waits until it is ready. */
  resume(): Promise<void> {
    const child = spawn(natsServerProgram as string, this.#args, { stdio: ['ignore', 'ignore', 'pipe'] });
    this.#child = child;
    let log = '';
    return new Promise((resolve, reject) => {
      child.stderr.on('data', (data: Buffer) => {
        log += data.toString();
        if (log.includes('Server is ready')) resolve();
      });
      child.once('close', () => reject(new Error(`nats-server ended: ${log}`)));
    });
  }

  /** Kills the process, without giving it time to flush anything. */
  async kill(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child?.kill('SIGKILL') === true) await once(child, 'close');
  }

  /** The CPU time of the current process; `undefined` without /proc. */
  cpuSeconds(): number | undefined {
    if (process.platform !== 'linux') return undefined;
    const fields = readFileSync(`/proc/${this.#child?.pid}/stat`, 'utf8').split(' ');
    return (Number(fields[13]) + Number(fields[14])) / 100;
  }

  /** The arguments of `ironkeel campaign LINE` for this server. */
  words(line: string): readonly string[] {
    return ['campaign', ...line.split(' '), '--server', this.url];
  }

  /** Runs `ironkeel campaign LINE` in this process. */
  run(line: string): Promise<Ended> {
    return this.#bench.run(...this.words(line));
  }

  /** The same, and it must succeed. */
  async succeed(line: string): Promise<Ended> {
    const ended = await this.run(line);
    expect(ended.code, `${line}\n${ended.stdout}${ended.stderr}`).toBe(0);
    return ended;
  }

  /** Watches a campaign to its end. */
  async watch(line: string): Promise<Watched> {
    const ended = await this.run(`watch ${line} --json --out ${this.#bench.folder}`);
    expect(ended.stdout, ended.stderr).not.toBe('');
    return { ...ended, json: lastJson(ended.stdout) };
  }
}
