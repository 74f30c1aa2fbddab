import { describe, expect, it } from 'vitest';
import { HistoryRecorder, judgeRecorded } from '../../../src/checks/linearizability/index.js';
import type { Call, Result } from '../../../src/checks/linearizability/value.js';

/** A call such as `lock a`, and its result. `undefined` is an unknown outcome. */
type Step = readonly [call: string, result: Result | undefined];

const answerOf = (steps: readonly Step[]): string => {
  const history = new HistoryRecorder<Call, Result>(() => 0);
  for (const [call, result] of steps) {
    const [op = '', ...args] = call.split(' ');
    const id = history.call('client', { op, args });
    if (result === undefined) history.gaveUp(id);
    else history.returned(id, result);
  }
  return judgeRecorded('lock', history).answer;
};

describe('the calls of the lock model that do not wait', () => {
  it.each<Step>([
    ['lock b', false],
    ['lock a', false],
    ['unlock b', false],
    ['unlock a', true],
    ['holder', 'a'],
  ])('allow "%s" to return only %s while a holds the lock', (call, result) => {
    const wrong = typeof result === 'boolean' ? !result : null;
    const held: Step = ['lock a', true];
    expect(answerOf([held, [call, result]])).toBe('linearizable');
    expect(answerOf([held, [call, wrong]])).toBe('not');
  });

  it('refuse a failure on a free lock, unless a call with an unknown outcome explains it', () => {
    const refused: Step = ['lock b', false];
    expect(answerOf([refused])).toBe('not');
    expect(answerOf([['lock a', undefined], refused])).toBe('linearizable');
  });
});
