/** `ironkeel status`: asks every node of a cluster how it is. */
import type { Command } from 'commander';
import { E } from '../../spec/prelude.js';
import { askConditions, type Condition } from '../../system/ask-conditions.js';
import type { StatusFields } from '../../system/status.js';
import type { ClusterStatus } from '../../system/tools/cluster-status.js';
import { conclude, exitCodes, wholeFlag } from '../../system/tools/outcome.js';
import { table } from '../../system/tools/table.js';
import type { LoadedCluster } from '../cluster-config.js';
import { keyFlag, loadAsClient } from '../own-key.js';
import { contextOf, toolsOf } from '../tool-context.js';

/** How long answers are waited for where nobody says. */
export const statusTimeoutMsDefault = 1000;

/** The flags of the command. */
export interface StatusFlags {
  readonly config: string;
  readonly key?: string;
  readonly timeout: number;
  readonly json?: boolean;
}

interface Row {
  readonly id: string;
  readonly address: string;
  readonly fields: StatusFields | undefined;
  /** The ids of the nodes that it waits for before it takes part; `undefined` where it does not wait. */
  readonly waitsFor: readonly string[] | undefined;
  /** Since when and why its protocol acts in the place of its host code, if it does. */
  readonly understudy: { readonly since: string; readonly code: string; readonly rule: string } | undefined;
}

const shownValue = (value: string | number | boolean | undefined): string =>
  typeof value === 'boolean' ? (value ? 'yes' : 'no') : String(value ?? '');

const waitingWords = (ids: readonly string[]): string =>
  ids.length === 0 ? 'waiting for bootstrap' : `waiting for ${ids.join(', ')}`;

const shown = (rows: readonly Row[]): string => {
  // Nodes in different roles may report different fields.
  const reported = [...new Set(rows.flatMap(({ fields }) => Object.keys(fields ?? {})))];
  const names = reported.length === 0 ? ['answer'] : reported;
  return table(
    ['id', 'address', ...names],
    rows.map(({ id, address, fields, waitsFor }) => [
      id,
      address,
      ...(fields === undefined
        ? [waitsFor === undefined ? 'no answer' : waitingWords(waitsFor)]
        : names.map((name) => shownValue(fields[name]))),
    ]),
  );
};

const understudyIn = (condition: Condition | undefined): Row['understudy'] => {
  if (condition === undefined || condition.understudy === null) return undefined;
  const { sinceMs, code, rule } = condition.understudy;
  return { since: new Date(sinceMs).toISOString(), code, rule };
};

const understudyWords = ({ id, understudy: u }: Row): string =>
  u === undefined
    ? ''
    : `On ${id}, the protocol took over at ${u.since}: the host code broke the rule "${u.rule}" (${u.code}).\n`;

/**
 * A minority may be cut off: what it says is no news of the cluster. Nor is what a node says that answers, and decides
 * nothing until it is let in.
 */
const statusByMajority = (nodes: ClusterStatus['nodes']): Required<Pick<ClusterStatus, 'exitCode' | 'problems'>> => {
  const answered = nodes.filter((fields) => fields !== undefined).length;
  const outside = nodes.filter((fields) => fields?.belongs === false).length;
  // Of nodes whose members change the last ones to know say how many there are.
  const told = nodes.filter((fields) => fields !== undefined);
  const [last] = told.sort((a, b) => (b.configuration ?? 0) - (a.configuration ?? 0));
  const isMajority = answered - outside > (last?.members ?? nodes.length) / 2;
  const wait = outside === 0 ? '' : `, of which ${outside} lost their state and must rejoin first`;
  const changed =
    (last?.configuration ?? 1) > 1
      ? '; the configuration file may be missing members, so check ironkeel member list'
      : '';
  return {
    exitCode: isMajority ? exitCodes.ok : exitCodes.inconclusive,
    problems: isMajority ? [] : [`no quorum: ${answered} of ${nodes.length} nodes answered${wait}${changed}`],
  };
};

const askCluster = async (loaded: LoadedCluster, timeoutMs: number): Promise<ClusterStatus> => {
  const { status } = await toolsOf(loaded.system);
  const context = contextOf(loaded);
  const found: ClusterStatus =
    status === undefined ? { nodes: await context.askNodes(timeoutMs) } : await status(context, timeoutMs);
  if (found.exitCode !== undefined) return found;
  const { exitCode, problems } = statusByMajority(found.nodes);
  return { ...found, exitCode, problems: [...problems, ...(found.problems ?? [])] };
};

/** Asks, and shows what was answered. */
export const runStatus = async (flags: StatusFlags): Promise<void> => {
  const loaded = await loadAsClient(flags);
  const { config } = loaded;
  const [status, conditions] = await Promise.all([
    askCluster(loaded, flags.timeout),
    askConditions(config, flags.timeout),
  ]);
  const { nodes, exitCode = exitCodes.ok, problems = [], fields, text = '' } = status;
  const rows = config.nodes.map(({ id, address }, i): Row => {
    const condition = E.isLeft(conditions) ? undefined : conditions.right[i];
    const waitsFor = condition?.birth === 0 ? condition.missing.map((of) => config.nodes[of]?.id ?? '') : undefined;
    return { id, address, fields: nodes[i], waitsFor, understudy: understudyIn(condition) };
  });
  const json = flags.json === true;
  if (!json)
    process.stdout.write(
      shown(rows) + (text === '' || text.endsWith('\n') ? text : `${text}\n`) + rows.map(understudyWords).join(''),
    );
  for (const problem of problems) process.stderr.write(`ironkeel: ${problem}.\n`);
  const plain = rows.map((row) => ({
    ...{ id: row.id, address: row.address, answered: row.fields !== undefined },
    ...(row.waitsFor && { waitsFor: row.waitsFor }),
    ...(row.understudy && { understudy: row.understudy }),
    ...row.fields,
  }));
  const answered = plain.filter((row) => row.answered).length;
  conclude({ command: 'status', exitCode, json, fields: { rows: plain, answered, nodes: rows.length, ...fields } });
};

/** Adds `status` to the command line. */
export const registerStatus = (program: Command): void => {
  program
    .command('status')
    .description(
      "Show each node's status. Exits with 4 if there is no quorum. For IronKV, exits with 4 if a range is unavailable, and with 1 if two hosts claim the same range.",
    )
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option(...keyFlag)
    .option('--timeout <ms>', 'how long to wait for replies', wholeFlag('--timeout', 1), statusTimeoutMsDefault)
    .option('--json', 'print one JSON object as the last line')
    .action(runStatus);
};
