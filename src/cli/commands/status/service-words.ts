/** The lines of `status` about the builds and versions of a user's service. */

import { exitCodes } from '../../../platform/outcome.js';
import { printable } from '../../../platform/text/printable.js';
import { abortCauses, abortClause } from '../../../refinement/call-limiter.js';
import type { NodeView } from '../../../tools/status/cluster-view.js';

type Known = NonNullable<NodeView['service']> & { readonly id: string };

/** Each node's own build. The last leader's is the one that runs. */
const buildWords = (known: readonly Known[]): string => {
  const ownBuild = ({ build, pendingBuild }: Known): string | undefined => pendingBuild ?? build;
  const lines = [...Map.groupBy(known, ownBuild)].map(([build, nodes]) => {
    if (build === undefined) return '';
    const what = nodes.some(({ pendingBuild }) => pendingBuild === undefined) ? 'active' : 'pending';
    return `Build ${printable(build)} is ${what} on ${nodes.map(({ id }) => id).join(', ')}.\n`;
  });
  return lines.join('');
};

const reasonOf = (blocked: readonly Known[]): string =>
  printable(blocked.find(({ misfit }) => misfit !== undefined)?.misfit ?? 'see serviceBlocked in the log');

const switchWords = (known: readonly Known[]): string => {
  const active = Math.max(...known.map((node) => node.active));
  const supported = Math.max(...known.map((node) => node.supported));
  const now = `The service ${printable(known[0]?.name ?? '')} is at version ${active}.`;
  const blocked = known.filter(({ isBlocked }) => isBlocked);
  const where = blocked.map(({ id }) => id).join(', ');
  if (supported <= active) {
    if (blocked.length > 0) return `${now} The code on ${where} cannot take over: ${reasonOf(blocked)}.\n`;
    return supported > 1 ? `${now}\n` : '';
  }
  // If the members have different code, the largest group names the others.
  const ahead = known.filter((node) => node.supported === supported);
  const [{ waitingFor = [] } = {}] = ahead.toSorted((a, b) => a.waitingFor.length - b.waitingFor.length);
  if (waitingFor.length > 0)
    return `${now} Version ${supported} waits for ${waitingFor.join(', ')} to run the same code.\n`;
  if (blocked.length === 0) return `${now} The switch to version ${supported} is in progress.\n`;
  return `${now} It cannot migrate to version ${supported} on ${where}: ${reasonOf(blocked)}.\n`;
};

const timerWords = (known: readonly Known[]): string => {
  const { count = 0, next = [] } = known.find((node) => node.failedTimers)?.failedTimers ?? {};
  const lines = next.map(({ request, cause, failures, retryInMs }) => {
    const timer = `A timer for ${printable(request)}`;
    const known = abortCauses.find((one) => one === cause);
    const other = cause === 'error' ? 'ended in an internal error' : 'has failed';
    const what = known ? abortClause(timer, known) : `${timer} ${other}`;
    const attempts = failures === 1 ? '' : ` (${failures} attempts)`;
    return `${what}${attempts}. It runs again in ${Math.ceil(retryInMs / 1000)} s, or when you deploy new code.\n`;
  });
  return lines.join('') + (count > next.length ? `${count - next.length} more timers have failed.\n` : '');
};

/** Only the leader's time passes in an idle cluster, so the most advanced cursor with the greatest age is its view. */
const consumerWords = (known: readonly Known[]): string => {
  const reports = known
    .flatMap(({ consumers = [] }) => consumers)
    .toSorted((a, b) => b.cursor - a.cursor || b.lag - a.lag || b.lagMs - a.lagMs);
  const lines = [...Map.groupBy(reports, ({ name }) => name)].map(([name, [{ lag = 0, lagMs = 0 } = {}]]) => {
    const behind = `is ${lag} ${lag === 1 ? 'event' : 'events'} behind, for ${Math.round(lagMs / 1000)} s`;
    return `The consumer ${printable(name)} ${lag === 0 ? 'has passed every event' : behind}.\n`;
  });
  return lines.sort().join('');
};

/** Empty unless the cluster runs a service on an engine. */
export const serviceWords = (nodes: readonly NodeView[]): string => {
  const known = nodes.flatMap(({ id, service }) => (service === undefined ? [] : [{ id, ...service }]));
  return buildWords(known) + switchWords(known) + timerWords(known) + consumerWords(known);
};

/** The advice for a cluster without a quorum. A replica that differs restarts, waits, and reports why it does. */
export const divergenceWords = (nodes: readonly NodeView[], exitCode: number): string => {
  const diverged = nodes.filter(({ problem }) => problem?.includes('STATE_DIFFERS')).map(({ id }) => id);
  return exitCode === exitCodes.inconclusive && diverged.length > 0
    ? `After STATE_DIFFERS, the repair of ${diverged.join(', ')} needs a running majority. If a majority has stopped for that reason, do not use --repair: restore a new cluster from one node's data (docs/repair.md).\n`
    : '';
};
