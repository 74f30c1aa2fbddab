/** Each way not to return, in each kind of call, with default settings. It prints how long another client waited. */
import { spawn } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import {
  causes,
  expectCleanLog,
  expectFailure,
  campaignSettings as settings,
  supervised,
  trigger,
} from './bad-requests.js';
import { eventually } from './releases.js';

const kinds = ['loop', 'heap', 'exit', 'crash'] as const;
const timeoutMs = 600_000;

it.each([
  ['application on wormpaxos', 'heap', 3] as const,
  ...(
    [
      ['raft', 3],
      ['primaryBackup', 2],
      ['handlers', 1],
    ] as const
  ).flatMap(([form, size]) => kinds.map((bug) => [form, bug, size] as const)),
])(
  'the form %s survives a %s in a write and a read',
  async (form, bug, size) => {
    const cluster = await supervised(form, size, bug, settings);
    const write = await cluster.pauseDuring(() => expectFailure(() => cluster.client.add({ n: trigger })));
    const read = await cluster.pauseDuring(() => expectFailure(() => cluster.client.plus({ n: trigger })));
    console.log(form, bug, 'longest pauses in ms:', { write, read }, 'restarts:', cluster.restarts());
    expectCleanLog(cluster);
  },
  timeoutMs,
);

it(
  'with a load of 30, a request of 200 ms succeeds, although it takes longer than the limit',
  async () => {
    const cluster = await supervised('application on ironrsm', 3, 'slow', 'parameters: { requestCpuMsMax: 400 }\n');
    const busy = Array.from({ length: 30 }, () => spawn('timeout', ['120', 'sh', '-c', 'while :; do :; done']));
    const endLoad = (): void => {
      for (const child of busy) child.kill();
    };
    onTestFinished(endLoad);
    const startMs = performance.now();
    expect(await cluster.client.add({ n: trigger })).toBe(1 + trigger);
    endLoad();
    console.log('a write under load took, in ms:', Math.round(performance.now() - startMs));
    expect([cluster.aborts(), cluster.restarts()]).toEqual([[], 0]);
  },
  timeoutMs,
);

it(
  'with the default limit, a request of two seconds succeeds',
  async () => {
    const cluster = await supervised('application on raft', 1, 'slower');
    expect([await cluster.client.add({ n: trigger }), cluster.aborts()]).toEqual([1 + trigger, []]);
  },
  timeoutMs,
);

it.each(['ironrsm', 'raft'].flatMap((engine) => [...kinds, 'abort' as const].map((bug) => [engine, bug] as const)))(
  'three replicas of %s survive a %s in a write, a read, a timer and a migration',
  async (engine, bug) => {
    const cluster = await supervised(`application on ${engine}`, 3, bug, settings);
    const { client, pauseDuring, status } = cluster;
    const shows = (text: RegExp) => eventually(async () => expect(await status()).toMatch(text));
    const write = await pauseDuring(() => expectFailure(() => client.add({ n: trigger })));
    const read = await pauseDuring(() => expectFailure(() => client.plus({ n: trigger })));
    const timer = await pauseDuring(async () => {
      await client.alarm({ n: trigger });
      await shows(/A timer for ring /);
    });
    await client.mark({ n: trigger });
    const restarts = cluster.restarts();
    const migration = await pauseDuring(async () => {
      await cluster.deploy(bug, bug);
      // Only a node that has led has tried the migration.
      await shows(/is at version 1\. It cannot migrate to version 2 on [abc].*: .*migrate /);
    });
    console.log(engine, bug, 'longest pauses in ms:', { write, read, timer, migration }, 'restarts:', restarts);
    for (const [request, kind] of [
      ['add', 'request'],
      ['plus', 'request'],
      ['ring', 'timer'],
      ['migrate', 'migration'],
    ])
      expect(cluster.aborts()).toContainEqual(expect.objectContaining({ request, kind, cause: causes[bug] }));

    await cluster.deploy('none', 'none');
    await eventually(async () => expect(await client.plus({ n: 0 })).toBe(cluster.sum() + trigger));
    expect(await status()).not.toContain('A timer');
    expectCleanLog(cluster);
  },
  timeoutMs,
);
