/** `ironkeel rebalance`: watches the load of IronKV's ranges, proposes moves, and makes them with `--apply`. */

import { setTimeout as sleep } from 'node:timers/promises';
import { E } from '../../../src/spec/prelude.js';
import type { ClusterConfig } from '../../../src/system/cluster-file/cluster-file.js';
import { hostsOf } from '../../../src/system/cluster-file/groups.js';
import type { ToolResult } from '../../../src/system/tools/answer.js';
import { keyText } from '../../../src/system/tools/answer.js';
import { type CommandContext, defineCommand } from '../../../src/system/tools/commands.js';
import { exitCodes, UsageError } from '../../../src/system/tools/outcome.js';
import { table } from '../../../src/system/tools/table.js';
import * as kv from '../client/client.js';
import { defaultParameters } from '../shared/configuration.js';
import { openAdministrator } from './client.js';
import { clientOptionsFor } from './client-options.js';
import { hostId, shownBounds, withHosts } from './ranges.js';

const flags = {
  periods: {
    type: 'integer',
    min: 1,
    max: 1000,
    default: 3,
    description: 'number of load periods (loadPeriodMs) to measure',
  },
  apply: { type: 'boolean', description: 'carry out the proposed moves' },
  timeout: {
    type: 'integer',
    min: 1,
    default: 60_000,
    placeholder: 'ms',
    description: 'how long to wait for each move',
  },
} as const;

/** Generous, because a cluster that needs rebalancing has busy hosts. */
const answerTimeoutMs = 3000;

/** The hosts that answered every poll, by index, and the load on their ranges. */
interface Watched {
  /** The configuration with all hosts, in index order. */
  readonly config: ClusterConfig;
  readonly ranges: readonly kv.RangeLoad[];
  readonly answering: readonly number[];
  /** The members that missed a poll. */
  readonly silent: readonly number[];
}

/** Measures the load over `periods` periods. `Left` explains why there is no usable measurement. */
const watch = async (file: ClusterConfig, periods: number): Promise<E.Either<string, Watched>> => {
  let config = { ...file, nodes: hostsOf(file.nodes) };
  let members: readonly number[] = [];
  const periodMs = config.parameters.loadPeriodMs ?? defaultParameters.loadPeriodMs;
  const observations: (readonly kv.RangeLoad[])[] = [];
  const silent = new Set<number>();
  let moving = 'ranges are being moved';
  for (let period = 0; period < periods; period++) {
    // A host reports the load of its last full period.
    await sleep(periodMs);
    const hosts = config.nodes.map(({ address }) => address);
    const statuses = await kv.askStatus({ ...clientOptionsFor(file), hosts }, answerTimeoutMs);
    if (E.isLeft(statuses)) throw new UsageError(`Cannot open a client socket: ${statuses.left}.`);
    config = withHosts(file, statuses.right);
    members = statuses.right.flatMap(({ standing }, host) => (standing === 'member' ? [host] : []));
    for (const host of kv.silentHosts(statuses.right)) silent.add(host);
    // The load of a moving range is counted at both ends.
    const moves = kv.movesUnderWay(statuses.right);
    if (moves.length === 0) observations.push(kv.ownedRanges(statuses.right));
    else {
      observations.length = 0;
      const waiting = moves.find(({ recipientAnswers }) => !recipientAnswers);
      if (waiting !== undefined)
        moving = `a range is being moved to ${hostId(config, waiting.recipient)}, which did not answer`;
    }
  }
  const answering = members.filter((host) => !silent.has(host));
  if (answering.length < Math.min(2, members.length) || members.length === 0) {
    return E.left(`${[...silent].map((host) => hostId(config, host)).join(', ')} did not answer`);
  }
  if (observations.length === 0) return E.left(moving);
  const ranges = kv.averagedRanges(observations).filter(({ host }) => !silent.has(host));
  return E.right({ config, ranges, answering, silent: members.filter((host) => silent.has(host)) });
};

interface ShownProposal {
  readonly lo: string;
  readonly hi: string | null;
  readonly from: string;
  readonly to: string;
  readonly requests: number;
  readonly isPart: boolean;
}

const shownProposals = (proposals: readonly ShownProposal[]): string =>
  table(
    ['from key', 'to key', 'from host', 'to host', 'requests'],
    proposals.map(({ lo, hi, from, to, requests }) => [...shownBounds(lo, hi), from, to, String(requests)]),
  );

/** Makes the moves in sequence. Returns how many completed, and the error that stopped the rest. */
const applied = async (
  administrator: kv.Administrator,
  config: ClusterConfig,
  proposals: readonly kv.Proposal[],
  timeoutMs: number,
): Promise<{ readonly applied: number; readonly why?: string }> => {
  let made = 0;
  for (const { lo, hi, to } of proposals) {
    const recipient = config.nodes[to]?.address;
    if (recipient === undefined) throw new Error(`the plan names host ${to}, which does not exist`);
    const done = await administrator.shard({ lo, hi, recipient }, timeoutMs);
    if (E.isLeft(done)) return { applied: made, why: done.left.message };
    made++;
  }
  return { applied: made };
};

const loadsOf = (config: ClusterConfig, ranges: readonly kv.RangeLoad[]) =>
  config.nodes.map(({ id }, host) => {
    const own = ranges.filter((range) => range.host === host);
    const sum = (of: (range: kv.RangeLoad) => number): number => Math.round(own.reduce((all, r) => all + of(r), 0));
    return { id, ranges: own.length, requests: sum((r) => r.requests), keys: sum((r) => r.keys) };
  });

/** Measures and plans. Also makes the moves if `administrator` is given. */
const planAndMove = async (
  { config: file, flags: { periods, timeout }, print, warn }: CommandContext<typeof flags>,
  administrator: kv.Administrator | undefined,
): Promise<ToolResult> => {
  const watched = await watch(file, periods);
  if (E.isLeft(watched))
    return {
      exitCode: exitCodes.inconclusive,
      text: `no plan was made: ${watched.left}.`,
      fields: { why: watched.left },
    };
  const { config, ranges, answering } = watched.right;
  const silent = watched.right.silent.map((host) => hostId(config, host));
  // The other hosts can still be balanced. Silent hosts neither give nor receive ranges.
  if (silent.length > 0) warn(`the plan leaves out ${silent.join(', ')}, which did not answer.`);
  const hosts = loadsOf(config, ranges).filter((_, host) => answering.includes(host));
  const plan = kv.planMoves(ranges, answering);
  const proposals = plan.map(
    ({ lo, hi, from, to, requests, isPart }): ShownProposal => ({
      ...{ lo: keyText(lo), hi: hi === null ? null : keyText(hi) },
      ...{ from: hostId(config, from), to: hostId(config, to), requests, isPart },
    }),
  );
  const rows = hosts.map(({ id, ranges: count, requests, keys }) => [id, ...[count, requests, keys].map(String)]);
  print(table(['host', 'ranges', 'requests', 'keys'], rows));
  print(proposals.length === 0 ? 'No move would improve the balance enough.' : `\n${shownProposals(proposals)}`);
  const result = administrator === undefined ? { applied: 0 } : await applied(administrator, config, plan, timeout);
  if (administrator !== undefined) print(`Completed ${result.applied} of ${plan.length} moves.`);
  const fields = { hosts, silent, proposals, ...result };
  return result.why === undefined ? { fields } : { exitCode: exitCodes.inconclusive, text: result.why, fields };
};

/** The `rebalance` subcommand. */
export const rebalance = defineCommand({
  description: 'Balance the load of an IronKV cluster. Measures the load on each key range, and proposes moves.',
  examples: [
    '# With hosts a, b and c of this cluster running: print a plan, then measure again and carry it out',
    'ironkeel rebalance --config examples/sharded-store.yaml',
    'ironkeel rebalance --config examples/sharded-store.yaml --apply',
  ],
  flags,
  run: async (context) => {
    // Measuring is slow, so fail first if the caller cannot send admin commands.
    const administrator = context.flags.apply ? await openAdministrator(context.config) : undefined;
    try {
      return await planAndMove(context, administrator);
    } finally {
      await administrator?.close();
    }
  },
});
