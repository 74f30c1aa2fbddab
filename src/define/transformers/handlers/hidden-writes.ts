/** Keeps a handler's write in place that throws no error from being lost, or from taking effect twice. */
import { hiddenWriteOf, runKeeping, seeksHiddenWrites } from '../../../protocol/purity/hidden-writes.js';
import { wrapping } from '../../../protocol/purity/in-place.js';
import { unlessInMemory } from '../../../protocol/purity/pure.js';
import type { ParameterTable } from '../../../spec/constants.js';
import { IgnoredWrite, recording } from './ignored-writes.js';
import { type HandlerContext, type Handlers, trialRandom } from './protocol.js';

type Context = HandlerContext<never, never>;
type Handler = (...args: unknown[]) => unknown;

/** `given`, whose hidden writes take effect. */
export const keepingWrites = <S, M, In, Out, P extends ParameterTable>(
  given: Handlers<S, M, In, Out, P>,
  hasService: boolean,
): Handlers<S, M, In, Out, P> => {
  const keeping = (name: string, handler: Handler): Handler => {
    const checked: Handler = (...all) => {
      if (!seeksHiddenWrites()) return handler(...all);
      const context = name === 'reboot' ? undefined : (all.at(-1) as Context);
      const args = context === undefined ? all : all.slice(0, -1);
      const write = hiddenWriteOf(args, (...own) => {
        const effects: unknown[] = [];
        const quiet = context && { ...context, ...recording(effects), random: trialRandom(context) };
        return [handler(...own, quiet), effects];
      });
      // A service's request fails on such a write in all its forms.
      if (write === 'ignored' && hasService && name === 'onInput') throw new IgnoredWrite();
      return runKeeping(write, name, args, (...own) => handler(...own, context));
    };
    return wrapping(unlessInMemory(checked, handler), handler);
  };
  const names = ['reboot', 'onStart', 'onInput', 'onMessage', 'onTimeout'] as const;
  const kept = names.flatMap((name) => (given[name] ? [[name, keeping(name, given[name] as Handler)]] : []));
  return { ...given, ...Object.fromEntries(kept) };
};
