/**
 * Enforces the `Application` contract on every request, because an impure application makes replicas diverge. Host,
 * protocol and spec each have their own instance of the application, with the same checks.
 */
import { StopNode } from '../../host/host.js';
import { BytePool } from '../../network/codec/byte-pool.js';
import { pureApply } from '../../protocol/purity/machine.js';
import { ImpureStep } from '../../protocol/purity/pure.js';
import { storageMistake } from '../../protocol/purity/storable.js';
import { sampleOf } from '../../protocol/values/sample.js';
import { E } from '../../spec/prelude.js';
import type { AnyApplication, Application, AppliedMany } from './application.js';
import { managedVersion } from './requests.js';

/** The application broke its contract. The node stops, because the understudy would run the same code. */
export class BrokenContract extends StopNode {
  override readonly name = 'BrokenContract';
}

/** Freezes the new parts of a state. Throws a plain error if one cannot be stored. */
const settle = (before: unknown, after: unknown): void => {
  const mistake = storageMistake(before, after);
  if (mistake !== undefined) throw new TypeError(mistake);
};

/** Validates the shape of `applyMany`'s result and copies the replies. The judge checks their content. */
const manyIn = (applied: AppliedMany<unknown> | undefined, pool: BytePool): AppliedMany<unknown> => {
  if (!Array.isArray(applied?.replies) || !applied.replies.every((reply) => reply instanceof Uint8Array))
    throw new TypeError('applyMany did not return a state and an array of Uint8Array replies');
  return { state: applied.state, replies: applied.replies.map((reply) => pool.copy(reply)) };
};

/** `application`, whose `apply` throws an `ImpureStep` if it breaks its contract. */
export const heldToContract = <A>(application: Application<A>): AnyApplication => {
  const requests = new BytePool();
  const replies = new BytePool();
  settle(undefined, application.initial);
  const apply = pureApply(application, (bytes, of) => (of === 'request' ? requests : replies).copy(bytes));
  let hasAppliedMany = false;
  const applyMany = (state: unknown, operations: readonly Uint8Array[], timeMs: number): AppliedMany<unknown> => {
    hasAppliedMany = true;
    const own = operations.map((operation) => requests.copy(operation));
    const applied = manyIn(application.applyMany?.(state as A, own, timeMs), replies);
    settle(state, applied.state);
    return applied;
  };
  // A module that spreads a built-in application may have another state than the one that these hooks expect.
  const {
    upgraded: _upgraded,
    expiry: _expiry,
    quota: _quota,
    command: _command,
    ...fields
  } = application as AnyApplication;
  return {
    comparedPart: (state, turn, version = 1) => (version >= managedVersion ? sampleOf(state, turn) : state),
    ...fields,
    takesTime: application.apply.length > 2,
    ...(application.applyMany && { applyMany }),
    apply: (state, request, timeMs) => {
      try {
        const applied = apply(state as A, request, timeMs);
        return {
          state: applied.state,
          reply: applied.reply,
          timeless: applied.timeless ?? application.apply.length <= 2,
        };
      } catch (error) {
        // The cause may be `applyMany`, which only hosts run. If not, the understudy hits the same error and stops.
        throw hasAppliedMany && error instanceof ImpureStep ? new Error(error.message) : error;
      }
    },
    join: (state, bytes) => {
      const joined = application.join(state as A, bytes);
      if (E.isRight(joined)) settle(state, joined.right);
      return joined;
    },
  };
};
