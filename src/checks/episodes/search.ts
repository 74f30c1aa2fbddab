/**
 * Searches a protocol in episodes (docs/test.md). A mistake in a view change needs several elections with writes
 * between them, which a search that chooses one packet at a time hardly ever reaches.
 */

import { Random } from '../../platform/random.js';
import { withoutPurityChecks } from '../../protocol/purity/pure.js';
import { endsWithin, stepMsMaxDefault } from '../../refinement/ends-within.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { uncheckedModel } from '../linearizability/models/unchecked.js';
import type { FaultName } from '../simulator/faults/faults.js';
import { safeFaults } from '../simulator/faults/faults-of-network.js';
import { livenessSeed } from '../simulator/light/light-run.js';
import type { RunOptions } from '../simulator/run-result.js';
import { drawSetup } from '../simulator/run-setup.js';
import type { SimulatedCluster, SimulatedSystem } from '../simulator/simulated-system.js';
import { aimsOf } from './aims.js';
import { Behavior, type Setting } from './behavior.js';
import { drawRequests } from './clients.js';
import { type Confirmed, confirm } from './finding.js';
import { drawPlan, type Plan } from './plan.js';

export interface EpisodeCounts {
  behaviors: number;
  steps: number;
  /** The replies that passed the linearizability check. */
  replies: number;
  /** Behaviors whose nodes were still sending at a limit. */
  cutShort: number;
  /** Behaviors whose history had too many possible orders to be checked. */
  undecided: number;
  /** Behaviors that failed, but whose replay passed. */
  unconfirmed: number;
  /** The deadlines to which time moved. */
  deadlines: number;
  /** Behaviors with a state that was too large to search for all of its deadlines. */
  largeStates: number;
  /** Behaviors in which `eventually` was false, and came to hold on a healed network. */
  converged: number;
  /** The disks that nodes lost. */
  wipes: number;
  /** Behaviors in which every request was answered on a healed network. */
  answered: number;
  /** Behaviors that met a limit of the search while they waited for replies or for `eventually`. */
  unsettled: number;
}

export interface EpisodeOptions {
  readonly seed: number;
  readonly goesOn: (counts: Readonly<EpisodeCounts>) => boolean;
  readonly stepMsMax?: number;
}

export interface EpisodeResult<T extends SystemTypes> {
  readonly counts: Readonly<EpisodeCounts>;
  /** A search from `seed` finds it within its first behaviors. */
  readonly finding?: Confirmed<T> & { readonly seed: number };
}

const faultsUsed: readonly FaultName[] = ['loss', 'duplicate', 'reorder', 'restart', 'jump'];

/** A light run may set parameters to their bounds. Under a bound on drift, safety depends on their ratios. */
const drawCluster = <T extends SystemTypes>(system: SimulatedSystem<T>, seed: number) => {
  const faults = safeFaults(system.claims, faultsUsed);
  const run: RunOptions = { seed, steps: 0, faults, nodes: undefined, ...(!system.claims.clocks && { tier: 'light' }) };
  return { run, cluster: drawSetup(system, run, new Random(seed)).cluster };
};

/** Why the search does not apply to `system`, if it does not. */
export const whyNoEpisodes = <T extends SystemTypes>(system: SimulatedSystem<T>): string | undefined => {
  if (system.definition.understudy === undefined || system.exceptions?.understudy !== undefined)
    return 'the protocol cannot run without its host code';
  if (system.claims.safeUnder.length === 0) return 'the system claims to be safe on no network';
  const { clients, libraries = [] } = drawCluster(system, 1).cluster;
  if (libraries.length > 0 || (clients.length > 0 && system.askedService === undefined))
    return 'the system has clients of its own, which only the simulator can run';
  return undefined;
};

export const hasTimedInvariant = <T extends SystemTypes>(system: SimulatedSystem<T>): boolean =>
  system.model(drawCluster(system, 1).cluster.constants).invariants.some(({ isTimed }) => isTimed);

const drawSetting = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  random: Random,
  seedOf: (drawn: number) => number,
): Setting<T> & { readonly simulated: SimulatedCluster<T> } => {
  // Most bugs show in the smallest cluster, where each of them is far more likely.
  const { run, cluster } = Array.from({ length: random.pick([1, 6, 6, 6, 6]) }, () =>
    drawCluster(system, seedOf(random.int(0, 2 ** 31 - 1))),
  ).reduce((a, b) => (b.cluster.hosts.length < a.cluster.hosts.length ? b : a));
  const { constants, hosts } = cluster;
  const service = system.askedService?.(constants);
  const requests = service && drawRequests(service, random);
  return { system, run, cluster: { constants, hosts }, requests, simulated: cluster };
};

/**
 * The behaviors of one seed. Those that heal have a cluster of their own, because a correct protocol may stall with a
 * parameter at its bound, such as a timeout of 1 ms.
 */
const drawBehaviors = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  ofCluster: Random,
  ofPlans: Random,
  ofHealed: Random,
): readonly (readonly [Setting<T>, Plan])[] => {
  const any = drawSetting(system, ofCluster, (seed) => seed);
  const live = drawSetting(system, ofHealed, livenessSeed);
  const aims = aimsOf(system, any.simulated, live.simulated);
  const { constants, hosts, progress } = live.simulated;
  const stateOf = (me: EndPoint): T['state'] => system.definition.refinement.protocol.init(constants, me);
  const heals = aims.some(([aim]) => aim === 'convergence');
  const healed = { ...live, withinMs: heals ? progress?.({ running: hosts, stateOf }).withinMs : undefined };
  return aims.map(([aim, may]) => {
    const [setting, random] = aim === 'convergence' ? [healed, ofHealed] : [any, ofPlans];
    return [setting, drawPlan(random.fork(), setting.cluster.hosts, setting.requests !== undefined, may, aim)];
  });
};

const count = <T extends SystemTypes>(
  counts: EpisodeCounts,
  { setting, cluster, clients, isCutShort, verdict, expiry, convergence }: Behavior<T>,
): void => {
  counts.behaviors++;
  counts.steps += cluster.stepCount;
  counts.deadlines += expiry.reached;
  if (expiry.isPartial) counts.largeStates++;
  counts.wipes += cluster.wipes;
  if (convergence === 'converged' && setting.system.eventually) counts.converged++;
  if (clients && (convergence === 'converged' || convergence === 'held')) counts.answered++;
  if (convergence === 'undecided') counts.unsettled++;
  if (isCutShort) counts.cutShort++;
  if (verdict?.answer === 'unknown') counts.undecided++;
  if (verdict?.answer === 'linearizable' && verdict.model !== uncheckedModel.name)
    for (const replies of Object.values(verdict.completed ?? {})) counts.replies += replies;
};

/** Runs behaviors until one fails, or `goesOn` returns false. They depend only on the seed. */
export const searchEpisodes = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  { seed: first, goesOn, stepMsMax = stepMsMaxDefault }: EpisodeOptions,
): EpisodeResult<T> => {
  const counts = {
    behaviors: 0,
    steps: 0,
    replies: 0,
    cutShort: 0,
    undecided: 0,
    unconfirmed: 0,
    deadlines: 0,
    largeStates: 0,
    converged: 0,
    wipes: 0,
    answered: 0,
    unsettled: 0,
  };
  for (let seed = first; goesOn(counts);) {
    const random = new Random(seed);
    const ofCluster = random.fork();
    const next = random.int(0, 2 ** 31 - 1);
    const behaviors = drawBehaviors(system, ofCluster, random, new Random(next).fork().fork());
    let suspect: Behavior<T> | undefined;
    const runBehaviors = (): void => {
      for (const [setting, plan] of behaviors) {
        if (!goesOn(counts)) return;
        // It stays the suspect if one of its steps never ends.
        suspect = new Behavior(setting, plan);
        if (suspect.run(() => goesOn(counts)) !== undefined) return;
        count(counts, suspect);
        suspect = undefined;
      }
    };
    // The replay and the simulator check that steps are pure, which would make each of them several times as slow.
    const hasEnded = withoutPurityChecks(() => endsWithin(stepMsMax, runBehaviors));
    if (suspect !== undefined) {
      count(counts, suspect);
      const confirmed = confirm(suspect, stepMsMax);
      if (confirmed !== undefined) return { counts, finding: { ...confirmed, seed } };
      if (hasEnded) counts.unconfirmed++;
    }
    seed = next;
  }
  return { counts };
};
