/**
 * Searches a protocol in episodes (docs/check.md). A mistake in a view change needs several elections with writes
 * between them, which a search that chooses one packet at a time hardly ever reaches.
 */

import { Random } from '../../platform/random.js';
import { withoutPurityChecks } from '../../protocol/purity/pure.js';
import { endsWithin, stepMsMaxDefault } from '../../refinement/ends-within.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { uncheckedModel } from '../linearizability/models/unchecked.js';
import type { FaultName } from '../simulator/faults/faults.js';
import { safeFaults } from '../simulator/faults/faults-of-network.js';
import type { RunOptions } from '../simulator/run-result.js';
import { drawSetup } from '../simulator/run-setup.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import { type Aimed, aimsOf } from './aims.js';
import { Behavior, type Setting } from './behavior.js';
import { drawRequests } from './clients.js';
import { type Confirmed, confirm } from './finding.js';
import { drawPlan } from './plan.js';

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
  /** Behaviors that met a limit of the search while they waited for `eventually`. */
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
): Setting<T> & { readonly aims: readonly Aimed[] } => {
  // Most bugs show in the smallest cluster, where each of them is far more likely.
  const { run, cluster } = Array.from({ length: random.pick([1, 6, 6, 6, 6]) }, () =>
    drawCluster(system, random.int(0, 2 ** 31 - 1)),
  ).reduce((a, b) => (b.cluster.hosts.length < a.cluster.hosts.length ? b : a));
  const { constants, hosts } = cluster;
  const service = system.askedService?.(constants);
  return {
    system,
    run,
    cluster: { constants, hosts },
    requests: service && drawRequests(service, random),
    aims: aimsOf(system, cluster),
  };
};

const count = <T extends SystemTypes>(
  counts: EpisodeCounts,
  { cluster, isCutShort, verdict, expiry, convergence }: Behavior<T>,
): void => {
  counts.behaviors++;
  counts.steps += cluster.stepCount;
  counts.deadlines += expiry.reached;
  if (expiry.isPartial) counts.largeStates++;
  if (convergence === 'converged') counts.converged++;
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
    unsettled: 0,
  };
  for (let seed = first; goesOn(counts); ) {
    const random = new Random(seed);
    const setting = drawSetting(system, random.fork());
    const { cluster, requests, aims } = setting;
    let suspect: Behavior<T> | undefined;
    const runBehaviors = (): void => {
      for (const [aim, may] of aims) {
        if (!goesOn(counts)) return;
        // It stays the suspect if one of its steps never ends.
        suspect = new Behavior(setting, drawPlan(random.fork(), cluster.hosts, requests !== undefined, may, aim));
        if (suspect.run(() => goesOn(counts)) !== undefined) return;
        count(counts, suspect);
        suspect = undefined;
      }
    };
    const next = random.int(0, 2 ** 31 - 1);
    // The replay and the simulator check that steps are pure, which would make each of them several times as slow.
    const hasEnded = withoutPurityChecks(() => endsWithin(stepMsMax, runBehaviors));
    if (suspect !== undefined) {
      count(counts, suspect);
      const confirmed = confirm(setting, suspect, stepMsMax);
      if (confirmed !== undefined) return { counts, finding: { ...confirmed, seed } };
      if (hasEnded) counts.unconfirmed++;
    }
    seed = next;
  }
  return { counts };
};
