/** Calls that do not return, on a real node. bad-requests.campaign.test.ts has every case on three replicas. */
import { expect, it, onTestFinished } from 'vitest';
import { watch } from '../../src/index.js';
import { isCampaign, sized } from '../campaign-size.js';
import { expectCleanLog, expectFailure, supervised, trigger } from './bad-requests.js';
import { clusterOf } from './forms.js';
import { eventually } from './releases.js';

const shortLimit = 'parameters: { requestCpuMsMax: 300 }\n';

it('a write, a read, a watched read and a timer that loop fail alone, and the timer runs after a fix', async () => {
  const cluster = await supervised('application on ironrsm', 1, 'loop', shortLimit);
  const { client, status } = cluster;
  await expectFailure(() => client.add({ n: trigger }));
  await expectFailure(() => client.plus({ n: trigger }));
  await client.later({ n: trigger, ms: 0 });
  await client.later({ n: trigger, ms: 600 });
  await eventually(async () => expect((await status()).match(/A timer for add used more CPU time/g)).toHaveLength(2));

  const marks = watch(client, 'marked', {});
  expect((await marks.next()).value).toBe(0);
  await client.mark({ n: trigger });
  await expect(marks.next()).rejects.toThrow('nothing was changed');

  await cluster.write();
  expect(new Set(cluster.aborts().map(({ request }) => request))).toEqual(new Set(['add', 'plus', 'marked']));
  expect(cluster.restarts()).toBe(0);
  await cluster.deploy('none');
  await eventually(async () => expect(await client.plus({ n: 0 })).toBe(cluster.sum() + 2 * trigger));
  expectCleanLog(cluster);
});

it('a call that loops runs once, and the calls that were sent with it take effect once', async () => {
  const { client, aborts, sum } = await supervised('application on ironrsm', 1, 'loop', shortLimit);
  for (const request of ['plus', 'add']) {
    const outcomes = await Promise.allSettled([5, trigger, 7].map((n) => client[request]({ n })));
    expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
  }
  expect(await client.plus({ n: 0 })).toBe(sum() + 12);
  expect(aborts().filter(({ request }) => request === 'add')).toHaveLength(1);
});

it.runIf(isCampaign)('under raft(api), a write that fills the heap fails alone', async () => {
  const cluster = await supervised('raft', 1, 'heap');
  await expectFailure(() => cluster.client.add({ n: trigger }));
  await cluster.write();
  expect(cluster.aborts()).toMatchObject([{ request: 'add', cause: 'memory' }]);
  expectCleanLog(cluster);
});

it('SIGTERM during a long request ends the node, and blames no request', async () => {
  const cluster = await supervised('application on ironrsm', 1, 'blocked');
  cluster.client.add({ n: trigger }).catch(() => undefined);
  await eventually(() => expect(cluster.runningCalls()).toMatchObject([{ name: 'add' }]));
  await cluster.stop('SIGTERM');
  expect(cluster.log()).toContain('SIGTERM, while the node hangs');
  expect([cluster.aborts(), cluster.runningCalls()]).toEqual([[], [undefined]]);
});

it('SIGTERM ends a node that hangs', async () => {
  const source = `export const api = service({ name: 'idle', init: 0, requests: { get: { returns: S.nat, read: (n) => n } } });
if (process.env.HANGS) { console.error('hanging'); for (;;); }`;
  const { serve, nodes } = await clusterOf('application on raft', 1, '', source);
  serve('a', [], { env: { HANGS: '1' } }).catch(() => undefined);
  const node = nodes.get('a');
  await node.printed('hanging');
  // The watchdog's thread may still be starting.
  const timer = setInterval(() => node.child.kill('SIGTERM'), 200);
  onTestFinished(() => clearInterval(timer));
  expect(await node.ended).toMatchObject({ code: 0, stderr: expect.stringContaining('"why":"SIGTERM"') });
  expect(node.stderr).not.toContain('debugger');
});

it('an endless loop of promises that a request leaves behind ends the process, and then fails that request', async () => {
  const cluster = await supervised('application on raft', sized(1, 3), 'leftover', shortLimit);
  await expectFailure(() => cluster.client.add({ n: trigger }));
  await cluster.write();
  expect(cluster.aborts()).toContainEqual(expect.objectContaining({ request: 'add', cause: 'time' }));
  expectCleanLog(cluster);
});
