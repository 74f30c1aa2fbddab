/** The revisions of a restored store (src/etcd/store/restore.ts). */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { putRequest } from '../../src/etcd/api/messages.js';
import { int, message } from '../../src/etcd/api/protobuf.js';
import { etcd } from '../../src/etcd/store/application.js';
import { commandReply } from '../../src/etcd/store/commands.js';
import { dateRequest } from '../../src/etcd/store/restore.js';
import type { EtcdState } from '../../src/etcd/store/state.js';
import { E } from '../../src/spec/prelude.js';
import { LocalStore } from './local-store.js';

const today = Date.UTC(2027, 0, 6);
const gapsMs = fc.constantFrom(1, 60_000, 3_600_000);
const put = putRequest.encode({ key: 'lock' });

const backupAfter = (writes: number): EtcdState => {
  const store = new LocalStore();
  for (let i = 0; i < writes; i++) store.put('lock');
  return store.state;
};

const restored = (backup: EtcdState, dateMs: number): LocalStore => {
  const store = new LocalStore();
  store.dateMs = dateMs;
  store.install(etcd.bumpRevision(backup, 'date', 0));
  return store;
};

const tokenOf = (store: LocalStore): number => {
  let token = Number.NaN;
  store.gateway.replica.command('put', put, (reply) => {
    if ('revision' in reply) token = reply.revision;
  });
  store.settle();
  return token;
};

test('each restore hands out higher tokens than all before it, whichever backup it takes', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(), { minLength: 2, maxLength: 8 }), gapsMs, (choices, gapMs) => {
      const backups = [backupAfter(1), backupAfter(5)];
      let highest = 0;
      for (const [i, choice] of choices.entries()) {
        const store = restored(backups[choice % backups.length] as EtcdState, today + i * gapMs);
        expect(tokenOf(store)).toBeGreaterThan(highest);
        highest = tokenOf(store);
        backups.push(store.state);
      }
    }),
    { seed: 1, numRuns: 30 },
  );
});

test.each([0, -5, Date.UTC(2001, 0), today - 1, today, Date.UTC(2300, 0), 2 ** 62])(
  'the wrong date %d lowers no revision',
  (dateMs) => {
    const first = restored(backupAfter(3), today);
    const token = tokenOf(first);
    expect(token).toBe(today * 1000 + 1);
    expect(tokenOf(restored(first.state, dateMs))).toBe(token + 1e9 + 1);
  },
);

test('a clock that starts in 1970 does not count, although it is ahead of the backup', () => {
  const backup = backupAfter(3);
  expect(tokenOf(restored(backup, 60_000))).toBe(backup.revision + 1e9 + 1);
});

test('requests that meet the restored store together all execute', () => {
  const store = restored(backupAfter(3), today);
  const replies: unknown[] = [];
  for (let i = 0; i < 3; i++) store.gateway.replica.command('put', put, (reply) => replies.push(reply));
  store.settle();
  expect(replies).toMatchObject([1, 2, 3].map((n) => ({ revision: today * 1000 + n })));
});

test('a restored store executes nothing before the date, also on a replica that has copied it', () => {
  const { state } = restored(backupAfter(3), today);
  const copy = etcd.join(etcd.initial, etcd.piece(state, null, 4096)?.bytes ?? new Uint8Array());
  const store = new LocalStore();
  if (E.isRight(copy)) store.install(copy.right);
  expect(commandReply.decode(store.run('put', put)).details).toContain('has not raised its revision');
  expect(store.state.revision).toBe(state.revision);
});

test('only the first date counts, and it cancels the watches of earlier clusters', () => {
  const store = restored(backupAfter(3), today);
  const token = tokenOf(store);
  store.run('date', dateRequest.encode({ dateMs: today + 1000 }));
  expect(store.state).toMatchObject({ revision: token, compacted: token - 1 });
});

test('every revision that a double holds is encoded as its varint', async () => {
  const number = message({ value: [1, int] });
  await fc.assert(
    fc.property(fc.maxSafeNat(), (value) => number.decode(number.encode({ value })).value === value),
    { seed: 1 },
  );
});
