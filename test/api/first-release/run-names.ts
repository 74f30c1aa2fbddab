/** Uses each name and call that later releases replaced. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type Call,
  configurationDigest,
  counterModel,
  E,
  endPoint,
  findJournals,
  HistoryRecorder,
  HostJudge,
  JournalWriter,
  judgeRecorded,
  judgeRecordedBy,
  O,
  type PortEffects,
  type Result,
  seedsOf,
  tableModelOf,
} from 'ironkeel';
import * as ironkv from 'ironkeel/systems/ironkv';
import * as ironrsm from 'ironkeel/systems/ironrsm';
import * as lock from 'ironkeel/systems/lock';

const right = <A>(result: E.Either<unknown, A>): A =>
  E.isRight(result) ? result.right : assert.fail(String(result.left));

const [me, other] = [endPoint('10.0.0.1:7000'), endPoint('10.0.0.2:7000')];
const nodes = [me, other].map((address, i) => ({ id: `n${i}`, address }));

// A host made through the old members is in the initial state of the protocol that the old refinement names.
const rsmConstants = right(ironrsm.ironrsm.constants({ nodes, application: 'kv', parameters: {} }));
const rsmJudge = new HostJudge(ironrsm.ironrsm.refinement, rsmConstants, me);
assert.ok(E.isRight(rsmJudge.compareAll(ironrsm.ironrsm.createHost(rsmConstants, me))));
assert.ok(E.isLeft(rsmJudge.compareAll(ironrsm.ironrsm.createHost(rsmConstants, other))));
assert.equal(ironrsm.ironrsmRefinement, ironrsm.ironrsm.refinement);

const kvConstants = right(ironkv.ironkv.constants({ nodes, application: undefined, parameters: {} }));
const kvJudge = new HostJudge(ironkv.ironkv.refinement, kvConstants, me);
assert.ok(E.isRight(kvJudge.compareAll(ironkv.ironkv.createHost(kvConstants, me))));
assert.equal(ironkv.ironkvRefinement, ironkv.ironkv.refinement);

const ring = right(lock.lockConfiguration([me, other], { holdMs: 5 }));
assert.deepEqual(ring, { nodes: [me, other], parameters: { holdMs: 5, resendMs: 50, receiveMax: 64 } });
assert.ok(E.isLeft(lock.lockConfiguration([me])));
const lockJudge = new HostJudge(lock.lockRefinement, ring, me);
assert.ok(E.isRight(lockJudge.compareAll(lock.lockSystem.createHost(ring, me))));
const steps = [...lock.lockSteps(lockJudge.state, { inbox: [], nowMs: 10 })];
const enabled = steps.filter((step) => O.isSome(lock.lockProtocol.step(lockJudge.state, step)));
assert.deepEqual(enabled, [{ tag: 'grant', timeMs: 10 }]);

assert.deepEqual(lock.parameterRanges.holdMs, { min: 1, max: 3_600_000 });
assert.deepEqual(ironrsm.parameterRanges.logLengthMax, { min: 2, max: 65_536 });
assert.deepEqual(ironkv.parameterRanges.keyBytesMax, { min: 1, max: 4096 });

export type Types = [ironkv.OpenSession['session']['nonce'], PortEffects<string, number>['defer']];

const identity = { system: 'lock', cluster: 'c', application: null, nodes, parameters: {}, node: 'n0' };
const digest = configurationDigest({ ...identity, incarnation: 1 });
assert.equal(configurationDigest({ ...identity, node: 'n1', incarnation: 2 }), digest);
assert.notEqual(configurationDigest({ ...identity, cluster: 'd', incarnation: 1 }), digest);

const directory = mkdtempSync(join(tmpdir(), 'ironkeel-'));
try {
  for (const { id } of nodes)
    new JournalWriter({ directory, identity: { ...identity, node: id }, actionText: String }).end('done');
  assert.ok(E.isRight(findJournals([directory])));
} finally {
  rmSync(directory, { recursive: true });
}

assert.deepEqual(seedsOf({ seed: 5, runs: 2, steps: 10, faults: [], nodes: undefined }), [5, 6]);

let nowNs = 0;
const recorder = new HistoryRecorder<Call, Result>(() => nowNs++);
const calls = [1, 2, 3].map((n) => recorder.call(`c${n}`, { op: 'increment', args: [] }));
for (const [i, call] of calls.entries()) recorder.returned(call, 3 - i);
assert.equal(judgeRecorded('counter', recorder).answer, 'linearizable');
assert.equal(judgeRecorded('counter', recorder, { stepsMax: 1 }).answer, 'unknown');
assert.equal(judgeRecordedBy(counterModel, recorder, { stepsMax: 1 }).answer, 'unknown');

const table = tableModelOf(16);
const swap = { op: 'swap', key: 'k', args: ['new'] } as const;
assert.ok(E.isRight(table.read(swap, 'old')));
assert.deepEqual(table.step('old', swap, 'old'), O.some('new'));
assert.deepEqual(table.step('old', swap, 'other'), O.none);

assert.equal(ironrsm.counter.apply(4, new Uint8Array()).state, 5);
const key = Buffer.from('k');
const stored = ironrsm.kv.apply(
  ironrsm.kv.initial,
  ironrsm.encodeCommand({ tag: 'set', key, value: Buffer.from('41') }),
);
const added = ironrsm.kv.apply(stored.state, ironrsm.encodeCommand({ tag: 'incr', key }));
assert.deepEqual(right(ironrsm.decodeReply(added.reply)), { tag: 'number', number: 42 });
