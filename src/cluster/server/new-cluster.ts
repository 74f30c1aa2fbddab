/** Delays the `ready` event of a new cluster's service until a majority of its members is enough to serve it. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServedNode } from '../../operations/real-node/serve.js';
import { baseVersion } from '../../refinement/versions.js';

const pollMs = 10;

/** If a member is lost meanwhile, the node must still start, so that an operator can remove that member. */
const pollsMax = 1000;

/**
 * The service answers only under a protocol version that confirms results, and all members must agree on it. A program
 * that stopped a member right after `ready` would otherwise leave the others waiting for it.
 */
export const firstVersionAgreed = async (
  node: Pick<ServedNode, 'observed'>,
  isEnding: () => boolean,
): Promise<void> => {
  for (let polls = 0; polls < pollsMax && !isEnding(); polls++) {
    const { confirmation, versions } = node.observed();
    if (confirmation?.isAwaited !== true || versions?.agreed !== baseVersion) return;
    await sleep(pollMs);
  }
};
