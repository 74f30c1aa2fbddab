/** Shows what a monitor does during a replay. A monitor also takes actions that no step of the protocol names. */
import type { HostTypes } from '../system-types.js';
import type { CompiledModule, MonitorLink, SavedMonitor } from './monitor.js';

/** An action of a proved module that a monitor has taken. */
export interface ModuleAction {
  readonly action: string;
  readonly args: readonly unknown[];
}

/** What a monitor did in one step of its node. */
export interface MonitoredStep {
  readonly actions: readonly ModuleAction[];
  readonly before: SavedMonitor;
  readonly after: SavedMonitor;
}

type Action = ReturnType<CompiledModule['create']>['take'][string];

const mapValues = <A>(record: Readonly<Record<string, A>>, change: (value: A) => A): Record<string, A> =>
  Object.fromEntries(Object.entries(record).map(([name, value]) => [name, change(value)]));

/** `link`, whose monitor and inner monitors report each action that they take. */
export const recording = <T extends HostTypes>(
  link: MonitorLink<T>,
  onAction: (taken: ModuleAction) => void,
): MonitorLink<T> => {
  const recorded =
    (action: Action): Action =>
    (...args) => {
      const falseGuard = action(...args);
      // The compiler appends a dollar sign to the module's names, and a bundler may add a number.
      if (falseGuard === undefined) onAction({ action: action.name.replace(/\$\d*$/, ''), args });
      return falseGuard;
    };
  const create: CompiledModule['create'] = (...parts) => {
    const made = link.module.create(...parts);
    return {
      ...made,
      hear: mapValues(made.hear, (actions) => actions.map(recorded)),
      say: mapValues(made.say, (actions) => actions.map(recorded)),
      take: mapValues(made.take, recorded),
    };
  };
  const inner = link.inner && { inner: { ...link.inner, link: recording(link.inner.link, onAction) } };
  return { ...link, module: { ...link.module, create }, ...inner };
};
