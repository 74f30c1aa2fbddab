/** When replicas decide that a position fails. */
import { describe, expect, it } from 'vitest';
import { isHopeless } from '../../src/node/confirmation/dispute.js';
import { digestIn } from '../../src/node/digest-message.js';
import { resultAccess } from '../../src/replication/refinement/results.js';
import { rollbackRequest } from '../../src/replication/shared/verdicts.js';
import { addressOf, administrator, client, type Replicas, running } from './replicas.js';

const trail = { decided: 0, failedAt: 0, rolledBackAt: 0, abstentions: [], start: 0, histories: () => [] };

/** All have agreed on one write. `digests` says what each one computes for the second. */
const disputing = (digests: Record<string, number>, ids = 'abc'): Replicas => {
  const replicas = running(ids, { trail });
  replicas.write(ids, 11);
  for (const [id, digest] of Object.entries(digests)) replicas.write(id, digest);
  return replicas;
};

const offers = (replicas: Replicas, id: string, verdict: string) => [
  ...new Set(
    replicas.all[id].offered.flatMap((m) => (m.verdict === verdict ? [[m.position, ...m.values].join()] : [])),
  ),
];

const asksForState = (replicas: Replicas, opn: number): boolean =>
  replicas.all.a.confirmation.admits({ tag: 'stateRequest', opn, at: { tag: 'app', after: null } }, addressOf('c'));

const order = (replicas: Replicas, position: number, source = administrator): boolean =>
  replicas.all.a.confirmation.admits(rollbackRequest({ opn: 0, position, digest: 0 }), source);

it('a position is hopeless exactly if no way of casting the open votes gives a majority', () => {
  const votes = (count: number): number[][] =>
    count === 0 ? [[]] : votes(count - 1).flatMap((rest) => [0, 1, 2].map((one) => [one, ...rest]));
  for (let size = 1; size <= 5; size++)
    for (let cast = 0; cast <= size; cast++)
      for (let open = 0; cast + open <= size; open++)
        for (const digests of votes(cast)) {
          const wins = (all: number[]) => all.some((one) => 2 * all.filter((other) => other === one).length > size);
          const canWin = votes(open).some((rest) => wins([...digests, ...rest]));
          expect(isHopeless(digests, open, Math.floor(size / 2) + 1)).toBe(!canWin);
        }
});

it('three results fail the first position at which they differ, and release the replies before it', () => {
  const replicas = disputing({ a: 21, b: 22, c: 23 });
  for (const [i, id] of [...'abc'].entries()) replicas.write(id, 31 + i);
  replicas.run(1000);
  expect([offers(replicas, 'a', 'rollBack'), replicas.acknowledged]).toEqual([['2,3,11'], [1]]);
  expect(offers(replicas, 'a', 'release')).toEqual(['1']);
});

it('a rollback that does not take effect is proposed less and less often, but never given up', () => {
  const replicas = disputing({ a: 21, b: 22, c: 23 });
  const count = (ms: number): number => {
    replicas.all.a.offered.length = 0;
    replicas.run(ms);
    return replicas.all.a.offered.filter(({ verdict }) => verdict === 'rollBack').length;
  };
  expect(count(1600)).toBeGreaterThan(2);
  expect(count(16_000)).toBeOneOf([10, 11]);
});

it('a result that is not on disk is no vote', () => {
  const replicas = disputing({ a: 21, b: 22, c: 23 });
  replicas.stalled = 'c';
  replicas.run(2000);
  expect([...'abc'].flatMap((id) => offers(replicas, id, 'rollBack'))).toEqual([]);
});

it('a change of members after the position leaves the decision to an operator', () => {
  const replicas = disputing({ a: 21, b: 22, c: 23 });
  for (const id of 'abc') replicas.step(id, { membership: { ...replicas.all[id].now.membership, since: 3 } });
  replicas.run(5000);
  expect(offers(replicas, 'a', 'rollBack')).toEqual([]);
  expect(replicas.all.a.confirmation.status.deadlock).toEqual({ batch: 2, absent: [] });
});

it('a member that lags loses its turn to write, but only during a dispute', () => {
  const guarded = (m) => ({ asks: 'turn', position: m.executed });
  const replicas = running('abc', { trail }, { access: resultAccess({}, { guarded }) });
  const hears = (executed: number) =>
    replicas.all.a.confirmation.admits({ tag: 'heartbeat', executed }, addressOf('c'));
  replicas.write('abc', 11);
  replicas.write('a', 21);
  replicas.run(2000);
  expect(hears(1)).toBe(true);
  replicas.write('b', 22);
  replicas.run(2000);
  expect([hears(1), hears(2)]).toEqual([false, true]);
});

it('a rollback withdraws the waiting replies and the states before it', () => {
  const replicas = disputing({ a: 21, b: 22, c: 23 });
  replicas.run(300);
  const after = { position: 3, history: { digest: 11, request: '' } };
  const rolledBack = { ...trail, decided: 3, failedAt: 2, rolledBackAt: 3, start: undefined };
  for (const id of 'abc') replicas.step(id, { ...after, trail: rolledBack }, [], true);
  replicas.write('abc', 41);
  replicas.run(300);
  expect([replicas.acknowledged, asksForState(replicas, 2), asksForState(replicas, 3)]).toEqual([[1, 4], false, true]);
});

describe('a member that lags', () => {
  it('is asked to abstain only if it waits for a state, and counts once its promise is on disk', () => {
    const replicas = disputing({ a: 21, b: 22 });
    replicas.run(5000);
    expect([offers(replicas, 'c', 'abstain'), replicas.all.a.confirmation.status.deadlock]).toEqual([[], undefined]);
    expect(asksForState(replicas, 2)).toBe(false);
    replicas.run(300);
    expect(offers(replicas, 'c', 'abstain')).toEqual(['2']);
    replicas.stalled = 'c';
    replicas.step('c', { trail: { ...trail, abstentions: [2] } });
    replicas.run(1000);
    expect(offers(replicas, 'a', 'rollBack')).toEqual([]);
    replicas.stalled = '';
    replicas.run(300);
    expect(offers(replicas, 'a', 'rollBack')).toEqual(['2,2,11']);
  });

  it('gives no result a majority after it has abstained, even in a new process', () => {
    const replicas = disputing({ a: 21, b: 22 });
    replicas.start('c', { ...replicas.all.c.now, trail: { ...trail, abstentions: [2] } });
    replicas.write('c', 21);
    replicas.run(2000);
    const reported = replicas.reports.flatMap(({ from, bytes }) =>
      from === 'c' ? (digestIn(bytes)?.position ?? []) : [],
    );
    expect([Math.max(...reported), replicas.acknowledged]).toEqual([1, [1]]);
  });

  it('is released from its promise if the others confirm the position', () => {
    const replicas = disputing({ a: 21, b: 21 });
    replicas.step('c', { trail: { ...trail, start: undefined, abstentions: [2] } });
    replicas.write('c', 21);
    replicas.run(500);
    expect(offers(replicas, 'c', 'release')).toContain('2');
  });
});

describe("an operator's command", () => {
  const stuck = (cut = 'c', ms = 5000): Replicas => {
    const replicas = disputing({ a: 21, b: 22 });
    replicas.run(500);
    replicas.cut = cut;
    replicas.run(ms);
    return replicas;
  };

  it('fails the position on which the running members are stuck', () => {
    const replicas = stuck();
    expect(replicas.all.a.confirmation.status.deadlock).toEqual({ batch: 2, absent: [addressOf('c')] });
    expect([offers(replicas, 'a', 'rollBack'), order(replicas, 2)]).toEqual([[], false]);
    replicas.run(200);
    expect(offers(replicas, 'a', 'rollBack')).toEqual(['2,2,11']);
  });

  it.each([
    ['names an earlier batch', () => stuck(), 1, administrator],
    ['names a later batch', () => stuck(), 3, administrator],
    ['comes from a client', () => stuck(), 2, client],
    ['arrives while the third member can still decide', () => stuck(''), 2, administrator],
    ['arrives just after that member has fallen silent', () => stuck('c', 500), 2, administrator],
    ['arrives without a dispute', () => disputing({ a: 21, b: 21 }), 2, administrator],
  ])('changes nothing if it %s', (_, make, position, source) => {
    const replicas = make();
    expect(order(replicas, position, source)).toBe(false);
    replicas.run(5000);
    expect(offers(replicas, 'a', 'rollBack')).toEqual([]);
  });
});
