/** One build's node in a comparison, through its restarts. */
import { existsSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { vi } from 'vitest';
import { packageRoot } from '../../../src/platform/package-root.js';
import type { NodeProcess } from '../../../src/tools/processes/node-process.js';
import { ProcessCluster, type ProcessClusterOptions } from '../../../src/tools/processes/process-cluster.js';
import type { Restart, Session, Subject } from './subject.js';

/** A build, and how to start it. Without `bin`, it is this checkout's. */
export type Build = Pick<ProcessClusterOptions, 'bin' | 'holdVersion' | 'execArgv'>;

/** The most resident memory that the process has had. Only Linux reports it, and elsewhere it is 0. */
const peakMebibytesOf = ({ pid }: NodeProcess): number => {
  const file = `/proc/${pid}/status`;
  return Math.round(Number((existsSync(file) && /VmHWM:\s*(\d+)/.exec(readFileSync(file, 'utf8'))?.[1]) || 0) / 1024);
};

/** Up to release 0.9.0, a new cluster is ready at protocol version 1, and replies differently until it switches. */
const switched = (node: NodeProcess): Promise<void> =>
  vi.waitFor(
    () => {
      const versionAt = (name: string): unknown => node.log().findLast(({ event }) => event === name)?.version;
      const agreed = versionAt('versionAgreed');
      if (agreed === undefined || versionAt('versionActive') !== agreed) throw new Error(node.logTail());
    },
    { timeout: 120_000 },
  );

/** A durable node with default settings, and a client of it. */
export class Side<Request> {
  readonly #subject: Subject<Request>;
  readonly #build: Build;
  #cluster: ProcessCluster | undefined;
  #session: Session<Request> | undefined;
  /** The most resident memory that any of its processes has had. */
  peakMebibytes = 0;

  constructor(subject: Subject<Request>, build: Build) {
    this.#subject = subject;
    this.#build = build;
  }

  get #node(): NodeProcess {
    return this.#cluster?.nodes[0] as NodeProcess;
  }

  /** Replaces the node, if there is one, by an empty one. */
  async start(): Promise<void> {
    await this.stop();
    const { bin } = this.#build;
    this.#cluster = await ProcessCluster.start({
      name: 'compared',
      nodes: 1,
      check: 'inline',
      durable: true,
      traceDir: tmpdir(),
      ...this.#subject.options(bin === undefined ? packageRoot : dirname(dirname(bin))),
      ...this.#build,
    });
    if (bin !== undefined) await switched(this.#node);
    this.#session = await this.#subject.open(this.#cluster);
  }

  /** Sends the requests in order, and returns their replies. Rejects if the node fails, or its judge refuses a step. */
  async run(requests: readonly Request[]): Promise<unknown[]> {
    const node = this.#node;
    const replies: unknown[] = [];
    const exited = node.exited.then(() => Promise.reject(new Error(`the node exited: ${node.logTail(2)}`)));
    exited.catch(() => undefined);
    for (const request of requests) replies.push(await Promise.race([this.#session?.send(request), exited]));
    this.peakMebibytes = Math.max(this.peakMebibytes, peakMebibytesOf(node));
    const violation = node.log().find(({ event }) => event === 'violation');
    if (violation !== undefined) throw new Error(JSON.stringify(violation));
    return replies;
  }

  async restart(signal: Restart): Promise<void> {
    const cluster = this.#cluster as ProcessCluster;
    await this.#session?.close();
    await this.#node.end(signal, 120_000);
    await cluster.restart(this.#node);
    this.#session = await this.#subject.open(cluster);
  }

  async stop(): Promise<void> {
    await this.#session?.close();
    await this.#cluster?.stop(0);
    this.#session = undefined;
    this.#cluster = undefined;
  }
}
