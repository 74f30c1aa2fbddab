/** `simulate --out`: reruns the seed of a violation, shrinks the run, and saves it. */

import { writeCounterexample } from '../../../checks/counterexamples/counterexample.js';
import type { Counterexamples, Made } from '../../../checks/counterexamples/counterexamples.js';
import type { RunOptions } from '../../../checks/simulator/simulator.js';
import { moduleOf, systemNamed } from '../../../cluster/registry/systems.js';
import { checkedAlone } from '../../../define/layers/checked-alone.js';
import { placeFrom } from '../../../services/modules/modules.js';
import { E } from '../../../spec/prelude.js';
import { steeringOf } from '../../plants/plants.js';
import { writeText } from './counterexample-file.js';

/** Shrinking is limited by CPU time, so that other load on the machine does not cut it short. */
const cpuMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};

/** Shrinking a schedule stops after this many executed steps, even if time remains. */
const stepsMax = 1_000_000;

/** The default CPU time limit for shrinking. Most searches finish within a few seconds. */
export const shrinkSecondsDefault = 30;

/** The run to save, and the output path. */
export interface SaveOptions {
  readonly system: string;
  readonly application: string | undefined;
  readonly run: RunOptions;
  readonly plant: string | undefined;
  readonly path: string;
  /** The CPU time limit for shrinking, or `undefined` to skip shrinking. */
  readonly shrinkSeconds: number | undefined;
}

/** The `saved` field of the `--json` output. */
export interface Saved {
  readonly path: string;
  readonly steps: number;
  readonly receives: number;
  readonly recordedSteps: number;
  readonly attempts: number;
  readonly minimal: boolean;
  /** The number of steps before the faults healed if a whole run was saved, or null for a schedule. */
  readonly healedAfter: number | null;
  readonly deterministic: boolean;
  readonly traceHash: string;
}

/** The counterexamples of a system as the command line names it. */
export const counterexamplesFor = async ({
  system,
  application,
  plant,
}: Pick<SaveOptions, 'system' | 'application' | 'plant'>): Promise<Counterexamples> =>
  (await checkedAlone(await systemNamed(system))).counterexamples(
    application && placeFrom(process.cwd(), application),
    await steeringOf(system, plant),
  );

/** Runs the seed again, and shrinks what happened. `Left` says why the violation did not recur. */
export const makeCounterexample = async (options: Omit<SaveOptions, 'path'>): Promise<E.Either<string, Made>> => {
  const { run, plant, shrinkSeconds } = options;
  const shrink = shrinkSeconds === undefined ? undefined : { stepsMax, msMax: 1000 * shrinkSeconds, nowMs: cpuMs };
  return (await counterexamplesFor(options)).make(run, { plant, shrink });
};

/** Saves a counterexample, and reports that on stdout. Returns `undefined` if none could be made. */
export const saveCounterexample = (made: E.Either<string, Made>, options: SaveOptions): Saved | undefined => {
  const { path } = options;
  if (E.isLeft(made)) {
    say(`no counterexample saved: ${made.left}; the system is not deterministic`);
    return undefined;
  }
  writeText(path, writeCounterexample(made.right.counterexample));
  for (const line of words(made.right, options)) say(line);
  const { recorded, kept, attempts, minimal, healedAfter, deterministic, counterexample } = made.right;
  const { traceHash } = counterexample;
  return {
    path,
    ...kept,
    recordedSteps: recorded.steps,
    attempts,
    minimal,
    healedAfter: healedAfter ?? null,
    deterministic,
    traceHash,
  };
};

const say = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

const words = (
  { recorded, kept, attempts, minimal, healedAfter, deterministic, counterexample }: Made,
  { path, system, shrinkSeconds }: SaveOptions,
): readonly string[] => {
  const module = moduleOf(system) === undefined ? '' : ` --system ${system}`;
  const { cluster, schedule } = counterexample;
  const count = cluster?.nodes.length;
  const hosts = count === undefined ? '' : ` of ${count} ${count === 1 ? 'host' : 'hosts'}`;
  const how =
    schedule === null
      ? `, as a whole run whose faults heal after step ${healedAfter}, found in ${attempts} attempts`
      : ` that receive ${kept.receives} packets, found in ${attempts} attempts`;
  const isCutShort = shrinkSeconds !== undefined && deterministic && !minimal;
  const limits = `${shrinkSeconds} s (--shrink-limit)${schedule === null ? '' : ` or ${stepsMax} steps`}`;
  return [
    `saved in ${path}: ${kept.steps} steps${hosts}${how}; ${recorded.steps} steps were recorded`,
    ...(isCutShort ? [`a smaller counterexample may exist: shrinking stopped at its limit of ${limits}`] : []),
    ...(deterministic ? [] : ['two executions of the same steps differed: the host code is not deterministic']),
    `inspect it: ironkeel replay ${path}${module}`,
    `            ironkeel view ${path}${module}`,
  ];
};
