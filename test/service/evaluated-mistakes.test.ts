/** Mistakes that must neither change the leader's state outside the log, nor keep the leader from serving. */
import { serialize } from 'node:v8';
import { afterEach, describe, expect, it } from 'vitest';
import { S } from '../../src/network/codec/fields.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { forgetUserCode, noteUserCode } from '../../src/protocol/purity/user-code.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { CallBudget } from '../../src/replication/effects/call-budget.js';
import { ServiceRunner } from '../../src/replication/effects/service-runner.js';
import { joined } from '../../src/replication/shared/messages.js';
import { definitionOf } from '../../src/services/definition.js';
import { evaluate } from '../../src/services/evaluation.js';
import { service } from '../../src/services/service.js';
import { E } from '../../src/spec/prelude.js';
import { EvaluatingNode, me, peer } from './evaluating-node.js';

const nodeWith = (init, requests) => new EvaluatingNode(service({ name: 'mistakes', init, requests })).advance();

afterEach(forgetUserCode);

// This comes first, because a process closes every map once it has had a store.
it('closes the maps of an earlier protocol version at the switch to effects', () => {
  const init = { nested: PersistentMap.of([['a', { users: OrderedMap.empty() }]]) };
  const app = serviceApplication(service({ name: 'mistakes', init, requests: { look: { apply: (s) => [s, 'ok'] } } }));
  const { nested } = app.upgraded(app.apply(app.upgraded(app.initial, 9), Buffer.from('look'), 0).state, 10).state;
  expect([nested, nested.get('a').users].map(Object.isExtensible)).toEqual([false, false]);
});

describe('a write in place', () => {
  const assigned = (s, assign) => [assign(s.users, 'ann', 1) && s, 'ok'];
  const strict = (target, key, value) => (target[key] = value);
  const sloppy = new Function('target', 'key', 'value', 'target[key] = value; return true');

  describe.each([PersistentMap.empty(), OrderedMap.empty()])('to a property of a map (%#)', (users) => {
    it.each([strict, sloppy])('fails, before and after a change of the map (%#)', (assign) => {
      if (assign === sloppy) noteUserCode({ commonJs: 'a library' });
      const node = nodeWith(
        { users },
        {
          assign: { apply: (s) => assigned(s, assign) },
          add: { apply: (s) => [{ users: s.users.set('bob', 1) }, 'ok'] },
        },
      );
      const failed = { error: expect.stringContaining('in place') };
      expect(['assign', 'add', 'assign'].map((line) => node.send(line))).toEqual([failed, 'ok', failed]);
      expect(node.store.state.users.ann).toBeUndefined();
    });
  });

  it.each([-1, -0, 0.5, 7])('that changes no result is harmless beside an array that starts with %d', (first) => {
    noteUserCode({ commonJs: 'a library' });
    const entries = [...'klmnopqrstuvwxyz'].map((key) => [key, [1]]);
    const look = (s) => {
      sloppy(s.cache, 'hits', 1);
      for (const map of [s.plain, s.sorted]) for (const [key] of map.set('a', [first])) if (key === 'a') break;
      return 'ok';
    };
    const init = { plain: PersistentMap.of(entries), sorted: OrderedMap.of(entries), cache: { hits: 0 } };
    expect(nodeWith(init, { look: { apply: (s) => [{ ...s, cache: { hits: 5 } }, look(s)] } }).send('look')).toBe('ok');
  });

  it('to a value in the callback of mapValues fails, and a changed copy does not', () => {
    noteUserCode({ commonJs: 'a library' });
    const changing = (change) => ({ apply: (s) => [{ users: PersistentMap.mapValues(s.users, change) }, 'ok'] });
    const node = nodeWith(
      { users: PersistentMap.of([['ann', { points: 1 }]]) },
      {
        assign: changing((user) => sloppy(user, 'points', 2) && user),
        copy: changing((user) => ({ ...user, points: 3 })),
      },
    );
    expect([node.send('assign'), node.send('copy')]).toEqual([{ error: expect.stringContaining('in place') }, 'ok']);
    expect(node.store.state.users.get('ann')).toEqual({ points: 3 });
  });

  it.each([
    [
      'a claim',
      { apply: (s) => [s, 'ok'], ensures: { low: (_s, _args, _reply, after) => after.bits.sort()[0] > 0 } },
      'would break its claim',
    ],
    ['code that serializes its state', { apply: (s) => [s, serialize(s) && s.bits.sort() && 'ok'] }, 'in place'],
  ])('to bytes fails in %s', (_, sort, words) => {
    const node = nodeWith({ bits: Uint8Array.of(2, 1) }, { sort });
    expect([node.send('sort').error, [...node.store.state.bits]]).toEqual([expect.stringContaining(words), [2, 1]]);
  });

  it('to bytes does not outlast the check of a new invariant', () => {
    const bits = () => Uint8Array.of(2, 1);
    const init = {
      list: [{ bits: bits() }],
      byId: PersistentMap.of([[1, bits()]]),
      sorted: OrderedMap.of([['a', bits()]]),
    };
    const all = (s) => [s.list[0].bits, s.byId.get(1), s.sorted.get('a')];
    const declared = { name: 'mistakes', init, requests: { look: { apply: (s) => [s, 'ok'] } } };
    const { store } = new EvaluatingNode(service(declared)).advance();
    const edited = service({ ...declared, invariants: { low: (s) => all(s).every((one) => one.sort()[0] === 1) } });
    const runner = new ServiceRunner(definitionOf(edited), { id: 2, sinceMs: 2 }, undefined, () => 0);
    expect([runner.objection(store), ...all(store.state)]).toEqual([undefined, bits(), bits(), bits()]);
  });

  it('to bytes does not outlast a watched read', () => {
    const requests = { low: { returns: S.nat, read: (s) => s.bits.sort()[0] } };
    const api = service({ name: 'mistakes', init: { bits: Uint8Array.of(2, 1) }, requests });
    const { store } = new EvaluatingNode(api).advance();
    const [app, low] = [serviceApplication(api), Buffer.from('low')];
    app.dependenciesOf(store, low, app.limitedRead(store, low));
    expect([...store.state.bits]).toEqual([2, 1]);
  });

  it("to a map's type tag, as lodash makes, fails no request", () => {
    noteUserCode({ commonJs: 'lodash' });
    const tagged = ({ users }) => [{ users }, sloppy(users, Symbol.toStringTag, undefined) && 'ok'];
    expect(nodeWith({ users: PersistentMap.empty() }, { tagged: { apply: tagged } }).send('tagged')).toBe('ok');
  });
});

it('reduces the limit of a name after a loop, but not after an exit', () => {
  const budget = new CallBudget(() => 0);
  const scales = ['exit', 'time', 'exit'].map((cause) => {
    budget.aborted('login', cause, 0);
    return budget.allowanceOf('login').scale;
  });
  expect(scales).toEqual([1, 0.01, 0.01]);
});

it('tells every replica that the quota has refused a write', () => {
  const requests = { grow: { args: { by: S.nat }, apply: (s, { by }) => [s + 'x'.repeat(by), 'ok'] } };
  const api = service({ name: 'mistakes', init: '', requests });
  const node = new EvaluatingNode(api).advance().change((store) => ({ ...store, limitBytes: 10_000 }));
  const marks = ['grow 1', 'grow 20000'].map((line) => {
    const before = node.store;
    node.send(line);
    return serviceApplication(api).effects.apply(before, node.log.at(-1).value, 0).isOverQuota;
  });
  expect(marks).toEqual([undefined, true]);
});

describe('a call that blocks where no interrupt reaches it', () => {
  /** Each call returns for how long the node has asked its peers to wait. */
  const blockingNode = () => {
    const hash = (_s, { ms }) => {
      const waitMs = Math.max(0, (node.busyUntilMs.get(me) ?? 0) - node.nowMs);
      node.nowMs += ms;
      return waitMs;
    };
    const requests = { hash: { args: { ms: S.nat }, returns: S.nat, read: hash } };
    const node = new EvaluatingNode(service({ name: 'mistakes', init: 0, requests }), { members: [me, peer] });
    return node.advance();
  };

  it('is announced before it runs again, also by a peer', () => {
    const [first, second] = [blockingNode(), blockingNode()];
    expect([first.send('hash 2000'), first.send('hash 2000')]).toEqual([0, 6000]);
    for (const bytes of first.announced) second.service.receive(peer, bytes);
    expect([second.busyUntilMs.get(peer), second.send('hash 2000')]).toEqual([500, 6000]);
  });

  it('is forgotten after many quick calls', () => {
    const node = blockingNode();
    node.send('hash 2000');
    const waits = Array.from({ length: 101 }, () => node.send('hash 0'));
    expect(waits.slice(-2)).toEqual([6000, 500]);
  });
});

describe('slow calls', () => {
  const slowNode = () => {
    const spend = () => {
      node.nowMs += 300;
      return 'ok';
    };
    const node = nodeWith(0, { write: { apply: (s) => [s + 1, spend()] }, look: { returns: S.text(2), read: spend } });
    return node;
  };
  const batchOf = (line: string) => joined(Array.from({ length: 64 }, () => Buffer.from(line)));

  it('of one request end when it has expired', () => {
    const node = slowNode();
    const seqno = node.submit(batchOf('write'), { timeoutMs: 1000 });
    expect([node.advance().replyTo(seqno), node.store.state, node.nowMs]).toEqual(['TOO_LATE', 0, 1200]);
  });

  it.each([
    ['one read', [batchOf('look')]],
    ['many reads', Array.from({ length: 64 }, () => joined([Buffer.from('look')]))],
  ])('of %s end once the client has turned to the log', (_, values) => {
    const node = slowNode();
    for (const [number, value] of values.entries())
      node.service.arrived({ tag: 'read', reader: 2, number, value }, '10.0.1.1:7000');
    expect(node.advance().nowMs).toBe(1200);
  });
});

it("applies a result under the call's limits", () => {
  const api = service({ name: 'mistakes', init: 0, requests: { add: { apply: (s) => [s + 1, 'ok'] } } });
  let isLimited = false;
  const limited = (work) => {
    isLimited = true;
    const result = work();
    isLimited = false;
    return E.right(result);
  };
  const outcome = evaluate(
    definitionOf(api),
    0,
    { tag: 'add' },
    { nowMs: 0, checksNumbers: false, limited },
    () => isLimited,
  );
  expect(outcome).toMatchObject({ right: { state: 1, applied: true } });
});

it('counts all failed timers in the status, but lists only some', () => {
  const start = (s, _args, { schedule }) => {
    for (let i = 0; i < 300; i++) schedule(`${i}`, 0, { tag: 'fail' });
    return [s, 'ok'];
  };
  const node = nodeWith(0, { start: { timed: true, apply: start }, fail: { returns: S.nat, apply: (s) => [s, -1] } });
  node.send('start');
  const { failedTimers, failedTimerCount } = node.advance(100).service.status;
  expect([failedTimers.length, failedTimerCount]).toEqual([256, 300]);
});

it('does not evaluate with the logged build if the active version is missing on this node', () => {
  const declared = { name: 'mistakes', init: 0, requests: { add: { apply: (s) => [s + 1, 'ok'] } } };
  const first = service(declared);
  const upgraded = new EvaluatingNode(service({ ...declared, upgrade: { from: first, migrate: (s) => s } })).advance();
  const node = new EvaluatingNode(first, { from: upgraded });
  expect([node.send('add'), node.service.status.obstacle]).toEqual([undefined, expect.stringContaining('lacks')]);
});

it('checks the invariants of a new version on restored data, on which no request has executed', () => {
  const declared = { name: 'mistakes', init: 0, requests: { add: { apply: (s) => [s + 1, 'ok'] } } };
  const first = service(declared);
  const next = service({
    ...declared,
    invariants: { even: (s) => s % 2 === 0 },
    upgrade: { from: first, migrate: (s) => s },
  });
  const node = new EvaluatingNode(first).advance();
  node.send('add');
  const runner = new ServiceRunner(definitionOf(next), { id: 2, sinceMs: 2 }, undefined, () => 0);
  expect(runner.switched({ ...node.store, nowMs: 0 }, true)).toEqual(E.left(expect.stringContaining('"even"')));
});
