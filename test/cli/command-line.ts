/**
 * The built command line: commands that run to their end in this process, and child processes, each ended by its id
 * when a test is over.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { createSocket, type Socket } from 'node:dgram';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { vi } from 'vitest';
import { forgetUserCode } from '../../src/protocol/purity/user-code.js';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';

const bin = fileURLToPath(new URL('../../bin/ironkeel.js', import.meta.url));
const main = new URL('../../dist/src/cli/main.js', import.meta.url).href;
const plantLoader = new URL('../../dist/src/cli/plants/plant-loader.js', import.meta.url).href;

/** How a command ended. */
export interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** How a command is run: unless told otherwise, by the built package. */
export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly execArgv?: readonly string[];
  readonly program?: string;
  /** A program that runs `node`, and its own words. */
  readonly under?: readonly string[];
  /** The executable of Node.js. */
  readonly node?: string;
  readonly cwd?: string;
  /** Whether the test writes to the command's standard input. */
  readonly hasInput?: boolean;
}

/** A command under way. */
export class Running {
  readonly child: ChildProcess;
  readonly ended: Promise<Ended>;
  stdout = '';
  stderr = '';
  #watchers: (() => void)[] = [];

  constructor(args: readonly string[], options: RunOptions = {}) {
    const { env = {}, execArgv = [], program = bin, under = [], node = process.execPath, cwd } = options;
    const [command = process.execPath, ...words] = [...under, node, ...execArgv, program, ...args];
    this.child = spawn(command, words, {
      cwd,
      stdio: [options.hasInput === true ? 'pipe' : 'ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...env },
    });
    this.child.stdout?.on('data', (data: Buffer) => this.#add('stdout', data));
    this.child.stderr?.on('data', (data: Buffer) => this.#add('stderr', data));
    this.ended = new Promise((resolve) => {
      this.child.once('close', (code) => {
        resolve({ code, stdout: this.stdout, stderr: this.stderr });
        this.#check();
      });
    });
  }

  /** Resolves when `text` was printed on stdout or stderr; rejects where the command ends without. */
  async printed(text: string): Promise<void> {
    while (!this.stdout.includes(text) && !this.stderr.includes(text)) {
      const end = this.child.exitCode ?? this.child.signalCode;
      if (end !== null) throw new Error(`ended (${end}) without printing "${text}": ${this.stdout}${this.stderr}`);
      await new Promise<void>((resolve) => this.#watchers.push(resolve));
    }
  }

  #add(stream: 'stdout' | 'stderr', data: Buffer): void {
    this[stream] += data.toString();
    this.#check();
  }

  #check(): void {
    for (const watcher of this.#watchers.splice(0)) watcher();
  }
}

/** Keeps what is written to a stream of this process, until it is restored. */
const keptFrom = (stream: NodeJS.WriteStream) => {
  const write = vi.spyOn(stream, 'write').mockReturnValue(true);
  return { text: () => write.mock.calls.map(([chunk]) => String(chunk)).join(''), restore: () => write.mockRestore() };
};

/** Commands in this process wait for each other: they share its streams and its exit code. */
let lastHere: Promise<unknown> = Promise.resolve();

/** What one test starts and makes; `clean` ends and removes it. */
export class Bench {
  readonly #running: Running[] = [];
  readonly #sockets: Socket[] = [];
  readonly #ports: number[] = [];
  readonly folder = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));

  start(...args: readonly string[]): Running {
    return this.startWith({}, args);
  }

  startWith(options: RunOptions, args: readonly string[]): Running {
    const running = new Running(args, options);
    this.#running.push(running);
    return running;
  }

  /**
   * Runs a command to its end in this process, which saves the half second that a new one needs to load. One with a
   * planted bug gets a process. So must a node that is to run: `serve`.
   */
  run(...args: readonly string[]): Promise<Ended> {
    const ended = lastHere.then(() => this.#runHere(args));
    lastHere = ended.catch(() => undefined);
    return ended;
  }

  async #runHere(args: readonly string[]): Promise<Ended> {
    const { runCommand } = (await import(main)) as typeof import('../../src/cli/main.js');
    // The report would name the modules of earlier tests.
    if (args[0] === 'check') forgetUserCode();
    const { exitCode } = process;
    const [stdout, stderr] = [keptFrom(process.stdout), keptFrom(process.stderr)];
    try {
      process.exitCode = undefined;
      const code = await runCommand(args, (plant) => this.#runPlanted(plant, args));
      return { code, stdout: stdout.text(), stderr: stderr.text() };
    } finally {
      process.exitCode = exitCode;
      for (const stream of [stdout, stderr]) stream.restore();
    }
  }

  async #runPlanted(plant: string, args: readonly string[]): Promise<number> {
    const options = { env: { IRONKEEL_PLANT: plant }, execArgv: ['--import', plantLoader] };
    const { code, stdout, stderr } = await this.startWith(options, args).ended;
    process.stdout.write(stdout);
    process.stderr.write(stderr);
    if (code === null) throw new Error(`ended by a signal: ${args.join(' ')}`);
    return code;
  }

  /** Writes a file of the test's folder; its path. */
  file(name: string, text: string): string {
    const path = join(this.folder, name);
    writeFileSync(path, text);
    return path;
  }

  /** A bound UDP socket on the loopback interface, and its port. */
  async socket(): Promise<{ readonly socket: Socket; readonly port: number }> {
    const socket = createSocket('udp4');
    this.#sockets.push(socket);
    await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve));
    return { socket, port: socket.address().port };
  }

  /** Free ports, which no other test is given until this one is over. */
  async ports(count: number): Promise<readonly number[]> {
    const ports = await freePorts(count);
    this.#ports.push(...ports);
    return ports;
  }

  /** A configuration of `count` nodes, a, b, c…, on free ports. */
  async cluster(count: number, extra = 'system: ironrsm\napplication: kv\n'): Promise<string> {
    const ports = await this.ports(count);
    const nodes = ports.map((port, i) => `  - { id: ${'abcdefg'[i]}, address: "127.0.0.1:${port}" }\n`).join('');
    return this.file('cluster.yaml', `cluster: test\n${extra}nodes:\n${nodes}`);
  }

  /** Starts the nodes `ids`, which are all of the cluster, and waits until they take part. */
  async serveAll(config: string, ids: readonly string[], ...flags: readonly string[]): Promise<readonly Running[]> {
    const nodes = ids.map((id) => this.startNode(config, id, ...flags));
    await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
    return nodes;
  }

  /** Starts the only node of its cluster, and waits until it is ready. */
  async serve(config: string, id: string, ...flags: readonly string[]): Promise<Running> {
    const [node] = await this.serveAll(config, [id], ...flags);
    return node as Running;
  }

  /** Starts the node `id`, which waits for the others. */
  startNode(config: string, id: string, ...flags: readonly string[]): Running {
    return this.start('serve', '--config', config, '--node', id, '--in-memory', '--trace-dir', this.folder, ...flags);
  }

  async clean(): Promise<void> {
    for (const { child } of this.#running) child.kill('SIGKILL');
    await Promise.all(this.#running.map((r) => r.ended));
    for (const socket of this.#sockets) socket.close();
    releasePorts(this.#ports);
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** The last line of a command's stdout as the JSON object that `--json` promises. */
export const lastJson = (stdout: string): Record<string, unknown> =>
  JSON.parse(stdout.trimEnd().split('\n').at(-1) ?? '') as Record<string, unknown>;

/** The log lines of a node. */
export const logLines = (stderr: string): readonly Record<string, unknown>[] =>
  stderr
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Record<string, unknown>);
