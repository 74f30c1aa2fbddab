/** Commands that a sharded store executes as several requests. */
import { expect, test, vi } from 'vitest';
import type { Outcome } from '../../src/key-value/commands.js';
import { Gate } from '../../src/network/ports/memory/gate.js';
import { ReadBytes } from '../../src/redis/backing.js';
import { execute } from '../../src/redis/execution.js';
import { KeyQueue } from '../../src/redis/key-queues.js';
import { Scripts } from '../../src/redis/lua/scripts.js';
import type { Step } from '../../src/redis/lua/steps.js';
import { pacedStore } from '../../src/redis/memory/paced-store.js';
import { planMset } from '../../src/redis/multi-key-commands.js';
import type { Plan } from '../../src/redis/plans.js';
import { array, bulk } from '../../src/redis/resp-reply.js';
import type { RespStore, StoreSession, StoreSettlement } from '../../src/redis/store.js';

/** Answers requests in turn. Every condition has changed. */
const storeOf = (...settlements: StoreSettlement[]): { store: RespStore; session: StoreSession } => {
  const used: Partial<StoreSession> = {
    request: (_, settled) => settled(settlements.shift() as StoreSettlement),
    all: (_commands, _conditions, settled) => settled({ tag: 'outcomes', outcomes: null }),
    close: () => undefined,
  };
  const session = used as StoreSession;
  const limits = { keyBytesMax: 9, valueBytesMax: 9, apart: true };
  return { session, store: { ...limits, session: () => session, sizeOf: () => 0, close: async () => undefined } };
};

const settled = (outcome: Outcome): StoreSettlement => ({ tag: 'outcome', outcome });

test('a split MSET that wrote one of its keys does not claim that it was not executed', async () => {
  const at = storeOf(settled({ tag: 'done', done: true }), { tag: 'failed', error: { message: 'not executed' } });
  at.session.all = (_commands, _conditions, ended) =>
    ended({ tag: 'failed', error: { message: '' }, isNotAtomic: true });
  const plan = planMset(['a', '1', 'b', '2'].map((word) => Buffer.from(word))) as Plan;
  const reply = await new Promise((done) =>
    execute(
      plan,
      { ...at, splits: true, gathered: () => 0, inAnyOrder: (request) => request(), replyBytesMax: 99 },
      done,
    ),
  );
  expect(reply).toEqual({ tag: 'error', message: expect.stringMatching(/other keys were changed is unknown$/) });
});

test('a script that only reads starts again if its key expires between the reads of its value and its TTL', async () => {
  const absent = settled({ tag: 'ttl', present: false, endsInMs: null });
  const reads = [Buffer.from('old'), null].flatMap((value) => [settled({ tag: 'value', value }), absent]);
  const queue = new KeyQueue(new Map());
  const at = { ...storeOf(...reads), queue, reads: new ReadBytes(() => undefined) };
  const step: Step = { keys: ['k'], run: (changes) => bulk(changes.get('k')?.value ?? null) };
  const caller = { isClosed: () => false, earlierCommands: async () => undefined };
  const task = { steps: [step], reply: array, watched: [], at, bytesMax: 99 };
  expect(await new Scripts(() => queue).execute(task, caller)).toEqual(array([bulk(null)]));
});

test('a paced session tells the store that a transaction must not wait for a move', () => {
  const { store, session } = storeOf();
  const all = vi.spyOn(session, 'all');
  const paced = pacedStore(store, new Gate(2 ** 20)).session();
  paced.all([], [], () => undefined, { isOptional: true });
  expect(all).toHaveBeenCalledWith([], [], expect.any(Function), { isOptional: true });
});
