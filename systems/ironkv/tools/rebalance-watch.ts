/** `ironkeel rebalance --watch`. It stores nothing, and hosts finish accepted moves, so it is safe to kill. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { CommandContext } from '../../../src/define/tools/commands.js';
import { administratorRefusal } from '../../../src/define/tools/refused-key.js';
import { monotonicNowMs } from '../../../src/host/real-time.js';
import { UsageError } from '../../../src/platform/outcome.js';
import { E } from '../../../src/spec/prelude.js';
import { Administrator } from '../client/administrator.js';
import type { Observation } from '../client/balance/by-load.js';
import { OwnCuts } from '../client/balance/by-tag.js';
import { type Applied, carryOut } from '../client/balance/carry-out.js';
import type { Move } from '../client/balance/owners.js';
import { planFor, splitTagWords } from '../client/balance/plan.js';
import { moving, type Survey, type Surveyor } from '../client/balance/surveyor.js';
import { clientOptionsFor } from './client-options.js';
import { gapsIn, movedLine } from './plan-words.js';

/** What a watcher needs. */
export interface WatchOptions extends Pick<CommandContext, 'config' | 'print' | 'warn'> {
  readonly surveyor: Surveyor;
  readonly periodMs: number;
  readonly periods: number;
  readonly timeoutMs: number;
}

const pollMs = 1000;

/**
 * Binds the last administrator address of this machine, or returns `undefined` while it is in use. Watchers on one
 * machine thus take turns, and leave the other addresses to the operator's commands.
 */
const takeTurn = async ({ config, surveyor }: WatchOptions): Promise<Administrator | undefined> => {
  const options = { ...clientOptionsFor(config), ...surveyor.contacts };
  for (const address of options.administrators.toReversed()) {
    let isInUse = false;
    const onBindError = (code: string): void => {
      isInUse = code === 'EADDRINUSE';
    };
    const opened = await Administrator.open({ ...options, administrators: [address], onBindError });
    if (E.isRight(opened)) return opened.right;
    if (isInUse) return undefined;
  }
  const opened = await Administrator.open(options);
  if (E.isLeft(opened)) throw new UsageError(`Cannot send admin commands: ${opened.left}.`);
  return opened.right;
};

/** Returns a function that collects one observation per period. It returns none until it has enough of one layout. */
const loadWindow = ({ periodMs, periods }: WatchOptions): ((survey: Survey) => readonly Observation[]) => {
  // It takes two periods to see whether a load stays on the same keys.
  const length = Math.max(2, periods);
  let window = { layout: '', dueMs: 0, observations: [] as readonly Observation[] };
  return ({ layout, load }) => {
    const nowMs = monotonicNowMs();
    // A host reports its last full period, which may have begun two periods ago, before the last move.
    if (layout !== window.layout) window = { layout, dueMs: nowMs + 2 * periodMs, observations: [] };
    if (nowMs >= window.dueMs)
      window = { layout, dueMs: nowMs + periodMs, observations: [...window.observations, load].slice(-length) };
    return window.observations.length === length ? window.observations : [];
  };
};

/** Makes the moves, and returns what stopped them, if anything. */
const move = async (moves: readonly Move[], basis: Survey, options: WatchOptions): Promise<Applied> => {
  const { surveyor, timeoutMs, print } = options;
  const administrator = await takeTurn(options);
  if (administrator === undefined)
    return { applied: 0, why: 'waiting for the last address under "administrators", which is in use', isStale: true };
  const onMoved = (made: Move): void => print(`${new Date().toISOString()} ${movedLine(made)}`);
  try {
    return await carryOut(moves, basis, { administrator, surveyor, timeoutMs: () => timeoutMs, onMoved });
  } finally {
    await administrator.close();
  }
};

/** Keeps the cluster balanced until the process ends. Throws a `UsageError` if it cannot send admin commands. */
export const watch = async (options: WatchOptions): Promise<never> => {
  const { config, surveyor, print, warn } = options;
  const refusal = await administratorRefusal(config);
  if (refusal !== undefined) throw new UsageError(`Cannot send admin commands: ${refusal}.`);
  await (await takeTurn(options))?.close();
  print(`Keeping "${config.cluster}" balanced. Press Ctrl-C to stop.`);
  const observe = loadWindow(options);
  const cuts = new OwnCuts();
  for (let known = new Set<string>(); ; await sleep(pollMs)) {
    const current = new Set<string>();
    // A problem is reported once while it lasts, even if its sizes change.
    const report = (problem: string | undefined): void => {
      if (problem === undefined || problem === moving) return;
      const kind = problem.replace(/[\d.]+ \w*B\b/g, '');
      if (!known.has(kind)) warn(`${problem}.`);
      current.add(kind);
    };
    const survey = await surveyor.survey();
    if (E.isLeft(survey)) report(survey.left);
    else {
      const { owners, silent } = survey.right;
      const { own, foreign } = cuts.splitTagsAmong(owners, silent.length === 0);
      const plan = planFor(owners, { observations: observe(survey.right), mustBeSteady: true }, own);
      for (const problem of [...gapsIn(survey.right), ...foreign.map(splitTagWords), ...plan.oversized, plan.shortage])
        report(problem);
      if (plan.moves.length > 0) {
        const { applied, why, isStale } = await move(plan.moves, survey.right, options);
        const failed = isStale === true ? undefined : plan.moves[applied];
        if (failed !== undefined) cuts.add(failed);
        report(why);
      }
    }
    known = current;
  }
};
