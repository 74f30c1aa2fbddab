/** `ironkeel status` for IronKV: its ranges, and whether exactly one host serves each key. There is no quorum. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterStatus } from '../../../src/define/tools/cluster-status.js';
import { table } from '../../../src/define/tools/table.js';
import type { StatusFields } from '../../../src/operations/admin/status.js';
import type { ClusterConfig } from '../../../src/operations/config/cluster-file.js';
import { hostsOf } from '../../../src/operations/config/groups.js';
import { exitCodes, UsageError } from '../../../src/platform/outcome.js';
import { groupsOf } from '../../../src/spec/groups.js';
import { E } from '../../../src/spec/prelude.js';
import * as kv from '../client/client.js';
import { ownedParts } from '../client/coverage.js';
import { staysSplit } from '../client/moving-tags.js';
import { bytesOfKey } from '../shared/commands.js';
import { splitTagsOf } from '../shared/tags.js';
import { clientOptionsFor } from './client-options.js';
import { boundText, hostId, kvRanges, shownBounds, shownKvRanges, withHosts } from './ranges.js';

/** Hosts reply at different times, so an apparent problem is checked again after this delay. */
const secondLookMs = 500;

/** The maximum number of ranges to name in a message. */
const namedMax = 3;

interface ShownKeys {
  readonly lo: string;
  readonly hi: string | null;
}

const shownKeys = ({ lo, hi }: kv.KeyRange): ShownKeys => ({ lo: boundText(lo) ?? '', hi: boundText(hi) });

/** A host's one-line summary, from all pages of its status. */
const fieldsOf = ({ keys, sessions, moves, ranges, counters }: kv.HostAnswer): StatusFields => ({
  ...{ keys, sessions, moves: moves.length, rangesOwned: ranges.filter(({ load }) => load !== null).length },
  ...counters,
});

const listed = (ranges: readonly ShownKeys[]): string => {
  const named = ranges.slice(0, namedMax).map(({ lo, hi }) => `from ${shownBounds(lo, hi).join(' to ')}`);
  const more = ranges.length - named.length;
  return `the keys ${named.join(', ')}${more === 0 ? '' : `, and ${more} more ranges`}`;
};

const unservedProblem = (ranges: readonly ShownKeys[], silent: readonly string[], hasGroups: boolean): string => {
  const who = `no reachable host owns ${listed(ranges)}`;
  if (hasGroups && silent.length > 0)
    return `${listed(ranges)} are unavailable until a majority of each of these groups runs: ${silent.join(', ')}`;
  return silent.length === 0
    ? `${who}, although every host answered. This indicates a bug: keep the logs of all hosts, and report it`
    : `${who}. They may belong to the hosts that did not answer: ${silent.join(', ')}. Check that those are running. A host can recover its keys only from its own data directory`;
};

const problemsOf = (
  unserved: readonly ShownKeys[],
  contested: readonly (ShownKeys & { readonly hosts: readonly string[] })[],
  silent: readonly string[],
  hasGroups: boolean,
): readonly string[] => {
  const claimants = [...new Set(contested.flatMap(({ hosts }) => hosts))].sort();
  return [
    ...(contested.length === 0
      ? []
      : [
          `${listed(contested)} are each claimed by two hosts (among ${claimants.join(', ')}). Either the hosts were bootstrapped separately, or this is a bug: stop them, keep their logs, and report it`,
        ]),
    ...(unserved.length === 0 ? [] : [unservedProblem(unserved, silent, hasGroups)]),
  ];
};

/** Warns of moves to hosts that have refused pieces. Such pieces are unavailable while they are retransmitted. */
const refusalProblems = (config: ClusterConfig, statuses: readonly kv.HostStatus[]): readonly string[] =>
  [...new Set(kv.movesUnderWay(statuses).map(({ recipient }) => recipient))]
    .filter((host) => (statuses[host]?.answer?.counters.delegatesRefused ?? 0) > 0)
    .map(
      (host) =>
        `${hostId(config, host)} has rejected pieces of a move, and their keys are unavailable until it accepts them. If this persists, check whether the hosts run different builds or one has faulty memory`,
    );

/** The prefixes of the tags that have several owners, other than those that are being moved. */
const splitTagsIn = (statuses: readonly kv.HostStatus[]): readonly string[] =>
  splitTagsOf(ownedParts(statuses, '', null).map(({ lo, owner }) => ({ lo, host: owner })))
    .filter((prefix) => staysSplit(statuses, prefix))
    .map((prefix) => boundText(bytesOfKey(prefix)) ?? '');

const splitTagWords = (prefix: string): string =>
  `The tag "${prefix}" has several owners, so its transactions can fail. To join it, run ironkeel rebalance --apply.\n`;

const tableUnlessEmpty = (head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] =>
  rows.length === 0 ? [] : [table(head, rows)];

const look = async (config: ClusterConfig, timeoutMs: number): Promise<readonly kv.HostStatus[]> => {
  const statuses = await kv.askStatus(clientOptionsFor(config), timeoutMs);
  if (E.isLeft(statuses)) throw new UsageError(`Cannot open a client socket: ${statuses.left}.`);
  return statuses.right;
};

/**
 * Polls the hosts, and polls again if ownership looks wrong. Reports the ownership problems that both rounds show.
 * Throws a `UsageError` if no socket can be opened.
 */
export const kvStatus = async (file: ClusterConfig, timeoutMs: number): Promise<ClusterStatus> => {
  const looks = [await look(file, timeoutMs)];
  const isFine = ({ unserved, contested }: kv.Coverage): boolean => unserved.length + contested.length === 0;
  if (!isFine(kv.coverageOf(looks))) {
    await sleep(secondLookMs);
    looks.push(await look(file, timeoutMs));
  }
  const statuses = looks.at(-1) ?? [];
  const config = withHosts(file, statuses);
  const coverage = kv.coverageOf(looks);
  const unserved = coverage.unserved.map(shownKeys);
  const contested = coverage.contested.map((range) => ({
    ...shownKeys(range),
    hosts: range.hosts.map((host) => hostId(config, host)),
  }));
  const silent = kv.silentHosts(statuses).map((host) => hostId(config, host));
  const shown = kvRanges(config, statuses);
  const splitTags = splitTagsIn(statuses);
  const tables = [
    shownKvRanges(shown),
    ...tableUnlessEmpty(
      ['unavailable from', 'to'],
      unserved.map(({ lo, hi }) => shownBounds(lo, hi)),
    ),
    ...tableUnlessEmpty(
      ['claimed twice from', 'to', 'by'],
      contested.map(({ lo, hi, hosts }) => [...shownBounds(lo, hi), hosts.join(', ')]),
    ),
    ...(splitTags.length === 0 ? [] : [splitTags.map(splitTagWords).join('')]),
  ];
  const refusals = refusalProblems(config, statuses);
  const inOrder = unserved.length + refusals.length === 0 ? exitCodes.ok : exitCodes.inconclusive;
  return {
    nodes: statuses.slice(0, hostsOf(file.nodes).length).map(({ answer }) => answer && fieldsOf(answer)),
    exitCode: contested.length === 0 ? inOrder : exitCodes.violation,
    problems: [...problemsOf(unserved, contested, silent, groupsOf(file.nodes).length > 0), ...refusals],
    fields: { ...shown, unserved, contested, silent, splitTags },
    text: tables.map((one) => `\n${one}`).join(''),
  };
};
