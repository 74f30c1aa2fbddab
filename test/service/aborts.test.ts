/** A request's `aborts` are errors that the check of replies accepts in any state, if they had no effect. */
import { expect, it } from 'vitest';
import { HistoryRecorder } from '../../src/checks/linearizability/recorder.js';
import { judgeRecordedBy } from '../../src/checks/linearizability/run-history.js';
import { modelOf } from '../../src/define/clients/service-model.js';
import { S } from '../../src/network/codec/fields.js';
import { definitionOf } from '../../src/services/definition.js';
import { service } from '../../src/services/service.js';

const orders = (aborts: unknown, linearizable = true) =>
  service({
    name: 'orders',
    init: 0,
    linearizable,
    requests: {
      order: { aborts, apply: (total) => [total + 1, 'ok'] },
      total: { returns: S.nat, read: (total) => total },
    },
  });

type Answered = readonly [tag: string, reply: unknown];

/** The verdict on one client's requests, each with its reply. */
const verdictOf = (linearizable: boolean, calls: readonly Answered[]) => {
  const definition = definitionOf(orders(['aborted'], linearizable));
  const { language } = definition;
  let nowMs = 0;
  const recorder = new HistoryRecorder(() => nowMs++);
  for (const [tag, reply] of calls)
    recorder.returned(recorder.call('client', language.callOf({ tag })), language.resultOf(tag, reply));
  return judgeRecordedBy(modelOf(definition), recorder);
};

const verdictOn = (...calls: readonly Answered[]) => verdictOf(true, calls);

const aborted = { error: 'aborted' };

it.each([true, false])('with linearizable: %s, accepts an abort and does not count it as completed', (linearizable) => {
  const verdict = verdictOf(linearizable, [
    ['order', aborted],
    ['order', 'ok'],
    ['total', 1],
  ]);
  expect(verdict).toMatchObject({ answer: 'linearizable', completed: { order: 1, total: 1 }, aborted: { order: 1 } });
});

it.each([
  ['an abort that had an effect', verdictOn(['order', aborted], ['total', 1])],
  ['a success that had none', verdictOn(['order', 'ok'], ['total', 0])],
  ['another error', verdictOn(['order', { error: 'busy' }])],
  ['the abort of another request', verdictOn(['total', aborted])],
])('refuses %s', (_, { answer }) => {
  expect(answer).toBe('not');
});

it.each([['aborted'], [[1]], [['']], [['internal error: any']]])('refuses the declaration %j', (aborts) => {
  expect(() => orders(aborts)).toThrow('"aborts" of the request "order" must be a list of errors');
});
