/** Derives a light run's faults and cluster from its seed, and whether it checks liveness. */

import { Random } from '../../../platform/random.js';
import type { SystemTypes } from '../../../refinement/system-types.js';
import { choicesOf, type ParameterTable } from '../../../spec/constants.js';
import { type AnyFaultName, noFaults, type PerFault } from '../faults/faults.js';
import { claimsLiveness } from '../faults/faults-of-network.js';
import type { RunOptions } from '../run-result.js';
import type { Claims, SimulatedCluster, SimulatedSystem } from '../simulated-system.js';

/** The faults of light runs, each with the share of the seeds that use it. */
const faultShares = {
  loss: 0.6,
  duplicate: 0.6,
  delay: 0.75,
  reorder: 0.4,
  partition: 0.9,
  'one-way': 0.5,
  clog: 0.5,
  pause: 0.4,
  crash: 0.3,
  jump: 0.85,
  restart: 0.35,
} as const satisfies Partial<PerFault>;

/** Whether light runs can inject this fault. */
export const isLightFault = (name: AnyFaultName): name is keyof typeof faultShares => name in faultShares;

const checksLiveness = ({ seed }: RunOptions): boolean => seed % 3 === 1;

/** A seed near `seed` whose light run checks liveness, and therefore keeps the system's own parameters. */
export const livenessSeed = (seed: number): number => seed - (seed % 3) + 1;

/**
 * Removes the faults that only full runs support. If the run checks liveness, it also removes the faults under which
 * the system does not claim liveness. Faults are so frequent in a light run that one of those would nearly always
 * occur, and the liveness check would be skipped.
 */
export const withLightFaults = (options: RunOptions, claims: Claims): RunOptions => ({
  ...options,
  faults: options.faults
    .filter(isLightFault)
    .filter((fault) => !checksLiveness(options) || claims.liveUnder.length === 0 || claimsLiveness(claims, [fault])),
  reboots: undefined,
  strengths: Object.fromEntries(Object.entries(options.strengths ?? {}).filter(([name]) => name in faultShares)),
});

/** As `drawStrengths`. Leaving a fault out does not change the others, which shrinking relies on. */
export const drawLightStrengths = (random: Random, allowed: readonly AnyFaultName[]): PerFault => {
  const strengths = noFaults();
  for (const [name, share] of Object.entries(faultShares) as [AnyFaultName, number][]) {
    const [isOn, strength] = [random.chance(share), random.between(0.1, 1)];
    if (isOn && allowed.includes(name)) strengths[name] = strength;
  }
  return strengths;
};

/**
 * A parameter is set to its maximum only if that is at most this value. A short run would never reach a higher limit,
 * and clients may use the limit as the size of their values.
 */
const upperBoundMax = 4096;

/**
 * Sets a random subset of the numeric parameters to their minimum or maximum. Enum parameters are skipped, because they
 * may select weaker guarantees. Durations are chosen less often, because extreme ones mostly waste steps.
 */
const drawBounds = (random: Random, table: ParameterTable): Readonly<Record<string, number>> => {
  const numbers = Object.entries(table).filter(([, parameter]) => choicesOf(parameter) === undefined);
  const share = Math.max(0.2, 1 / (numbers.length + 1));
  return Object.fromEntries(
    numbers
      .filter(([name]) => random.chance(/Ms(?![a-z])/.test(name) ? share / 4 : share))
      .map(([name, [, least, most]]) => [name, most <= upperBoundMax && random.chance(0.3) ? most : least]),
  );
};

const attemptsAtBounds = 3;

const drawAtBounds = <T extends SystemTypes>(
  { draw, declaredParameters: declared }: SimulatedSystem<T>,
  random: Random,
  options: RunOptions,
): SimulatedCluster<T> | undefined => {
  for (let attempt = 0; declared !== undefined && attempt < attemptsAtBounds; attempt++) {
    const parameters = drawBounds(random, declared.table);
    const names = Object.keys(parameters);
    if (names.length === 0) continue;
    try {
      const cluster = draw(random.fork(), { ...options, parameters });
      const mistakes = declared.mistakesIn(cluster.constants);
      if (!mistakes.some((mistake) => names.some((name) => mistake.includes(name)))) return cluster;
    } catch {
      // A system rejects a combination of parameters by throwing. Any other error recurs in the draw without bounds.
    }
  }
  return undefined;
};

/**
 * Generates the cluster of a light run. One seed in three sets parameters to their bounds, and a different one checks
 * liveness. No run does both, because a system's liveness deadlines hold only for the parameters that it chooses
 * itself.
 */
export const drawLightCluster = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  random: Random,
  options: RunOptions,
): SimulatedCluster<T> => {
  const atBounds = options.seed % 3 === 2 ? drawAtBounds(system, random.fork(), options) : undefined;
  const { progress, store: _store, judgeTiming, ...drawn } = atBounds ?? system.draw(random, options);
  // Light runs bound neither delays nor clocks. An infinite clock gain disables the real-time rules of `judgeTiming`,
  // while its other checks still apply.
  const cluster = {
    ...drawn,
    judgeTiming: judgeTiming && ((_: number, runMs: number) => judgeTiming(Infinity, runMs)),
  };
  return checksLiveness(options) && progress !== undefined ? { ...cluster, progress } : cluster;
};

/** The default length of a light run. Most are short, because most bugs need few steps in the right order. */
export const lightStepsOf = (seed: number): number => new Random(seed + 2 ** 48).pick([250, 250, 400, 400, 800]);
