/** The leader's evaluator: its chain, its limits on bad code, and changes of code. */
import { beforeEach, describe, expect, it } from 'vitest';
import { S } from '../../src/network/codec/fields.js';
import { forgetUserCode } from '../../src/protocol/purity/user-code.js';
import { effectValue, encodePayload } from '../../src/replication/effects/link.js';
import { viewOfState } from '../../src/replication/effects/replica-view.js';
import { service } from '../../src/services/service.js';
import { EvaluatingNode, loop, me, peer } from './evaluating-node.js';

let runs = 0;
const n = S.int(-1_000_000, 1_000_000);
const requests = {
  add: {
    args: { n },
    returns: n,
    ensures: { 'the sum stays below 1000': (_before, _args, _reply, after) => after.sum < 1000 },
    apply: (s, { n }) => {
      runs++;
      if (n < 0) loop();
      return [{ ...s, sum: s.sum + n }, s.sum + n];
    },
  },
  draw: { returns: S.float, apply: (s) => ((drawn) => [{ ...s, drawn }, drawn])(Math.random()) },
  fill: { args: { n }, apply: (s, { n }) => [{ ...s, filler: Array.from({ length: n }, (_, i) => i) }, 'ok'] },
  invert: { args: { n }, apply: (s, { n }) => [{ ...s, sum: s.sum + Number(BigInt(n) / BigInt(s.sum)) }, 'ok'] },
  later: {
    args: { key: S.text(9), name: S.text(9), n },
    timed: true,
    apply: (s, { key, name, n }, { schedule }) => [s, schedule(key, 100, { tag: name, n }) ?? 'ok'],
  },
  sum: { returns: n, read: (s) => s.sum },
  now: { returns: S.nat, timed: true, read: (_s, _args, { nowMs }) => nowMs },
};
const declared = (more = {}) => service({ name: 'sums', init: { sum: 0 }, requests, ...more });
const api = declared();
const started = (options = {}) => new EvaluatingNode(api, options).advance();
const runsOf = (work: () => unknown): number => {
  const before = runs;
  work();
  return runs - before;
};
const once = (node, change) => {
  node.order = (entries) => {
    node.order = (later) => later;
    return change(entries);
  };
};

// A module from another file would give each call an extra run.
beforeEach(() => forgetUserCode());

describe('the log', () => {
  it('holds the effect of a write, which runs once, and which any code can replay', () => {
    const node = started();
    expect(runsOf(() => expect(node.send('add 5')).toBe(5))).toBe(1);
    const drawn = node.send('draw');
    const other = new EvaluatingNode(service({ name: 'sums', init: null, requests: { sum: requests.sum } }));
    expect(runsOf(() => other.execute(node.log))).toBe(0);
    expect(other.store.state).toEqual({ sum: 5, drawn });
  });

  it('gives a retry the first reply, and refuses another request under its seqno', () => {
    const node = started();
    const seqno = node.submit('draw');
    node.submit('draw', { seqno });
    const drawn = node.advance().replyTo(seqno);
    node.submit('draw', { seqno });
    expect(node.advance().replyTo(seqno)).toBe(drawn);
    node.submit('add 1', { seqno });
    expect([node.advance().replyTo(seqno), node.store.state]).toEqual(['SEQNO_REUSED', { sum: 0, drawn }]);
  });

  it("takes no client's effect, even with the right stamp", () => {
    const node = started();
    const { epoch, owner, link } = node.store;
    const bytes = encodePayload({ patch: new Uint8Array(), reply: new Uint8Array() });
    node.submit(effectValue(1, { epoch, owner, link, timeMs: 0, bytes }));
    expect(node.advance().store.link).toBe(link);
  });

  it.each([
    ['loses an effect', (entries) => entries.slice(1)],
    ['reorders effects', (entries) => entries.toReversed()],
    ['repeats effects', (entries) => [...entries, ...entries]],
  ])('has each write once, without a retry, if the engine %s', (_, change) => {
    const node = started();
    once(node, change);
    const seqnos = [1, 10, 100].map((n) => node.submit(`add ${n}`));
    node.advance(1000);
    expect([seqnos.map((seqno) => node.replyTo(seqno)), node.store.state.sum]).toEqual([[1, 11, 111], 111]);
  });

  it('ignores a second copy of a claim', () => {
    const node = started();
    node.send('add 1');
    const { store } = node;
    node.execute(node.log.filter(({ command }) => command === 'claim'));
    expect(node.store).toBe(store);
  });

  it('ignores the effect of a deposed leader, whose client never gets that reply', () => {
    const node = started();
    const late: unknown[] = [];
    once(node, (entries) => late.push(...entries) && []);
    const seqno = node.submit('add 1');
    const next = new EvaluatingNode(api, { from: node.advance() }).advance();
    next.send('add 10');
    next.execute(late);
    expect([late.length, next.replyTo(seqno), next.store.state.sum]).toEqual([1, undefined, 10]);
  });

  it('takes a patch of more parts than the engine holds, and drops the parts of a lost one', () => {
    const node = started({ parameters: { batchBytesMax: 1024, requestsHeldMax: 4, requestBytesMax: 64 } });
    const sizes = [];
    node.order = (entries) => (sizes.push(entries.length) === 3 ? [] : entries);
    const seqno = node.submit('fill 5000');
    expect(node.advance(1000).replyTo(seqno)).toBe('ok');
    expect([Math.max(...sizes), node.store.staged, node.store.state.filler.length]).toEqual([2, [], 5000]);
  });
});

describe('the evaluator', () => {
  it('does not run a request that has expired', () => {
    const node = started();
    node.submit('add -1');
    const seqno = node.submit('add 1', { timeoutMs: 1000 });
    expect([runsOf(() => node.advance(100)), node.replyTo(seqno)]).toEqual([1, 'TOO_LATE']);
  });

  it('runs the requests that it received as a follower once it leads', () => {
    const node = new EvaluatingNode(api);
    node.leader = peer;
    const seqno = node.advance(200).submit('add 1');
    expect(runsOf(() => node.advance(200))).toBe(0);
    node.leader = me;
    expect(node.advance(200).replyTo(seqno)).toBe(1);
  });

  it('answers a read without the log, and sends a write or a timed read to the log', () => {
    const node = started();
    node.send('add 3');
    const { length } = node.log;
    expect(['sum', 'now', 'add 1'].map((line) => node.read(line))).toEqual([3, undefined, undefined]);
    expect([node.log.length, node.store.state.sum]).toEqual([length, 3]);
  });

  it('answers no read that its host has not confirmed', () => {
    const node = started();
    node.leader = peer;
    expect(node.read('sum')).toBeUndefined();
  });

  it('fails a request that breaks its claim', () => {
    const node = started();
    expect(node.send('add 1000').error).toMatch(
      /^internal error: add would break its claim "the sum stays below 1000"/,
    );
    expect(node.read('sum')).toBe(0);
  });

  it("keeps the service's time from going back or gaining across leaders", () => {
    const node = started().advance(5000);
    const before = node.send('now');
    const next = new EvaluatingNode(api, { from: node.advance(700) }).advance();
    expect([before, next.send('now')]).toEqual([5000, 5700]);
  });
});

describe('bad code', () => {
  it('costs one full limit and a tenth of the time, whatever the number of its calls', () => {
    const node = started();
    const seqnos = Array.from({ length: 400 }, (_, i) => node.submit(`add ${-1 - i}`));
    const other = node.submit('draw');
    node.advance();
    expect(node.nowMs).toBeLessThan(4000 + 1300);
    expect(node.replyTo(other)).toBeTypeOf('number');
    expect(node.replyTo(seqnos[0]).error).toContain('add used more CPU time');
    expect(node.replyTo(seqnos[399]).error).toContain('add was not run');
    expect(node.advance(2000).send('add 1')).toBe(1);
  });

  it('gets its full limit again a minute after the first abort', () => {
    const node = started();
    const costOf = () => {
      const { nowMs } = node;
      node.send('add -1');
      return node.nowMs - nowMs;
    };
    expect([costOf(), node.advance(59_000) && costOf(), node.advance(1000) && costOf()]).toEqual([4000, 40, 4000]);
  });

  it('in many timers delays other requests no longer than in a few', () => {
    const node = started();
    for (let i = 1; i <= 300; i++) node.submit(`later k${i} add ${-i}`);
    const startMs = node.advance().nowMs;
    expect(runsOf(() => node.advance(101).advance(2000))).toBeLessThan(40);
    expect([node.send('draw') < 1, node.store.timers.queue.size]).toEqual([true, 300]);
    expect(node.nowMs - startMs).toBeLessThan(6500);
  });

  it('in many timers leaves the node free between two aborts', () => {
    const node = started();
    for (let i = 1; i <= 300; i++) node.submit(`later k${i} add ${-i}`);
    node.advance().advance(101);
    expect(runsOf(() => node.advance(1000))).toBeLessThan(5);
  });

  it('in a timer keeps it until the data is repaired, or new code leads', () => {
    const node = started();
    node.send('later k invert 8');
    expect(node.advance(101).service.status.failedTimers).toEqual([
      { request: 'invert', cause: 'error', failures: 1, retryInMs: 60_000 },
    ]);
    node.send('add 2');
    expect(node.advance(30_000).read('sum')).toBe(2);
    const next = new EvaluatingNode(api, { from: node, build: { id: 2, sinceMs: 2 } }).advance(20);
    expect([next.read('sum'), next.service.status.failedTimers]).toEqual([6, undefined]);
  });
});

describe('other code', () => {
  const members = [me, peer];
  const successorOf = (node, other, id: number, sinceMs = id) =>
    new EvaluatingNode(other, { from: node, build: { id, sinceMs }, members });
  const used = () => {
    const node = started();
    node.send('add 7');
    return node;
  };

  it('hands over while a member with the newer build is ready, and serves once that is gone', () => {
    const newer = successorOf(used(), api, 2).advance();
    const older = successorOf(newer, api, 1);
    older.service.receive(peer, newer.announced.at(-1));
    expect([older.send('add 1'), older.read('sum'), older.successors[0]]).toEqual([undefined, undefined, peer]);
    expect(older.advance(2000).store.state.sum).toBe(8);
  });

  it('takes over at once in a rollback', () => {
    const newer = successorOf(used(), api, 2).advance();
    const rolledBack = successorOf(newer, api, 1, 3);
    rolledBack.service.receive(peer, newer.announced.at(-1));
    expect([rolledBack.send('add 1'), rolledBack.successors]).toEqual([8, []]);
  });

  const swapped = { ...requests.later, args: { name: S.text(9), key: S.text(9), n } };
  it.each([
    ['"init" has the field state.count', { init: { sum: 0, count: 0 } }],
    ['the invariant "small" does not hold', { invariants: { small: (s) => s.sum < 5 } }],
    ['"key" of "later" would be read as "name"', { requests: { ...requests, later: swapped } }],
  ])('neither starts nor evaluates if %s', (why, edit) => {
    const node = successorOf(used(), declared(edit), 2);
    expect(viewOfState(node.state).problem()).toContain(why);
    expect([node.send('add 1'), node.advance(1000).store.state.sum]).toEqual([undefined, 7]);
    expect(node.service.status.obstacle).toContain(why);
    // With no other code left, an invariant alone does not keep the cluster down.
    expect(node.advance(5000).store.state.sum).toBe(why.includes('invariant') ? 8 : 7);
  });

  it('fails a request that turns stored data into NaN', () => {
    const apply = (s) => [{ ...s, sum: s.sum + s.absent }, 'ok'];
    const edited = declared({ requests: { ...requests, fill: { ...requests.fill, apply } } });
    expect(successorOf(used(), edited, 2).send('fill 1').error).toContain('NaN');
  });

  it('switches to a later version once every member has it', () => {
    const next = declared({ upgrade: { from: api, migrate: (s) => ({ ...s, at: Date.now() }) } });
    const node = successorOf(used(), next, 2).advance(10_000);
    expect([node.service.status.waitingFor, node.store.version]).toEqual([[peer], 1]);
    node.service.receive(peer, node.announced.at(-1));
    expect(node.advance(100).store).toMatchObject({ version: 2, state: { sum: 7, at: expect.any(Number) } });
    expect(viewOfState(successorOf(node, api, 1).state).problem()).toContain('cannot be rolled back');
  });
});
