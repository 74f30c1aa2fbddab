/** The kinds of resources that a deployment section can name. */
import { isModulePath } from '../../../services/modules/modules.js';
import { type Entry, expectedAmong } from '../deployment/entry.js';
import { variableResources } from '../program/instances.js';
import type { ResourceKind } from '../shared/resource.js';
import { channel } from './channel/kind.js';
import { clients } from './clients/kind.js';
import { counter, set } from './crdt/kind.js';
import { detector } from './detector/kind.js';
import { mailbox } from './mailbox/kind.js';
import { ticker } from './ticker/kind.js';
import { timer } from './timer/kind.js';
import { shared } from './two-phase/kind.js';
import { userKindAt } from './user-kind.js';

const kinds: readonly ResourceKind[] = [mailbox, channel, clients, timer, ticker, detector, counter, set, shared];

/** The kind that `entry` names. Throws a `TlaError` if there is none. */
export const kindNamed = async (name: string, entry: Entry): Promise<ResourceKind> => {
  if (isModulePath(name)) return userKindAt(name, entry);
  const known = [...variableResources, 'persistent', ...kinds.flatMap(({ names }) => names)];
  return (
    kinds.find(({ names }) => names.includes(name)) ??
    entry.refuse(`there is no resource "${name}"; ${expectedAmong(name, known)}`)
  );
};
