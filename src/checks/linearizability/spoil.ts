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
    [{ op: 'acquire', args: ['canary'] }, null],
    [{ op: 'acquire', args: ['canary'] }, null],
  ],
  counter: [
    [{ op: 'increment', args: [] }, 1_000_000],
    [{ op: 'increment', args: [] }, 1_000_000],
  ],
};

/** Makes the history non-linearizable by adding a client with impossible replies, on its own key if keys are used. */
export const spoil = (recorder: HistoryRecorder<Call, Result>, model: ModelName): void => {
  const keyed = model === 'kv' || model === 'table' || recorder.recorded().some(({ op }) => op.key !== undefined);
  // Without keys, a pending call such as a release can take effect within the sequence and make it legal. Each call
  // can do that only once, so one more round than there are pending calls is always illegal.
  const pending = keyed ? 0 : recorder.recorded().filter(({ outcome }) => outcome === 'unknown').length;
  for (let round = 0; round <= pending; round++)
    for (const [call, result] of impossible[model])
      recorder.returned(recorder.call('canary', keyed ? { ...call, key: 'canary' } : call), result);
};
