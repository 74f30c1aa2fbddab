/**
 * Keeps requests that nearly exhaust the stack from making replicas differ. The leader tries each request with less
 * stack than any member has. If that overflows, it logs that the request fails, and drops the packet. The client's
 * retry then fails on every replica without executing.
 */
import { stackSlots, withLessStack } from '../protocol/purity/call-stack.js';
import type { RolloutParts, ServiceRollout } from './service-rollout.js';

/** Covers the callers of a request, in the host, in the judge and in a replay. */
const marginSlots = 4096;

/**
 * The words of stack that this process has for a request. It is rounded, so that equal processes report equal sizes.
 */
export const requestStackSlots = (): number => Math.max(0, Math.floor(stackSlots() / marginSlots) - 1) * marginSlots;

const passedMax = 4096;

/** A filter for the node's inbox. */
export const requestScreen = <M>(
  { service, offer }: Pick<RolloutParts<M>, 'service' | 'offer'>,
  rollout: Pick<ServiceRollout<M>, 'leads' | 'stackSlots' | 'delaysRequests'>,
): ((message: M) => boolean) => {
  const { requestIdOf, suppliesEntries } = service();
  // A slow request is retried while it executes, and trying every copy would slow it further.
  const passed = new Set<string>();
  return (message) => {
    const id = requestIdOf(message);
    // A peer that lags behind the first switch still has the log from its start, which another build may have executed.
    if (id === undefined) return suppliesEntries?.(message) !== true || service().awaitsTransfer?.() !== true;
    if (rollout.delaysRequests) return false;
    if (!rollout.leads || passed.has(id)) return true;
    const slots = rollout.stackSlots;
    const input = withLessStack(stackSlots() - slots, () => service().overflowInput(message, slots));
    if (input !== undefined) offer(input);
    else {
      if (passed.size === passedMax) passed.clear();
      passed.add(id);
    }
    return input === undefined;
  };
};
