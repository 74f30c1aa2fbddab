/** The lines of `status` about the builds and versions of a user's service. */

import type { LoadedCluster } from '../../../cluster/registry/cluster-config.js';
import { exitCodes } from '../../../platform/outcome.js';
import { printable } from '../../../platform/text/printable.js';
import { abortCauses, abortClause } from '../../../refinement/call-limiter.js';
import { isModulePath } from '../../../services/modules/modules.js';
import type { NodeView } from '../../../tools/status/cluster-view.js';

type Known = NonNullable<NodeView['service']> & { readonly id: string };

const buildWords = (known: readonly Known[]): string => {
  const lines = (field: 'build' | 'pendingBuild', what: string): readonly string[] =>
    [...new Set(known.flatMap((node) => node[field] ?? []))].map((build) => {
      const nodes = known.filter((node) => node[field] === build);
      const inputs = field === 'pendingBuild' && nodes.every(({ changedInputs }) => changedInputs);
      const how = inputs ? ' with changed files or variables' : '';
      return `Build ${printable(build)} is ${what}${how} on ${nodes.map(({ id }) => id).join(', ')}.\n`;
    });
  return [...lines('build', 'active'), ...lines('pendingBuild', 'pending')].join('');
};

/** The nodes that disagree with the most others. A request that fails on one node shows only in the others' samples. */
const outliers = (known: readonly Known[]): readonly string[] => {
  const countOf = ({ id, differsFrom }: Known): number =>
    new Set([...(differsFrom ?? []), ...known.flatMap((node) => (node.differsFrom?.includes(id) ? node.id : []))]).size;
  const most = Math.max(1, ...known.map(countOf));
  return known.filter((node) => countOf(node) === most).map(({ id }) => id);
};

const switchWords = (known: readonly Known[]): string => {
  const active = Math.max(...known.map((node) => node.active));
  const supported = Math.max(...known.map((node) => node.supported));
  const isNewVersion = supported > active;
  const ahead = known.filter((node) => (isNewVersion ? node.supported === supported : node.pendingBuild !== undefined));
  // If the members have different code, the largest group names the others.
  const [first] = ahead.toSorted((a, b) => a.waitingFor.length - b.waitingFor.length);
  const now = `The service ${printable(known[0]?.name ?? '')} is at version ${active}.`;
  const differing = outliers(known).join(', ');
  if (differing !== '' && !first?.waitingFor.length)
    return `${now} It cannot switch, because sample requests give other results on ${differing}. Compare the members' files, environment variables and Node.js.\n`;
  if (first === undefined) return supported > 1 ? `${now}\n` : '';
  const next = isNewVersion ? `Version ${supported}` : `Build ${printable(first.pendingBuild ?? '')}`;
  if (first.waitingFor.length > 0 && first.changedInputs)
    return `${now} The change of ${printable(first.changedInputs.join(', '))} waits for ${first.waitingFor.join(', ')} to restart with it.\n`;
  if (first.waitingFor.length > 0)
    return `${now} ${next} waits for ${first.waitingFor.join(', ')} to run the same code.\n`;
  const blocked = ahead.filter(({ isBlocked }) => isBlocked).map(({ id }) => id);
  if (blocked.length === 0) return `${now} The switch to ${next.toLowerCase()} is in progress.\n`;
  const reason = ahead.find(({ misfit }) => misfit !== undefined)?.misfit ?? 'see serviceBlocked in the log';
  return `${now} It cannot ${isNewVersion ? 'migrate' : 'switch'} to ${next.toLowerCase()} on ${blocked.join(', ')}: ${printable(reason)}.\n`;
};

const timerWords = (known: readonly Known[]): string => {
  const { count = 0, next = [] } = known.find((node) => node.failedTimers)?.failedTimers ?? {};
  const lines = next.map(({ request, cause, failures, retryInMs }) => {
    const timer = `A timer for ${printable(request)}`;
    const known = abortCauses.find((one) => one === cause);
    const other = cause === 'nondeterministic' ? 'is not deterministic' : 'had no result on which a majority agreed';
    const what = known ? abortClause(timer, known) : `${timer} ${other}`;
    const attempts = failures === 1 ? '' : ` (${failures} attempts)`;
    return `${what}${attempts}. It runs again in ${Math.ceil(retryInMs / 1000)} s, or when you deploy new code.\n`;
  });
  return lines.join('') + (count > next.length ? `${count - next.length} more timers have failed.\n` : '');
};

/** Empty unless the cluster runs a service on an engine. */
export const serviceWords = (nodes: readonly NodeView[]): string => {
  const known = nodes.flatMap(({ id, service }) => (service === undefined ? [] : [{ id, ...service }]));
  return buildWords(known) + switchWords(known) + timerWords(known);
};

/** A replica that differs has stopped, so it cannot report that itself. */
export const divergenceWords = ({ config, system }: LoadedCluster, exitCode: number): string =>
  exitCode === exitCodes.inconclusive && (system.api !== undefined || isModulePath(config.application ?? ''))
    ? "If a majority has stopped with STATE_DIFFERS, do not use --repair: restore a new cluster from one node's data (docs/guides/handle-a-violation.md).\n"
    : '';
