/** The lines of `status` about the versions of a user's service. */
import type { NodeView } from '../../../system/monitoring/cluster-view.js';
import { printable } from '../../../text/printable.js';

/** Empty unless some node has a version after the first. */
export const serviceWords = (nodes: readonly NodeView[]): string => {
  const known = nodes.flatMap(({ id, service }) => (service === undefined ? [] : [{ id, ...service }]));
  const active = Math.max(...known.map((node) => node.active));
  const supported = Math.max(...known.map((node) => node.supported));
  const ahead = known.filter((node) => node.supported === supported);
  // If the members have different code for that version, the largest group names the others.
  const [first] = ahead.toSorted((a, b) => a.waitingFor.length - b.waitingFor.length);
  if (first === undefined || supported <= 1) return '';
  const now = `The service ${printable(first.name)} is at version ${active}.`;
  if (active >= supported) return `${now}\n`;
  if (first.waitingFor.length > 0)
    return `${now} Version ${supported} waits for ${first.waitingFor.join(', ')} to run the same code.\n`;
  const blocked = ahead.filter(({ isBlocked }) => isBlocked).map(({ id }) => id);
  if (blocked.length === 0) return `${now} The switch to version ${supported} is in progress.\n`;
  return `${now} It cannot migrate to version ${supported} on ${blocked.join(', ')}: see serviceBlocked in the log.\n`;
};
