/** One node as a child process that must not outlive this one. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import type { Runner } from '../../define/define-system.js';
import type { NodeStats } from '../../operations/real-node/serve.js';
import { binFile } from '../../platform/package-root.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { withoutEnvironmentFlags } from './environment.js';
import { type NodeMessage, statsRequest, stopRequest } from './parent.js';
import { withPlant } from './planted-process.js';

const alive = new Set<ChildProcess>();

// Kills any remaining nodes when this process exits.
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
  readonly http?: number;
  readonly keepsServing?: boolean;
}

/** How a node process ended. `code` is null after a signal. */
export interface NodeExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** The options of a `NodeProcess`. */
export interface NodeProcessOptions {
  readonly id: string;
  readonly address: EndPoint;
  readonly configFile: string;
  readonly check: string;
  /** Whether the node runs its host code (the default) or its protocol. */
  readonly run?: Runner | undefined;
  /** The directory of its audit journal, if it writes one. */
  readonly journal?: string | undefined;
  /** Its data directory. Without one, it runs in memory. */
  readonly dataDir?: string | undefined;
  /** Whether it serves Redis clients, on the port `respPort`. */
  readonly resp?: boolean | undefined;
  /** Further flags of `serve`. */
  readonly serveFlags?: readonly string[] | undefined;
  /** The highest protocol version that it proposes. */
  readonly holdVersion?: number | undefined;
  /** Its `--max-memory`. */
  readonly memoryBytesMax?: number | undefined;
  /** Whether it starts with `--join`, because it is new or lost its data directory. */
  readonly join?: boolean | undefined;
  /** The node's log file, with one JSON object per line. */
  readonly logFile: string;
  /** The directory for violation traces; by default the working directory. */
  readonly traceDir?: string | undefined;
  /** The executable file of another build; by default this one's. */
  readonly bin?: string | undefined;
  /** Further options of `node` itself, such as those of its profiler. */
  readonly execArgv?: readonly string[];
  /** The bug to inject, if any. */
  readonly planted?: PlantedNode | undefined;
  /** Gets every message of the process, including those of a module that `execArgv` preloads. */
  readonly onMessage?: (message: unknown) => void;
}

/** A node with an injected bug. After a violation, the protocol takes over from its host. */
export interface PlantedNode {
  /** `SYSTEM/ID`. */
  readonly plant: string;
  /** The directory for violation traces. */
  readonly traceDir: string;
}

/** The default time that a node gets to stop cleanly. */
export const graceMsDefault = 20_000;

/** A node that runs in a process of its own. */
export class NodeProcess {
  readonly id: string;
  readonly address: EndPoint;
  /** Resolves when the node is ready. Rejects with the end of its log if it exits first. */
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
      // No other process knows the directory, and a demo must run on a machine without locks too.
      ...(options.dataDir !== undefined && options.bin === undefined ? ['--accept-unlocked'] : []),
      ...(options.join === true ? ['--join'] : []),
      ...(options.resp === true ? ['--resp', '0'] : []),
      // These clusters are disposable. Another build may not know the flag.
      ...(options.bin === undefined ? ['--accept-unsafe-network'] : []),
      ...(options.serveFlags ?? []),
      ...(options.memoryBytesMax === undefined ? [] : ['--max-memory', String(options.memoryBytesMax)]),
      ...(options.holdVersion === undefined ? [] : ['--hold-version', String(options.holdVersion)]),
    ];
    const execArgv = [...(loaded?.execArgv ?? []), ...(options.execArgv ?? [])];
    this.#child = spawn(process.execPath, [...execArgv, options.bin ?? binFile, ...flags], {
      stdio: ['ignore', log, log, 'ipc'],
      // The harness's clusters are disposable, so they need no `ironkeel init`.
      env: { ...withoutEnvironmentFlags(loaded?.env ?? process.env), IRONKEEL_BOOTSTRAP: 'true' },
    });
    closeSync(log);
    const child = this.#child;
    alive.add(child);
    if (options.onMessage !== undefined) child.on('message', options.onMessage);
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
    // Avoids an unhandled rejection if no caller awaits `ready`.
    this.ready.catch(() => undefined);
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get gone(): boolean {
    return this.#exit !== undefined;
  }

  /** The exit status; `undefined` while the process runs. */
  get exit(): NodeExit | undefined {
    return this.#exit;
  }

  /** The counters that the node reported last. */
  get lastStats(): NodeStats | undefined {
    return this.#stats;
  }

  /** Requests the node's counters. Returns the last reported ones if it has exited. */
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

  /** Sends a message to a preloaded module. It is lost if the process has exited. */
  send(message: object): void {
    this.#child.send(message, () => undefined);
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
   * Stops the process and waits for its exit. Sends SIGKILL after `graceMs`, which must allow for the node's final
   * comparison of its whole state.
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

  /** The JSON lines of the node's log. Other output is skipped. */
  log(): readonly LogLine[] {
    // The last line may be in the middle of being written.
    const lines = readFileSync(this.#logFile, 'utf8').split('\n').slice(0, -1);
    return lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line) as LogLine);
  }

  /** The port of its Redis gateway, if it has one and is ready. */
  get respPort(): number | undefined {
    return this.log().findLast(({ event }) => event === 'ready')?.resp;
  }

  /** The port on which it answers HTTP, if it has one and is ready. */
  get httpPort(): number | undefined {
    return this.log().findLast(({ event }) => event === 'ready')?.http;
  }

  #onMessage(message: NodeMessage, ready: () => void): void {
    if (message.tag === 'ready') {
      ready();
      return;
    }
    if (message.tag !== 'stats' && message.tag !== 'stopped') return;
    this.#stats = message.stats ?? this.#stats;
    this.#answerStats();
  }

  #answerStats(): void {
    for (const resolve of this.#onStats.splice(0)) resolve();
  }
}
