import { describe, expect, it } from 'vitest';
import { type MemberChange, type MembershipView, objectionTo } from '../../src/operations/admin/membership-admin.js';
import { OrderBook } from '../../src/replication/checks/simulation/admin-log.js';
import { fateOf, orderFor } from '../../src/replication/client/admin-commands.js';
import { changed, firstMembership } from '../../src/replication/protocol/membership.js';
import { counter } from '../../src/replication/shared/applications/counter.js';
import { holds } from '../../src/spec/check.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import type { Membership } from '../../systems/ironrsm/shared/messages.js';

const at = (i: number): EndPoint => endPoint(`10.0.0.${i}:7000`);
const [a, b, c, d] = [at(1), at(2), at(3), at(4)];
const first = firstMembership({ replicas: [a, b, c], app: counter, parameters: defaultParameters });

const toldOf = ({ configuration, members, awaited, limits }: Membership): MembershipView => {
  const addresses = members.map(({ address }) => address);
  const waiting = awaited === null ? [] : [awaited.address];
  return { configuration, members: addresses, awaited: waiting, answered: addresses, parameters: limits };
};
const change = (add: EndPoint | null, remove: EndPoint | null): MemberChange => ({
  add: add && { address: add, key: '' },
  remove,
});
const made = (was: Membership, wanted: MemberChange): Membership => changed(was, orderFor(toldOf(was), wanted), 7);
const letIn = (was: Membership): Membership =>
  changed(was, { tag: 'replace', configuration: was.configuration, member: was.members.length, life: 1 }, 9);
const misreported = { left: { code: 'ORDER_MISREPORTED' } };

describe('an admin command', () => {
  const told = toldOf(first);

  it.each([
    ['unknown', told, change(null, d)],
    ['known', told, change(a, b)],
    ['last', { ...told, members: [a] }, change(d, a)],
    ['under way', { ...told, awaited: [d] }, change(null, a)],
    ['standstill', { ...told, answered: [a, b] }, change(null, a)],
    ['no change', told, { ...change(null, null), parameters: first.limits }],
    [undefined, { ...told, awaited: [d], answered: [a, b] }, change(null, d)],
    [undefined, { ...told, answered: [a, b] }, change(d, c)],
  ])('is refused with %s', (why, now, wanted) => expect(objectionTo(now, wanted)).toBe(why));

  it('is open, awaited and done in turn, or lost, or overtaken', () => {
    const added = made(first, change(d, null));
    const fates = [first, added, letIn(added), made(first, change(null, a)), made(added, change(null, d))].map((now) =>
      fateOf(1, change(d, null), toldOf(now)),
    );
    expect(fates).toEqual(['open', 'awaited', 'done', 'lost', 'overtaken']);
  });
});

describe('the log of admin commands', () => {
  /** The removal of c is ordered; the log comes to `log`, and the operator hears of `heard`. */
  const bookOf = (log: Membership, heard: Membership): OrderBook => {
    const book = new OrderBook();
    book.observe(first, false);
    book.sent(change(null, c), orderFor(toldOf(first), change(null, c)), undefined);
    book.observe(log, false);
    book.told(toldOf(heard));
    return book;
  };
  const [right, other] = [made(first, change(null, c)), made(first, change(null, b))];

  it('counts correctly reported outcomes', () => {
    expect([bookOf(right, right).check(), bookOf(other, other).check()]).toEqual([holds, holds]);
    expect(bookOf(right, right).counts).toEqual({ 'run with an operator': 1, 'order done': 1 });
    expect(bookOf(first, first).underWay).toHaveLength(1);
  });

  it('finds a command that is wrongly reported as done, or as lost', () => {
    expect([bookOf(other, right).check(), bookOf(right, other).check()]).toMatchObject([misreported, misreported]);
  });

  it('finds the refusal of a command that replicas would accept', () => {
    const book = bookOf(first, first);
    book.sent(change(d, null), orderFor(toldOf(first), change(d, null)), 'known');
    expect(book.check()).toMatchObject(misreported);
  });

  it('counts each replacement under a partition, and each change of size, once', () => {
    const book = new OrderBook();
    const replaced = made(first, change(d, c));
    const two = made(letIn(replaced), change(null, a));
    for (const now of [first, replaced, replaced, letIn(replaced), two, made(two, change(null, b))])
      book.observe(now, true);
    expect(book.counts).toEqual({
      'run with an operator': 1,
      'member replaced while partitioned': 1,
      'from 3 members to 1': 1,
    });
  });
});
