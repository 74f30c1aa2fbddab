/** A lock, which starts free (Knossos's mutex): acquired only when free, released only when held. */
import { O } from '../../../spec/prelude.js';
import { callKey, callText, keyOf, sameValue, type Value, valueText } from '../value.js';
import { type CallModel, readerOf } from './call-model.js';

/** A lock operation, with an optional owner. If both the acquire and the release name an owner, they must match. */
export interface LockCall {
  readonly op: 'acquire' | 'release';
  readonly args: readonly [] | readonly [Value];
}

/** The lock's holder: a named owner, `true` for an anonymous one, or `null` if the lock is free. */
export type LockState = { readonly owner: Value } | true | null;

const describeState = (state: LockState): string => {
  if (state === null) return 'free';
  return state === true ? 'held' : `held by ${valueText(state.owner)}`;
};

/** A lock. */
export const lockModel: CallModel<LockState, LockCall, Value> = {
  name: 'lock',
  init: null,
  step: (state, { op, args }) => {
    const [owner] = args;
    if (op === 'acquire') {
      if (state !== null) return O.none;
      return O.some(owner === undefined ? true : { owner });
    }
    if (state === null) return O.none;
    const mayRelease = owner === undefined || state === true || sameValue(state.owner, owner);
    return mayRelease ? O.some(null) : O.none;
  },
  stateKey: describeState,
  partition: keyOf,
  operationKey: callKey,
  describe: callText,
  describeState,
  read: readerOf<LockCall, Value>('lock', {
    acquire: { args: [0, 1], result: 'ack' },
    release: { args: [0, 1], result: 'ack' },
  }),
};
