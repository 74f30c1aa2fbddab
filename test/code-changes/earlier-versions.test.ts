/** One replica executes a log from before protocol version 10, without nodes. */

import { compileFunction } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { E, OrderedMap, PersistentMap, S, service } from '../../src/index.js';
import { stackSlots, withLessStack } from '../../src/protocol/purity/call-stack.js';
import { writesTo } from '../../src/protocol/purity/ignored-writes.js';
import { freeze } from '../../src/protocol/purity/storable.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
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

/** A replica whose stored builds have the IDs 1, 2 and so on. It is configured with the last. */
const replica = (...apis) => {
  const builds = apis.map((api, i) => ({ id: i + 1, latest: definitionOf(api), isSloppy: true }));
  const app = serviceApplication(apis.at(-1), builds.at(-1));
  const code = app.serviceCode();
  code.deployment.isLenient = false;
  code.old = {
    buildFor: ({ build = 1 }) => builds[build - 1] && E.right(builds[build - 1]),
    isConfigured: (build) => build === builds.at(-1),
  };
  const self = {
    app,
    value: app.upgraded(app.initial, 5),
    send: (line: string) => {
      const { state, reply } = app.apply(self.value, Buffer.from(line), 0);
      self.value = state;
      return JSON.parse(Buffer.from(reply).toString());
    },
    switch: (build = 1, switches = self.value.switches ?? 0) => {
      self.value = app.command(self.value, { command: 'switch', values: [1, switches, build] }, 0);
      return self;
    },
  };
  return self;
};

describe('a stored build', () => {
  it('runs until the switch, also if the log has not named it yet', () => {
    const node = replica(counter(1), counter(10));
    expect([node.send('add'), node.switch(2).send('add'), node.switch(1).send('add')]).toEqual([1, 11, 12]);
    expect(node.switch(2, 0).send('add')).toBe(13);
  });

  it('that is missing stops a replica whose results no digest checks', () => {
    expect(() => replica(counter(1)).switch(2)).toThrow('needs build 000000000002');
  });

  it('gives way to the configured code only for a request that would stop the node', () => {
    const ticket = (draw) => ({ ticket: { returns: S.nat, apply: (s) => [s, draw()] } });
    const [impure, repaired] = [
      counter(
        1,
        ticket(() => Date.now()),
      ),
      counter(
        10,
        ticket(() => 7),
      ),
    ];
    expect(() => replica(impure).switch().send('ticket')).toThrow('Date.now()');
    const node = replica(impure, repaired).switch();
    expect([node.send('ticket'), node.send('add')]).toEqual([7, 1]);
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

  it('holds back a switch or a restore to code without its request', () => {
    const node = replica(counter(1, timed), counter(1)).switch();
    node.send('later 5');
    expect(node.app.restoredService(node.value)).toEqual(E.left(expect.stringContaining('pending timer "t"')));
    expect(node.switch(2).value).toMatchObject({ build: 1, failedSwitches: 1 });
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
