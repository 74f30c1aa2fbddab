/** Each way not to return, in each kind of call, with default settings. It prints how long another client waited. */
import { expect, it } from 'vitest';
import { causes, expectCleanLog, expectFailure, supervised, trigger } from './bad-requests.js';
import { eventually } from './releases.js';

const kinds = ['loop', 'heap', 'exit', 'crash'] as const;
const { IRONKEEL_TEST_CPU_MS: cpuMs } = process.env;
/** A lower limit shortens a run on a busy machine. */
const settings = cpuMs === undefined ? '' : `parameters: { requestCpuMsMax: ${cpuMs} }\n`;
const timeoutMs = 600_000;

it.each([
  ...['ironrsm', 'raft'].flatMap((engine) => kinds.map((bug) => [engine, bug] as const)),
  ['wormpaxos', 'heap'] as const,
])(
  'three replicas of %s survive a %s in a write, a read, a timer and a migration',
  async (engine, bug) => {
    const cluster = await supervised(`application on ${engine}`, 3, bug, settings);
    const { client, pauseDuring, status } = cluster;
    const shows = (text: string) => eventually(async () => expect(await status()).toContain(text));
    const write = await pauseDuring(() => expectFailure(() => client.add({ n: trigger })));
    const read = await pauseDuring(() => expectFailure(() => client.plus({ n: trigger })));
    const timer = await pauseDuring(async () => {
      await client.later({ n: trigger, ms: 1000 });
      await shows('A timer for add');
    });
    await client.mark({ n: trigger });
    const restarts = cluster.restarts();
    const migration = await pauseDuring(async () => {
      await cluster.deploy(bug, bug);
      await shows('cannot migrate to version 2 on a, b, c');
    });
    console.log(engine, bug, 'longest pauses in ms:', { write, read, timer, migration }, 'restarts:', restarts);
    for (const [request, kind] of [
      ['add', 'request'],
      ['plus', 'request'],
      ['add', 'timer'],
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

it.each(
  (
    [
      ['raft', 3],
      ['primaryBackup', 2],
      ['handlers', 1],
    ] as const
  ).flatMap(([form, size]) => kinds.map((bug) => [form, bug, size] as const)),
)(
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
