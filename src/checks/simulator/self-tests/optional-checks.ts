/** Self-tests of the checks that apply only to some systems, tiers or seeds. */

import { delegating } from '../../../host/step/delegating.js';
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import { moduleStepRefused } from '../../../refinement/cluster/proved-module.js';
import type { Component } from '../../../refinement/host/host-refinement.js';
import type { SystemTypes } from '../../../refinement/system-types.js';
import { violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Detours } from '../differential/detours.js';
import type { RunOptions, RunResult } from '../run-result.js';
import type { SimulatedSystem } from '../simulated-system.js';
import type { SelfTest } from './catalog.js';
import type { Occasions } from './occasions.js';
import { settlingSends, steppingOver } from './step-io.js';

const rule = 'a self-test';

/** `system` without the liveness phase, which is most of a short run. */
export const withoutLiveness = <T extends SystemTypes>(system: SimulatedSystem<T>): typeof system => ({
  ...system,
  draw: (random, options) => {
    const { progress: _, ...cluster } = system.draw(random, options);
    return cluster;
  },
});

/**
 * Adds a table that changes in a host's first step without being declared. The judge's rolling comparison of undeclared
 * state does not reach the table in that step, so only a full comparison detects the change.
 */
const withUndeclaredChange = <T extends SystemTypes>(system: SimulatedSystem<T>): typeof system => {
  const { createHost, refinement } = system.definition;
  const stepped = new Set<unknown>();
  const table = PersistentMap.of<string | number, unknown>([[0, false]]);
  const extra: Component<T['host'], T['state']> = {
    kind: 'table',
    name: rule,
    hostAt: (host) => stepped.has(host),
    hostKeys: () => [0],
    hostSize: () => 1,
    protocol: () => table,
  };
  const noting: typeof createHost = (constants, me) => {
    const host = createHost(constants, me);
    return steppingOver(host, (io) => {
      stepped.add(host);
      return delegating(io);
    });
  };
  const components = [...refinement.components, extra];
  return {
    ...system,
    definition: { ...system.definition, createHost: noting, refinement: { ...refinement, components } },
  };
};

/** Makes `witness` accept each action only once, for the judge, so that a WAL replay fails. */
const withUnreadableWal = <T extends SystemTypes>(system: SimulatedSystem<T>): typeof system => {
  const { createHost, refinement } = system.definition;
  let unjudged = 0;
  const counting: typeof createHost = (constants, me) =>
    steppingOver<ReturnType<typeof createHost>, T['message'], T['action']>(createHost(constants, me), (io) => ({
      ...delegating(io),
      record: (action) => {
        unjudged = Math.max(unjudged, 0) + 1;
        io.record(action);
      },
    }));
  const witness: typeof refinement.witness = (...args) => (unjudged-- > 0 ? refinement.witness(...args) : undefined);
  return {
    ...system,
    definition: { ...system.definition, createHost: counting, refinement: { ...refinement, witness } },
  };
};

/**
 * Sends every packet before its step is durable. That is allowed for a reply that durable state justifies, and some
 * systems send only replies, so the spec is changed to justify none.
 */
const withEarlyPackets = <T extends SystemTypes>(system: SimulatedSystem<T>): typeof system => {
  const { definition } = system;
  let hosts: readonly EndPoint[] = [];
  return {
    ...system,
    definition: { ...definition, createHost: (...args) => steppingOver(definition.createHost(...args), settlingSends) },
    draw: (...args) => {
      const cluster = system.draw(...args);
      hosts = cluster.hosts;
      return cluster;
    },
    model: (constants) => {
      const model = system.model(constants);
      const { service } = model.refinement;
      const justifies: typeof service.justifies = (state, packet, sent) =>
        hosts.includes(packet.source) && !hosts.includes(packet.target)
          ? violated('REPLY_UNJUSTIFIED', rule)
          : service.justifies(state, packet, sent);
      return { ...model, refinement: { ...model.refinement, service: { ...service, justifies } } };
    },
  };
};

/** Enabling `restart` gives the nodes disks. Its strength is so low that no node actually restarts. */
const withDisks: Partial<RunOptions> = { faults: ['restart'], strengths: { restart: 1e-9 } };

const durabilitySelfTests = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  { sends, changes }: Occasions,
): readonly SelfTest<typeof system>[] => [
  {
    planted: 'a WAL that cannot be replayed at a crash point',
    codes: ['NOT_RECOVERED'],
    occasion: sends && changes,
    changed: withUnreadableWal(system),
    options: { ...withDisks, everyCrashPoint: true },
  },
  {
    planted: 'a packet that does not wait for the WAL',
    codes: ['LEFT_TOO_EARLY'],
    occasion: sends && changes && !system.steering?.withoutChecks?.includes('early replies'),
    changed: withEarlyPackets(system),
    options: withDisks,
  },
];

/** Step invariants, the default host obligations and the system's own each reach the verdict by a different path. */
const stepSelfTests = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  hasOwnObligations: boolean,
  { changes, transitions, hasHostCode }: Occasions,
): readonly SelfTest<typeof system>[] => {
  const { definition, steering } = system;
  const stepInvariants = [{ name: rule, source: rule, check: () => violated('STEP_INVARIANT', rule) }];
  const hasHostSteps = hasHostCode && transitions > 0;
  return [
    {
      planted: 'a step invariant that no step keeps',
      codes: ['STEP_INVARIANT'],
      occasion: changes && (definition.refinement.stepInvariants?.length ?? 0) > 0,
      changed: { ...system, definition: { ...definition, refinement: { ...definition.refinement, stepInvariants } } },
    },
    {
      planted: 'a host that breaks a default obligation',
      codes: ['TOLD_WRONG'],
      occasion: hasHostSteps && !steering?.withoutChecks?.includes('conduct'),
      changed: { ...system, definition: { ...definition, counters: () => ({ [rule]: Number.NaN }) } },
    },
    {
      planted: "a host that breaks its system's own obligations",
      codes: ['POLICY_BROKEN'],
      occasion: hasHostSteps && hasOwnObligations,
      changed: { ...system, conduct: () => () => violated('POLICY_BROKEN', rule) },
    },
  ];
};

const failing = <T extends SystemTypes>(detours: Detours<T>): Detours<T> => {
  const createHost = (): never => {
    throw new Error(rule);
  };
  return { ...detours, generic: false, draw: () => [], definition: { ...detours.definition, createHost } };
};

/** As `selfTestsOf`. `detours` and `conduct` are the system's own, which the other self-tests run without. */
export const optionalSelfTestsOf = <T extends SystemTypes>(
  whole: SimulatedSystem<T>,
  { detours, conduct }: Pick<SimulatedSystem<T>, 'detours' | 'conduct'>,
  occasions: Occasions,
  { seed, tier, checks }: RunResult,
): readonly SelfTest<typeof whole>[] => {
  // The first seed nearly always suffices, so it is kept short.
  const [system, options] = seed === 1 ? [withoutLiveness(whole), { steps: 20 }] : [whole, {}];
  const { transitions, hasHostCode } = occasions;
  const { restore, understudy } = system.definition;
  const refusal = { index: 0, violation: { code: moduleStepRefused, rule, evidence: {} } };
  const judgeTiming = () => violated('NOT_AS_SPECIFIED', rule);
  const canaries: readonly SelfTest<typeof whole>[] = [
    {
      planted: "a violation in a run's final verdict",
      codes: ['NOT_AS_SPECIFIED'],
      occasion: true,
      changed: { ...system, draw: (...args) => ({ ...system.draw(...args), judgeTiming }) },
      options,
    },
    {
      planted: 'a change that only a full comparison sees',
      codes: ['UNDECLARED_CHANGE'],
      occasion: transitions > 0,
      changed: withUndeclaredChange(whole),
    },
    {
      planted: 'a proved module that allows no step',
      codes: [moduleStepRefused],
      occasion: checks?.provedModules === true && transitions > 0,
      changed: { ...system, proofs: async () => [{ path: '', invariant: '', checkRun: () => refusal }] },
      options,
    },
    {
      planted: 'a host that fails its differential tests',
      codes: ['DETOUR_DIFFERS'],
      occasion: tier !== 'light' && detours !== undefined && hasHostCode && transitions > 0,
      changed: { ...system, detours: detours && failing(detours) },
      options,
    },
    ...stepSelfTests(system, conduct !== undefined, occasions).map((selfTest) => ({ ...selfTest, options })),
    ...(tier !== 'light' && (restore ?? understudy) !== undefined ? durabilitySelfTests(whole, occasions) : []),
  ];
  return canaries.filter(({ occasion }) => occasion);
};
