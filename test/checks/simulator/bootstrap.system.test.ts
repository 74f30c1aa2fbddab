import { describe, expect, test } from 'vitest';
import { BootstrapChecker, type LivingNode } from '../../../src/checks/simulator/checkers/bootstrap.js';
import { noFaults } from '../../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import type { BootstrapRecord } from '../../../src/node/bootstrap/messages.js';
import { endPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import { sized } from '../../campaign-size.js';
import { lockSimulation } from '../../lock/lock.js';

const hosts = [1, 2, 3].map((i) => endPoint(`10.0.0.${i}:7000`));
const [a, b, c] = hosts as [(typeof hosts)[number], (typeof hosts)[number], (typeof hosts)[number]];
const birth: BootstrapRecord = { id: 9, lives: [11, 12, 13], wire: 1 };

const watched = (changes: Partial<Record<number, Partial<LivingNode>>> = {}) => {
  const nodes = new Map(
    hosts.map((host, i) => [host, { life: 11 + i, crashed: false, begun: true, ...changes[i] }] as const),
  );
  return new BootstrapChecker(hosts, (host) => nodes.get(host));
};

describe('bootstraps of a simulated cluster', () => {
  test('are valid if each node starts once, with its incarnation ID in a single cluster', () => {
    const births = watched();
    expect(hosts.map((host) => E.isRight(births.begins(host, birth)))).toEqual([true, true, true]);
  });

  test.each([
    ['a node bootstraps after losing its state', { 1: { life: 99 } }, [b], birth],
    ['a node bootstraps twice', {}, [b, b], birth],
    ['nodes serve under two cluster IDs', {}, [a, b], { ...birth, id: 10 }],
  ] as const)('are reported if %s', (_, changes, begun, last) => {
    const births = watched(changes);
    for (const host of begun.slice(0, -1)) expect(E.isRight(births.begins(host, birth))).toBe(true);
    expect(births.begins(begun.at(-1) ?? a, last)).toMatchObject(E.left({ code: 'INVARIANT' }));
  });

  test('tolerate the loss of a node while a quorum of their members remains', () => {
    expect(watched().canSpare(a)).toBe(true);
    const [all, one] = [watched(), watched({ 2: { crashed: true } })];
    for (const births of [all, one]) births.begins(a, birth);
    expect([all.canSpare(a), one.canSpare(a), one.canSpare(c)]).toEqual([true, false, true]);
  });

  test('wait for the nodes that can still join', () => {
    const births = watched({ 2: { begun: false } });
    const settled = births.settled();
    expect([settled.reached(), settled.waitingFor()]).toEqual([false, [`${c} to finish bootstrap`]]);
    births.excludes(c);
    expect(settled.reached()).toBe(true);
  });
});

test('nodes that are started again without their memory do no harm', async () => {
  let forgotten = 0;
  for (let seed = 1; seed <= sized(6, 20); seed++) {
    const strengths = { ...noFaults(), forget: 1 };
    const { found, faultsFired } = await simulate(lockSimulation, {
      seed,
      steps: 200,
      nodes: undefined,
      faults: [],
      strengths,
    });
    expect(found).toBeUndefined();
    forgotten += faultsFired.forget;
  }
  expect(forgotten).toBeGreaterThan(sized(6, 20));
});
