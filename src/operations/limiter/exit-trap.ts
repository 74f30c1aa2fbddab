/** Keeps users' code from ending the process. */
import { syncBuiltinESMExports } from 'node:module';

type Method = (...args: unknown[]) => unknown;

const listeners = new Set<() => void>();
let isInstalled = false;

const { pid } = process;

const endsProcess: Readonly<Record<string, (args: readonly unknown[]) => boolean>> = {
  exit: () => true,
  abort: () => true,
  kill: ([target, signal]) => target === pid && signal !== 0,
};

/** Calls `listener` before each attempt to end the process, which it can prevent by throwing. Returns how to stop. */
export const trapExits = (listener: () => void): (() => void) => {
  listeners.add(listener);
  // The wrappers stay, because other code may have wrapped them in turn.
  if (!isInstalled) {
    isInstalled = true;
    for (const [name, ends] of Object.entries(endsProcess)) {
      const real = Reflect.get(process, name) as Method;
      const trap: Method = (...args) => {
        if (ends(args)) for (const one of listeners) one();
        return real.apply(process, args);
      };
      Reflect.set(process, name, trap);
    }
    syncBuiltinESMExports();
  }
  return () => void listeners.delete(listener);
};
