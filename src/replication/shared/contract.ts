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
import type { AnyApplication, Application, Applied, AppliedMany } from './application.js';
import { managedVersion } from './requests.js';

/**
 * The application broke its contract. The node stops instead of falling back to the protocol (the understudy), because
 * that would run the same application code.
 */
export class BrokenContract extends StopNode {
  override readonly name = 'BrokenContract';
}

/** Freezes the new parts of a state. Throws a plain error if one cannot be stored. */
const settle = (before: unknown, after: unknown, wrappers = 0): void => {
  const mistake = storageMistake(before, after, wrappers);
  if (mistake !== undefined) throw new TypeError(mistake);
};

/** Validates the shape of `applyMany`'s result and copies the replies. The judge checks their content. */
const manyIn = (applied: AppliedMany<unknown> | undefined, pool: BytePool): AppliedMany<unknown> => {
  if (!Array.isArray(applied?.replies) || !applied.replies.every((reply) => reply instanceof Uint8Array))
    throw new TypeError('applyMany did not return a state and an array of Uint8Array replies');
  return { state: applied.state, replies: applied.replies.map((reply) => pool.copy(reply)) };
};

/** Wraps `application`, so that `apply` throws an `ImpureStep` if it breaks the contract. */
export const heldToContract = <A>(application: Application<A>): AnyApplication =>
  heldToContractWith((_, { state }) => state, application);

/** Like `heldToContract`. `stateOf` makes the next state from a result that has passed the checks. */
export const heldToContractWith = <A>(
  stateOf: (before: unknown, applied: Applied<A>) => unknown,
  application: Application<A>,
): AnyApplication => {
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
  // Drop the hooks of built-in applications. A user's module can inherit them, as in `{ ...kv, apply }`, although its
  // state may not have the shape that they expect.
  const {
    isBuiltIn: _isBuiltIn,
    upgraded: _upgraded,
    expiry: _expiry,
    quota: _quota,
    command: _command,
    containment: _containment,
    effects: _effects,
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
          state: stateOf(state, applied),
          reply: applied.reply,
          timeless: applied.timeless ?? application.apply.length <= 2,
        };
      } catch (error) {
        // The cause may be an earlier `applyMany`, which only host code runs. A plain error lets the protocol take over
        // from the host. If `apply` itself is at fault, the protocol gets the `ImpureStep` too, and the node stops.
        throw hasAppliedMany && error instanceof ImpureStep ? new Error(error.message) : error;
      }
    },
    join: (state, bytes) => {
      const joined = application.join(state as A, bytes);
      // A service's own state may reach the nesting limit inside its wrapper.
      if (E.isRight(joined)) settle(state, joined.right, 1);
      return joined;
    },
  };
};
