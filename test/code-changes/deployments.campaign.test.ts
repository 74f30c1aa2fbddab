/** A service on the packed package goes through a series of deployments under load. */
import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { connect, watch } from '../../src/index.js';
import { Random } from '../../src/platform/random.js';
import { Bench } from '../cli/command-line.js';
import { unpackInto } from '../package/packed.js';
import { eventually, serviceCluster } from '../service/releases.js';
import { type Call, firstRelease, misfit, type Release, writeRelease } from './ledger.js';

type Step = Partial<Release> | 'roll back' | 'replace a node' | 'restore';

const steps: readonly Step[] = [
  { isFixed: true },
  { hasRefund: true },
  { fee: 2 },
  'replace a node',
  { rate: 5 },
  { bonus: 9 },
  'roll back',
  { isMinified: true },
  'restore',
  { versions: '1 and 2', fee: 0 },
  { isMinified: false, bonus: 20 },
  { versions: '2' },
  'replace a node',
  { rate: 7 },
  'restore',
  'roll back',
];

/** Unpacks the package. Its dependencies are those of this checkout. */
const install = async (bench: Bench) => {
  const home = await unpackInto(bench.folder);
  return { program: `${home}/bin/ironkeel.js` };
};

class Load {
  readonly calls: Call[] = [];
  readonly releases = [firstRelease];
  /** The last deployment that is known to be active, and the last that all nodes may have. */
  range = { earliest: 0, latest: 0 };
  #isRunning = false;
  #workers: Promise<unknown> = Promise.resolve();

  async call(client, tag: string, amount: number): Promise<void> {
    const { earliest } = this.range;
    const reply = await client[tag]({ amount, till: 1000 }).catch(({ message }) => {
      expect(message).toMatch(/threw TypeError|has no request "refund"/);
    });
    this.calls.push({ tag, amount, earliest, latest: this.range.latest, reply });
  }

  async start(config: string, random: Random): Promise<void> {
    const client = await connect(config, { timeoutMs: 240_000 });
    onTestFinished(() => this.stop(client.close()).catch(() => undefined));
    const work = async (tag: string, own: Random): Promise<void> => {
      for (; this.#isRunning; await sleep(100)) await this.call(client, tag, own.int(1, 30));
    };
    this.#isRunning = true;
    this.#workers = Promise.all(['book', 'book', 'refund'].map((tag) => work(tag, random.fork())));
  }

  async stop(closing?: Promise<void>): Promise<void> {
    this.#isRunning = false;
    await Promise.all([this.#workers, closing]);
  }
}

// In CI, libraries.integration.test.ts checks the replies during a deployment.
it.each([
  ['raft', 1],
  ['ironrsm', 2],
])('every reply of %s fits one sequence of deployments (seed %i)', async (engine, seed) => {
  const [bench, random, load] = [new Bench(), new Random(seed), new Load()];
  onTestFinished(() => bench.clean());
  const run = await install(bench);
  const { releases } = load;
  const oldClient = await writeRelease(`${bench.folder}/client`, { ...firstRelease, hasRefund: true });
  let module = await writeRelease(`${bench.folder}/first`, firstRelease);
  let cluster = await serviceCluster(bench, engine, 'first', 'abc', run);
  const must = async (...words: string[]) => expect(await bench.startWith(run, words).ended).toMatchObject({ code: 0 });
  const settled = () =>
    Promise.all(Object.values(cluster.nodes).map((node) => node.printed('"event":"serviceVersion"')));
  cluster.config(oldClient);
  await cluster.serve('abc', module);
  await load.start(cluster.config(oldClient), random);
  for (const [i, step] of steps.entries()) {
    const [first, second, last] = random.pick(['abc', 'acb', 'bac', 'bca', 'cab', 'cba']);
    if (step === 'replace a node') {
      await cluster.stop(first);
      rmSync(cluster.data(first), { recursive: true });
      await cluster.serve(first, module, '--join');
    } else if (step === 'restore') {
      await load.stop();
      const backup = `${bench.folder}/backup-${i}`;
      await must('snapshot', 'save', '--config', cluster.config(module), backup);
      await cluster.stop('abc');
      cluster = await serviceCluster(bench, engine, `restored-${i}`, 'abc', run);
      cluster.config(oldClient);
      for (const id of 'abc') await must('snapshot', 'restore', ...cluster.place(id, module), backup);
      await cluster.serve('abc', module);
      await load.start(cluster.config(oldClient), random);
    } else {
      releases.push(step === 'roll back' ? releases.at(-2) : { ...releases.at(-1), ...step });
      const old = dirname(module);
      module = await writeRelease(`${bench.folder}/release-${i}`, releases.at(-1));
      load.range.latest++;
      await cluster.restart(first + second, module, random.pick(['SIGKILL', 'SIGKILL', 'SIGTERM']));
      await cluster.stop(last);
      rmSync(old, { recursive: true });
      // The last node sometimes comes back on a new machine.
      const isReplaced = i % 5 === 0;
      if (isReplaced) rmSync(cluster.data(last), { recursive: true });
      await cluster.serve(last, module, ...(isReplaced ? ['--join'] : []));
    }
    await settled();
    load.range.earliest = load.range.latest;
    const { length } = load.calls;
    await eventually(() => expect(load.calls.length).toBeGreaterThan(length + 9));
  }
  await load.stop();
  const client = await connect(cluster.config(module), { timeoutMs: 240_000 });
  onTestFinished(() => client.close());
  await load.call(client, 'book', 14);
  expect((await watch(client, 'count')[Symbol.asyncIterator]().next()).value).toBe(load.calls.at(-1).reply.count);
  await cluster.stop('abc');
  expect(misfit(releases, load.calls)).toBeUndefined();
  expect(misfit(releases.toReversed(), load.calls)).toBeDefined();
});
