/** What is said of a run that was interrupted: of a step that did not end, or because the time was over. */
import type { Violation } from '../../spec/check.js';
import type { RunResult } from './run-result.js';

/** The node whose code ran when the run was interrupted. */
interface BusyNode {
  readonly me: string;
  readonly steps: number;
  readonly busy: 'host' | 'judge' | undefined;
}

const seconds = (ms: number): string => `${ms / 1000} s`;

/** The violation of a step, or of a judgement, that had not ended after `afterMs`; `node` is the one that was busy. */
export const endless = (node: BusyNode | undefined, afterMs: number): Violation => {
  const evidence = { message: `still running after ${seconds(afterMs)}` };
  if (node?.busy === 'host') return { code: 'HOST_ENDLESS', rule: 'a host step ends', evidence };
  const who = node === undefined ? { who: 'a client, a fault, a differential test or a cluster-wide check' } : {};
  return { code: 'JUDGE_THREW', rule: 'the judge reaches a verdict on every step', evidence: { ...who, ...evidence } };
};

/** Silence of a run that is worth a word: its steps take microseconds. */
const silentMsMin = 1_000;

/** Where a run was when its time was over: its seed, and a step that had gone on for `silentMs`. */
export const whereItWas = (seed: number, node: BusyNode | undefined, silentMs: number): string => {
  if (node === undefined || silentMs < silentMsMin) return `seed ${seed}`;
  const what = node.busy === 'host' ? 'step' : 'the check of step';
  return `seed ${seed}, where ${what} ${node.steps} of ${node.me} had run for ${seconds(Math.round(silentMs / 100) * 100)}`;
};

/**
 * The result of `run`, which is done again where something in it did not end: where the machine slept meanwhile, it
 * looks the same. A run is a function of its seed.
 */
export const sureOfTheEnd = async (run: () => Promise<RunResult>): Promise<RunResult> => {
  const result = await run();
  return result.endless === true ? run() : result;
};
