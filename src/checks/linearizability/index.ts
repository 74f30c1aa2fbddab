/**
 * Linearizability (Herlihy and Wing, 1990): whether every operation of a history seems to take effect at one moment
 * between its call and its return. How to use it: docs/lincheck.md.
 */
export { type CheckLimits, type Limit, memoryBytesMaxDefault } from './budget.js';
export {
  type CheckCost,
  checkLinearizability,
  type Linearizability,
  type Linearization,
} from './check.js';
export { EffectGuesses, type ExecutedAt, type SeenOperation } from './effects.js';
export type { Explanation, PartialLinearization } from './explain.js';
export {
  type JudgedHistory,
  judgeByName,
  judgeHistory,
  type ModelName,
  modelNames,
  type RecordedHistory,
  type RecordedOperation,
  type UnreadableOperation,
} from './history.js';
export type { Model, Operation } from './model.js';
export {
  type CallModel,
  type CallShape,
  type ReadCall,
  type ResultShape,
  readerOf,
} from './models/call-model.js';
export { type CounterCall, counterModel } from './models/counter.js';
export { type KvCall, type KvValue, kvModel, kvModelOf } from './models/kv.js';
export { type LockCall, type LockState, lockModel } from './models/lock.js';
export { type QueueCall, type QueueState, queueModel } from './models/queue.js';
export {
  type CasRegisterCall,
  casRegisterModel,
  type RegisterCall,
  registerModel,
} from './models/register.js';
export { type TableCall, type TableState, type TableValue, tableModelOf } from './models/table.js';
export { explanationLines, type ShownOperation } from './picture.js';
export { type ReadOptions, readHistory, type UnreadableHistory } from './read.js';
export { type CallId, HistoryRecorder, jsonHistory, recordedHistory } from './recorder.js';
export { type HistoryVerdict, judgeRecorded, judgeRecordedBy, type RunJudgement } from './run-history.js';
export { spoil } from './spoil.js';
export { type Call, callKey, callText, isError, type Result, type Value } from './value.js';
