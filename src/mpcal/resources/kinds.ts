/** The kinds of resources that a deployment section can name. */
import { type Entry, expectedAmong } from '../deployment/entry.js';
import { variableResources } from '../program/instances.js';
import type { ResourceKind } from '../shared/resource.js';
import { channel } from './channel/kind.js';
import { clients } from './clients/kind.js';
import { mailbox } from './mailbox/kind.js';

const kinds: readonly ResourceKind[] = [mailbox, channel, clients];

/** The kind that `entry` names. Throws a `TlaError` if there is none. */
export const kindNamed = async (name: string, entry: Entry): Promise<ResourceKind> => {
  const known = [...variableResources, ...kinds.flatMap(({ names }) => names)];
  return (
    kinds.find(({ names }) => names.includes(name)) ??
    entry.refuse(`there is no resource "${name}"; ${expectedAmong(name, known)}`)
  );
};
