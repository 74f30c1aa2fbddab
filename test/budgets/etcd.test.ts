/** etcd requests that are short, but cost much time or memory. */
import * as fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { CommandFailure } from '../../src/client/local-service.js';
import { attempt, errors } from '../../src/etcd/api/errors.js';
import { type Operation, rangeRequest, txnRequest } from '../../src/etcd/api/messages.js';
import type { Sparse } from '../../src/etcd/api/protobuf.js';
import { operationIn } from '../../src/etcd/api/validate.js';
import type { ClusterInfo } from '../../src/etcd/server/cluster.js';
import { Stream } from '../../src/etcd/server/streams.js';
import { etcd } from '../../src/etcd/store/application.js';
import { commandOf } from '../../src/etcd/store/commands.js';
import { execute } from '../../src/etcd/store/operations.js';
import { keyInPast } from '../../src/etcd/store/packing.js';
import { pastPrefix } from '../../src/etcd/store/state.js';
import { Budget as WorkBudget } from '../../src/etcd/store/work.js';
import { Account, CallAccount } from '../../src/etcd/transport/accounts.js';
import type { ServerCall } from '../../src/etcd/transport/call.js';
import { Budget } from '../../src/key-value/budget.js';
import { ClientMemory } from '../../src/network/ports/memory/client-memory.js';
import { inTurn } from '../../src/replication/client/local-service.js';
import { LocalStore } from '../etcd/local-store.js';

const mebibyte = 2 ** 20;

type Branch = readonly Sparse<Operation>[];

/** A transaction of 40 nested ones with 40 operations each. */
const nestedTxn = (operationOn: (key: string) => Sparse<Operation>): Uint8Array => {
  const forty = <A>(make: (i: number) => A): A[] => Array.from({ length: 40 }, (_, i) => make(i));
  return txnRequest.encode({ success: forty((i) => ({ txn: { success: forty((j) => operationOn(`${i}.${j}`)) } })) });
};

const manyPuts = nestedTxn((key) => ({ put: { key } }));

it('charges each operation of a transaction, in the log and at the gateway', () => {
  const budget = new Budget();
  etcd.apply(etcd.upgraded(etcd.initial, 8), commandOf('txn', manyPuts), 0, budget);
  expect(budget.spentBytes).toBe(1640 * 1024);
  const store = new LocalStore();
  const room = { responseBytesMax: mebibyte, take: vi.fn(() => false) };
  store.gateway.operate('txn', { request: manyPuts, done: vi.fn(), room });
  expect(room.take).toHaveBeenCalledWith('requests', manyPuts.length + 1600 * 256, expect.any(Function));
  expect(store.requests).toBe(0);
});

it('decodes a long transaction in a later turn, and reports its mistakes', () => {
  const store = new LocalStore();
  const done = vi.fn();
  store.gateway.transact({ request: manyPuts, done });
  store.gateway.transact({ request: nestedTxn(() => ({ put: { key: 'same' } })), done });
  expect([store.requests, done.mock.calls]).toEqual([0, []]);
  store.settle();
  expect(done).toHaveBeenCalledWith(errors.duplicateKey);
  expect(store.state.live.size).toBe(1600);
});

it('keeps no decoded transaction while a read waits, and continues only one after its first slice', () => {
  const store = new LocalStore();
  store.run('txn', manyPuts);
  const request = nestedTxn((key) => ({ range: { key } }));
  const done = vi.fn();
  for (let i = 0; i < 3; i++) store.gateway.transact({ request, done });
  const decode = vi.spyOn(txnRequest, 'decode');
  onTestFinished(() => decode.mockRestore());
  store.settle();
  // Each is decoded to be checked, for its first slice, and in its turn as a long read.
  expect([decode.mock.calls.length, done.mock.calls.length]).toEqual([9, 3]);
});

it('finds the same duplicate keys as a comparison of each put with each delete', async () => {
  const conflicts = (branch: Branch): { puts: string[]; deletes: Branch; has: boolean } => {
    const found = { puts: [] as string[], deletes: branch.filter(({ deleteRange }) => deleteRange), has: false };
    const add = (put: string): void => {
      const isDeleted = found.deletes.some(({ deleteRange: { key = '', rangeEnd = '' } = {} }) =>
        rangeEnd === '' ? key === put : key <= put && put < rangeEnd,
      );
      found.has ||= isDeleted || found.puts.includes(put);
      found.puts.push(put);
    };
    for (const { txn } of branch) {
      if (txn === undefined) continue;
      const [success, failure] = [conflicts(txn.success ?? []), conflicts(txn.failure ?? [])];
      for (const key of new Set([...success.puts, ...failure.puts])) add(key);
      found.deletes.push(...success.deletes, ...failure.deletes);
      found.has ||= success.has || failure.has;
    }
    for (const { put } of branch) if (put) add(put.key ?? '');
    return found;
  };
  const key = fc.constantFrom('a', 'a\0', 'b', 'c', 'd', 'e', 'f', '\xff');
  const branchOf = (depth: number): fc.Arbitrary<Branch> => {
    const put = fc.record({ put: fc.record({ key }) });
    const remove = fc.record({ deleteRange: fc.record({ key, rangeEnd: fc.oneof(key, fc.constantFrom('', '\0')) }) });
    if (depth === 0) return fc.array(fc.oneof(put, remove), { maxLength: 2 });
    const txn = fc.record({ txn: fc.record({ success: branchOf(depth - 1), failure: branchOf(depth - 1) }) });
    return fc.array(fc.oneof(put, remove, txn), { maxLength: 3 });
  };
  await fc.assert(
    fc.property(branchOf(2), (success) => {
      const result = attempt(() => operationIn('txn', txnRequest.encode({ success })));
      expect(result === errors.duplicateKey).toBe(conflicts(success).has);
    }),
    { seed: 1, numRuns: 2000 },
  );
});

it('escapes the zeros of a key as stored histories have them', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom('\0', '\x01', 'a', '\xff') }), (key) => {
      expect(pastPrefix(key)).toBe(`${key.replaceAll('\0', '\0\x01')}\0\0`);
      expect(keyInPast(`${pastPrefix(key)}a1a0`)).toBe(key);
    }),
    { seed: 1 },
  );
});

it('pauses after each long key that it looks up in the history', () => {
  const store = new LocalStore();
  for (let i = 0; i < 8; i++) store.put(`k${i % 4}`.padEnd(mebibyte));
  const request = rangeRequest.encode({ key: 'k', rangeEnd: 'l', revision: 2, countOnly: true });
  expect([...execute({ ...store.state }, operationIn('range', request), new WorkBudget())]).toHaveLength(4);
});

it('lets only one watch stream build a response that outgrows the memory for responses', () => {
  const memory = new ClientMemory(48 * mebibyte);
  const { gateway } = new LocalStore();
  const streams = [0, 1, 2].map(() => {
    const account = new CallAccount(new Account(memory, vi.fn()));
    onTestFinished(() => account.close());
    const call: Partial<ServerCall> = { account, hasEnded: false, onEnd: vi.fn(), receiveMany: vi.fn() };
    return new Stream('watch', call as ServerCall, gateway, {} as ClusterInfo);
  });
  expect(streams.map((stream) => stream.mayGrow(20_000))).toEqual([true, true, true]);
  expect(streams.map((stream) => stream.mayGrow(2 * mebibyte))).toEqual([true, false, false]);
  expect(streams.map(({ isFull }) => isFull)).toEqual([false, true, true]);
});

it('repeats the commands of a request with too large a reply one at a time, until one times out', () => {
  const sent: ((reply: Uint8Array | CommandFailure) => void)[] = [];
  const send = inTurn((_, answer) => sent.push(answer));
  const done = vi.fn();
  for (let i = 0; i < 3; i++) send(Uint8Array.of(i), done);
  expect(sent).toHaveLength(1);
  sent[0]?.('too large');
  expect(sent).toHaveLength(2);
  sent[1]?.('unavailable');
  expect([sent.length, done.mock.calls.flat()]).toEqual([2, ['too large', 'unavailable', 'unavailable']]);
});
