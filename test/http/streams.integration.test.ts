/** Watches and events as server-sent events, and the cursors of consumers. */
import { describe, expect, it } from 'vitest';
import { openStream, patiently } from './client.js';
import { LocalPort } from './local-port.js';

const breakOut = 'a\n\nevent: problem\r\nid: 9\rdata: {}\u2028\n\n';

describe('a watch', () => {
  it("sends each new result, and users' text stays inside its message", async () => {
    const local = await LocalPort.open();
    const stream = await openStream(`${local.url}/watch/note`);
    await stream.reaches({ result: '' });
    await local.call('/requests/buy', { count: 1 });
    await local.call('/requests/annotate', { note: breakOut });
    await stream.reaches({ result: breakOut });
    expect(stream.messages()).toHaveLength(2);
    expect(stream.text()).not.toMatch(/[\r\n](event|id):/);
  });

  it('ends with a refusal, which a new stream gets as its status', async () => {
    const local = await LocalPort.open();
    const stream = await openStream(`${local.url}/watch/note`);
    await local.call('/requests/annotate', { note: 'hidden' });
    expect(await stream.ended).toMatchObject({ status: 409, detail: 'it is hidden' });
    expect(stream.text()).toContain('event: problem\n');
    expect((await openStream(`${local.url}/watch/note`)).status).toBe(409);
    expect([local.watched.size, local.figure('http_streams')]).toEqual([0, 0]);
  });

  it('shares its reads with equal watches, but never starts with an old result', async () => {
    const local = await LocalPort.open();
    const open = () => openStream(`${local.url}/watch/stock`);
    const streams = await Promise.all(Array.from({ length: 20 }, open));
    // The leader has not reported this change yet.
    local.node.send('buy 5');
    const late = await open();
    await late.reaches({ result: 995 });
    expect([late.messages().length, local.watched.size]).toEqual([1, 1]);
    const before = local.operations;
    await local.call('/requests/buy', { count: 1 });
    for (const stream of [...streams, late]) await stream.reaches({ result: 994 });
    expect(local.operations - before).toBe(2);
    for (const { response } of [...streams, late]) response.destroy();
    await expect.poll(() => local.watched.size, patiently).toBe(0);
  });

  it('without a leader gets 503, in a form after which EventSource tries again', async () => {
    const local = await LocalPort.open();
    for (const [accept, status] of [
      ['*/*', 503],
      ['text/event-stream', 200],
    ]) {
      local.held = [];
      const opening = openStream(`${local.url}/watch/stock`, { accept });
      (await local.takeHeld(1))[0]('unavailable');
      const stream = await opening;
      await stream.ended;
      expect([stream.status, stream.text()]).toEqual([status, expect.stringContaining('"UNAVAILABLE"')]);
    }
    const stream = await openStream(`${local.url}/watch/stock`);
    await stream.reaches({ result: 1000 });
    local.port.setCutOff(true);
    expect(await stream.ended).toMatchObject({ status: 503 });
  });

  it.each([
    ['is stopping', (local) => Object.assign(local.port, { isDraining: true })],
    ['lacks the service', (local) => Object.assign(local.link, { active: () => undefined })],
  ])('on a node that %s also ends in that form, but a write does not', async (words, prepare) => {
    const local = await LocalPort.open();
    prepare(local);
    for (const path of ['/watch/stock', '/events']) {
      const stream = await openStream(local.url + path);
      expect([stream.status, (await stream.ended).detail]).toEqual([200, expect.stringContaining(words)]);
    }
    expect((await local.call('/requests/buy', { count: 1 }, { accept: 'text/event-stream' })).status).toBe(503);
  });

  it('that is abandoned before its first result still counts toward the limit', async () => {
    const local = await LocalPort.open({ connectionsMax: 5 });
    local.held = [];
    for (let shelf = 1; shelf <= 4; shelf++) {
      const { socket } = await local.raw(`GET /watch/stock?shelf=${shelf} HTTP/1.1\r\nhost: localhost\r\n\r\n`);
      await expect.poll(() => local.operations, patiently).toBe(shelf);
      socket.destroy();
      await expect.poll(() => local.watched.size, patiently).toBe(0);
    }
    expect((await openStream(`${local.url}/watch/stock`, { accept: '*/*' })).status).toBe(503);
  });

  it('is refused at the limit of streams, which leaves connections for calls', async () => {
    const local = await LocalPort.open({ connectionsMax: 10 });
    for (let i = 0; i < 8; i++) expect((await openStream(`${local.url}/watch/stock`)).status).toBe(200);
    expect((await local.call('/watch/stock')).body).toMatchObject({ status: 503, code: 'OVERLOADED' });
    // EventSource would give up for good after a 503.
    const refused = await openStream(`${local.url}/events`);
    expect([refused.status, (await refused.ended).code]).toEqual([200, 'OVERLOADED']);
    expect(Number(/retry: (\d+)\nevent: problem/.exec(refused.text())?.[1])).toBeGreaterThanOrEqual(5000);
    expect(local.figure('http_streams')).toBe(8);
    expect((await local.call('/requests/stock')).status).toBe(200);
  });
});

describe('events', () => {
  const sold = (id: number, count: number) => ({ id, name: 'sold', value: { count, to: null } });

  it('come in pages, and a cursor moves only forward', async () => {
    const local = await LocalPort.open();
    for (const count of [1, 5000, 2, 3]) await local.call('/requests/buy', { count });
    const page = { events: [sold(1, 1), sold(2, 2)], next: 2, lastId: 3 };
    expect((await local.call('/events?limit=2')).body).toEqual(page);
    expect((await local.call('/events?after=2')).body.events).toEqual([sold(3, 3)]);
    expect((await local.call('/events?after=4')).body).toMatchObject({ status: 410, code: 'EVENTS_GONE' });
    for (const cursor of [2, 1]) expect((await local.call('/consumers/mail', { cursor })).body.cursor).toBe(2);
    expect((await local.call('/consumers/mail')).body).toEqual({ cursor: 2, lastId: 3, lag: 1 });
    expect((await local.call('/consumers/mail', { cursor: 4 })).status).toBe(409);
    expect((await local.call('/consumers/post')).status).toBe(404);
  });

  it('are followed from Last-Event-ID, and a stream never skips those that are gone', async () => {
    const local = await LocalPort.open();
    for (const count of [1, 2]) await local.call('/requests/buy', { count });
    const stream = await openStream(`${local.url}/events?after=0`, { 'last-event-id': '1' });
    await local.call('/requests/annotate', { note: breakOut });
    await stream.reaches({ id: 3 });
    expect(stream.messages()).toEqual([sold(2, 2), { id: 3, name: 'noted', value: breakOut }]);
    expect(stream.text().match(/[\r\n](event|id):.*/g)).toEqual(['\nid: 2', '\nid: 3']);
    for (const name of ['mail', 'warehouse']) await local.call(`/consumers/${name}`, { cursor: 3 });
    local.node.nowMs += 2 * 86_400_000;
    await local.call('/requests/buy', { count: 4 });
    local.node.advance(5000);
    expect((await openStream(`${local.url}/events?after=1`)).status).toBe(410);
    stream.response.destroy();
    await expect.poll(() => local.watched.size, patiently).toBe(0);
  });
});

it('readers that never read are closed at the memory limit, and the others miss nothing', async () => {
  const local = await LocalPort.open({ memoryBytes: 400_000 });
  const prompt = await openStream(`${local.url}/events`);
  for (const path of Array(4).fill(['/watch/note', '/events']).flat())
    (await openStream(local.url + path)).response.pause();
  let id = 0;
  // The kernel's buffers fill first.
  for (; local.figure('http_streams') === 9 && id < 1000; id++) {
    await local.call('/requests/annotate', { note: String(id).padEnd(60_000) });
    expect(local.memory.bytes).toBeLessThanOrEqual(400_000);
  }
  expect(local.figure('http_streams')).toBeLessThan(9);
  await prompt.reaches({ id });
  expect(prompt.messages()).toHaveLength(id);
});
