/** `ironkeel status`: shows the status of every node in a cluster. */

import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, Option } from 'commander';
import type { LoadedCluster } from '../../cluster/registry/cluster-config.js';
import { contextOf, openMonitor, toolsOf } from '../../cluster/registry/tool-context.js';
import type { ClusterStatus } from '../../define/tools/cluster-status.js';
import { askConditions } from '../../operations/admin/ask-conditions.js';
import { conclude, type ExitCode, exitCodes, wholeFlag } from '../../platform/outcome.js';
import { E } from '../../spec/prelude.js';
import type { ClusterMonitor } from '../../tools/status/cluster-monitor.js';
import type { ClusterView, NodeView } from '../../tools/status/cluster-view.js';
import { keyFlag, loadAsClient } from '../client-flags.js';
import { durationFlag, timeoutFlag } from '../duration-flag.js';
import { groupTable } from './status/group-table.js';
import { monitorLines } from './status/monitor-lines.js';
import { type NodeRow, nodeTable } from './status/node-table.js';
import { quorumAdvice } from './status/quorum-advice.js';
import { disputeProblem, resultWords } from './status/result-words.js';
import { divergenceWords, serviceWords } from './status/service-words.js';
import { isUnsettled, verdictLine } from './status/verdict-line.js';
import { waitMsDefault, waitUntilReady } from './status/wait.js';

/** The default of `--timeout`. */
export const statusTimeoutMsDefault = 1000;

/** The flags of the command. */
export interface StatusFlags {
  readonly config: string;
  readonly key?: string;
  readonly timeout: number;
  readonly json?: boolean;
  readonly verbose?: boolean;
  readonly watch?: boolean;
  /** How long to wait until every member is ready, in ms. */
  readonly wait?: number;
  readonly interval?: number;
}

interface Row extends NodeRow {
  /** When and why the protocol took over from the host code, if it has. */
  readonly understudy: { readonly since: string; readonly code: string; readonly rule: string } | undefined;
}

const intervalMsDefault = 2000;

/** A node asks its peers once a second, so these looks cover the time in which its report can be out of date. */
const furtherLooks = { count: 3, pauseMs: 500 };

const clearScreen = '\u001b[H\u001b[2J';

const understudyIn = ({ understudy }: NodeView): Row['understudy'] =>
  understudy && { since: new Date(understudy.sinceMs).toISOString(), code: understudy.code, rule: understudy.rule };

const understudyWords = ({ view, understudy: u }: Row): string =>
  u === undefined
    ? ''
    : `On ${view.id}, the protocol took over at ${u.since}: the host code broke the rule "${u.rule}" (${u.code}).\n`;

/**
 * Requires replies from a majority, because a minority may be partitioned and stale. Nodes that must rejoin do not
 * count, because they cannot vote. An outdated node may not know that, so `isOutdated` has the others' word for it.
 */
const statusByMajority = (
  nodes: ClusterStatus['nodes'],
  isOutdated: (index: number) => boolean,
  starting: number,
): Required<Pick<ClusterStatus, 'exitCode' | 'problems'>> => {
  const answered = nodes.filter((fields) => fields !== undefined).length;
  const outside = nodes.filter((fields, i) => fields && (fields.belongs === false || isOutdated(i))).length;
  // The membership may have changed, so take the cluster size from the newest configuration.
  const told = nodes.filter((fields) => fields !== undefined);
  const [last] = told.sort((a, b) => (b.configuration ?? 0) - (a.configuration ?? 0));
  const isMajority = answered - outside > (last?.members ?? nodes.length) / 2;
  const wait = outside === 0 ? '' : `, of which ${outside} lost their state and must rejoin first`;
  const early = starting === 0 ? '' : ` (${starting} still starting)`;
  const changed =
    (last?.configuration ?? 1) > 1
      ? '; the configuration file may be missing members, so check ironkeel member list'
      : '';
  return {
    exitCode: isMajority ? exitCodes.ok : exitCodes.inconclusive,
    problems: isMajority
      ? []
      : [`no quorum: ${answered + starting} of ${nodes.length} nodes answered${early}${wait}${changed}`],
  };
};

const askCluster = async (loaded: LoadedCluster, timeoutMs: number): Promise<ClusterStatus> => {
  const { status } = await toolsOf(loaded.system);
  const context = contextOf(loaded);
  return status === undefined ? { nodes: await context.askNodes(timeoutMs) } : status(context, timeoutMs);
};

const withMajority = (
  { config, system }: LoadedCluster,
  found: ClusterStatus,
  { nodes, hasQuorum, health }: ClusterView,
): ClusterStatus => {
  // A system that reports its quorum may need fewer nodes than a majority.
  const isServed = hasQuorum && health !== 'unavailable';
  if (found.exitCode !== undefined || system.groups === true || isServed) return found;
  const isOutdated = (index: number): boolean =>
    nodes.some(({ address, state }) => state === 'outdated' && address === config.nodes[index]?.address);
  // Such a node answers the request for its report, which the table shows, but not yet its system's.
  const isStarting = ({ address }: { readonly address: string }, i: number): boolean =>
    found.nodes[i] === undefined && nodes.some((node) => node.address === address && node.state === 'starting');
  const { exitCode, problems } = statusByMajority(found.nodes, isOutdated, config.nodes.filter(isStarting).length);
  return { ...found, exitCode, problems: [...problems, ...(found.problems ?? [])] };
};

/** In a cluster with groups, the system's rows describe groups. */
const withGroups = (loaded: LoadedCluster, status: ClusterStatus, cluster: ClusterView): ClusterStatus => {
  const { groups } = cluster;
  if (groups === undefined) return status;
  const down = cluster.health === 'unavailable' ? groups.filter(({ state }) => state === 'unavailable') : [];
  const { exitCode = exitCodes.ok, problems = [], fields, text = '' } = status;
  const isAnswering = (address: string): boolean =>
    cluster.nodes.some((node) => node.address === address && node.release !== undefined);
  return {
    nodes: loaded.config.nodes.map(({ address }) => (isAnswering(address) ? {} : undefined)),
    exitCode,
    problems: [...down.map(({ name, problems: [outage] }) => `group ${name}: ${outage}`), ...problems],
    fields: { ...fields, groups: groups.map((group, i) => ({ ...status.nodes[i], ...group })) },
    text: `\n${groupTable(cluster)}${text}`,
  };
};

/** Nodes with different cluster IDs hold different data under one name. `ids` has 0 for a node without a known ID. */
const withClusterIds = ({ config }: LoadedCluster, status: ClusterStatus, ids: readonly number[]): ClusterStatus => {
  const clusters = [...new Set(ids)]
    .filter((id) => id !== 0)
    .map((id) => config.nodes.flatMap((node, i) => (ids[i] === id ? [node.id] : [])).join(', '));
  if (clusters.length < 2) return status;
  const problem = `${clusters.length} clusters have the name "${config.cluster}": one on ${clusters.join(', and one on ')}. Stop the nodes with the wrong data, and treat their state as lost`;
  return { ...status, exitCode: exitCodes.violation, problems: [problem, ...(status.problems ?? [])] };
};

const withDispute = (status: ClusterStatus, { nodes }: ClusterView): ClusterStatus => {
  const problem = disputeProblem(nodes);
  if (problem === undefined) return status;
  return { ...status, exitCode: exitCodes.violation, problems: [problem, ...(status.problems ?? [])] };
};

const exitCodeOf = ({ health }: ClusterView): ExitCode =>
  health === 'inconsistent' ? exitCodes.violation : health === 'unavailable' ? exitCodes.inconclusive : exitCodes.ok;

/** The other rules add advice. If none of them has found what the verdict has, its cause is the problem. */
const withVerdict = (status: ClusterStatus, cluster: ClusterView): ClusterStatus => {
  const exitCode = exitCodeOf(cluster);
  const { problems = [] } = status;
  if (exitCode === exitCodes.ok || status.exitCode === exitCodes.violation) return status;
  return { ...status, exitCode, problems: problems.length > 0 ? problems : cluster.problems.slice(0, 1) };
};

const withExpiredWait = (status: ClusterStatus, problem: string | undefined): ClusterStatus => {
  if (problem === undefined) return status;
  const exitCode = status.exitCode === exitCodes.violation ? status.exitCode : exitCodes.inconclusive;
  return { ...status, exitCode, problems: [problem, ...(status.problems ?? [])] };
};

const look = (loaded: LoadedCluster, monitor: ClusterMonitor, timeoutMs: number) => {
  const status = askCluster(loaded, timeoutMs);
  return Promise.all([status, askConditions(loaded.config, timeoutMs), monitor.poll(timeoutMs, status)]);
};

/** A script reads one result, so it must not get a problem that has already passed. */
const settledLook = async (loaded: LoadedCluster, monitor: ClusterMonitor, { timeout, watch }: StatusFlags) => {
  for (let left = watch === true ? 0 : furtherLooks.count; ; left--) {
    const result = await look(loaded, monitor, timeout);
    const [status, conditions, cluster] = result;
    const running = loaded.config.nodes.filter((_, i) => E.isRight(conditions) && conditions.right[i] !== undefined);
    // One late report is enough for an outage of a system that needs every node.
    const isDoubtful = cluster.health === 'unavailable' && !withMajority(loaded, status, cluster).exitCode;
    if (left === 0 || !(isDoubtful || isUnsettled(cluster, running))) return result;
    await sleep(furtherLooks.pauseMs);
  }
};

/** The fields that every system's row has in the JSON output. A system's own field of the same name replaces one. */
const commonFields = (view: NodeView) => {
  const { id, group, address, state, role, release, protocolVersion, lag, size, storageBytes, quota, service } = view;
  return {
    id,
    group,
    address,
    state,
    role,
    release,
    protocolVersion,
    lag,
    size,
    storageBytes,
    quota,
    service,
    results: view.results,
    transfer: view.transfer,
    monitor: view.monitor,
  };
};

const showStatus = async (loaded: LoadedCluster, monitor: ClusterMonitor, flags: StatusFlags): Promise<void> => {
  const { config } = loaded;
  const poll = (): Promise<ClusterView> => monitor.poll(flags.timeout, askCluster(loaded, flags.timeout));
  const expiredWait = flags.wait === undefined ? undefined : await waitUntilReady(poll, flags.wait);
  const [status, conditions, cluster] = await settledLook(loaded, monitor, flags);
  const clusterIds = E.isLeft(conditions) ? [] : conditions.right.map((condition) => condition?.birth ?? 0);
  const advised = withDispute(withGroups(loaded, withMajority(loaded, status, cluster), cluster), cluster);
  const checked = withExpiredWait(withVerdict(withClusterIds(loaded, advised, clusterIds), cluster), expiredWait);
  const { nodes, exitCode = exitCodes.ok, problems = [], fields, text = '' } = checked;
  const placeOf = ({ address }: NodeView): number => config.nodes.findIndex((node) => node.address === address);
  const rows = cluster.nodes.map((seen): Row => {
    const i = placeOf(seen);
    const condition = E.isLeft(conditions) ? undefined : conditions.right[i];
    const waitsFor = condition?.birth === 0 ? condition.missing.map((of) => config.nodes[of]?.id ?? '') : undefined;
    // A slow node may answer one request in time and miss another.
    const state = seen.state === 'down' && nodes[i] !== undefined ? 'up' : seen.state;
    const understudy = seen.understudy ?? condition?.understudy;
    const view = { ...seen, state, ...(understudy && { understudy }) };
    return { view, fields: nodes[i], waitsFor, understudy: understudyIn(view) };
  });
  const json = flags.json === true;
  if (!json) {
    const heading = `${process.stdout.isTTY ? clearScreen : '\n'}${config.cluster} at ${new Date().toISOString()}\n`;
    const below =
      verdictLine(cluster) +
      (text === '' || text.endsWith('\n') ? text : `${text}\n`) +
      rows.map(understudyWords).join('') +
      monitorLines(cluster.nodes) +
      serviceWords(cluster.nodes) +
      resultWords(cluster.nodes) +
      divergenceWords(cluster.nodes, exitCode);
    process.stdout.write((flags.watch === true ? heading : '') + nodeTable(rows, flags.verbose === true) + below);
  }
  // A system with an exit code of its own, such as IronKV without groups, has other reasons for it than a quorum.
  const lacksQuorum = status.exitCode === undefined && advised.exitCode === exitCodes.inconclusive;
  for (const problem of [...problems, ...quorumAdvice(cluster, lacksQuorum)])
    process.stderr.write(`ironkeel: ${problem}.\n`);
  if (problems.length > 0 && rows.every(({ waitsFor }) => waitsFor !== undefined))
    process.stderr.write('ironkeel: every node runs, but none has joined a cluster yet; their logs say why.\n');
  const listed = rows.filter(({ view }) => placeOf(view) >= 0);
  const plain = listed.map((row) => ({
    ...commonFields(row.view),
    answered: row.fields !== undefined,
    ...(row.waitsFor && { waitsFor: row.waitsFor }),
    ...(row.understudy && { understudy: row.understudy }),
    ...row.fields,
  }));
  const answered = listed.filter((row) => row.fields !== undefined).length;
  const unlisted = rows.filter(({ view }) => placeOf(view) < 0).map(({ view }) => commonFields(view));
  conclude({
    command: 'status',
    exitCode,
    json,
    fields: {
      health: cluster.health,
      causes: cluster.problems,
      rows: plain,
      answered,
      nodes: listed.length,
      unlisted,
      ...fields,
    },
  });
};

/** Prints the status once, or with `watch` until the process is interrupted or its reader has gone. */
export const runStatus = async (flags: StatusFlags): Promise<void> => {
  const loaded = await loadAsClient(flags);
  const monitor = await openMonitor(loaded, { userData: false });
  let isWatching = flags.watch === true;
  if (isWatching)
    process.stdout.on('error', () => {
      isWatching = false;
    });
  try {
    do {
      const pause = isWatching ? sleep(flags.interval ?? intervalMsDefault) : undefined;
      await showStatus(loaded, monitor, flags);
      await pause;
    } while (isWatching);
  } finally {
    await monitor.close();
  }
};

/** Adds `status` to the command line. */
export const registerStatus = (program: Command): void => {
  program
    .command('status')
    .description(
      "Show each node's status, and what clients get. Exits with 4 if some requests cannot be served, for example without a quorum. Exits with 1 if nodes have different cluster IDs, two hosts claim the same range, or no majority agrees on a service's results.",
    )
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option(...keyFlag)
    .option('--timeout <ms>', 'how long to wait for replies', timeoutFlag, statusTimeoutMsDefault)
    .option('--verbose', "also show the system's internal fields")
    .addOption(
      new Option('--wait [duration]', 'first wait until every member is ready, and exit with 4 if that takes longer')
        .preset(`${waitMsDefault / 1000}s`)
        .argParser(durationFlag('--wait'))
        .conflicts('watch'),
    )
    .option('--watch', 'show the status again and again, until interrupted')
    .option(
      '--interval <ms>',
      'with --watch: the time between two updates',
      wholeFlag('--interval', 100, 86_400_000),
      intervalMsDefault,
    )
    .option('--json', 'print one JSON object as the last line, or with --watch one for each update')
    .action(runStatus);
};
