import { holds, violated } from '../../spec/check.js';
import type { StepInvariant } from './host-refinement.js';

const name = 'the active protocol version never decreases, and never exceeds the version of the build';

/** The step invariant of every system that declares a switchover. `current` is the version of this build. */
export const versionInvariant = <S>(active: (state: S) => number, current: number): StepInvariant<S> => ({
  name,
  source: 'docs/write-a-protocol.md',
  check: (before, after) => {
    const [from, to] = [active(before), active(after)];
    return from <= to && to <= current ? holds : violated('STEP_INVARIANT', name, { from, to, current });
  },
});
