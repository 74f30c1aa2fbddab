/** The dashboard's events, charts, tabs and address, on clusters that are only their reports. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { Feed } from '../../src/cli/dashboard/feed.js';
import { readableFor } from '../../src/replication/tools/readable.js';
import { jsonReply } from '../../src/web/server.js';
import { isCampaign } from '../campaign-size.js';
import { patiently } from './browser.js';
import { card, healthIs, region } from './dashboard-cases.js';
import { FakeCluster, serveDashboard } from './fake-cluster.js';
import type { Fixture } from './viewer-cases.js';

const panelOf = (view: unknown, more = {}) => ({ view, ageMs: 0, samples: [], ...more });

export const feedCases = (fixture: Fixture): void => {
  it.each([2, 6])('leaves only a gap if its process stands still for %i s during a poll', async (seconds) => {
    const cluster = new FakeCluster().add();
    const feed = await Feed.start(cluster.monitor());
    onTestFinished(() => feed.close());
    const page = await fixture.pages.open(await serveDashboard(() => ({ clusters: [feed.panel] })));
    let resumedMs = Infinity;
    let held = 0;
    // After SIGCONT, the timers that are due fire before any reply is read. Dropping the requests has that effect.
    cluster.onRequest = () => {
      if (held === 0) {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000 * seconds);
        resumedMs = Date.now();
      }
      return ++held > cluster.nodes.length;
    };
    const later = () => feed.panel.samples.filter(({ timeMs }) => timeMs >= resumedMs);
    await expect.poll(() => later().length, patiently).toBeGreaterThan(1);
    expect(Object.keys(later()[0])).toEqual(['timeMs']);
    await page.reload();
    await healthIs(page, 'Healthy');
    expect(await region(page, 'Recent events').innerText()).toBe('Nothing has happened yet.');
  });

  it.runIf(isCampaign)('lists the events of nodes with different clocks in their real order', async () => {
    const cluster = new FakeCluster().add();
    const hourMs = 3_600_000;
    for (const [i, skewMs] of [5 * hourMs, 0, -30 * hourMs].entries()) {
      cluster.nodes[i].skewMs = skewMs;
      cluster.nodes[i].events.push({
        timeMs: Date.now() + skewMs - (3 - i) * hourMs,
        event: 'quota',
        text: `Event ${i}.`,
      });
    }
    const view = await cluster.monitor().poll(patiently.timeout);
    expect(view.events.map(({ timeMs }) => Math.round((view.timeMs - timeMs) / hourMs))).toEqual([3, 2, 1]);
    const page = await fixture.pages.open(await serveDashboard(() => ({ clusters: [panelOf(view)] })));
    await healthIs(page, 'Healthy');
    expect((await region(page, 'Recent events').innerText()).match(/Event \d/g)).toEqual([
      'Event 2',
      'Event 1',
      'Event 0',
    ]);
  });

  it("shows a leader's wrong reply as a value, and not as bytes", async () => {
    const cluster = new FakeCluster().add();
    const reply = (hex: string): string => `{message: {tag: "reply", seqno: 1, session: 0, time: 1259, value: ${hex}}}`;
    const sides = { protocol: reply('0x00000003920301'), host: reply('0x00000003920302') };
    const difference = `protocolOnly: ${sides.protocol}; hostOnly: ${sides.host}`;
    const refusal = { step: 8, code: 'SENDS_MISMATCH', rule: 'the same packets', difference, sides };
    cluster.nodes[0].state = { understudy: { sinceMs: 0, ...refusal } };
    cluster.nodes[0].events.push({ timeMs: Date.now(), level: 'error', event: 'violation', text: 'Refused.', refusal });
    const view = await cluster.monitor({ readable: readableFor('kv') }).poll(patiently.timeout);
    const page = await fixture.pages.open(await serveDashboard(() => ({ clusters: [panelOf(view)] })));
    expect(await region(page, 'Refused step').innerText()).toMatch(
      /value: \{tag: "\w+", \w+: 2\}[\s\S]*value: \{tag: "\w+", \w+: 1\}/,
    );
    expect(await region(page, 'Refused step').locator('mark').allInnerTexts()).toEqual(['2', '1']);
    for (const hex of ['0x00000001ff', '0x0000', '0x00000003920301... (900 bytes)'])
      expect(readableFor('kv')(reply(hex))).toBe(reply(hex));
  });

  it('says that a node is starting only on its tab and until it is up, and keeps the tab on a reload', async () => {
    const cluster = new FakeCluster().add();
    const monitor = cluster.monitor({}, 'second');
    const other = { ...(await cluster.monitor().poll(patiently.timeout)), system: 'other' };
    cluster.stop(2);
    let view = await monitor.poll(400);
    const controls = [{ action: 'restart', label: 'Restart', node: 'n2', isEnabled: true, hint: '' }];
    const routes = { 'POST /action': () => jsonReply({ ok: true, text: 'n2 is starting.' }) };
    const url = await serveDashboard(() => ({ clusters: [panelOf(other), panelOf(view, { controls })] }), routes);
    const page = await fixture.pages.open(url);
    const open = (name: string): Promise<void> => page.getByRole('button', { name }).click();
    await open('raft');
    await page.reload();
    await card(page, 'n2').getByRole('button', { name: 'Restart' }).click();
    await page.getByText('n2 is starting.').waitFor();
    await open('other');
    await healthIs(page, 'Healthy');
    expect(await page.getByText('n2 is starting.').count()).toBe(0);
    await open('raft');
    await page.getByText('n2 is starting.').waitFor();
    cluster.nodes[1].isDown = false;
    view = await monitor.poll(patiently.timeout);
    await page.getByText('n2 is starting.').waitFor({ state: 'detached' });
  });

  it('works below the path of a reverse proxy whose name is allowed', async () => {
    const cluster = new FakeCluster().add();
    const monitor = cluster.monitor();
    let view = await monitor.poll(patiently.timeout);
    // Chromium itself resolves every name under localhost to loopback.
    const name = 'proxy.localhost';
    const url = new URL(await serveDashboard(() => ({ clusters: [panelOf(view)] }), {}, { allowHost: [name] }));
    const proxy = createServer(({ url: path = '', method, headers }, response) => {
      const target = { host: url.hostname, port: url.port, path: path.replace('/ops/', '/'), method, headers };
      request(target, (reply) => reply.pipe(response.writeHead(reply.statusCode, reply.headers)))
        .on('error', () => response.destroy())
        .end();
    }).listen(0, '127.0.0.1');
    onTestFinished(() => proxy.close().closeAllConnections());
    await once(proxy, 'listening');
    const page = await fixture.pages.open(`http://${name}:${proxy.address().port}/ops/${url.search}`);
    await healthIs(page, 'Healthy');
    cluster.stop(3);
    view = await monitor.poll(400);
    await healthIs(page, 'Serving, but degraded');
    expect((await fetch(`http://127.0.0.1:${proxy.address().port}/ops/state`)).status).toBe(403);
  });
};
