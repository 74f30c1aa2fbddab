/** Notices that `onInput` has passed its frozen state to a library that writes to it outside strict mode. */
import { seeksHiddenWrites } from '../../../protocol/purity/hidden-writes.js';
import { breaksWriteRule, screenedWrites } from '../../../protocol/purity/ignored-writes.js';
import { unlessInMemory } from '../../../protocol/purity/pure.js';
import { requestsDuring } from '../../../refinement/user-code.js';
import type { ParameterTable } from '../../../spec/constants.js';
import type { Handlers } from './protocol.js';

type OnInput<S, M, In, Out, P extends ParameterTable> = NonNullable<Handlers<S, M, In, Out, P>['onInput']>;

export class IgnoredWrite extends Error {}

const effectNames = ['send', 'broadcast', 'reply', 'redirect', 'setTimeout', 'clearTimeout'] as const;

/** The functions of a context that have an effect. These only add their arguments to `effects`. */
export const recording = (effects: unknown[]): object =>
  Object.fromEntries(effectNames.map((name) => [name, (...args: unknown[]) => void effects.push([name, args])]));

/** `onInput`, which throws an `IgnoredWrite` after such a write, under protocol versions 3 and 4. */
export const noticingWrites = <S, M, In, Out, P extends ParameterTable>(
  onInput: OnInput<S, M, In, Out, P>,
): OnInput<S, M, In, Out, P> =>
  unlessInMemory((state, input, id, context) => {
    const rule = screenedWrites();
    if (rule === undefined || seeksHiddenWrites()) return onInput(state, input, id, context);
    const draws: number[] = [];
    const random = (min: number, max: number): number => draws[draws.push(context.random(min, max)) - 1] as number;
    let next: S | undefined;
    const applied = requestsDuring(() => {
      next = onInput(state, input, id, { ...context, random });
    });
    const again = (view: S, given: In): unknown => {
      const same = [...draws];
      const effects: unknown[] = [];
      const after = onInput(view, given, id, {
        ...context,
        ...recording(effects),
        random: (min) => same.shift() ?? min,
      });
      return [after, effects];
    };
    // `api.apply` checks its own writes, and cannot run on a view.
    if (applied.length === 0 && breaksWriteRule(rule, 'onInput', [state, input], again)) throw new IgnoredWrite();
    return next;
  }, onInput);
