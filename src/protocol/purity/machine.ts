/** The checks of a replicated state machine's `apply`. */

import { equalBytes } from '../../spec/bytes.js';
import { hiddenWriteOf, runKeeping, seeksHiddenWrites } from './hidden-writes.js';
import { wrapping } from './in-place.js';
import { withPlainBytes } from './plain-bytes.js';
import { assertStorable, deterministic, ImpureStep, type OnWrite, pureStep, type StepWords } from './pure.js';
import { isReloading, withReloadedState } from './reloaded.js';

interface Applied<S> {
  readonly state: S;
  readonly reply: Uint8Array;
}

type Apply<S, R> = (state: S, request: Uint8Array, timeMs: number) => R;

/** The advice for a function that replicas execute. */
export const applyWords = (name: string): StepWords => ({
  name,
  clock: "Let the client send the time in its request, or use the timeMs argument of a state machine's apply",
  random: 'Let the client send the random value in its request',
});

/**
 * Wraps the machine's `apply` to throw an `ImpureStep` if a restart could not replay it. It works on a copy of the
 * request, and the caller gets a copy of the reply.
 */
export const pureApply = <S, R extends Applied<S>>(
  machine: { readonly initial: S; readonly apply: Apply<S, R> },
  copy: (bytes: Uint8Array, of: 'request' | 'reply') => Uint8Array = (bytes) => new Uint8Array(bytes),
  onWrite: OnWrite = 'refuse',
): Apply<S, R> => {
  // A service looks for hidden writes itself.
  const isService = 'api' in machine;
  const keepingWrites = (state: S, request: Uint8Array, timeMs: number): R => {
    const write = hiddenWriteOf([state], (own) => machine.apply(own, new Uint8Array(request), timeMs));
    if (onWrite === 'refuse' && write !== undefined && write !== 'ignored')
      throw new ImpureStep(
        'apply modified its state in place (it wrote to a Uint8Array). Return a changed copy instead',
      );
    return runKeeping(write, 'apply', [state], (own) => machine.apply(own, request, timeMs));
  };
  const step = (state: S, request: Uint8Array, timeMs: number): R => {
    const own = copy(request, 'request');
    const applied =
      seeksHiddenWrites() && !isService ? keepingWrites(state, own, timeMs) : machine.apply(state, own, timeMs);
    if (applied instanceof Promise) throw new ImpureStep('apply must not be asynchronous');
    if (typeof applied !== 'object' || applied === null || !('reply' in applied && 'state' in applied))
      throw new ImpureStep('apply did not return an object with state and reply');
    if (!(applied.reply instanceof Uint8Array)) throw new ImpureStep('the reply is not a Uint8Array');
    if (onWrite === 'refuse' && !equalBytes(own, request))
      throw new ImpureStep('apply modified the bytes of the request');
    return { ...applied, reply: copy(applied.reply, 'reply') };
  };
  const apply = pureStep(applyWords('apply'), wrapping(step, machine.apply), undefined, onWrite);
  // The initial state may depend on a clock or a random number that the module read while loading. Only a second copy
  // of the module can reveal that. The copy is loaded later, so the check waits for the first request.
  const checkInitial = deterministic(applyWords('the initial state'), () => machine.initial);
  const origin = { initial: machine.initial };
  let isChecked = false;
  return (state, request, timeMs) => {
    if (!isChecked) assertStorable('initialization', undefined, checkInitial([]));
    isChecked = true;
    if (!isService && isReloading())
      return withReloadedState('apply', state, (own) => apply(own, request, timeMs), origin);
    if (isService || !seeksHiddenWrites()) return apply(state, request, timeMs);
    return withPlainBytes(state, (plain) => apply(plain, request, timeMs));
  };
};
