/**
 * A write misbehaves only on the state that another write has left. Where every replica runs the code, it passes its
 * rehearsal and fails in the log. With effects, it never gets there. The tests print the longest pause.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import {
  campaignSettings,
  expectCleanLog,
  expectFailure,
  type Supervised,
  supervised,
  trigger,
} from './bad-requests.js';
import { beforeEffects, eventually } from './releases.js';

const engines = ['ironrsm', 'raft'] as const;
type Engine = (typeof engines)[number];
const timeoutMs = 600_000;
const attemptsMax = 10;

/** Repeats the two writes until the second fails with the `words` of the log, and not those of a rehearsal. */
const failedInLog = async (cluster: Supervised, words = 'took too much') => {
  for (let attempt = 1; attempt <= attemptsMax; attempt++) {
    const restartsBefore = cluster.restarts();
    const { outcome } = await cluster.fireInLog(attempt);
    const pauseMs = await cluster.pauseDuring(() => outcome);
    if ((await outcome).includes(words)) return { attempt, pauseMs, restarts: cluster.restarts() - restartsBefore };
  }
  throw new Error('a rehearsal has found each attempt');
};

it.each(['loop', 'heap', 'exit', 'abort'] as const)(
  'before the switch to effects, three replicas survive a %s in the log',
  async (bug) => {
    const cluster = await supervised('application on ironrsm', 3, bug, campaignSettings, beforeEffects);
    const { attempt, pauseMs, restarts } = await failedInLog(cluster);
    console.log(bug, 'in the log, longest pause in ms:', pauseMs, 'restarts:', restarts);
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
  'on %s, a write that the state makes loop fails on the leader alone, and succeeds once the state is repaired',
  async (engine) => {
    const cluster = await supervised(`application on ${engine}`, 3, 'loop', campaignSettings);
    const { client } = cluster;
    expect(await client.fire({ n: 1 })).toBe('ok');
    await client.mark({ n: trigger });
    const pauseMs = await cluster.pauseDuring(() => expectFailure(() => client.fire({ n: 1 })));
    console.log(engine, 'loop on the leader, longest pause in ms:', pauseMs);
    await client.mark({ n: 0 });
    expect(await client.fire({ n: 1 })).toBe('ok');
    expect([new Set(cluster.aborts().map(({ node }) => node)).size, cluster.restarts()]).toEqual([1, 0]);
    // Each node replays its WAL, which holds the failures and not the calls.
    const aborts = cluster.aborts().length;
    await cluster.deploy('loop');
    expect([await client.plus({ n: 0 }), cluster.aborts().length]).toEqual([cluster.sum(), aborts]);
    expectCleanLog(cluster);
    expect(cluster.log()).not.toContain('requestFailed');
  },
  timeoutMs,
);

/** Audits the journals of a cluster in which `fail` has made a write call `process.exit`. */
const auditAfter = async (
  engine: Engine,
  flags: readonly string[],
  fail: (cluster: Supervised) => Promise<unknown>,
) => {
  const journals = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  onTestFinished(() => rmSync(journals, { recursive: true }));
  const allFlags = ['--journal', journals, ...flags];
  const cluster = await supervised(`application on ${engine}`, 3, 'exit', campaignSettings, allFlags);
  await fail(cluster);
  await cluster.stop('SIGTERM');
  return cluster.bench.start('audit', journals).ended;
};

it(
  'before the switch to effects, an audit skips the write that the replicas have skipped',
  async () => {
    expect(await auditAfter('ironrsm', beforeEffects, failedInLog)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('fire tried to end the process'),
    });
  },
  timeoutMs,
);

it.each(engines)(
  'an audit of %s does not run the write that the leader has aborted',
  async (engine) => {
    const audit = await auditAfter(engine, [], async ({ client, write }) => {
      await client.mark({ n: trigger });
      await expectFailure(() => client.fire({ n: 1 }));
      await write();
    });
    expect(audit).toMatchObject({ code: 0, stderr: expect.not.stringContaining('fire') });
  },
  timeoutMs,
);

/** Kills the nodes, and restores their data into a new one, which must have every acknowledged write. */
const restoreWarnings = async (cluster: Supervised, engine: Engine): Promise<string> => {
  const { bench, dataOf } = cluster;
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
  const warnings = await run('restore', ...place, ...files);
  await bench.start('serve', ...place).printed('"event":"ready"');
  const client = await connect(config, { timeoutMs: 200_000 });
  onTestFinished(() => client.close());
  expect(await client.plus({ n: 0 })).toBe(cluster.sum());
  return warnings;
};

it(
  'before the switch to effects, a restore skips the write in which the replicas were looping',
  async () => {
    const cluster = await supervised('application on ironrsm', 3, 'loop', campaignSettings, beforeEffects);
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
    expect(await restoreWarnings(cluster, 'ironrsm')).toContain('fire did not return in time');
  },
  timeoutMs,
);

it.each(engines)(
  'a restore of %s does not run the write in which the leader was looping',
  async (engine) => {
    const cluster = await supervised(`application on ${engine}`, 3, 'loop', campaignSettings);
    await cluster.client.mark({ n: trigger });
    cluster.client.fire({ n: 1 }).catch(() => undefined);
    await eventually(() => expect(cluster.runningCalls().map((call) => call?.name)).toContain('fire'));
    expect(await restoreWarnings(cluster, engine)).not.toContain('fire');
  },
  timeoutMs,
);

it.each([
  ['raft', 3, ['--accept-changed-code']],
  ['primaryBackup', 2, []],
] as const)(
  'the form %s is not protected from a full heap in the log, and has every acknowledged write after a fix',
  async (form, size, flags) => {
    const cluster = await supervised(form, size, 'heap', campaignSettings, flags);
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

it.each([
  ['raft', 3],
  ['primaryBackup', 2],
] as const)(
  'the form %s fails a write that calls process.exit in the log, and does so again in a replay',
  async (form, size) => {
    const cluster = await supervised(form, size, 'exit', campaignSettings);
    await failedInLog(cluster, 'a service must not end the process');
    await cluster.write();
    expect(cluster.restarts()).toBe(0);
    await cluster.deploy('exit');
    await cluster.write();
    expect([await cluster.client.plus({ n: 0 }), cluster.restarts()]).toEqual([cluster.sum(), size]);
    expectCleanLog(cluster);
  },
  timeoutMs,
);
