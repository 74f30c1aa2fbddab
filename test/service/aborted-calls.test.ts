/** A real limiter ends all the work of the evaluator with one call, and no `finally` runs. */
import { expect, it, onTestFinished } from 'vitest';
import { ProcessLimiter } from '../../src/operations/limiter/process-limiter.js';
import { joined } from '../../src/replication/shared/messages.js';
import { service } from '../../src/services/service.js';
import { EvaluatingNode, me, peer } from './evaluating-node.js';

const nodeWith = (requests) => {
  const limiter = new ProcessLimiter({ cpuMsMax: 60_000, directory: undefined, isRestart: false });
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
