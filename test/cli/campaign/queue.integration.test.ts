/** `ironkeel campaign` on a real nats-server: each kind of work, and failures of jobs, workers and the server. */
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Queue } from '../../../src/tools/campaign/nats/queue.js';
import { withQueue } from '../../../src/tools/campaign/open-queue.js';
import type { Campaign, JobResult } from '../../../src/tools/campaign/records.js';
import { isCampaign } from '../../campaign-size.js';
import { Bench, lastJson } from '../command-line.js';
import { describeWithNats, NatsServer } from './nats-server.js';
import { surviveFailures } from './survive-failures.js';
import { wrappedLock } from './wrapped-lock.js';

const walks = 'walks two-phase-commit --seed 1 --random 2 --steps 10 --safety-only';
const patience = { timeout: 300_000 };

describeWithNats('a campaign on NATS', () => {
  let bench: Bench;
  let server: NatsServer;
  beforeEach(async () => {
    bench = new Bench();
    server = await NatsServer.start(bench);
  });
  afterEach(async () => {
    await server.kill();
    await bench.clean();
  });

  const onQueue = <A>(use: (queue: Queue, campaign: Campaign) => Promise<A>): Promise<A> =>
    withQueue({ server: server.url }, async (queue) => use(queue, await queue.campaign('c')));

  /** Submits the campaign `c`, runs it on one worker, and watches it. */
  const complete = async (submit: string, work = '', watch = '') => {
    await server.succeed(`submit ${submit} --name c`);
    const worker = await server.succeed(`work c --jobs 1 ${work}`.trim());
    return { worker, ...(await server.watch(`c ${watch}`.trim())) };
  };

  /** Stores a changed copy of `c` as `other`, as another submitter might. */
  const submitCopy = (change: (campaign: Campaign) => object): Promise<void> =>
    onQueue((queue, campaign) => queue.submit({ ...campaign, name: 'other', id: 'other', ...change(campaign) }));

  it('has the results of a local run, although a worker is killed and the server restarts', async () => {
    await surviveFailures(bench, server, { seeds: 12, steps: 10, selfTests: 'passing' });
  });

  it.runIf(isCampaign)(
    "brings back a planted bug's counterexample, which replays, and skips the later seeds",
    async () => {
      const report = join(bench.folder, 'junit.xml');
      const flags = 'lock --plant L1 --seed 1 --runs 200 --steps 200 --no-shrink';
      const { code, json, worker } = await complete(`simulate ${flags}`, '--json', `--junit ${report}`);
      const [found] = json.found as readonly { readonly code: string; readonly replay: string }[];
      expect([code, json.complete, found?.replay]).toEqual([
        1,
        true,
        expect.stringMatching(/lock --seed .* --plant L1$/),
      ]);
      expect(lastJson(worker.stdout).jobs).toBeLessThan(100);
      expect(readFileSync(report, 'utf8')).toContain(`<failure type="${found?.code}"`);
      const replayed = await bench.run('replay', json.counterexample as string);
      expect(replayed).toMatchObject({ code: 1, stdout: expect.stringContaining(found?.code as string) });

      await onQueue(async (queue, campaign) => {
        const object = await queue.putObject(campaign, 'text');
        await server.succeed('cancel c --delete');
        await expect(queue.getObject(object)).rejects.toThrow('is missing');
        expect(await queue.hasResult(campaign, 0)).toBe(false);
      });
      expect((await server.run('watch c')).stderr).toContain('There is no campaign "c"');
    },
  );

  it.runIf(isCampaign)(
    'reports a seed that crashes every delivery, and runs the other seeds, also those of its batch',
    async () => {
      const attempts = join(bench.folder, 'attempts');
      const beforeRun = `if (seed === 4) { fs.appendFileSync('${attempts}', 'x'); process.exit(9); }`;
      const module = wrappedLock(bench, 'lock.mjs', { beforeRun });
      const { code, json, stdout } = await complete(
        `simulate ${module} --seed 1 --runs 6 --steps 5 --batch 3`,
        `--module ${module}`,
      );
      expect(readFileSync(attempts, 'utf8')).toBe('xxx');
      expect({ code, ...json }).toMatchObject({ code: 3, complete: true, results: 6, runs: 5 });
      expect(stdout).toContain(
        `CRASHED seed 4: the job process exited with code 9, in the last of 3 deliveries\nreproduce: ironkeel simulate ${module} --seed 4 --runs 1`,
      );
    },
  );

  it.runIf(isCampaign)(
    'reports a job that three workers took and never finished, without running it a fourth time',
    async () => {
      await server.succeed(`submit ${walks} --runs 1 --name c`);
      await onQueue(async (queue, campaign) => {
        for (let taken = 0; taken < 3;) {
          const delivery = await queue.take(campaign);
          delivery?.retry();
          taken = delivery?.deliveries ?? taken;
        }
      });
      await server.succeed('work c --jobs 1');
      const { code, json } = await server.watch('c');
      expect([code, json.crashed]).toMatchObject([
        3,
        [{ job: 'seed 1', why: 'no worker finished it in 3 deliveries' }],
      ]);
    },
  );

  it.runIf(isCampaign)('goes on after a seed has killed three whole workers, and one has hung', async () => {
    const beforeRun = `if (seed === 2) { process.kill(process.ppid, 'SIGKILL'); process.exit(1); } while (seed === 3);`;
    const module = wrappedLock(bench, 'lock.mjs', { beforeRun });
    await server.succeed(`submit simulate ${module} --seed 1 --runs 4 --steps 5 --ack-wait 4 --job-limit 15 --name c`);
    const work = (): Promise<unknown> =>
      bench.start(...server.words(`work c --jobs 1 --module ${module}`)).ended.then(({ code }) => code);
    expect([await work(), await work(), await work(), await work()]).toEqual([null, null, null, 0]);
    expect((await server.watch('c')).json).toMatchObject({
      runs: 2,
      crashed: [{ job: 'seed 2' }, { job: 'seed 3', why: expect.stringContaining('--job-limit') }],
    });
  });

  it.runIf(isCampaign)('hands a job back on SIGTERM without using up a delivery, and aborts it on cancel', async () => {
    const started = join(bench.folder, 'started');
    const beforeRun = `if (seed === 2) { fs.appendFileSync('${started}', 'x'); await new Promise(() => {}); }`;
    const module = wrappedLock(bench, 'lock.mjs', { beforeRun });
    const startWorker = async (starts: string) => {
      const worker = bench.start(...server.words(`work c --jobs 1 --module ${module}`));
      await expect.poll(() => existsSync(started) && readFileSync(started, 'utf8'), patience).toBe(starts);
      return worker;
    };
    await server.succeed(`submit simulate ${module} --seed 1 --runs 2 --steps 5 --ack-wait 3600 --name c`);
    const first = await startWorker('x');
    first.child.kill('SIGTERM');
    expect((await first.ended).code).toBe(0);
    await onQueue(async (queue, campaign) => {
      let delivery = await queue.take(campaign);
      while (delivery === undefined) delivery = await queue.take(campaign);
      expect(delivery).toMatchObject({ job: 2, deliveries: 1 });
      await delivery.handBack();
    });

    const second = await startWorker('xx');
    expect((await server.succeed('cancel c')).stdout).toBe('campaign c is cancelled\n');
    expect((await second.ended).code).toBe(0);
    const { code, json } = await server.watch('c');
    expect({ code, ...json }).toMatchObject({ code: 4, status: 'cancelled', complete: false, results: 1, total: 2 });
  });

  it.runIf(isCampaign)('keeps the first result of a job, also one that is too large for a message', async () => {
    await server.succeed(`submit ${walks} --runs 1 --name c`);
    await onQueue(async (queue, campaign) => {
      const first = { job: 0, worker: 'a', deliveries: 1, items: [{ item: 0, crash: 'x'.repeat(1_100_000) }] };
      await queue.record(campaign, first);
      await queue.record(campaign, { ...first, worker: 'b', items: [] });
      const stored: JobResult[] = [];
      for await (const update of queue.results(campaign, new AbortController().signal)) {
        if (update === 'quiet') break;
        stored.push(update.result);
      }
      expect(stored).toEqual([first]);
    });
  });

  it.runIf(isCampaign)('queues the jobs again that the server has lost, and adds up random walks', async () => {
    await server.succeed(`submit ${walks} --runs 3 --name c`);
    await onQueue((queue, campaign) => queue.end(campaign, 'finished'));
    const watcher = bench.start(...server.words('watch c --json'));
    await expect.poll(() => onQueue(async (_, { status }) => status), patience).toBe('running');
    await server.succeed('work c --jobs 1');
    const { code, stdout } = await watcher.ended;
    expect({ code, ...lastJson(stdout) }).toMatchObject({ code: 0, results: 3, walks: 6, violations: 0 });
  });

  it.runIf(isCampaign)('finds the violation of a random walk, with a command that finds it again', async () => {
    const { code, json } = await complete('walks lockserv --seed 1 --runs 50 --random 20');
    const [{ replay = '', trace = [] } = {}] = json.found as readonly { replay?: string; trace?: unknown[] }[];
    const again = await bench.run(...replay.split(' ').slice(1), '--json');
    expect([code, again.code, lastJson(again.stdout).found]).toMatchObject([1, 1, [{ trace }]]);
    expect(JSON.parse(readFileSync(json.counterexample as string, 'utf8')).states).toHaveLength(trace.length);
  });

  it('reports a cancelled campaign that was stored in format 1', async () => {
    const text = readFileSync(new URL('format-1.json', import.meta.url), 'utf8');
    const { campaign, results } = JSON.parse(text) as { campaign: Campaign; results: readonly JobResult[] };
    await withQueue({ server: server.url }, async (queue) => {
      await queue.submit(campaign);
      for (const result of results) await queue.record(campaign, result);
    });
    const { code, json } = await server.watch(campaign.name);
    expect({ code, ...json }).toMatchObject({ code: 4, status: 'cancelled', results: 1, total: 60, steps: 1023 });
  });

  it('hunts plants', async () => {
    const { code, json } = await complete('plants lock --only L1');
    expect({ code, ...json }).toMatchObject({ code: 0, planted: 1, caught: 1, rows: [{ id: 'L1', replay: 'caught' }] });
  });

  it.runIf(isCampaign)('judges mutants', async () => {
    const { code, json } = await complete('mutants lock --count 1 --runs 1 --steps 50');
    const mutants = [{ place: expect.stringMatching(/^systems\/lock\//), by: expect.stringMatching(/./) }];
    expect({ code, ...json }).toMatchObject({ code: 0, caught: 1, survived: 0, mutants });
  });

  it.runIf(isCampaign)('shows nothing if the self-tests of the checkers fail', async () => {
    const module = wrappedLock(bench, 'lock.mjs', { selfTests: 'failing' });
    const { code, stderr } = await complete(`simulate ${module} --runs 5`, `--module ${module}`);
    expect([code, stderr]).toEqual([3, expect.stringContaining('the self-test of the checkers failed')]);
  });

  it.runIf(isCampaign)('is left alone by a worker of another build, which runs the other campaigns', async () => {
    await server.succeed(`submit ${walks} --runs 1 --name c`);
    await submitCopy(() => ({ build: '0123', submittedAt: '2000' }));
    expect(await server.run('work other')).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(
        /^ironkeel: This worker cannot run campaign other: it needs Ironkeel build 0123, but this worker has \w+, so start a worker from the submitter's build\.\n$/,
      ),
    });
    const worker = bench.start(...server.words('work --jobs 1'));
    await worker.printed('Campaign c is finished');
    await worker.printed('Leaving campaign other alone: it needs Ironkeel build 0123');
    await withQueue({ server: server.url }, async (queue) => {
      const other = await queue.campaign('other');
      await expect.poll(() => queue.take(other), patience).toMatchObject({ job: 0, deliveries: 1 });
    });
    const { code, json } = await server.watch('other --time-limit 1');
    expect({ code, ...json }).toMatchObject({ code: 4, status: 'running', results: 0 });
  });

  it.runIf(isCampaign)('never makes a worker load a module that it was not started with', async () => {
    const loaded = join(bench.folder, 'loaded');
    const module = wrappedLock(bench, 'lock.mjs');
    const unlisted = bench.file('unlisted.mjs', `(await import('node:fs')).writeFileSync('${loaded}', '');`);
    await server.succeed(`submit simulate ${module} --runs 1 --name c`);
    const refusal = `needs the submitter's version of ${module}, so start a worker with --module`;
    expect(await server.run('work c')).toMatchObject({ code: 2, stderr: expect.stringContaining(refusal) });
    appendFileSync(module, '// edited\n');
    expect((await server.run(`work c --module ${module}`)).stderr).toContain(refusal);

    await submitCopy(({ settings }) => ({ modules: {}, settings: { ...(settings as object), system: unlisted } }));
    const ended = await server.run('work other --jobs 1');
    expect([ended.code, existsSync(loaded)]).toEqual([2, false]);
    expect(ended.stderr).toContain(`it names ${unlisted}, which this worker was not started with.`);
  });

  it.runIf(isCampaign)('records nothing from code that has changed since the worker started', async () => {
    const module = wrappedLock(bench, 'lock.mjs');
    const text = readFileSync(module, 'utf8');
    await server.succeed(`submit simulate ${module} --runs 1 --name c`);
    await server.succeed('cancel c');
    const worker = bench.start(...server.words(`work --jobs 1 --module ${module}`));
    await worker.printed('Waiting for campaigns');
    writeFileSync(module, `${text}// edited\n`);
    await submitCopy(() => ({ status: 'submitting' }));
    expect(await worker.ended).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('The code on disk has changed'),
    });
    expect(await onQueue(async (queue) => queue.hasResult(await queue.campaign('other'), 0))).toBe(false);
  });

  it('has one sentence for an unknown campaign, a name that is taken, and a record of another release', async () => {
    await server.succeed(`submit ${walks} --name c`);
    const stderr = `ironkeel: There is no campaign "a.*" on 127.0.0.1:${server.port}, which has c.\n`;
    for (const command of ['work', 'watch', 'cancel'])
      expect(await server.run(`${command} a.*`)).toEqual({ code: 2, stdout: '', stderr });
    expect((await server.run(`submit ${walks} --name c`)).stderr).toMatch(
      /^ironkeel: There already is a campaign c, .*\n$/,
    );
    await submitCopy(() => ({ format: 2 }));
    expect((await server.run('watch other')).stderr).toBe(
      'ironkeel: Campaign other is not in format 1, so use the release that submitted it.\n',
    );
  });
});
