/** Self-tests of the host's judge, the invariants, the spec, linearizability and liveness. Each injects a bug. */
import type { StepIo, WrappingIo } from '../../../host/step/step-io.js';
import type { Successor } from '../../../protocol/protocol.js';
import { isPlainObject } from '../../../protocol/values/kind.js';
import type { ModelOf, SystemTypes } from '../../../refinement/system-types.js';
import { holds, violated } from '../../../spec/check.js';
import { O } from '../../../spec/prelude.js';
import type { RunOptions, RunResult } from '../run-result.js';
import type { SimulatedSystem } from '../simulated-system.js';
import type { Occasions } from './occasions.js';
import { RegisterHistory, spoiled } from './spoiled-history.js';
import { losingSends, receivingAfterSends, silentUnlessAsked, steppingOver } from './step-io.js';

/** A system with an injected bug. */
export interface SelfTest<System> {
  readonly planted: string;
  /** The codes of which one must be reported. */
  readonly codes: readonly string[];
  /** Whether the current seed can trigger the bug. */
  readonly occasion: boolean;
  readonly changed: System;
  /** Replaces options of the unchanged system's run. */
  readonly options?: Partial<RunOptions>;
}

/** The injected invariant fails at this protocol step, or at the last step of a shorter run. */
const stepsBeforeBreach = 20;

/** The self-tests for one seed. `occasions` and `run` describe the unmodified system's run of that seed. */
export const selfTestsOf = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  occasions: Occasions,
  run: RunResult,
): readonly SelfTest<typeof system>[] => [
  ...hostSelfTests(system, occasions),
  ...modelSelfTests(system, occasions),
  ...(occasions.specified ? serviceSelfTests(system, occasions, run) : []),
  {
    planted: 'a history that is not linearizable',
    codes: ['NOT_LINEARIZABLE'],
    occasion: true,
    changed: {
      ...system,
      draw: (random, drawOptions) => {
        const cluster = system.draw(random, drawOptions);
        return { ...cluster, history: spoiled(cluster.history ?? new RegisterHistory()) };
      },
    },
  },
  {
    planted: 'a goal that is never reached',
    codes: ['NO_PROGRESS'],
    options: { steps: 20 },
    occasion: true,
    changed: {
      ...system,
      draw: (random, drawOptions) => ({
        ...system.draw(random, drawOptions),
        progress: () => ({ withinSteps: 10, withinMs: 1_000, reached: () => false, waitingFor: () => ['a self-test'] }),
      }),
    },
  },
];

const hostSelfTests = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  { sends, changes, changesUnasked }: Occasions,
): readonly SelfTest<typeof system>[] => {
  const { definition } = system;
  const withIo = (
    change: (io: StepIo<T['message'], T['action']>) => WrappingIo<T['message'], T['action']>,
  ): typeof system => ({
    ...system,
    definition: {
      ...definition,
      createHost: (constants, me) => steppingOver(definition.createHost(constants, me), change),
    },
  });
  const { protocol } = definition.refinement;
  // The real state advances in this map. Otherwise a later action of the same step would be refused as not enabled, and
  // the state comparison under test would never run.
  const hidden = new WeakMap<object, T['state']>();
  const resting: typeof protocol = {
    ...protocol,
    step: (state, step) =>
      O.map((next: Successor<T['state'], T['message']>) => {
        if (typeof state !== 'object' || state === null || !isPlainObject(state)) return { ...next, state };
        const shown = { ...state };
        hidden.set(shown, next.state);
        return { ...next, state: shown };
      })(protocol.step(hidden.get(state as object) ?? state, step)),
  };
  return [
    {
      planted: 'a host that loses what it sends',
      codes: ['SENDS_MISMATCH'],
      occasion: sends,
      changed: withIo(losingSends),
    },
    {
      planted: 'a host that acts and records nothing',
      codes: ['STATE_MISMATCH', 'UNDECLARED_CHANGE'],
      occasion: changesUnasked,
      changed: withIo(silentUnlessAsked),
    },
    {
      planted: 'a host that goes on while its protocol rests',
      codes: ['STATE_MISMATCH', 'UNDECLARED_CHANGE'],
      occasion: changes,
      changed: {
        ...system,
        definition: { ...definition, refinement: { ...definition.refinement, protocol: resting } },
      },
    },
    {
      planted: 'a host that receives after it sent',
      codes: ['REDUCTION_OBLIGATION'],
      occasion: sends,
      changed: withIo(receivingAfterSends),
    },
  ];
};

const modelSelfTests = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  { transitions }: Occasions,
): readonly SelfTest<typeof system>[] => {
  const withInvariant = (
    change: (model: ModelOf<T>) => Partial<(typeof model)['invariants'][number]>,
  ): typeof system => ({
    ...system,
    model: (constants) => {
      const model = system.model(constants);
      const invariant = { name: 'a self-test', source: 'this file', check: () => holds, checkChange: () => holds };
      return { ...model, invariants: [...model.invariants, { ...invariant, ...change(model) }] };
    },
  });
  const broken = () => violated('INVARIANT', 'a self-test');
  return [
    {
      planted: 'an invariant that a step breaks',
      codes: ['INVARIANT'],
      occasion: transitions > 0,
      changed: withInvariant(() => {
        let left = Math.min(stepsBeforeBreach, transitions);
        return { checkChange: () => (--left > 0 ? holds : broken()) };
      }),
    },
    {
      planted: 'an invariant that fails from scratch',
      codes: ['INVARIANT'],
      occasion: true,
      changed: withInvariant(() => ({ check: broken })),
    },
  ];
};

const serviceSelfTests = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  { sends }: Occasions,
  { specSteps, livenessSteps }: RunResult,
): readonly SelfTest<typeof system>[] => {
  type Service = ReturnType<typeof system.model>['refinement']['service'];
  const withService = (change: Partial<Service>): typeof system => ({
    ...system,
    model: (constants) => {
      const model = system.model(constants);
      const { refinement } = model;
      return { ...model, refinement: { ...refinement, service: { ...refinement.service, ...change } } };
    },
  });
  return [
    {
      planted: 'a service that takes no step',
      codes: ['SPEC_STEP_REFUSED'],
      // If the hosts met the liveness goal, the spec must have taken steps, even if a broken judge counted none.
      occasion: specSteps > 0 || livenessSteps > 0,
      changed: withService({ next: () => O.none }),
    },
    {
      planted: 'a service that justifies no packet',
      codes: ['REPLY_UNJUSTIFIED'],
      occasion: sends,
      changed: withService({ justifies: () => violated('REPLY_UNJUSTIFIED', 'a self-test') }),
    },
  ];
};
