/** The lines of `status` about the builds and versions of a user's service. */
import type { LoadedCluster } from '../../../registry/cluster-config.js';
import { exitCodes } from '../../../system/define/tools/outcome.js';
import { isModulePath } from '../../../system/modules/modules.js';
import type { NodeView } from '../../../system/monitoring/cluster-view.js';
import { printable } from '../../../text/printable.js';

type Known = NonNullable<NodeView['service']> & { readonly id: string };

const buildWords = (known: readonly Known[]): string => {
  const lines = (field: 'build' | 'pendingBuild', what: string): readonly string[] =>
    [...new Set(known.flatMap((node) => node[field] ?? []))].map((build) => {
      const ids = known.filter((node) => node[field] === build).map(({ id }) => id);
      return `Build ${printable(build)} is ${what} on ${ids.join(', ')}.\n`;
    });
  return [...lines('build', 'active'), ...lines('pendingBuild', 'pending')].join('');
};

const switchWords = (known: readonly Known[]): string => {
  const active = Math.max(...known.map((node) => node.active));
  const supported = Math.max(...known.map((node) => node.supported));
  const isNewVersion = supported > active;
  const ahead = known.filter((node) => (isNewVersion ? node.supported === supported : node.pendingBuild !== undefined));
  // If the members have different code, the largest group names the others.
  const [first] = ahead.toSorted((a, b) => a.waitingFor.length - b.waitingFor.length);
  const now = `The service ${printable(known[0]?.name ?? '')} is at version ${active}.`;
  if (first === undefined) return supported > 1 ? `${now}\n` : '';
  const next = isNewVersion ? `Version ${supported}` : `Build ${printable(first.pendingBuild ?? '')}`;
  if (first.waitingFor.length > 0)
    return `${now} ${next} waits for ${first.waitingFor.join(', ')} to run the same code.\n`;
  const blocked = ahead.filter(({ isBlocked }) => isBlocked).map(({ id }) => id);
  if (blocked.length === 0) return `${now} The switch to ${next.toLowerCase()} is in progress.\n`;
  const reason = ahead.find(({ misfit }) => misfit !== undefined)?.misfit ?? 'see serviceBlocked in the log';
  return `${now} It cannot ${isNewVersion ? 'migrate' : 'switch'} to ${next.toLowerCase()} on ${blocked.join(', ')}: ${printable(reason)}.\n`;
};

/** Empty unless the cluster runs a service on an engine. */
export const serviceWords = (nodes: readonly NodeView[]): string => {
  const known = nodes.flatMap(({ id, service }) => (service === undefined ? [] : [{ id, ...service }]));
  return buildWords(known) + switchWords(known);
};

/** A replica that differs has stopped, so it cannot report that itself. */
export const divergenceWords = ({ config, system }: LoadedCluster, exitCode: number): string =>
  exitCode === exitCodes.inconclusive && (system.api !== undefined || isModulePath(config.application ?? ''))
    ? "If a majority has stopped with STATE_DIFFERS, do not use --repair: restore a new cluster from one node's data (docs/guides/handle-a-violation.md).\n"
    : '';
