/** Non-linearizable operations, for self-tests of the checker. */
import type { ModelName } from './history.js';
import type { HistoryRecorder } from './recorder.js';
import type { Call, Result } from './value.js';

type AnsweredCalls = readonly (readonly [Call, Result])[];

const write = (op: string, read: string): AnsweredCalls => [
  [{ op, args: ['canary'] }, null],
  [{ op: read, args: [] }, null],
];

/** For each model, a sequence of calls and replies that it does not allow. */
const impossible: Readonly<Record<ModelName, AnsweredCalls>> = {
  register: write('write', 'read'),
  'cas-register': write('write', 'read'),
  kv: write('set', 'get'),
  table: write('set', 'get'),
  queue: [[{ op: 'dequeue', args: [] }, 'canary']],
  lock: [
    [{ op: 'acquire', args: [] }, null],
    [{ op: 'acquire', args: [] }, null],
  ],
  counter: [
    [{ op: 'increment', args: [] }, 1_000_000],
    [{ op: 'increment', args: [] }, 1_000_000],
  ],
};

/** Makes the history non-linearizable by adding a client with impossible replies, on its own key if keys are used. */
export const spoil = (recorder: HistoryRecorder<Call, Result>, model: ModelName): void => {
  const keyed = model === 'kv' || model === 'table' || recorder.recorded().some(({ op }) => op.key !== undefined);
  for (const [call, result] of impossible[model])
    recorder.returned(recorder.call('canary', keyed ? { ...call, key: 'canary' } : call), result);
};
