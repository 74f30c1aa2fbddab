/** The stored form of a replica's trail. Its states share most parts with the current one, which a file would not. */
import { type Patch, patched, patchOf } from '../../protocol/values/patch.js';
import type { ServiceReplica } from '../protocol/state.js';

type WithExecutor = Pick<ServiceReplica, 'executor'>;

const withStages = <S>(state: S, convert: (current: unknown, app: unknown) => unknown): S => {
  const { executor } = state as WithExecutor;
  if (executor.trail === undefined || executor.trail.stages.length === 0) return state;
  const stages = executor.trail.stages.map((stage) => ({ ...stage, app: convert(executor.machine.app, stage.app) }));
  return { ...state, executor: { ...executor, trail: { ...executor.trail, stages } } };
};

interface StoredForm<S> {
  readonly strip: (state: S) => unknown;
  readonly restore: (initial: S, stripped: unknown) => S;
}

/** An engine's part `stored`, which keeps each state of the trail as a patch of the current state. */
export const withStoredTrail = <S extends ServiceReplica>({ strip, restore }: StoredForm<S>): StoredForm<S> => ({
  strip: (state) => withStages(strip(state), patchOf),
  restore: (initial, stripped) => withStages(restore(initial, stripped), (app, patch) => patched(app, patch as Patch)),
});
