/** What generated requests allocate is bounded by what they are charged, and their results are those of the model. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { entriesOf, TableModel } from '../../src/checks/key-value/model.js';
import { putRequest, txnRequest } from '../../src/etcd/api/messages.js';
import { etcd } from '../../src/etcd/store/application.js';
import { commandOf, commandReply } from '../../src/etcd/store/commands.js';
import { Budget, type Charges, overBudget, requestBudgetBytes } from '../../src/key-value/budget.js';
import { type Command, isRead, type Write } from '../../src/key-value/commands.js';
import { copiedBytesMax } from '../../src/key-value/growing.js';
import { outOfMemory } from '../../src/key-value/quota.js';
import { workDone } from '../../src/platform/work.js';
import {
  type KvOperation,
  type KvState,
  kv,
  operationCodec,
  operationReplyCodec,
} from '../../src/replication/shared/applications/kv.js';
import { budgetAfter, requestBudget } from '../../src/replication/shared/budgets.js';
import { versionSource } from '../../src/spec/version-source.js';
import { KvHost } from '../../systems/ironkv/host/host.js';
import { resultOf } from '../../systems/ironkv/protocol/contents.js';
import { type HostState, initHost } from '../../systems/ironkv/protocol/protocol.js';
import { chargesAt } from '../../systems/ironkv/shared/commands.js';
import { kvConfiguration } from '../../systems/ironkv/shared/configuration.js';
import { sized } from '../campaign-size.js';
import { hostAt } from '../ironkv/host-cluster.js';
import { allocating } from './allocation.js';

const mebibyte = 2 ** 20;
const runs = { seed: 1, numRuns: sized(40, 1000) };

/** Pools take blocks of a few kilobytes. */
const slackBytes = 128 * 1024;

/** Under `touched`, a growing value is charged a quarter of each further copy, and a short one only its first. */
const allocatedMax = (charges: Charges, chargedBytes: number, commands: number): number =>
  charges === 'whole' ? chargedBytes : 4 * chargedBytes + commands * copiedBytesMax;

const commandsUpTo = (offsetMax: number, maxLength: number, hasRanges = false): fc.Arbitrary<Command[]> => {
  const key = fc.constantFrom('a', 'b', 'c').map((text) => Buffer.from(text));
  const value = fc.tuple(fc.constantFrom(0, 1, 30, 700), fc.nat(9)).map(([n, digit]) => Buffer.alloc(n, `${digit}`));
  const at = fc.oneof(fc.nat(3000), fc.nat(offsetMax), fc.constant(offsetMax));
  const index = fc.integer({ min: -3000, max: 3000 });
  const range = fc.record({ start: index, end: index });
  const tagged = <T extends string>(tag: T) => fc.constant(tag);
  const command: fc.Arbitrary<Command> = fc.oneof(
    { weight: 6, arbitrary: fc.record({ tag: tagged('overwrite'), key, at, value }) },
    { weight: 4, arbitrary: fc.record({ tag: tagged('append'), key, value }) },
    fc.record({ tag: fc.constantFrom('get' as const, 'delete' as const, 'length' as const), key }),
    fc.record({ tag: tagged('increment'), key, by: fc.constant(1) }),
    fc.record({ tag: tagged('set'), key, value, when: fc.constantFrom('always', 'absent', 'present') }),
    fc.record({ tag: tagged('expire'), key, ttlMs: fc.constant(null), when: tagged('always') }),
    { weight: hasRanges ? 3 : 0, arbitrary: fc.record({ tag: tagged('get'), key, range }) },
  );
  return fc.array(command, { maxLength, size: 'max' });
};

const all = (commands: readonly Command[]): KvOperation => ({ tag: 'all', expected: [], commands });

const replyIn = (reply: Uint8Array): unknown => (operationReplyCodec.decode(reply) as { right: unknown }).right;

const contentsOf = ({ values, ends }: KvState) => entriesOf(values.keys(), values, ends);

/** Creates `count` values of a mebibyte, and changes each once. */
const filling = (count: number): Write[] =>
  Array.from({ length: 2 * count }, (_, i) => ({
    tag: 'overwrite',
    key: Buffer.from(`key${i >> 1}`),
    at: i % 2 === 0 ? mebibyte - 1 : 0,
    value: Uint8Array.of(1),
  }));

describe.each(['whole', 'touched'] as const)('kv with the charges %s', (charges) => {
  const newBudget = (limitBytes = requestBudgetBytes): Budget => requestBudget(limitBytes, charges);
  const empty = kv.upgraded(kv.initial, 8);

  const checkAllocation = async (apply: typeof kv.apply) =>
    fc.assert(
      fc.property(fc.array(commandsUpTo(mebibyte - 700, 100), { maxLength: 3 }), fc.boolean(), (requests, isAtomic) => {
        let state = empty;
        for (const commands of requests) {
          const operations = (isAtomic ? [all(commands)] : commands).map((one) => operationCodec.encode(one));
          const budget = newBudget();
          const { bytes } = allocating(() => {
            for (const operation of operations)
              if (!budget.isExceeded) state = apply(state, operation, 0, budget).state;
          });
          const wireBytes = operations.reduce((sum, { length }) => sum + length, 0);
          // The encoder doubles its buffer for a long reply.
          const replyFactor = commands.some(({ tag }) => tag === 'get') ? 4 : 1;
          const chargedBytes = Math.min(budget.spentBytes, requestBudgetBytes);
          expect(bytes).toBeLessThanOrEqual(
            replyFactor * allocatedMax(charges, chargedBytes, commands.length) + 2 * wireBytes + slackBytes,
          );
        }
      }),
      { ...runs, endOnFailure: true },
    );

  it('allocates no more than a request is charged', () => checkAllocation(kv.apply));

  it('fails that check if each operation of a request has a budget of its own', () =>
    expect(checkAllocation((state, operation) => kv.apply(state, operation, 0))).rejects.toThrow(/Property failed/));

  it('edits long values as the model does, and leaves the states before each request intact', () =>
    fc.assert(
      fc.property(
        fc.array(fc.array(commandsUpTo(6000, 6, charges === 'touched'), { maxLength: 8 }), { maxLength: 4 }),
        (requests) => {
          let state = kv.quota.set(empty, 12_000);
          const history: [KvState, ReturnType<typeof contentsOf>][] = [];
          for (const request of requests) {
            history.push([state, contentsOf(state)]);
            const budget = newBudget();
            for (const commands of request) {
              const operation = commands.length === 1 ? (commands[0] as Command) : all(commands);
              const before = contentsOf(state);
              const model = new TableModel(before, 0, mebibyte);
              const replies = commands.map((command) => model.execute(command));
              const applied = kv.apply(state, operationCodec.encode(operation), 0, budget);
              state = applied.state;
              const isFull = Buffer.compare(applied.reply, operationReplyCodec.encode(outOfMemory(operation))) === 0;
              const expected = operationReplyCodec.encode(commands.length === 1 ? replies[0] : { tag: 'all', replies });
              if (!isFull) expect(Buffer.compare(applied.reply, expected)).toBe(0);
              expect(contentsOf(state)).toEqual(isFull ? before : model.entries);
            }
          }
          for (const [earlier, contents] of history) expect(contentsOf(earlier)).toEqual(contents);
        },
      ),
      { ...runs, numRuns: 10 * runs.numRuns },
    ));

  it('refuses a transaction at the first command beyond its budget, and changes nothing', () => {
    const { result, bytes } = allocating(() =>
      kv.apply(empty, operationCodec.encode(all(filling(1000))), 0, newBudget()),
    );
    expect(replyIn(result.reply)).toEqual(overBudget);
    expect(result.state).toBe(empty);
    expect(bytes).toBeLessThan(requestBudgetBytes + mebibyte);
  });

  it('appends in separate requests without copying the value each time, for host and judge', () => {
    const key = Buffer.from('log');
    const append = operationCodec.encode({ tag: 'append', key, value: Buffer.from('0123456789') });
    let { state } = kv.apply(
      empty,
      operationCodec.encode({ tag: 'set', key, value: new Uint8Array(900_000), when: 'always' }),
    );
    const { bytes } = allocating(() => {
      for (let i = 0; i < 1000; i++) {
        kv.apply(state, append, 0, new Budget());
        state = kv.apply(state, append, 0, new Budget()).state;
      }
    });
    expect(Buffer.from(state.values.get('log') ?? []).toString('latin1', 900_000)).toBe('0123456789'.repeat(1000));
    expect(bytes).toBeLessThan(3 * mebibyte);
  });

  it("executes an old log's costly transaction with the result that it had", () => {
    const old = kv.upgraded(kv.initial, 7);
    const reading: Command = { tag: 'length', key: Buffer.from('key0') };
    const operation = operationCodec.encode(all([reading, ...filling(30), reading]));
    const full = kv.quota.set(old, 29 * mebibyte);
    expect(replyIn(kv.apply(full, operation, 0, newBudget(Infinity)).reply)).toEqual(outOfMemory({ tag: 'all' }));
    const { state, reply } = kv.apply(old, operation, 0, newBudget(Infinity));
    const written = filling(30).map(() => ({ tag: 'number', number: mebibyte }));
    const replies = [{ tag: 'length', length: null }, ...written, { tag: 'length', length: mebibyte }];
    expect(replyIn(reply)).toEqual({ tag: 'all', replies });
    expect(state.values.size).toBe(30);
  });
});

/** Stores `count` values of `bytes` each, and edits each of them once. */
const storedAndEdited = (count: number, bytes: number): { sets: Write[]; edits: Write[] } => {
  const keys = Array.from({ length: count }, (_, i) => Buffer.from(`key${i}`));
  const value = Uint8Array.of(1);
  return {
    sets: keys.map((key) => ({ tag: 'set', key, value: new Uint8Array(bytes), when: 'always' })),
    edits: keys.map((key, i) =>
      i % 2 === 0 ? { tag: 'append', key, value } : { tag: 'overwrite', key, at: 5, value },
    ),
  };
};

describe('one edit of each of many stored values on kv', () => {
  const repliesTo = (count: number, bytes: number, budget: Budget, transactions = 1) => {
    const { sets, edits } = storedAndEdited(count, bytes);
    let state = kv.upgraded(kv.initial, 9);
    for (const set of sets) state = kv.apply(state, operationCodec.encode(set)).state;
    const operation = operationCodec.encode(all(edits));
    return Array.from({ length: transactions }, () => replyIn(kv.apply(state, operation, 0, budget).reply));
  };

  it('executes up to four times the budget, and counts in full toward its batch', () => {
    const budget = budgetAfter(0, 9);
    expect(repliesTo(1000, 100_000, budget)).toMatchObject([{ replies: { length: 1000 } }]);
    expect(budget.spentBytes).toBeGreaterThan(1000 * 100_000);
    expect(repliesTo(114, mebibyte - 1, budgetAfter(0, 9))).toEqual([overBudget]);
  });

  it('shares that limit between the transactions of a request', () =>
    expect(repliesTo(50, 1_000_000, budgetAfter(0, 9), 3)).toMatchObject([{ tag: 'all' }, { tag: 'all' }, overBudget]));

  it('is charged in full in a log of protocol version 8, and after the batch has spent its budget', () => {
    expect(repliesTo(400, 100_000, budgetAfter(0, 8))).toEqual([overBudget]);
    expect(repliesTo(1, 100_000, budgetAfter(requestBudgetBytes, 9))).toEqual([overBudget]);
  });
});

describe('IronKV', () => {
  const configuration = (kvConfiguration([hostAt(0)]) as { right: HostState['constants']['configuration'] }).right;
  const together = (commands: readonly Write[]) =>
    ({ tag: 'together', key: Buffer.from('a'), expected: [], commands }) as const;

  /** A host and a protocol state, and a function that executes a transaction on both. */
  const pairAt = (protocolVersion: number, limitBytes = 2 ** 40) => {
    const host = new KvHost(configuration, hostAt(0));
    const { scope, requests, consume } = host.parts();
    scope.begin({ send: () => undefined, record: () => undefined, touch: () => undefined }, 0);
    consume(versionSource, { tag: 'upgrade', version: protocolVersion });
    consume(versionSource, { tag: 'upgrade', version: 3, quotaBytes: limitBytes });
    let state: HostState = { ...initHost(configuration, hostAt(0)), protocolVersion, quota: host.quota };
    return (commands: readonly Write[]) => {
      const start = workDone();
      const ofProtocol = allocating(() => resultOf(state, together(commands), { lo: '', hi: null }, 0));
      const ofHost = allocating(() => requests.write(together(commands), 'a', protocolVersion));
      state = { ...ofProtocol.result.state, ...ofProtocol.result.contents };
      expect(ofHost.result).toEqual(ofProtocol.result.outcome);
      expect(host.quota).toEqual(state.quota);
      for (const [key, value] of state.table) expect(Buffer.compare(value, host.table.get(key) as Uint8Array)).toBe(0);
      const chargedBytes = Math.min(workDone() - start, requestBudgetBytes);
      return { outcome: ofHost.result, chargedBytes, hostBytes: ofHost.bytes, protocolBytes: ofProtocol.bytes };
    };
  };

  it.each([5, 6])(
    'allocates no more than a transaction is charged, and as much again for the trial of the host: version %i',
    (version) =>
      fc.assert(
        fc.property(fc.array(commandsUpTo(8 * mebibyte, 30), { maxLength: 3 }), (requests) => {
          const execute = pairAt(version);
          for (const commands of requests) {
            const { outcome, chargedBytes, hostBytes, protocolBytes } = execute(
              commands.filter((one) => !isRead(one)) as Write[],
            );
            const bytesMax = allocatedMax(chargesAt(version), chargedBytes, commands.length);
            expect(protocolBytes).toBeLessThanOrEqual(bytesMax + slackBytes);
            expect(hostBytes).toBeLessThanOrEqual((outcome.tag === 'done' ? 2 : 1) * bytesMax + slackBytes);
          }
        }),
        { ...runs, numRuns: runs.numRuns / 2 },
      ),
  );

  it('refuses edits that alternate with TTLs in a log of protocol version 5, and executes them from version 6 on', () => {
    const key = Buffer.from('a');
    const round: Write[] = [
      { tag: 'append', key, value: Buffer.from('line') },
      { tag: 'expire', key, ttlMs: 1000, when: 'always' },
    ];
    const commands = [
      { tag: 'set', key, value: new Uint8Array(100_000), when: 'always' },
      ...Array(400).fill(round).flat(),
    ];
    expect(pairAt(5)(commands).outcome).toEqual(overBudget);
    expect(pairAt(6)(commands).outcome).toEqual({ tag: 'done', done: true });
  });

  it('edits 400 stored values of 100 KB in one transaction from protocol version 6 on', () => {
    const { sets, edits } = storedAndEdited(400, 100_000);
    const outcomes = [5, 6].map((version) => {
      const execute = pairAt(version);
      execute(sets);
      return execute(edits).outcome;
    });
    expect(outcomes).toEqual([overBudget, { tag: 'done', done: true }]);
  });

  it('refuses a costly transaction from protocol version 5 on, and executes it as before until then', () => {
    expect(pairAt(5)(filling(30)).outcome).toEqual(overBudget);
    expect(pairAt(4)(filling(30)).outcome).toEqual({ tag: 'done', done: true });
    expect(pairAt(4, 29 * mebibyte)(filling(30)).outcome).toEqual(outOfMemory({ tag: 'together' }));
  });
});

describe('etcd', () => {
  const empty = etcd.upgraded(etcd.initial, 8);
  const put = (state: typeof empty, key: string, bytes: number) =>
    etcd.apply(state, commandOf('put', putRequest.encode({ key, value: new Uint8Array(bytes) })), 0).state;

  it('allocates no more than a transaction is charged', async () => {
    const filled = [0, 300, 5000, 100_000, mebibyte].reduce((state, bytes, i) => put(state, `k${i}`, bytes), empty);
    const key = fc.nat(5).map((i) => `k${i}`);
    const rangeEnd = fc.constantFrom('', 'l');
    const operation = fc.oneof(
      fc.record({
        range: fc.record({ key, rangeEnd, sortTarget: fc.nat(4), sortOrder: fc.nat(2), keysOnly: fc.boolean() }),
      }),
      fc.record({ deleteRange: fc.record({ key, rangeEnd, prevKv: fc.boolean() }) }),
    );
    await fc.assert(
      fc.property(fc.array(operation, { maxLength: 30 }), fc.boolean(), (operations, puts) => {
        const success = [...operations, ...(puts ? [{ put: { key: 'z', value: new Uint8Array(50_000) } }] : [])];
        const command = commandOf('txn', txnRequest.encode({ success }));
        const budget = new Budget();
        const { bytes } = allocating(() => etcd.apply(filled, command, 0, budget));
        // A value is charged half its length, and is copied into its record, the response and the reply.
        expect(bytes).toBeLessThanOrEqual(8 * budget.spentBytes + 2 * command.length + slackBytes);
      }),
      runs,
    );
  });

  it('refuses a delete that cannot be deferred and exceeds the budget, and changes nothing', () => {
    let filled = empty;
    for (let i = 0; i < 100; i++) filled = put(filled, `k${i}`, 1);
    const command = commandOf(
      'txn',
      txnRequest.encode({ success: [{ deleteRange: { key: 'k', rangeEnd: 'l'.repeat(3000) } }] }),
    );
    const refused = etcd.apply(filled, command, 0, new Budget(64 * 1024));
    expect(commandReply.decode(refused.reply).details).toMatch(/would read or delete too much/);
    expect(refused.state).toBe(filled);
    expect(etcd.apply(filled, command, 0, new Budget()).state.live.size).toBe(0);
  });
});
