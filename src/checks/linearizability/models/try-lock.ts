/** The lock, with further calls that never wait: they report whether they succeeded. */
import { O } from '../../../spec/prelude.js';
import { callKey, callText, keyOf, sameValue, type Value } from '../value.js';
import { type CallModel, readerOf } from './call-model.js';
import { type LockCall, type LockState, lockModel } from './lock.js';

type TryLockCall =
  | LockCall
  | { readonly op: 'lock' | 'unlock'; readonly args: readonly [Value] }
  | { readonly op: 'holder'; readonly args: readonly [] };

const step = (state: LockState, call: TryLockCall, output: Value | undefined): O.Option<LockState> => {
  switch (call.op) {
    case 'holder':
      // An `acquire` without an argument leaves the holder unknown.
      if (state === true) return output === null ? O.none : O.some(state);
      return output === undefined || sameValue(output, state?.owner ?? null) ? O.some(state) : O.none;
    case 'lock':
    case 'unlock': {
      const after = lockModel.step(state, { op: call.op === 'lock' ? 'acquire' : 'release', args: call.args }, null);
      if (output !== undefined && output !== O.isSome(after)) return O.none;
      return O.isSome(after) ? after : O.some(state);
    }
    default:
      return lockModel.step(state, call, output);
  }
};

/** The model that the name `lock` stands for. */
export const tryLockModel: CallModel<LockState, TryLockCall, Value> = {
  name: 'lock',
  init: null,
  step,
  stateKey: lockModel.stateKey,
  partition: keyOf,
  operationKey: callKey,
  readOnly: ({ op }, output) => op === 'holder' || output === false,
  describe: callText,
  describeState: lockModel.describeState,
  read: readerOf<TryLockCall, Value>('lock', {
    acquire: { args: [0, 1], result: 'ack' },
    release: { args: [0, 1], result: 'ack' },
    lock: { args: [1, 1], result: 'done' },
    unlock: { args: [1, 1], result: 'done' },
    holder: { args: [0, 0], result: 'value' },
  }),
};
