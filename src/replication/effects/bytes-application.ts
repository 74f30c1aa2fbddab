/**
 * A user's application over bytes on an engine. From protocol version 10 on, only the leader runs it, as it does a
 * service. Every replica executes the requests of an earlier state, until the switch converts it.
 */
import { type LoadedBuild, ServiceCode } from '../../operations/builds/service-code.js';
import { asReloaded } from '../../protocol/purity/reloaded.js';
import { bytesOfValue } from '../../protocol/values/footprint.js';
import { E } from '../../spec/prelude.js';
import { ownIn } from '../confirmed-application.js';
import { noTimers } from '../service/timers.js';
import type { TracksReads } from '../service/watched-reads.js';
import type { AnyApplication, Application, Reexecuted } from '../shared/application.js';
import { BytesRunner, serviceOverBytes } from './bytes-runner.js';
import { Evaluator } from './evaluator.js';
import type { ServiceHooks } from './replica-view.js';
import type { SharedContents } from './shared-contents.js';
import { isStore, type Store } from './store.js';
import { firstStore, storeOver, unknownCode } from './store-hooks.js';
import { watchedRead } from './watched-read.js';

export interface BytesApplication extends AnyApplication, ServiceHooks, Pick<TracksReads, 'limitedRead'> {
  /** The form that every replica executes. It is the model of the checkers. */
  readonly reexecuted: AnyApplication;
  serviceCode(): ServiceCode;
}

const converted = (earlier: Reexecuted, app: unknown): Store => {
  const state = asReloaded(ownIn(app));
  // A bare state may be `initial`, in which replicas differ if it comes from a clock.
  const code = app === ownIn(app) ? null : unknownCode;
  const usedBytes = bytesOfValue(state) + bytesOfValue(noTimers);
  const contents = { version: earlier.version ?? 1, state, timers: noTimers, usedBytes, code };
  return firstStore(contents, null, earlier.historyOf(app) ?? null);
};

const ownStateIn = (app: unknown): unknown => (isStore(app) ? app.state : app);

/** `earlier` is `own` with the checks of the protocol versions before effects. */
export const bytesApplication = (
  own: Application<unknown>,
  earlier: Reexecuted,
  build: Omit<LoadedBuild, 'latest'>,
  shared: SharedContents,
): BytesApplication => {
  const latest = serviceOverBytes(own);
  const code = new ServiceCode(
    { ...build, latest, isOverBytes: true, needsTicks: earlier.takesTime === true },
    () => undefined,
  );
  const { sizeOf, healthFigures } = earlier;
  let runner = new BytesRunner(latest, { id: build.id, sinceMs: 0 }, undefined, () => 0);
  return {
    ...earlier,
    ...storeOver(earlier, shared, (app) => converted(earlier, app)),
    ...(sizeOf && { sizeOf: (app) => sizeOf(ownStateIn(app)) }),
    ...(healthFigures && { healthFigures: (app) => healthFigures(ownStateIn(app)) }),
    reexecuted: earlier,
    serviceCode: () => code,
    restoredService: (app) => E.right(isStore(app) ? { ...app, staged: [], history: null } : ownIn(app)),
    limitedRead: (app, operation, read) => (isStore(app) ? watchedRead(runner, app, operation) : read()),
    problemIn: () => undefined,
    loggedCodeIn: (app) => ({ sinceMs: (isStore(app) && app.code?.sinceMs) || 0, layout: {} }),
    startService: (ports, replica) => {
      runner = new BytesRunner(latest, ports.build, ports.limiter, ports.timers.nowMs);
      return new Evaluator(ports, replica, runner, shared);
    },
  };
};
