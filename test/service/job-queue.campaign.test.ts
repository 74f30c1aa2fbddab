/** The job queue of the packed package, under load, through everything that happens to a service in production. */
import { cpSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { Bench } from '../cli/command-line.js';
import { unpackInto } from '../package/packed.js';
import { eventually, serviceCluster } from './releases.js';

const jobCount = 50_000;
const visibleMs = 1000;

/** Unpacks the package beside a copy of its example. Its dependencies are those of this checkout. */
const install = async (bench: Bench) => {
  const home = await unpackInto(bench.folder);
  cpSync(`${home}/examples/jobs`, bench.folder, { recursive: true });
  bench.file('package.json', '{"type":"module"}');
  return { program: `${home}/bin/ironkeel.js` };
};

const unlessTimedOut = (call) =>
  call.catch((error) => {
    if (['Failed', 'Refused', 'QuotaFull'].includes(error.tag)) throw error;
  });

class Load {
  readonly pushed = new Map<number, number>();
  /** Jobs that an `ack` removed, or may have. */
  readonly done = new Set<number>();
  readonly leases = new Map<number, { attempt: number; sentMs: number; receivedMs: number }[]>();
  isRunning = true;
  #serial = 0;

  static bodyOf = (serial: number) => `${serial} `.padEnd(500, 'x');

  async push(client) {
    const serial = this.#serial++;
    const id = await unlessTimedOut(client.push({ body: Load.bodyOf(serial), priority: 1 }));
    expect(this.pushed.has(id)).toBe(false);
    if (id !== undefined) this.pushed.set(id, serial);
  }

  async pushAll(client) {
    const serials = Array.from({ length: 100 }, () => this.#serial++);
    const first = await client.pushAll({ bodies: serials.map(Load.bodyOf) });
    for (const [i, serial] of serials.entries()) this.pushed.set(first + i, serial);
  }

  /** It abandons every third job, so that leases run out. */
  async work(client) {
    for (; this.isRunning; await sleep(200)) {
      await this.push(client);
      const sentMs = performance.now();
      const job = await unlessTimedOut(client.take({ visibleMs }));
      if (!job) continue;
      const { id, attempt } = job;
      this.leases.set(id, [...(this.leases.get(id) ?? []), { attempt, sentMs, receivedMs: performance.now() }]);
      if (id % 3 > 0 && (await unlessTimedOut(client.ack({ id, attempt }))) !== false) this.done.add(id);
    }
  }

  expectExclusiveLeases() {
    const pairs = [...this.leases.values()].flatMap((all) =>
      all
        .sort((a, b) => a.attempt - b.attempt)
        .slice(1)
        .map((later, i) => [all[i], later]),
    );
    expect(pairs.length).toBeGreaterThan(0);
    expect(pairs.filter(([a, b]) => a.attempt === b.attempt || b.receivedMs < a.sentMs + visibleMs)).toEqual([]);
  }

  /** Returns the number of jobs from the ID `firstId` on that are not dead. */
  async expectKept(client, pushed: Map<number, number>, firstId = 1) {
    const bodies = new Map();
    const lastId = [...this.pushed.keys()].reduce((a, b) => Math.max(a, b));
    let live = 0;
    for (let from = firstId; from <= lastId; from += 100) {
      const jobs = await client.list({ from });
      live += jobs.length;
      for (const { id, body } of jobs.length === 100 ? jobs : [...jobs, ...(await client.dead({ from }))])
        bodies.set(id, body);
    }
    expect(
      [...pushed].filter(
        ([id, serial]) => id >= firstId && !this.done.has(id) && bodies.get(id) !== Load.bodyOf(serial),
      ),
    ).toEqual([]);
    return live;
  }
}

it.each(['ironrsm', 'raft'])(
  'the job queue on %s loses no job and leases none twice',
  { timeout: 1_800_000 },
  async (engine) => {
    const bench = new Bench();
    const load = new Load();
    onTestFinished(async () => {
      load.isRunning = false;
      await bench.clean();
    });
    const run = await install(bench);
    const command = async (...words: string[]) =>
      expect(await bench.startWith(run, words).ended).toMatchObject({ code: 0 });
    const [v1, v2] = ['./jobs-v1.ts', './jobs-v2.ts'];
    const clientOf = async (config: string) => {
      const client = await connect(config, { timeoutMs: 60_000 });
      onTestFinished(() => client.close());
      return client;
    };
    const cluster = await serviceCluster(bench, engine, 'jobs', 'abc', run);
    await cluster.serve('abc', v1);
    const client = await clientOf(cluster.config(v1));
    const fill = async () => {
      while (load.pushed.size < jobCount) await load.pushAll(client);
    };
    await Promise.all(Array.from({ length: 4 }, fill));
    const workers = Promise.all([1, 2, 3].map(() => load.work(client)));

    await cluster.restart(await cluster.leader(), v1);
    await cluster.stop('c');
    rmSync(cluster.data('c'), { recursive: true });
    await cluster.serve('c', v1, '--join');
    await cluster.restart('a', v2, 'SIGTERM');
    await cluster.restart('b', v2, 'SIGKILL');
    await cluster.reaches(1);
    await cluster.restart('c', v2, 'SIGTERM');
    await cluster.reaches(2);
    const beforeBackup = new Map(load.pushed);
    await command('snapshot', 'save', '--config', cluster.config(v2), `${bench.folder}/backup`);
    load.isRunning = false;
    await workers;
    load.expectExclusiveLeases();
    // The earlier jobs are read from the backup below.
    await load.expectKept(await clientOf(cluster.config(v2)), load.pushed, jobCount);
    expect(await client.ready()).toBeGreaterThanOrEqual(jobCount);
    await cluster.stop('abc');

    const restored = await serviceCluster(bench, engine, 'restored', 'x', run);
    await command('snapshot', 'restore', ...restored.place('x', v2), `${bench.folder}/backup`);
    await restored.serve('x', v2);
    const reader = await clientOf(restored.config(v2));
    // The timers of the leases in the backup make their jobs ready again.
    await eventually(async () => expect(await load.expectKept(reader, beforeBackup)).toBe(await reader.ready()));
  },
);
