/** Recorded histories: their order under any clock, their verdict, and the self-test that spoils them. */
import { describe, expect, it, vi } from 'vitest';
import {
  type Call,
  checkLinearizability,
  HistoryRecorder,
  jsonHistory,
  judgeByName,
  judgeRecorded,
  judgeRecordedBy,
  type ModelName,
  type Result,
  readHistory,
  registerModel,
  spoil,
} from '../../../src/checks/linearizability/index.js';
import { E } from '../../../src/spec/prelude.js';

const write: Call = { op: 'write', args: [1] };
const read: Call = { op: 'read', args: [] };

const readAfterWrite = (nowNs: number, value: Result): HistoryRecorder<Call, Result> => {
  const recorder = new HistoryRecorder<Call, Result>(() => nowNs);
  recorder.returned(recorder.call('writer', write), null);
  recorder.returned(recorder.call('reader', read), value);
  return recorder;
};

describe.each([0, 2 ** 53 - 1, 1.8e18, -1.8e18, Number.NaN])('a clock that stays at %d', (nowNs) => {
  it.each([
    [null, 'not'],
    [1, 'linearizable'],
  ])('orders a read of %s after a write, also in a file', (value, answer) => {
    const recorder = readAfterWrite(nowNs, value);
    expect(judgeRecorded('register', recorder).answer).toBe(answer);
    const file = readHistory(Buffer.from(jsonHistory(recorder, 'register')));
    expect(E.isRight(file) && judgeByName('register', file.right, {})).toMatchObject({ right: { result: { answer } } });
  });

  it('ends an abandoned call when its client gives up', () => {
    const recorder = new HistoryRecorder<Call, Result>(() => nowNs);
    recorder.gaveUp(recorder.call('writer', write));
    for (const value of [null, 1]) recorder.returned(recorder.call('reader', read), value);
    expect(judgeRecorded('register', recorder, { inTime: true }).answer).toBe('not');
  });
});

it.each([
  ['a write', undefined, 2, 'not'],
  ['a write', undefined, 1, 'linearizable'],
  ['a read', null, undefined, 'not'],
])('%s that returns undefined has completed (%s, then %s: %s)', (_, written, value, answer) => {
  const recorder = new HistoryRecorder<Call, Result>(() => 0);
  recorder.returned(recorder.call('writer', { op: 'write', args: [2] }), null);
  recorder.returned(recorder.call('writer', write), written as Result);
  recorder.returned(recorder.call('reader', read), value as Result);
  expect(checkLinearizability(registerModel, recorder.operations() as never).answer).toBe(answer);
  expect(judgeRecorded('register', recorder).answer).toBe(answer);
  const file = readHistory(Buffer.from(jsonHistory(recorder, 'register')));
  expect(E.isRight(file) && judgeByName('register', file.right, {})).toMatchObject({ right: { result: { answer } } });
});

it('an answer of undefined in a history that no recorder has made does not match every state', () => {
  const history = [write, read].map((op, i) => ({ client: 'a', op, call: 2 * i, answer: { time: 2 * i + 1 } }));
  expect(checkLinearizability(registerModel, history as never).answer).toBe('not');
});

it('describes the operations of a history only if it has a violation', () => {
  const model = { ...registerModel, describe: vi.fn(registerModel.describe) };
  expect(judgeRecordedBy(model, readAfterWrite(0, 1)).answer).toBe('linearizable');
  expect(model.describe).not.toHaveBeenCalled();
  expect(judgeRecordedBy(model, readAfterWrite(0, null))).toMatchObject({
    violation: { evidence: { operation: expect.stringContaining('read') } },
  });
});

it.each<[ModelName, string, (i: number) => Call['args']]>([
  ['lock', 'unlock', (i) => [i]],
  ['lock', 'release', () => []],
  ['register', 'write', () => [null]],
  ['cas-register', 'cas', () => ['canary', null]],
  ['queue', 'enqueue', () => ['canary']],
])('a spoiled %s history is not linearizable, despite pending calls of %s', (model, op, argsOf) => {
  const recorder = new HistoryRecorder<Call, Result>(() => 0);
  for (let i = 0; i < 5; i++) recorder.call(`client ${i}`, { op, args: argsOf(i) });
  expect(judgeRecorded(model, recorder).answer).toBe('linearizable');
  spoil(recorder, model);
  expect(judgeRecorded(model, recorder).answer).toBe('not');
});
