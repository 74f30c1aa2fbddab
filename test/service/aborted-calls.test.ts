/** A real limiter ends all the work of the evaluator with one call, and no `finally` runs. */
import { expect, it, onTestFinished } from 'vitest';
import { refusalError } from '../../src/cluster/connect/service-calls.js';
import { SignalCounts } from '../../src/cluster/server/signal-counts.js';
import { ProcessLimiter } from '../../src/operations/limiter/process-limiter.js';
import { onSignal } from '../../src/platform/signals.js';
import { joined } from '../../src/replication/shared/messages.js';
import { service } from '../../src/services/service.js';
import { EvaluatingNode, me, peer } from './evaluating-node.js';

const nodeWith = (requests, calls = undefined) => {
  const limiter = new ProcessLimiter({ cpuMsMax: 60_000, directory: undefined, isRestart: false, calls });
  onTestFinished(() => limiter.close());
  return new EvaluatingNode(service({ name: 'aborts', init: 0, requests }), { members: [me, peer], limiter }).advance();
};

it('a call that blocks the node before its abort is announced before it runs again', () => {
  const waitsMs = [];
  const hash = () => {
    waitsMs.push(Math.max(0, (node.busyUntilMs.get(me) ?? 0) - node.nowMs));
    node.nowMs += 2000;
    process.exit(1);
  };
  const node = nodeWith({ hash: { apply: hash } });
  for (let i = 0; i < 2; i++) expect(node.send('hash').error).toContain('tried to end the process');
  expect(waitsMs.at(-1)).toBe(6000);
});

it('an abort neither fails nor repeats the earlier operations of its request', () => {
  const seen = [];
  const count = (n) => {
    seen.push(n);
    return n === 2 ? process.exit(1) : [n + 1, 'ok'];
  };
  const node = nodeWith({ count: { apply: count } });
  node.submit(joined(Array.from({ length: 3 }, () => Buffer.from('count'))));
  expect(node.advance().store.state).toBe(2);
  expect(seen).toEqual(seen.toSorted());
});

const exitAfter = (ms: number) => () => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  process.exit(1);
};

it('the metrics have the time until an abort, and do not charge it to the next request', () => {
  const counts = new SignalCounts(() => false);
  onTestFinished(onSignal((signal) => counts.receive(signal)));
  const calls = { sumMs: 0 };
  const node = nodeWith({ stuck: { apply: exitAfter(200) }, quick: { apply: (n) => [n + 1, 'ok'] } }, calls);
  const startMs = performance.now();
  expect([node.send('stuck').error, node.send('quick')]).toEqual([expect.stringContaining('tried to end'), 'ok']);
  const elapsedMs = performance.now() - startMs;
  const { stuck, quick } = Object.fromEntries(counts.requests);
  expect(stuck.outcomes).toEqual({ ok: 0, refused: 0, failed: 1 });
  expect(stuck.durations.sumMs).toBeGreaterThanOrEqual(199);
  expect(stuck.durations.sumMs + quick.durations.sumMs).toBeLessThanOrEqual(elapsedMs);
  expect(calls.sumMs).toBeGreaterThanOrEqual(199);
});

it('a client reports an aborted call as not executed, and a result of the wrong type as unknown', () => {
  const node = nodeWith({ stuck: { apply: exitAfter(0) } });
  expect(refusalError(node.send('stuck'))).toMatchObject({ tag: 'Failed', known: 'not executed' });
  expect(node.store.state).toBe(0);
  const misfit = { error: 'internal error: the result of stuck is 1, but its "returns" allows only "ok"' };
  expect(refusalError(misfit)).toMatchObject({ tag: 'Failed', known: 'unknown' });
});
