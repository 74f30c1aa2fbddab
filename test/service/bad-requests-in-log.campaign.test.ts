/** A write passes its rehearsal, and misbehaves on the state that it meets in the log. It prints the longest pause. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { campaignSettings, expectCleanLog, expectFailure, type Supervised, supervised } from './bad-requests.js';
import { eventually } from './releases.js';

const engines = ['ironrsm', 'raft'] as const;
const timeoutMs = 600_000;
const attemptsMax = 10;

/** Repeats the two writes until the log, and no rehearsal, has failed the second. Returns that attempt's figures. */
const failedInLog = async (cluster: Supervised) => {
  for (let attempt = 1; attempt <= attemptsMax; attempt++) {
    const restartsBefore = cluster.restarts();
    const { outcome } = await cluster.fireInLog(attempt);
    const pauseMs = await cluster.pauseDuring(() => outcome);
    if ((await outcome).includes('took too much'))
      return { attempt, pauseMs, restarts: cluster.restarts() - restartsBefore };
  }
  throw new Error('a rehearsal has found each attempt');
};

it.each(engines.flatMap((engine) => (['loop', 'heap', 'exit', 'abort'] as const).map((bug) => [engine, bug] as const)))(
  'three replicas of %s survive a %s in the log',
  async (engine, bug) => {
    const cluster = await supervised(`application on ${engine}`, 3, bug, campaignSettings);
    const { attempt, pauseMs, restarts } = await failedInLog(cluster);
    console.log(engine, bug, 'in the log, longest pause in ms:', pauseMs, 'restarts:', restarts);
    await expectFailure(() => cluster.client.fire({ n: attempt }));
    await cluster.write();
    // Two crashes prove the cause. The first may not be noted, because V8's native code takes no interrupt.
    expect(restarts).toBeLessThanOrEqual(bug === 'abort' ? 9 : 0);
    // A new cluster soon logs its build, and that switch discards the verdicts. So each node may rehearse once more.
    const rehearsing = cluster.aborts().flatMap(({ node, position }) => (position === undefined ? [node] : []));
    if (attempt === 1 && bug !== 'abort') expect(rehearsing).toEqual([...new Set(rehearsing)]);
    await cluster.deploy(bug);
    expect(await cluster.client.plus({ n: 0 })).toBe(cluster.sum());
    expectCleanLog(cluster);
    expect(cluster.log()).not.toContain('requestFailed');
  },
  timeoutMs,
);

it.each(engines)(
  'an audit of %s skips the write that the replicas have skipped',
  async (engine) => {
    const journals = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
    onTestFinished(() => rmSync(journals, { recursive: true }));
    const cluster = await supervised(`application on ${engine}`, 3, 'exit', campaignSettings, ['--journal', journals]);
    await failedInLog(cluster);
    await cluster.stop('SIGTERM');
    expect(await cluster.bench.start('audit', journals).ended).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('fire tried to end the process'),
    });
  },
  timeoutMs,
);

it.each(engines)(
  'a restore of %s skips the write in which the replicas were looping, and keeps the acknowledged ones',
  async (engine) => {
    const cluster = await supervised(`application on ${engine}`, 3, 'loop', campaignSettings);
    const { bench, dataOf } = cluster;
    const isLooping = (): boolean => cluster.runningCalls().some((call) => call?.position !== undefined);
    for (let attempt = 1; !isLooping(); attempt++) {
      expect(attempt).toBeLessThanOrEqual(attemptsMax);
      let isAnswered = false;
      const { outcome } = await cluster.fireInLog(attempt);
      void outcome.then(() => {
        isAnswered = true;
      });
      await eventually(() => expect(isAnswered || isLooping()).toBe(true));
    }
    await cluster.stop('SIGKILL');
    const run = async (...words: string[]): Promise<string> => {
      const { code, stderr } = await bench.start('snapshot', ...words).ended;
      expect(code, stderr).toBe(0);
      return stderr;
    };
    const files = [...'abc'].map((id) => `${dataOf(id)}.snapshot`);
    for (const [i, id] of [...'abc'].entries()) await run('save', '--data-dir', dataOf(id), files[i]);
    const [port] = await bench.ports(1);
    const nodes = `nodes: [{ id: z, address: "127.0.0.1:${port}" }]`;
    const config = bench.file('new.yaml', `cluster: new\nsystem: ${engine}\napplication: ${cluster.module}\n${nodes}`);
    const place = ['--config', config, '--node', 'z', '--data-dir', dataOf('z')];
    expect(await run('restore', ...place, ...files)).toContain('fire did not return in time');
    await bench.start('serve', ...place).printed('"event":"ready"');
    const client = await connect(config, { timeoutMs: 200_000 });
    onTestFinished(() => client.close());
    expect(await client.plus({ n: 0 })).toBe(cluster.sum());
  },
  timeoutMs,
);

it.each([
  ['raft', 3],
  ['primaryBackup', 2],
] as const)(
  'the form %s is not protected in the log, and has every acknowledged write after a fix',
  async (form, size) => {
    const cluster = await supervised(form, size, 'exit', campaignSettings);
    for (let attempt = 1; cluster.restarts() === 0; attempt++) {
      expect(attempt).toBeLessThanOrEqual(attemptsMax);
      await cluster.write();
      const { outcome } = await cluster.fireInLog(attempt);
      await Promise.race([outcome, ...[...cluster.nodes.values()].map(({ ended }) => ended)]);
    }
    await cluster.deploy('none');
    await cluster.write();
    expect(await cluster.client.plus({ n: 0 })).toBe(cluster.sum());
    expectCleanLog(cluster);
  },
  timeoutMs,
);
