/** The log entry at which a service switches to a later version. */
import { applyWords } from '../../protocol/purity/machine.js';
import { ImpureStep, pureStep } from '../../protocol/purity/pure.js';
import { E } from '../../spec/prelude.js';
import { pendingTimerMistake } from '../../system/service/context.js';
import { type Definition, type Executed, versionsOf } from '../../system/service/definition.js';
import { reportFailure } from '../../system/service/failures.js';
import { isFailure } from '../../system/service/language.js';
import { executeMigration } from '../../system/service/migration.js';
import { withEffects } from './execution.js';
import type { ManagedState } from './state.js';

/** Migrates `app` through each later version up to `target`. Returns a `Left` with the reason if a migration fails. */
export const migratedTo = (
  target: Definition,
  app: ManagedState,
  nowMs: number,
  migrate: typeof executeMigration = executeMigration,
): E.Either<string, ManagedState> => {
  let result = app;
  for (const service of versionsOf(target).filter(({ version }) => version > app.version)) {
    const executed = migrate(service, result.state, nowMs);
    reportFailure(service.name, 'migrate', executed);
    if (isFailure(executed.reply)) return E.left(executed.reply.error);
    const next = withEffects(result, executed, nowMs, true);
    if (next === undefined)
      return E.left(
        `the state of version ${service.version} would exceed the memory quota: remove data or raise the quota`,
      );
    for (const timer of next.timers.queue.values()) {
      const mistake = pendingTimerMistake(service, timer);
      if (mistake !== undefined) return E.left(mistake);
    }
    result = { ...next, version: service.version, overflows: [] };
  }
  return E.right(result);
};

const checkedMigration = (service: Definition, state: unknown, nowMs: number): Executed =>
  pureStep(applyWords('migrate'), (old: unknown) => executeMigration(service, old, nowMs))(state);

/** Why a switch to `target` would fail now; `undefined` if it would succeed. It also checks that `migrate` is pure. */
export const switchMistake = (target: Definition, app: ManagedState, nowMs: number): string | undefined => {
  try {
    const migrated = migratedTo(target, app, nowMs, checkedMigration);
    return E.isLeft(migrated) ? migrated.left : undefined;
  } catch (error) {
    if (error instanceof ImpureStep) return error.message;
    throw error;
  }
};
