/** The parts of the memory budget, one at a time. */

import { setImmediate as turn } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { whyNotPartOf } from '../../src/checks/audit/journals.js';
import type { JournalHeader } from '../../src/host/journal/index.js';
import { limitSlabs } from '../../src/key-value/slabs.js';
import { fitsShare } from '../../src/network/large-messages/client-share.js';
import { ClientMemory } from '../../src/network/ports/memory/client-memory.js';
import { Gate } from '../../src/network/ports/memory/gate.js';
import { Upload } from '../../src/network/ports/memory/upload.js';
import {
  memoryBudget,
  monitorBytesPerBatch,
  monitorDefaults,
  peerQueueBytes,
  queueDefaults,
} from '../../src/operations/config/memory-limit.js';
import { pacedStore } from '../../src/redis/memory/paced-store.js';
import type { RespStore } from '../../src/redis/store.js';
import { replyAdmission } from '../../src/replication/reply-admission.js';
import { kv, operationCodec } from '../../src/replication/shared/applications/kv.js';
import { serviceParameterTable } from '../../src/replication/shared/configuration.js';
import { joined } from '../../src/replication/shared/messages.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { watchQuota } from '../../src/tools/status/quota-watch.js';
import { ValueStore } from '../../systems/ironkv/host/value-store.js';
import { ownCopy } from '../../systems/ironkv/protocol/values.js';
import { defaultSizes } from '../../systems/ironkv/shared/sizes.js';
import { parameterTable as rsmParameters } from '../../systems/ironrsm/shared/configuration.js';
import { unasked } from '../redis/unasked.js';

const MiB = 2 ** 20;
const at = (port: number) => endPoint(`127.0.0.1:${port}`);

it('large reads take turns in their order, and a small one of another connection passes them', async () => {
  const asked: string[] = [];
  const answers: (() => void)[] = [];
  const store: RespStore = {
    keyBytesMax: 100,
    valueBytesMax: MiB,
    sizeOf: (key) => (String(key).startsWith('large') ? MiB : 1),
    close: async () => undefined,
    session: () => ({
      ...unasked,
      countKeys: async () => 0,
      close: () => undefined,
      request: ({ key }, settled) => {
        asked.push(String(key));
        answers.push(() => settled({ tag: 'outcome', outcome: { tag: 'value', value: null } }));
      },
    }),
  };
  const paced = pacedStore(store, new Gate(MiB));
  const [busy] = [['large 1', 'large 2', 'behind'], ['large 3'], ['small']].map((keys) => {
    const session = paced.session();
    for (const key of keys) session.request({ tag: 'get', key: Buffer.from(key) }, () => undefined);
    return session;
  });
  await turn();
  expect(asked.splice(0)).toEqual(['large 1', 'small']);
  answers[0]?.();
  await turn();
  expect(asked.splice(0)).toEqual(['large 2']);
  busy?.close();
  await turn();
  expect(asked).toEqual(['large 3']);
});

it('a stalled upload loses its turn, and waits for another when it continues', async () => {
  const gate = new Gate(MiB);
  const stalled = new Upload(gate, () => undefined);
  expect(stalled.mayContinue(50_000)).toBe(true);
  await new Promise<void>((resume) => expect(new Upload(gate, resume).mayContinue(50_000)).toBe(false));
  expect(stalled.mayContinue(100_000)).toBe(false);
});

it.for([true, false])('a request in a slow store keeps its turn only if memory is short: %s', async (isCrowded) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const gate = new Gate(MiB);
  const upload = new Upload(gate, () => undefined);
  upload.mayContinue(50_000);
  upload.complete(MiB, isCrowded);
  await vi.advanceTimersByTimeAsync(20_000);
  expect(gate.isOpen).toBe(!isCrowded);
  upload.answered();
  expect(gate.isOpen).toBe(true);
});

it('a stalled connection is closed before a larger one that makes progress', async () => {
  const memory = new ClientMemory(100);
  const closed: number[] = [];
  for (const bytes of [20, 21, 22])
    memory.tell({ evict: () => closed.push(bytes), stalledSinceMs: performance.now() - 10_000 }, bytes);
  memory.tell({ evict: () => closed.push(40) }, 40);
  await turn();
  expect(closed).toEqual([22]);
});

it.for([
  { pipelines: [20, 21, 22], single: [40], first: 22 },
  { pipelines: [5], single: [30, 31, 40], first: 40 },
])(
  'of pipelines with $pipelines bytes and single requests with $single, the one with $first is closed',
  async (row) => {
    const memory = new ClientMemory(100);
    const closed: number[] = [];
    for (const bytes of row.pipelines) memory.tell({ evict: () => closed.push(bytes), hasBacklog: true }, bytes);
    for (const bytes of row.single) memory.tell({ evict: () => closed.push(bytes) }, bytes);
    await turn();
    expect(closed).toEqual([row.first]);
  },
);

it("IronKV's small values keep only a bounded number of slabs alive", () => {
  limitSlabs(MiB);
  onTestFinished(() => limitSlabs(Infinity));
  const store = new ValueStore(defaultSizes);
  const buffers = new Set<ArrayBufferLike>();
  for (let key = 0; key < 2000; key++)
    for (const copy of [ownCopy, store.copy.bind(store)]) {
      buffers.add(copy(Uint8Array.of(1)).buffer);
      for (let i = 0; i < 8; i++) copy(new Uint8Array(500));
    }
  expect([...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(2 * MiB);
});

it('large UDP messages are refused for a busy client first, and never for a node', () => {
  const share = { bytesMax: 16 * MiB, peers: () => [at(1)] };
  const fits = (held: readonly number[], bytes: number): boolean[] => {
    const parties = [99, ...held].map((mebibytes, i) => [at(i + 1), { heldBytes: mebibytes * MiB }] as const);
    return [1, 2, 9].map((port) => fitsShare(share, at(port), bytes, parties));
  };
  expect(fits([1], MiB)).toEqual([true, true, true]);
  expect(fits([16], MiB)).toEqual([true, false, true]);
  expect(fits([8, 8, 8], MiB)).toEqual([true, false, false]);
  expect(fits([8, 8, 8], 2000)).toEqual([true, false, true]);
});

it('requests with large replies are admitted a few at a time, and others always', async () => {
  const key = Buffer.from('page');
  const set = operationCodec.encode({ tag: 'set', key, value: new Uint8Array(MiB), when: 'always' });
  const { state: app } = kv.apply(kv.initial, set, 0);
  const admission = replyAdmission(() => ({ app, replyBytes: 0 }), 8 * MiB);
  const admits = (tag: 'get' | 'length', count: number): boolean => {
    const value = joined(Array.from({ length: count }, () => operationCodec.encode({ tag, key })));
    return admission({ tag: 'request', session: 1, seqno: 1, floor: 0, until: 0, value });
  };
  expect([admits('get', 8), admits('get', 8), admits('get', 1), admits('length', 8)]).toEqual([
    true,
    false,
    true,
    true,
  ]);
  await expect.poll(() => admits('get', 8), { timeout: 60_000 }).toBe(true);
});

it('scans count by the keys that they would return', () => {
  const admitted = (keyBytes: number): number => {
    let app = kv.initial;
    for (let i = 0; i < 1000; i++) {
      const key = Buffer.from(`${i}`.padEnd(keyBytes));
      app = kv.apply(app, operationCodec.encode({ tag: 'set', key, value: key, when: 'always' }), 0).state;
    }
    const admission = replyAdmission(() => ({ app, replyBytes: 0 }), 8 * MiB);
    const value = joined([operationCodec.encode({ tag: 'keys', from: 0, count: 1000 })]);
    const request = { tag: 'request', session: 1, seqno: 1, floor: 0, until: 0, value };
    return Array(20).fill(request).filter(admission).length;
  };
  expect([admitted(10), admitted(4096)]).toEqual([20, 2]);
});

it('reads that bypass the log are admitted a few at a time only if their replies are large', () => {
  const key = Buffer.from('page');
  const set = operationCodec.encode({ tag: 'set', key, value: new Uint8Array(MiB), when: 'always' });
  const { state: app } = kv.apply(kv.initial, set, 0);
  const admission = replyAdmission(() => ({ app, replyBytes: 0 }), 8 * MiB);
  const admits = (count: number): boolean => {
    const value = joined(Array(count).fill(operationCodec.encode({ tag: 'get', key })));
    return admission({ tag: 'read', reader: 1, number: 1, value });
  };
  expect([admits(8), admits(8), Array(20).fill(1).every(admits)]).toEqual([true, false, true]);
});

it("an engine's queues shrink only under a small budget", () => {
  const within = (containerBytes: number) =>
    queueDefaults(serviceParameterTable, memoryBudget({ heapLimitBytes: 4288 * MiB, nodeOptions: '', containerBytes }));
  expect([within(512 * MiB), within(Infinity)]).toEqual([{ heldBytesMax: 8 * MiB, retainBytesMax: 8 * MiB }, {}]);
});

it('the retained log pays for the monitor under a small budget, and the quota does not', () => {
  const budget = (containerBytes: number) =>
    memoryBudget({ heapLimitBytes: 4288 * MiB, nodeOptions: '', containerBytes });
  const { retainOpsMax = Infinity } = monitorDefaults(rsmParameters, budget(512 * MiB));
  expect(retainOpsMax * monitorBytesPerBatch).toBeLessThanOrEqual(8 * MiB);
  expect(Math.floor(budget(512 * MiB).storeBytes / MiB)).toBe(41);
  expect([monitorDefaults(rsmParameters, budget(Infinity)), monitorDefaults({}, budget(512 * MiB))]).toEqual([{}, {}]);
});

it("IronRSM's queue for a peer follows the budget, and still holds a promise with all votes", () => {
  const budget = (containerBytes: number) =>
    memoryBudget({ heapLimitBytes: 4288 * MiB, nodeOptions: '', containerBytes });
  const queue = (containerBytes: number) => peerQueueBytes(rsmParameters, budget(containerBytes), 32 * MiB);
  expect([queue(512 * MiB), queue(Infinity)]).toEqual([16 * MiB, 32 * MiB]);
  expect(queueDefaults(rsmParameters, budget(512 * MiB)).voteBytesMax).toBeLessThan(queue(512 * MiB));
  expect(peerQueueBytes({}, budget(512 * MiB), 32 * MiB)).toBe(32 * MiB);
});

it('an audit accepts nodes with different memory budgets, but not with different shared parameters', () => {
  const header = (parameters: object) =>
    ({ system: 'ironrsm', cluster: 'test', nodes: [], parameters }) as unknown as JournalHeader;
  const journals = { cluster: header({}), nodes: [], histories: [] };
  expect(whyNotPartOf(journals, header({ heldBytesMax: MiB, retainBytesMax: MiB }))).toBeUndefined();
  expect(whyNotPartOf(journals, header({ sessionsMax: 5 }))).toContain('another cluster configuration');
});

it('the log names the node that sets the quota, and reports a full store once', () => {
  const lines: unknown[] = [];
  const watch = watchQuota(
    (level, event, fields) => lines.push({ level, event, ...fields }),
    () => 'b',
  );
  for (const usedBytes of [0, 99, 89, 99, 50])
    watch({ limitBytes: 100, usedBytes, isReached: usedBytes > 90, lowest: { node: at(1), bytes: 100 } });
  expect(lines).toMatchObject([
    { event: 'quota', setBy: 'b' },
    { event: 'quotaReached', level: 'warn' },
    { event: 'quotaFreed' },
  ]);
});
