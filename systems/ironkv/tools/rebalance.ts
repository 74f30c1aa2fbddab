/** `ironkeel rebalance`: measures IronKV's ranges, proposes moves, and makes them with `--apply`. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ToolResult } from '../../../src/define/tools/answer.js';
import { type CommandContext, defineCommand } from '../../../src/define/tools/commands.js';
import { administratorRefusal } from '../../../src/define/tools/refused-key.js';
import type { ClusterConfig } from '../../../src/operations/config/cluster-file.js';
import { exitCodes, UsageError } from '../../../src/platform/outcome.js';
import { E } from '../../../src/spec/prelude.js';
import type { Administrator } from '../client/administrator.js';
import type { Observation } from '../client/balance/by-load.js';
import { carryOut } from '../client/balance/carry-out.js';
import { planFor } from '../client/balance/plan.js';
import { type Survey, Surveyor } from '../client/balance/surveyor.js';
import { averagedRanges, withWholeTags } from '../client/rebalance.js';
import { defaultParameters } from '../shared/configuration.js';
import { openAdministrator } from './client.js';
import { gapsIn, moveTable, ownerTable, shownMove, shownOwner } from './plan-words.js';
import { watch } from './rebalance-watch.js';

const flags = {
  periods: {
    type: 'integer',
    min: 1,
    max: 1000,
    default: 3,
    description: 'number of load periods (loadPeriodMs) to measure',
  },
  apply: { type: 'boolean', description: 'carry out the proposed moves' },
  watch: { type: 'boolean', description: 'keep measuring and carrying out moves, until interrupted' },
  timeout: {
    type: 'integer',
    min: 1,
    default: 60_000,
    placeholder: 'ms',
    description: 'how long to wait for each move',
  },
} as const;

const periodMsOf = ({ parameters }: ClusterConfig): number => parameters.loadPeriodMs ?? defaultParameters.loadPeriodMs;

/** The last survey, with the load of each period since the last move. `Left` explains why there is none. */
const measure = async (
  surveyor: Surveyor,
  periodMs: number,
  periods: number,
): Promise<E.Either<string, Survey & { readonly observations: readonly Observation[] }>> => {
  const observations: Observation[] = [];
  for (let period = 1; ; period++) {
    // A host reports the load of its last full period.
    await sleep(periodMs);
    const survey = await surveyor.survey();
    if (E.isLeft(survey)) observations.length = 0;
    else observations.push(survey.right.load.map(withWholeTags));
    if (period === periods) return E.isLeft(survey) ? survey : E.right({ ...survey.right, observations });
  }
};

const noMoves = `No move would improve the balance enough.
Keys move once an owner's fill is 10 percentage points from the mean, or its load is uneven. To move a range now, run ironkeel client shard LO HI OWNER.`;

/** Measures and plans. Also makes the moves if `administrator` is given, unless there is a `refusal` of its key. */
const planAndMove = async (
  { config, flags: { periods, timeout }, print, warn }: CommandContext<typeof flags>,
  surveyor: Surveyor,
  administrator: Administrator | undefined,
  refusal: string | undefined,
): Promise<ToolResult> => {
  const exitCode = exitCodes.inconclusive;
  const measured = await measure(surveyor, periodMsOf(config), periods);
  if (E.isLeft(measured))
    return { exitCode, text: `no plan was made: ${measured.left}.`, fields: { why: measured.left } };
  const { owners, silent, observations } = measured.right;
  const { moves, shortage, oversized } = planFor(owners, { observations, mustBeSteady: false });
  for (const problem of [...gapsIn(measured.right), ...oversized]) warn(`${problem}.`);
  const load = averagedRanges(observations);
  const hosts = owners.map((owner) => shownOwner(owner, load));
  const proposals = shortage === undefined ? moves.map((move) => shownMove(move, load)) : [];
  const fields = { hosts, silent, proposals, oversized, applied: 0 };
  print(ownerTable(hosts));
  if (shortage !== undefined)
    return { text: `Nothing was moved, because ${shortage}.`, fields: { ...fields, why: shortage } };
  print(proposals.length === 0 ? noMoves : `\n${moveTable(proposals)}`);
  if (administrator === undefined) return { fields };
  const { applied, why } =
    refusal !== undefined && moves.length > 0
      ? { applied: 0, why: refusal }
      : await carryOut(moves, measured.right, { administrator, surveyor, timeoutMs: () => timeout });
  print(`Completed ${applied} of ${moves.length} moves.`);
  return why === undefined
    ? { fields: { ...fields, applied } }
    : { exitCode, text: why, fields: { ...fields, applied, why } };
};

/** The `rebalance` subcommand. */
export const rebalance = defineCommand({
  description:
    'Balance the data and load of an IronKV cluster. Measures each key range, and proposes moves that fill no recipient above 80% of its quota.',
  examples: [
    'ironkeel init --config examples/sharded-store.yaml',
    ...['a', 'b', 'c'].map((node) => `ironkeel serve --config examples/sharded-store.yaml --node ${node} &`),
    '# Once the hosts are ready: print a plan, then measure again and carry it out',
    'ironkeel rebalance --config examples/sharded-store.yaml',
    'ironkeel rebalance --config examples/sharded-store.yaml --apply',
  ],
  flags,
  run: async (context) => {
    const { config, flags: given } = context;
    const opened = await Surveyor.open(config);
    if (E.isLeft(opened)) throw new UsageError(`Cannot open a client socket: ${opened.left}.`);
    const surveyor = opened.right;
    let administrator: Administrator | undefined;
    try {
      const times = { periodMs: periodMsOf(config), periods: given.periods, timeoutMs: given.timeout };
      if (given.watch) return await watch({ ...context, ...times, surveyor });
      // Measuring is slow, so say first if the caller cannot send admin commands. A plan without moves needs none.
      const refusal = given.apply ? await administratorRefusal(config) : undefined;
      if (refusal !== undefined) context.warn(`no move can be made: ${refusal}.`);
      if (given.apply) administrator = await openAdministrator(config);
      return await planAndMove(context, surveyor, administrator, refusal);
    } finally {
      await Promise.all([administrator?.close(), surveyor.close()]);
    }
  },
});
