/** Switches between builds on one replica, without nodes. */

import { compileFunction } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { E, OrderedMap, PersistentMap, S, service } from '../../src/index.js';
import { requestScreen } from '../../src/node/request-screen.js';
import { Deployment } from '../../src/operations/builds/deployment.js';
import { stackSlots, withLessStack } from '../../src/protocol/purity/call-stack.js';
import { writesTo } from '../../src/protocol/purity/ignored-writes.js';
import { freeze } from '../../src/protocol/purity/storable.js';
import { serviceApplication } from '../../src/replication/service/application.js';
import { controlOf } from '../../src/replication/service/control.js';
import { joined } from '../../src/replication/shared/requests.js';
import { definitionOf } from '../../src/services/definition.js';

/** Outside strict mode, like lodash's `set`. */
const sloppySet = compileFunction('object.n = n; return object', ['object', 'n']);

const counter = (step: number, more = {}) =>
  service({
    name: 'counter',
    init: { n: 0 },
    requests: { add: { returns: S.nat, apply: ({ n }) => [{ n: n + step }, n + step] }, ...more },
  });

const timed = {
  later: {
    args: { n: S.nat },
    timed: true,
    apply: (s, { n }, { schedule }) => [s, schedule('t', 0, { tag: 'put', n }) ?? 'ok'],
  },
  put: { args: { n: S.nat }, apply: (_, { n }) => [{ n }, 'ok'] },
};

/** A replica whose builds have the IDs 1, 2 and so on. */
const replica = (...apis) => {
  const builds = apis.map((api, i) => ({ id: i + 1, latest: definitionOf(api), isSloppy: true }));
  const self = {
    app: serviceApplication(apis[0]),
    value: undefined,
    start: (id: number, isForced = false) => {
      const { record, needed } = self.app.serviceCode().deployment;
      self.app = serviceApplication(apis[id - 1], builds[id - 1]);
      self.value ??= self.app.upgraded(self.app.initial, 5);
      const code = self.app.serviceCode();
      code.stored = new Map([...needed].map((one) => [one, E.right(builds[one - 1])]));
      Object.assign(code.deployment, { record, own: id }).start(self.value, isForced);
      return self;
    },
    send: (line: string) => {
      const { state, reply } = self.app.apply(self.value, Buffer.from(line), 0);
      self.value = state;
      return JSON.parse(Buffer.from(reply).toString());
    },
    control: () => controlOf(self.app, self.value, 0),
    switch: (input = self.control().switchInput()) => {
      self.value = self.app.command(self.value, input, 0);
      return self;
    },
  };
  return self.start(1);
};

describe('a build', () => {
  it('runs until the switch, also if the log has not named it yet', () => {
    const node = replica(counter(1), counter(10)).start(2);
    const stale = node.control().switchInput();
    expect([node.send('add'), node.switch().send('add'), node.start(1).send('add')]).toEqual([1, 11, 21]);
    expect(node.switch().switch(stale).send('add')).toBe(22);
  });

  it('that is missing stops the replica', () => {
    expect(() => replica(counter(1)).switch({ command: 'switch', values: [1, 0, 2] })).toThrow(
      'needs build 000000000002',
    );
  });

  it('that was forced stays in place across a restart, but not across a rollback', () => {
    const node = replica(counter(1), counter(10)).switch();
    expect([node.start(2, true).send('add'), node.start(2).send('add')]).toEqual([10, 20]);
    expect(node.switch().start(1).switch().send('add')).toBe(21);
  });

  it('that is pending executes only a request that would stop the node', () => {
    const ticket = (draw) => ({ ticket: { returns: S.nat, apply: (s) => [s, draw()] } });
    const node = replica(
      counter(
        1,
        ticket(() => Date.now()),
      ),
      counter(
        10,
        ticket(() => 7),
      ),
    ).switch();
    expect(() => node.send('ticket')).toThrow('Date.now()');
    expect([node.start(2).send('ticket'), node.send('add')]).toEqual([7, 1]);
  });

  it('that a lagging peer still runs does not stop a new node', () => {
    const lagging = replica(counter(1)).switch();
    const { bytes } = lagging.app.piece(lagging.value, null, 60_000);
    const joined = (peerSwitches: number) => {
      const app = serviceApplication(counter(10), { id: 2, latest: definitionOf(counter(10)), isSloppy: false });
      Object.assign(app.serviceCode().deployment, { own: 2, peerSwitches }).start({ version: 1 }, false);
      return app.join(app.initial, bytes);
    };
    expect(joined(2)).toEqual(E.left(expect.stringContaining('no longer active')));
    expect(() => joined(0)).toThrow('needs build');
  });

  it('that a lagging peer ran before the first switch supplies no entries to a new node', () => {
    const takesEntries = (node, peerSwitches: number) => {
      Object.assign(node.app.serviceCode().deployment, { peerSwitches });
      const screen = requestScreen({ service: node.control, offer: () => {} }, {});
      return [screen({ tag: 'catchUpSupply' }), screen({ tag: 'statePiece' })];
    };
    expect(takesEntries(replica(counter(1)), 1)).toEqual([false, true]);
    expect(takesEntries(replica(counter(1)), 0)).toEqual([true, true]);
    expect(takesEntries(replica(counter(1)).switch(), 1)).toEqual([true, true]);
  });

  it('without version 1 can join a cluster that was restored at version 1 and has switched since', () => {
    const origin = replica(counter(1)).value;
    const problem = (peerSwitches: number) => {
      const app = serviceApplication(service({ name: 'counter', version: 2, init: { n: 0 }, requests: timed }));
      Object.assign(app.serviceCode().deployment, { firstVersion: 1, peerSwitches });
      return controlOf(app, origin, 0).problem();
    };
    expect([problem(0), problem(2)]).toEqual([expect.stringContaining('the data is at version 1'), undefined]);
  });

  it('keeps its earlier inputs at the first switch, which may be older than their change', () => {
    const [own, earlier] = [1, 9];
    const at = (switches: number) => ({ version: 1, ...(switches > 0 && { build: own, switches }) });
    const start = (record, switches: number, isForced = false) => {
      const deployment = Object.assign(new Deployment(), { own, record });
      deployment.originals.set(earlier, own);
      if (switches === 0) deployment.renamed.set(own, earlier);
      else deployment.executing(at(0));
      deployment.start(at(switches), isForced);
      return deployment;
    };
    const executed = (deployment) => [0, 1, 2].map((switches) => deployment.executing(at(switches)));
    const changed = start({ recent: [own], standIns: { 0: own } }, 0);
    expect(executed(changed)).toEqual([earlier, earlier, own]);
    expect(executed(start(changed.record, 1))).toEqual([earlier, earlier, own]);
    const forced = start(changed.record, 1, true);
    expect(executed(forced)).toEqual([earlier, own, own]);
    expect(executed(start(forced.record, 1))).toEqual([earlier, own, own]);
    expect(changed.executing({ version: 1, build: 2, switches: 1 })).toBe(2);
  });

  it('is kept while the log may switch to it', () => {
    const neededAfter = (recent: number[], build: number, own: number) => {
      const deployment = Object.assign(new Deployment(), { own, record: { recent, standIns: {} } });
      deployment.start({ version: 1, build, switches: 3 }, false);
      return [...deployment.needed].sort().join('');
    };
    expect([neededAfter([1, 2], 1, 1), neededAfter([1, 2], 2, 2), neededAfter([2, 3, 4, 5], 1, 6)]).toEqual([
      '12',
      '2',
      '13456',
    ]);
    // The node has missed the switch to build 3, and two later builds were rolled back.
    expect(neededAfter([1, 3, 1, 4, 1], 1, 5)).toBe('1345');
  });
});

describe('a pending timer', () => {
  it('overflows whatever the depth of its caller, and may use over nine tenths of the stack', () => {
    const put = { args: { n: S.nat }, apply: (_, { n }) => [{ n: Math.max(...Array(n).fill(1)) }, 'ok'] };
    const outcomes = (n: number, hasBuild = true): string => {
      const node = replica(counter(1, { ...timed, put }));
      (hasBuild ? node.switch() : node).send(`later ${Math.floor(n)}`);
      return [0, 700].map((slots) => withLessStack(slots, () => node.app.expiry.sweep(node.value, 9)).state.n).join('');
    };
    // Without a build, the stack is not fixed. Within a few words of its end, even the two runs of one step can differ.
    const dependsOnDepth = (n: number): boolean => {
      try {
        return outcomes(n, false) === '10';
      } catch (error) {
        if (error.name !== 'ImpureStep') throw error;
        return false;
      }
    };
    const doubtful = Array.from({ length: 20 }, (_, i) => stackSlots() + 1000 - 250 * i).find(dependsOnDepth);
    expect(doubtful).toBeDefined();
    expect([outcomes(doubtful), outcomes(0.96 * stackSlots())]).toEqual(['00', '11']);
  });

  it('holds back a switch or a restore to code without its request, and fails alone under forced code', () => {
    const node = replica(counter(1, timed), counter(1)).switch();
    node.send('later 5');
    expect(node.start(2).control().switchMistake()).toContain('pending timer "t"');
    expect(node.app.restoredService(node.value)).toEqual(E.left(expect.stringContaining('pending timer "t"')));
    expect(node.switch().value).toMatchObject({ build: 1, failedSwitches: 1 });
    const swept = node.start(2, true).app.expiry.sweep(node.value, 9);
    expect([swept.state, swept.timers.queue.size]).toEqual([{ n: 0 }, 0]);
  });
});

it('replicas compare only the fact of an exception, from protocol version 5 on', () => {
  const { comparedReply } = serviceApplication(counter(1));
  const compared = (error: string, version: number) =>
    comparedReply(joined([Buffer.from(JSON.stringify({ error }))]), version);
  expect(compared('internal error: t is null', 5)).toEqual(compared('internal error: items is null', 5));
  expect(compared('internal error: t is null', 4)).not.toEqual(compared('internal error: n is null', 4));
  expect(compared('too low', 5)).not.toEqual(compared('too high', 5));
});

describe('an ignored write', () => {
  it('fails its request, except in a log from before the first build', () => {
    const node = replica(counter(1, { set: { apply: (s) => [sloppySet(s, 5), 'ok'] } }));
    expect([node.send('set'), node.switch().send('set').error]).toEqual(['ok', expect.stringContaining('in place')]);
  });

  const state = {
    list: [{ n: 0 }],
    map: PersistentMap.of([['a', { n: 0 }]]),
    sorted: OrderedMap.of([['a', { n: 0 }]]),
  };
  freeze(state);

  it.each([
    ['s.n = 1', true],
    ['delete s.n', true],
    ['"use strict"; Reflect.set(s, "n", 1)', true],
    ['"use strict"; s.n = 1', false],
    ['"use strict"; delete s.n', false],
    ['Object.assign(s, { n: 1 })', false],
  ])('is told from a write that throws and is caught: %s', (code, isIgnored) => {
    const write = new Function('s', code);
    expect(writesTo([state.list[0]], (s) => E.tryCatch(() => write(s), String))).toBe(isIgnored);
  });

  it.each([
    ['an array', (s, use) => s.list.map(use)],
    ['a shallow copy', (s, use) => use({ ...s }.list[0])],
    ['a derived map', (s, use) => use(s.map.set('b', 1).get('a'))],
    ['an iterator', (s, use) => use([...s.sorted][0][1])],
    ['a callback', (s, use) => s.sorted.update('a', use)],
    ['a draft', (s, use) => s.map.withMutations((draft) => use(draft.get('a')))],
    ['code that clones', (s, use) => sloppySet(structuredClone(s.list)[0], 9) && use(s.list[0])],
    ['code that refuses proxies', (s, use) => Object.freeze(s.list) && use(s.map.get('a'))],
  ])('is noticed through %s', (_, reach) => {
    const uses = [(item) => sloppySet(item, 1), (item) => sloppySet(item, 0), (item) => sloppySet({ ...item }, 1)];
    expect(uses.map((use) => writesTo([state], (s) => reach(s, use)))).toEqual([true, false, false]);
  });
});
