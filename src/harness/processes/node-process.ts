/** One node as a child process that must not outlive this one. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { nodeExecutable } from '../../network/node-executable.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Runner } from '../../system/define-system.js';
import type { NodeStats } from '../../system/serve.js';
import { binFile } from '../package-root.js';
import { withoutEnvironmentFlags } from './environment.js';
import { type NodeMessage, statsRequest, stopRequest } from './parent.js';
import { withPlant } from './planted-process.js';

const alive = new Set<ChildProcess>();

// The last resort, for every way in which this process can end by itself.
process.on('exit', () => {
  for (const child of alive) child.kill('SIGKILL');
});

/** A line of a node's log. */
export interface LogLine {
  readonly time: string;
  readonly event: string;
  readonly message?: string;
  readonly resp?: number;
  readonly etcd?: number;
}

/** How a node process ended. `code` is null after a signal. */
export interface NodeExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** What `startNodeProcess` needs. */
export interface NodeProcessOptions {
  readonly id: string;
  readonly address: EndPoint;
  readonly configFile: string;
  readonly check: string;
  /** Whose steps the node takes; by default its host code's. */
  readonly run?: Runner | undefined;
  /** The folder of its journal, if it writes one. */
  readonly journal?: string | undefined;
  /** The folder in which it keeps what it must remember; without it, it forgets when it ends. */
  readonly dataDir?: string | undefined;
  /** Whether it serves clients of Redis, on a port that `respPort` tells. */
  readonly resp?: boolean | undefined;
  /** Further flags of `serve`. */
  readonly serveFlags?: readonly string[] | undefined;
  /** The highest protocol version that it proposes. */
  readonly holdVersion?: number | undefined;
  /** Its `--max-memory`. */
  readonly memoryBytesMax?: number | undefined;
  /** Whether it is new, or lost its folder, and the others are to let it in. */
  readonly join?: boolean | undefined;
  /** Where the node's log goes, one JSON object a line. */
  readonly logFile: string;
  /** Where the traces of its violations go; by default the working directory. */
  readonly traceDir?: string | undefined;
  /** The executable file of another build; by default this one's. */
  readonly bin?: string | undefined;
  /** Further options of `node` itself, such as those of its profiler. */
  readonly execArgv?: readonly string[];
  /** A bug planted in it, and what follows from that. */
  readonly planted?: PlantedNode | undefined;
}

/** A node with a planted bug, in whose host's place the protocol goes on. */
export interface PlantedNode {
  /** `SYSTEM/ID`. */
  readonly plant: string;
  /** Where the traces of its violations go. */
  readonly traceDir: string;
}

/** How long a node may take to stop, unless told otherwise. */
export const graceMsDefault = 20_000;

/** A node that runs in a process of its own. */
export class NodeProcess {
  readonly id: string;
  readonly address: EndPoint;
  /** Resolves when it listens; rejects, with the last lines of its log, where it ends before. */
  readonly ready: Promise<void>;
  /** Resolves when the process is gone. */
  readonly exited: Promise<NodeExit>;
  readonly #child: ChildProcess;
  readonly #logFile: string;
  /** A node listens to its parent only once it is ready, and another build may not know the request. */
  #takesStopRequest = false;
  #stats: NodeStats | undefined;
  #exit: NodeExit | undefined;
  #onStats: (() => void)[] = [];

  constructor(options: NodeProcessOptions) {
    this.id = options.id;
    this.address = options.address;
    this.#logFile = options.logFile;
    const log = openSync(options.logFile, 'a');
    const { configFile, id, check, planted } = options;
    const loaded = planted === undefined ? undefined : withPlant(planted.plant);
    const flags = [
      'serve',
      '--config',
      configFile,
      '--node',
      id,
      ...(options.dataDir === undefined ? ['--in-memory'] : ['--data-dir', options.dataDir]),
      '--check',
      check,
      '--run',
      options.run ?? 'host',
      '--trace-dir',
      planted?.traceDir ?? options.traceDir ?? process.cwd(),
      ...(options.journal === undefined ? [] : ['--journal', options.journal]),
      ...(options.join === true ? ['--join'] : []),
      ...(options.resp === true ? ['--resp', '0'] : []),
      ...(options.serveFlags ?? []),
      ...(options.memoryBytesMax === undefined ? [] : ['--max-memory', String(options.memoryBytesMax)]),
      ...(options.holdVersion === undefined ? [] : ['--hold-version', String(options.holdVersion)]),
    ];
    const execArgv = [...(loaded?.execArgv ?? []), ...(options.execArgv ?? [])];
    this.#child = spawn(nodeExecutable(), [...execArgv, options.bin ?? binFile, ...flags], {
      stdio: ['ignore', log, log, 'ipc'],
      env: withoutEnvironmentFlags(loaded?.env ?? process.env),
    });
    closeSync(log);
    const child = this.#child;
    alive.add(child);
    this.exited = new Promise((resolve) => {
      child.once('close', (code, signal) => {
        alive.delete(child);
        this.#exit = { code, signal };
        this.#answerStats();
        resolve(this.#exit);
      });
    });
    this.ready = new Promise((resolve, reject) => {
      const onReady = (): void => {
        this.#takesStopRequest = options.bin === undefined;
        resolve();
      };
      child.on('message', (message) => this.#onMessage(message as NodeMessage, onReady));
      child.once('error', reject);
      void this.exited.then(({ code }) => {
        reject(new Error(`the node ${this.id} exited with code ${code} before it was ready:\n${this.logTail()}`));
      });
    });
    // Whoever waits for readiness hears of it; nobody else has to.
    this.ready.catch(() => undefined);
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get gone(): boolean {
    return this.#exit !== undefined;
  }

  /** How it ended; `undefined` where it runs. */
  get exit(): NodeExit | undefined {
    return this.#exit;
  }

  /** What the node told last about its counters. */
  get lastStats(): NodeStats | undefined {
    return this.#stats;
  }

  /** Asks for the counters; those told last where the node is gone. */
  async stats(): Promise<NodeStats | undefined> {
    if (this.gone || !this.#child.connected) return this.#stats;
    await new Promise<void>((resolve) => {
      this.#onStats.push(resolve);
      this.#child.send(statsRequest, (error) => {
        if (error !== null) this.#answerStats();
      });
    });
    return this.#stats;
  }

  /**
   * Stops the process where it stands (SIGSTOP); its socket goes on collecting datagrams. A paused process answers
   * nothing, not even `stats` and SIGTERM.
   */
  pause(): void {
    this.#child.kill('SIGSTOP');
  }

  /** Lets a paused process go on. */
  resume(): void {
    this.#child.kill('SIGCONT');
  }

  /**
   * Ends the process with `signal`, by its id, and waits for that; SIGKILL after `graceMs`, since a node that is
   * stopped compares all that it holds once more.
   */
  async end(signal: 'SIGTERM' | 'SIGKILL', graceMs = graceMsDefault): Promise<NodeExit> {
    if (signal === 'SIGTERM' && this.#takesStopRequest && this.#child.connected)
      this.#child.send(stopRequest, (error) => error && this.#child.kill(signal));
    else this.#child.kill(signal);
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), graceMs);
    const exit = await this.exited;
    clearTimeout(timer);
    return exit;
  }

  /** The last lines of the node's log. */
  logTail(lines = 5): string {
    return readFileSync(this.#logFile, 'utf8').trimEnd().split('\n').slice(-lines).join('\n');
  }

  /** What the node logged, line by line; what it printed besides is left out. */
  log(): readonly LogLine[] {
    // The last line may be in the middle of being written.
    const lines = readFileSync(this.#logFile, 'utf8').split('\n').slice(0, -1);
    return lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line) as LogLine);
  }

  /** The port of its gateway of the Redis protocol, once it is ready; `undefined` where it has none. */
  get respPort(): number | undefined {
    return this.log().findLast(({ event }) => event === 'ready')?.resp;
  }

  #onMessage(message: NodeMessage, ready: () => void): void {
    if (message.tag === 'ready') {
      ready();
      return;
    }
    this.#stats = message.stats ?? this.#stats;
    this.#answerStats();
  }

  #answerStats(): void {
    for (const resolve of this.#onStats.splice(0)) resolve();
  }
}
