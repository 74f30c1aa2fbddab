/** Notices that `onInput` has passed its frozen state to a library that writes to it outside strict mode. */
import { isScreeningWrites, writesTo } from '../../protocol/purity/ignored-writes.js';
import { unlessInMemory } from '../../protocol/purity/pure.js';
import { requestsDuring } from '../../refinement/user-code.js';
import type { ParameterTable } from '../../spec/constants.js';
import type { Handlers } from './protocol.js';

type OnInput<S, M, In, Out, P extends ParameterTable> = NonNullable<Handlers<S, M, In, Out, P>['onInput']>;

export class IgnoredWrite extends Error {}

const skip = (): void => undefined;
const noEffects = { send: skip, broadcast: skip, reply: skip, redirect: skip, setTimeout: skip, clearTimeout: skip };

/** `onInput`, which throws an `IgnoredWrite` after such a write. */
export const noticingWrites = <S, M, In, Out, P extends ParameterTable>(
  onInput: OnInput<S, M, In, Out, P>,
): OnInput<S, M, In, Out, P> =>
  unlessInMemory((state, input, id, context) => {
    if (!isScreeningWrites()) return onInput(state, input, id, context);
    const draws: number[] = [];
    const random = (min: number, max: number): number => draws[draws.push(context.random(min, max)) - 1] as number;
    let next: S | undefined;
    const applied = requestsDuring(() => {
      next = onInput(state, input, id, { ...context, random });
    });
    const again = (view: S, given: In): unknown => {
      const same = [...draws];
      return onInput(view, given, id, { ...context, ...noEffects, random: (min) => same.shift() ?? min });
    };
    // `api.apply` checks its own writes, and cannot run on a view.
    if (applied.length === 0 && writesTo([state, input], again)) throw new IgnoredWrite();
    return next;
  }, onInput);
