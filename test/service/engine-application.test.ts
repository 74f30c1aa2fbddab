/** A service as the application of an engine: timers, the quota and the switch of versions. */
import { describe, expect, it, vi } from 'vitest';
import { S } from '../../src/network/codec/fields.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { definitionOf } from '../../src/services/definition.js';
import { service } from '../../src/services/service.js';
import { trialOf } from '../../src/services/trial.js';
import { EvaluatingNode } from './evaluating-node.js';

const item = S.text(2000);
const requests = {
  add: { args: { item }, apply: (list, { item }) => [[...list, item], 'ok'] },
  drop: { apply: (list) => [list.slice(1), 'ok'] },
  later: {
    args: { item, ms: S.int(0, 1000) },
    timed: true,
    apply: (list, { item, ms }, { schedule }) => {
      schedule(item, ms, { tag: item === 'wrong' ? 'absent' : 'add', item });
      return item === 'refused' ? { error: 'no' } : [list, 'ok'];
    },
  },
  never: { args: { item }, timed: true, apply: (list, { item }, { cancel }) => [list, cancel(item) ?? 'ok'] },
  now: { returns: S.nat, timed: true, read: (_list, _args, { nowMs }) => nowMs },
};
const v1 = service({ name: 'list', init: [], requests });
const next = (migrate, more = {}, from = v1) =>
  service({ name: 'list', init: [], requests, upgrade: { from, migrate }, ...more });

const replica = (api, from = undefined) => {
  const node = new EvaluatingNode(api, { from, build: { id: from ? 2 : 1, sinceMs: 0 } }).advance();
  const tick = (nowMs: number) => node.advance(nowMs - node.nowMs).store.state;
  const limit = (quotaBytes: number) => node.execute([{ tag: 'upgrade', version: 3, quotaBytes }]);
  return { node, send: (line: string) => node.send(line), tick, limit };
};

/** The service `api`, once it has taken over from version 1, which has a pending timer. */
const upgraded = (api, quotaBytes = 1e9) => {
  const { node, send, limit } = replica(v1);
  send('later a 1');
  limit(quotaBytes);
  return replica(api, node);
};

describe('timers', () => {
  it('fire once, in order, after their time, unless they were replaced or canceled', () => {
    const { send, tick } = replica(v1);
    tick(100);
    for (const line of ['later z 5', 'later a 5', 'later b 1', 'later b 9', 'later c 1', 'never c', 'later refused 1'])
      send(line);
    expect(send('later wrong 1').error).toContain('has no request "absent"');
    expect([105, 106, 106, 500, 900].map((nowMs) => tick(nowMs).join(''))).toEqual(['', 'za', 'za', 'zab', 'zab']);
  });

  it('fire in bounded groups', () => {
    const { send, tick } = replica(v1);
    for (let i = 0; i < 300; i++) send(`later t${i} 0`);
    expect([tick(1).length, tick(11).length]).toEqual([256, 300]);
  });

  it('reach the context of a unit test', () => {
    const schedule = vi.fn();
    v1.apply([], { tag: 'later', item: 'a', ms: 3 }, { schedule });
    expect(schedule.mock.calls).toEqual([['a', 3, { tag: 'add', item: 'a' }]]);
    expect(v1.apply([], { tag: 'now' }, { nowMs: 7 })).toEqual([[], 7]);
  });
});

it('a read of the time goes through the log, and the state keeps its old form until protocol version 4', () => {
  const app = serviceApplication(v1);
  expect(app.apply([], Buffer.from('now'), 1).timeless).toBe(false);
  expect(app.quota.set(app.upgraded(app.apply([], Buffer.from('add a'), 1).state, 3), 5)).toEqual(['a']);
});

it('a full service refuses new entries, but can drain and loses no timer', () => {
  const fat = { args: { item }, apply: (list, { item }) => [[...list, item.repeat(2000)], 'ok'] };
  const node = replica(service({ name: 'list', init: [], requests: { ...requests, add: fat } }));
  node.limit(6400);
  expect(['a', 'b', 'c'].map((one) => node.send(`add ${one}`))).toEqual(['ok', 'ok', 'ok']);
  expect(node.send('add d').error).toMatch(/^OOM/);
  expect([node.send('later e 1'), node.send(`later ${'f'.repeat(200)} 1`).error]).toEqual([
    'ok',
    expect.stringMatching(/^OOM/),
  ]);
  expect(node.tick(2)).toHaveLength(3);
  node.send('drop');
  expect(node.tick(2000).map((one) => one[0])).toEqual(['b', 'c', 'e']);
});

describe('a switch', () => {
  it('runs each migration once, and keeps the timers', () => {
    const v2 = next((list) => [...list, 'two']);
    const { node, tick } = upgraded(next((list) => [...list, 'three'], {}, v2));
    expect([tick(1000), node.store.version]).toEqual([['two', 'three', 'a'], 3]);
  });

  it.each([
    ['threw TypeError', next((list) => list.absent.field)],
    ['in place', next((list) => list.push(1))],
    ['asynchronous', next(() => Promise.reject(new Error('late')))],
    ['returned nothing', next(() => undefined)],
    ['cannot be stored', next(() => new Map())],
    ['pending timer', next(undefined, { requests: { drop: requests.drop } })],
  ])('leaves the old version active, and fails the trial: %s', (why, api) => {
    const { node, tick } = upgraded(api);
    expect(node.service.status).toMatchObject({ active: 1, obstacle: expect.stringContaining(why) });
    expect(tick(2)).toEqual(['a']);
    expect(trialOf(definitionOf(api)).verdict.left.evidence).toMatchObject({
      requests: expect.stringContaining('(switch to version 2)'),
      error: expect.stringContaining(why),
    });
  });

  it('is held back if it exceeds the quota', () => {
    const large = next(() => ['x'.repeat(5000)]);
    expect(upgraded(large, 1000).node.service.status.obstacle).toContain('memory quota');
  });

  it('must be declared correctly', () => {
    expect(() => next(undefined, { version: 1 })).toThrow('higher');
    expect(() => next(undefined, { name: 'other' })).toThrow('same name');
    expect(() => next(undefined, {}, {})).toThrow('needs "from"');
    expect(() => next(undefined, { upgrade: { from: v1, keep: ['absent'] } })).toThrow('choose from add, drop');
    expect(() => next(undefined, { upgrade: { from: v1, keep: ['add'] } })).toThrow('both keeps and declares');
    expect(() => next(7)).toThrow('must be a function');
  });
});
