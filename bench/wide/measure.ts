/** Measures the CPU time of features at two sizes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { medianOf } from '../../src/tools/bench/median.js';
import { childrenCpuMs, threadsCpuMs } from '../report/usage.js';

/** One operation on prepared data. Only `run` is measured. */
export interface Trial {
  /** Runs before each operation, for example to replace what the last one deleted. */
  readonly before?: () => Promise<unknown>;
  /** Gets a new number each time. Throws unless the reply is right. */
  readonly run: (n: number) => Promise<unknown>;
  readonly end?: () => Promise<unknown>;
}

/** A feature, as a client of type `C` uses it. */
export interface Feature<C> {
  readonly name: string;
  readonly sizes: readonly [small: number, large: number];
  /** What the sizes count. */
  readonly unit: string;
  /** Whether the size is that of the operation's input, and not of data that the operation leaves alone. */
  readonly isInput: boolean;
  readonly prepare: (client: C, size: number) => Promise<Trial>;
}

/** Running servers, and a client of theirs. */
export interface Target<C> {
  readonly client: C;
  /** Read anew for each measurement, because a feature may restart a server. */
  readonly pids: readonly (number | undefined)[];
}

/** What a run measures, and for how long. */
export interface Settings {
  /** Multiplies all sizes, and the length of a round. */
  readonly scale: number;
  readonly features: RegExp;
}

/** The CPU time of one operation at both sizes. */
export interface Cost extends Omit<Feature<never>, 'prepare'> {
  readonly cpuMs: readonly [small: number, large: number];
}

/** Allows for logarithms, caches, garbage collection and noise. */
const growthSlack = 3;

/** Whether the cost grows faster than the input. */
export const outgrowsInput = ({ sizes, isInput, cpuMs }: Cost): boolean =>
  cpuMs[1] / cpuMs[0] > growthSlack * (isInput ? sizes[1] / sizes[0] : 1);

/** A round repeats the operation until it has used this much CPU time. */
const roundCpuMs = 120;

/** Preparing an operation can take far longer than the operation. */
const roundRunsMax = { prepared: 2, plain: 500 };

/** Operations are numbered throughout a process, so that no write repeats an earlier one. */
let operations = 0;

const measureRound = async ({ before, run }: Trial, cpuMs: () => number, scale: number): Promise<number> => {
  const runsMax = before === undefined ? roundRunsMax.plain : roundRunsMax.prepared;
  let usedMs = 0;
  let runs = 0;
  let lastMs = cpuMs();
  do {
    if (before !== undefined) lastMs = await before().then(cpuMs);
    await run(operations++);
    const nowMs = cpuMs();
    // A thread that has ended takes its time with it.
    usedMs += Math.max(0, nowMs - lastMs);
    lastMs = nowMs;
  } while (++runs < runsMax && usedMs < scale * roundCpuMs);
  return usedMs / runs;
};

/** An idle server uses a smaller share of a core. */
const idleShare = 0.05;

/** Earlier writes leave work behind, such as a checkpoint, which is no cost of the next feature. */
const awaitIdle = async (cpuMs: () => number, servers: number, scale: number): Promise<void> => {
  const periodMs = scale * 100;
  for (let periods = 0; periods < 50; periods++) {
    const beforeMs = cpuMs();
    await sleep(periodMs);
    if (cpuMs() - beforeMs <= servers * idleShare * periodMs) return;
  }
};

/** Measures the chosen features. The time includes that of the commands which they run. */
export const measureAll = async <C>(
  features: readonly Feature<C>[],
  target: Target<C>,
  { scale, features: pattern }: Settings,
): Promise<readonly Cost[]> => {
  const cpuMs = (): number => target.pids.reduce<number>((sum, pid) => sum + threadsCpuMs(pid), childrenCpuMs());
  const scaled = (size: number): number => Math.ceil(scale * size);
  const chosen = features.filter(({ name }) => pattern.test(name));
  const measure = async ({ prepare, sizes }: Feature<C>, size: 0 | 1, rounds = 3): Promise<number> => {
    const trial = await prepare(target.client, scaled(sizes[size]));
    if (rounds > 1) await awaitIdle(cpuMs, target.pids.length, scale);
    const costs: number[] = [];
    while (costs.length < rounds) costs.push(await measureRound(trial, cpuMs, scale));
    await trial.end?.();
    return medianOf(costs);
  };
  // The small size comes last. In cold code it would cost several times as much, and hide the growth.
  for (const feature of chosen) await measure(feature, 0, 1);
  const large: number[] = [];
  for (const feature of chosen) large.push(await measure(feature, 1));
  const costs: Cost[] = [];
  for (const [i, feature] of chosen.entries()) {
    const { name, unit, isInput } = feature;
    const sizes = [scaled(feature.sizes[0]), scaled(feature.sizes[1])] as const;
    const cost: Cost = { name, unit, isInput, sizes, cpuMs: [await measure(feature, 0), large[i] as number] };
    // The large size ran in colder code, which must not pass for growth.
    costs.push(outgrowsInput(cost) ? { ...cost, cpuMs: [cost.cpuMs[0], await measure(feature, 1)] } : cost);
  }
  return costs;
};

/** `[0, 1, ..., length - 1]`. */
export const range = (length: number): number[] => Array.from({ length }, (_, i) => i);

/** Calls `use` with the numbers below `count`, in parts of at most `partMax`, one part at a time. */
export const inParts = async (
  count: number,
  partMax: number,
  use: (numbers: readonly number[]) => Promise<unknown>,
): Promise<void> => {
  for (let from = 0; from < count; from += partMax)
    await use(range(Math.min(partMax, count - from)).map((i) => from + i));
};
