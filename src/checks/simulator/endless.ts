/** Reports on runs that the watchdog interrupted, because a step hung or the time limit expired. */
import type { Violation } from '../../spec/check.js';
import type { RunOptions, RunResult } from './run-result.js';

/** The node whose code ran when the run was interrupted. */
interface BusyNode {
  readonly me: string;
  readonly steps: number;
  readonly busy: 'host' | 'judge' | undefined;
}

const seconds = (ms: number): string => `${ms / 1000} s`;

/** The violation for a step or a check that was still running after `afterMs`. */
export const endless = (node: BusyNode | undefined, afterMs: number): Violation => {
  const evidence = { message: `still running after ${seconds(afterMs)}` };
  if (node?.busy === 'host') return { code: 'HOST_ENDLESS', rule: 'a host step ends', evidence };
  const who = node === undefined ? { who: 'a client, a fault, a differential test or a cluster-wide check' } : {};
  return { code: 'JUDGE_THREW', rule: 'the judge reaches a verdict on every step', evidence: { ...who, ...evidence } };
};

/** Steps take microseconds, so a stall of this length is worth reporting. */
const silentMsMin = 1_000;

/** Describes a run that timed out: its seed, and the current step if it had stalled. */
export const whereItWas = (seed: number, node: BusyNode | undefined, silentMs: number): string => {
  if (node === undefined || silentMs < silentMsMin) return `seed ${seed}`;
  const what = node.busy === 'host' ? 'step' : 'the check of step';
  return `seed ${seed}, where ${what} ${node.steps} of ${node.me} had run for ${seconds(Math.round(silentMs / 100) * 100)}`;
};

/**
 * Repeats a run that seemed to hang, because a suspended machine looks the same. Runs are deterministic, so a real hang
 * recurs. The hang has used up any budget, so the repeat has none.
 */
export const sureOfTheEnd = async (
  run: (options: RunOptions) => Promise<RunResult>,
  options: RunOptions,
): Promise<RunResult> => {
  const result = await run(options);
  return result.endless === true ? run({ ...options, isLate: undefined }) : result;
};
