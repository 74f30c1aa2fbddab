/** The flags of `ironkeel explore`, and the search options that they mean for any model. */
import { availableParallelism } from 'node:os';
import type { Exploration, ExploreOptions, Progress } from '../../../checks/explorer/exploration.js';
import { UsageError } from '../../../platform/outcome.js';
import type { NetworkName } from '../../../protocol/network.js';
import { onInterrupt } from '../../output/interrupt.js';
import type { ProgressLine } from '../../output/progress.js';

/** The flags of `explore`. */
export interface ExploreFlags {
  readonly size: number | undefined;
  readonly bound: number | undefined;
  readonly operations: number | undefined;
  readonly plant: string | undefined;
  readonly workers: number | undefined;
  readonly symmetry: boolean | undefined;
  readonly inductive: boolean | undefined;
  readonly hosts: boolean | undefined;
  readonly property: string | undefined;
  readonly network?: NetworkName | undefined;
  readonly maxStates: number | undefined;
  readonly timeLimit: number | undefined;
  readonly stepLimit: number;
  readonly all: boolean | undefined;
  readonly random: number | undefined;
  readonly priorities?: boolean | undefined;
  readonly seed: number | undefined;
  readonly steps: number | undefined;
  readonly traces: string | undefined;
  readonly checkpoint: string | undefined;
  readonly resume: string | undefined;
  readonly config: string | undefined;
  readonly library: readonly string[] | undefined;
  readonly env?: readonly string[] | undefined;
  readonly data?: readonly string[] | undefined;
  readonly stored?: boolean | undefined;
  readonly translate: boolean | undefined;
  readonly weaken?: string | undefined;
  readonly assumption?: readonly string[] | undefined;
  readonly inFlight?: number | undefined;
  readonly deadlock?: boolean | undefined;
  readonly safetyOnly?: boolean | undefined;
  readonly dot?: string | undefined;
  readonly json: boolean | undefined;
}

const workersMax = 64;

/** Parses `--workers`. */
export const workersFlag = (text: string): number => {
  if (text === 'auto') return Math.min(availableParallelism(), workersMax);
  if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= workersMax) return Number(text);
  throw new UsageError(`--workers takes a whole number from 1 to ${workersMax}, or auto, not "${text}".`);
};

const progressText = ({ generated, distinct, queue, depth, seconds }: Progress): string =>
  `${distinct} states, ${queue} in the queue, depth ${depth}, ${Math.round(generated / seconds)} states/s generated`;

/** Why a search is incomplete. */
export const stopWords: Readonly<Record<NonNullable<Exploration['stopped']>, string>> = {
  states: 'reached --max-states',
  time: 'reached --time-limit',
  memory: 'out of memory',
  interrupted: 'interrupted',
  violation: 'stopped at the first violation (--all continues)',
  fault: 'the model has an error',
};

/** From now on, Ctrl-C stops the search. */
export const optionsOf = (flags: ExploreFlags, line?: ProgressLine): ExploreOptions => {
  const interrupted = new AbortController();
  onInterrupt(() => interrupted.abort());
  return {
    signal: interrupted.signal,
    symmetry: flags.symmetry === true,
    all: flags.all === true,
    stepMsMax: flags.stepLimit * 1_000,
    onProgress: (progress) => line?.show(() => progressText(progress)),
    ...(flags.maxStates === undefined ? {} : { statesMax: flags.maxStates }),
    ...(flags.timeLimit === undefined ? {} : { timeLimitMs: flags.timeLimit * 1_000 }),
    ...(flags.checkpoint === undefined ? {} : { checkpoint: flags.checkpoint }),
    ...(flags.dot === undefined ? {} : { dot: flags.dot }),
    ...(flags.resume === undefined ? {} : { resume: flags.resume }),
  };
};
