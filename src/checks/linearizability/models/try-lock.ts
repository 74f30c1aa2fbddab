/** The lock, with further calls that never wait: they report whether they succeeded. */
import { E, O } from '../../../spec/prelude.js';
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
    default: {
      const op = call.op === 'lock' || call.op === 'acquire' ? 'acquire' : 'release';
      const after = lockModel.step(state, { op, args: call.args }, null);
      if (output === false) return O.isSome(after) ? O.none : O.some(state);
      // A call of unknown outcome that never waits may also have failed.
      return output === undefined && op !== call.op && O.isNone(after) ? O.some(state) : after;
    }
  }
};

const read = readerOf<TryLockCall, Value>('lock', {
  acquire: { args: [0, 1], result: 'ack' },
  release: { args: [0, 1], result: 'ack' },
  lock: { args: [1, 1], result: 'done' },
  unlock: { args: [1, 1], result: 'done' },
  holder: { args: [0, 0], result: 'value' },
});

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
  read: (call, result) => {
    // An acquire or release that returns false has failed, as `lock` and `unlock` may.
    const hasFailed = result === false && (call.op === 'acquire' || call.op === 'release');
    const checked = read(call, hasFailed ? null : result);
    return hasFailed && E.isRight(checked) ? E.right({ ...checked.right, output: false }) : checked;
  },
};
