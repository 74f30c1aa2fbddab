/** One node of Ironkeel or etcd on its own host, through all its restarts. */
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { binFile } from '../../src/platform/package-root.js';
import { addressOf } from './network.js';
import type { Program } from './program.js';

/** The same on every host. */
export const ports = { peer: 7001, administrator: 7900, gateway: 2379, metrics: 9464 } as const;

/** Polls until `holds`, and rejects after `timeoutMs`. `what` completes "waiting until". */
export const until = async (what: string, holds: () => unknown, timeoutMs = 120_000): Promise<void> => {
  for (const untilMs = performance.now() + timeoutMs; !(await holds()); await sleep(100))
    if (performance.now() > untilMs) throw new Error(`gave up waiting until ${what}`);
};

/** How a cluster runs one of its nodes. */
export interface NodeParts {
  readonly id: string;
  readonly host: number;
  readonly dataDir: string;
  readonly readyPath: string;
  readonly launch: (node: LinkedNode, flags: readonly string[]) => Program;
}

/** A node, which may be stopped. */
export class LinkedNode {
  readonly id: string;
  readonly host: number;
  readonly ip: string;
  readonly dataDir: string;
  /** The build of Ironkeel for the next start. */
  bin = binFile;
  /** Its processes, oldest first. */
  readonly programs: Program[] = [];
  readonly #parts: NodeParts;

  constructor(parts: NodeParts) {
    this.#parts = parts;
    this.id = parts.id;
    this.host = parts.host;
    this.ip = addressOf(parts.host);
    this.dataDir = parts.dataDir;
  }

  get isRunning(): boolean {
    return this.programs.at(-1)?.hasExited === false;
  }

  /** The log of all its processes. */
  get log(): string {
    return this.programs.map(({ stderr }) => stderr).join('');
  }

  start(...flags: readonly string[]): void {
    this.programs.push(this.#parts.launch(this, flags));
  }

  async stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    await this.programs.at(-1)?.stop(signal);
  }

  /** Deletes the data directory. */
  wipe(): void {
    rmSync(this.dataDir, { recursive: true, force: true });
  }

  /** Waits for the readiness probe. Rejects with the end of the log if the node exits. */
  ready(timeoutMs?: number): Promise<void> {
    const isReady = async (): Promise<boolean> => {
      if (!this.isRunning) throw new Error(`node ${this.id} has exited:\n${this.log.slice(-2000)}`);
      return (await this.#get(this.#parts.readyPath)) !== undefined;
    };
    return until(`node ${this.id} is ready`, isReady, timeoutMs);
  }

  /** The first metric whose name matches a regular expression; `NaN` if there is none, or no answer. */
  async metric(pattern: string): Promise<number> {
    return Number((await this.#get('/metrics'))?.match(new RegExp(`^(?:${pattern}) (.*)`, 'm'))?.[1]);
  }

  /** The body of a successful response. It keeps no connection, because the next network has the same addresses. */
  async #get(path: string): Promise<string | undefined> {
    const request = get({ host: this.ip, port: ports.metrics, path, agent: false, signal: AbortSignal.timeout(5000) });
    try {
      const [response] = (await once(
        request.on('error', () => undefined),
        'response',
      )) as [IncomingMessage];
      const body = await text(response);
      return response.statusCode === 200 ? body : undefined;
    } catch {
      return undefined;
    }
  }
}
