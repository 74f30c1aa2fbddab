/** The nodes of a service on real libraries, each in its own image, and the replies that they owe. */
import { realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFailed, onTestFinished } from 'vitest';
import { type Image, interfaceText, nodeFlags, serviceFile, unpack } from '../../bench/libraries/image.js';
import { connect } from '../../src/index.js';
import { sized } from '../campaign-size.js';
import { Bench, type Ended, lastJson, type Running } from '../cli/command-line.js';

/** The Node.js of the nodes and of `api.apply`. */
const node = process.env.IRONKEEL_TEST_NODE ?? process.execPath;

/** Replicas compare their states at most this often, so each round of calls gets a comparison. */
const comparisonPeriodMs = 110;

export const ids = sized('ab', 'abc');

export type Entry = 'serve' | 'embedded';

/** The calls that one release executed in a row. */
interface Period {
  readonly image: Image;
  readonly requests: { readonly tag: string; readonly n: number }[];
  readonly replies: string[];
}

export class LibraryCluster {
  readonly nodes: Record<string, Running> = {};
  readonly #bench = new Bench();
  readonly #folder = realpathSync(this.#bench.folder);
  readonly #engine: string;
  readonly #entry: Entry;
  readonly #periods: Period[];
  #name = 'first';
  #ports: readonly number[] = [];
  #client: Awaited<ReturnType<typeof connect>> | undefined;
  #rounds = 0;

  constructor(engine: string, entry: Entry, image: Image) {
    this.#engine = engine;
    this.#entry = entry;
    this.#periods = [{ image, requests: [], replies: [] }];
    onTestFailed(() => {
      for (const [id, { stderr }] of Object.entries(this.nodes)) console.error(`${id}: ${stderr.slice(-2500)}`);
    });
    onTestFinished(async () => {
      await this.#bench.clean();
      await this.#client?.close();
    });
  }

  /** The release that executes requests. */
  get active(): Image {
    return this.#period.image;
  }

  /** Starts all nodes. `prepare` fills a node's data directory first. */
  async found(prepare?: (id: string) => Promise<void>): Promise<void> {
    this.#ports = await this.#bench.ports(ids.length);
    for (const id of ids) await prepare?.(id);
    await Promise.all([...ids].map((id) => this.mustStart(id, this.active)));
    const module = this.#bench.file('interface.mjs', interfaceText(this.active.libraries));
    this.#client = await connect(this.#bench.file(`${this.#name}.yaml`, this.#config(module)), { timeoutMs: 60_000 });
  }

  /** Returns how the node ended, if it did so before it was ready. */
  async start(id: string, image: Image, ...flags: readonly string[]): Promise<Ended | undefined> {
    const running =
      this.#entry === 'embedded'
        ? this.#run(id, image, 'server.mjs', [id, this.#data(id)])
        : this.#ironkeel(id, image, ['serve', ...this.#place(id), '--trace-dir', this.#folder, ...flags]);
    this.nodes[id] = running;
    return Promise.race([
      running.printed('"event":"ready"').then(
        () => undefined,
        () => running.ended,
      ),
      running.ended,
    ]);
  }

  async mustStart(id: string, image: Image, ...flags: readonly string[]): Promise<void> {
    expect((await this.start(id, image, ...flags))?.stderr, `${id} does not start`).toBeUndefined();
  }

  async stop(some: string, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    this.#expectRunning(some);
    for (const id of some) this.nodes[id].child.kill(signal);
    for (const id of some) expect((await this.nodes[id].ended).stderr).not.toContain('"event":"violation"');
  }

  /** Calls every request, `rounds` times. From the first reply with the logic of `next`, that release is active. */
  async call(rounds: number, next?: Image): Promise<void> {
    for (let i = 0; i < rounds; i++) {
      const n = ++this.#rounds;
      for (const { name: tag } of this.active.libraries) {
        const reply: string = await this.#unlessStopped(this.#client[tag]({ n }));
        if (next !== undefined && next !== this.active && reply.startsWith(`${next.rate} `)) this.activate(next);
        this.#period.requests.push({ tag, n });
        this.#period.replies.push(reply);
      }
      await sleep(comparisonPeriodMs);
    }
  }

  activate(image: Image): void {
    if (image !== this.active) this.#periods.push({ image, requests: [], replies: [] });
  }

  /** Replaces a node by one with an empty data directory. */
  async replace(id: string): Promise<void> {
    await this.stop(id, 'SIGKILL');
    rmSync(this.#data(id), { recursive: true });
    await this.mustStart(id, this.active, '--join');
  }

  /** Saves a backup, and goes on with a new cluster that is restored from it. */
  async restore(): Promise<void> {
    const backup = join(this.#folder, 'backup');
    const snapshot = async (...words: readonly string[]): Promise<void> =>
      expect(await this.#ironkeel('tool', this.active, ['snapshot', ...words, backup]).ended).toMatchObject({
        code: 0,
      });
    await snapshot('save', '--config', 'cluster.yaml');
    await this.#client?.close();
    await this.stop(ids);
    this.#name = 'restored';
    await this.found((id) => snapshot('restore', ...this.#place(id)));
  }

  /** Stops the nodes. Compares every reply with that of `api.apply`, in a process without a node for each release. */
  async verify(): Promise<void> {
    await this.stop(ids);
    let state: unknown = null;
    for (const { image, requests, replies } of this.#periods) {
      const words = [JSON.stringify(state), JSON.stringify(requests)];
      const { code, stderr } = await this.#run('plain', image, 'apply.mjs', words).ended;
      expect(code, stderr).toBe(0);
      const expected = lastJson(stderr);
      expect(replies.length).toBeGreaterThan(0);
      expect(replies).toEqual(expected.replies);
      state = expected.state;
    }
  }

  get #period(): Period {
    return this.#periods.at(-1) as Period;
  }

  #data(id: string): string {
    return join(this.#folder, `${this.#name}-${id}`);
  }

  #place(id: string): readonly string[] {
    return ['--config', 'cluster.yaml', '--node', id, '--data-dir', this.#data(id)];
  }

  #config(module: string): string {
    const members = this.#ports.map((port, i) => `  - { id: ${ids[i]}, address: "127.0.0.1:${port}" }\n`).join('');
    return `cluster: ${this.#name}\nsystem: ${this.#engine}\napplication: ${module}\nnodes:\n${members}`;
  }

  #run(machine: string, image: Image, program: string, words: readonly string[]): Running {
    const cwd = join(this.#folder, `image-${machine}`);
    unpack(cwd, image, this.#config(serviceFile(image.libraries)));
    return this.#bench.startWith({ node, cwd, program, execArgv: nodeFlags(image.libraries) }, words);
  }

  #ironkeel(machine: string, image: Image, words: readonly string[]): Running {
    return this.#run(machine, image, join(image.ironkeel, 'bin', 'ironkeel.js'), words);
  }

  #expectRunning(some: string): void {
    for (const id of some) {
      const { child, stderr } = this.nodes[id];
      expect(child.exitCode ?? child.signalCode, `${id} stopped by itself: ${stderr.slice(-1500)}`).toBeNull();
    }
  }

  /** Fails at once if a node ends, instead of waiting for a cluster that has lost its majority. */
  async #unlessStopped<A>(work: Promise<A>): Promise<A> {
    const ended = Object.values(this.nodes).map((running) => running.ended);
    await Promise.race([work.catch(() => undefined), ...ended]);
    this.#expectRunning(ids);
    return work;
  }
}
