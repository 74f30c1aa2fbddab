/**
 * Rehearses requests before they enter the inbox. A request that nearly exhausts the stack could make replicas differ,
 * and one that loops or exhausts the heap would stop them all. The leader drops such a packet, and logs that the
 * request fails. The client's retry then fails on every replica without executing.
 */
import { stackSlots, withLessStack } from '../protocol/purity/call-stack.js';
import type { Rehearser } from '../refinement/call-limiter.js';
import { StopNode } from '../spec/stop-node.js';
import type { RolloutParts, ServiceRollout } from './service-rollout.js';

/** Covers the callers of a request, in the host, in the judge and in a replay. */
const marginSlots = 4096;

/**
 * The words of stack that this process has for a request. It is rounded, so that equal processes report equal sizes.
 */
export const requestStackSlots = (): number => Math.max(0, Math.floor(stackSlots() / marginSlots) - 1) * marginSlots;

const passedMax = 4096;

/**
 * A filter for the node's inbox. With a `rehearser`, followers rehearse too: an IronRSM follower holds the requests
 * that it receives, and proposes them once it leads.
 */
export const requestScreen = <M>(
  { service, offer }: Pick<RolloutParts<M>, 'service' | 'offer'>,
  rollout: Pick<ServiceRollout<M>, 'leads' | 'stackSlots' | 'delaysRequests'>,
  rehearser?: Rehearser,
): ((message: M) => boolean) => {
  const { requestIdOf, suppliesEntries } = service();
  // A slow request is retried while it executes, and trying every copy would slow it further.
  const passed = new Set<string>();
  const preconditionOf = (message: M): { readonly input: M; readonly isAbort: boolean } | undefined => {
    const slots = rollout.stackSlots;
    const control = service();
    return withLessStack(stackSlots() - slots, () => {
      if (rehearser !== undefined && control.precondition) return control.precondition(message, slots, rehearser);
      const input = control.overflowInput(message, slots);
      return input && { input, isAbort: false };
    });
  };
  const admits = (message: M, id: string): boolean => {
    const precondition = preconditionOf(message);
    if (precondition === undefined) {
      if (passed.size === passedMax) passed.clear();
      passed.add(id);
      return true;
    }
    if (rollout.leads) offer(precondition.input);
    // A follower holds what it safely can, because a held request is how it notices that the leader is gone.
    return !rollout.leads && !precondition.isAbort;
  };
  return (message) => {
    const id = requestIdOf(message);
    // A peer that lags behind the first switch still has the log from its start, which another build may have executed.
    if (id === undefined) return suppliesEntries?.(message) !== true || service().awaitsTransfer?.() !== true;
    if (rollout.delaysRequests) return false;
    if (passed.has(id) || (!rollout.leads && rehearser === undefined)) return true;
    try {
      return admits(message, id);
    } catch (error) {
      // A follower that waits for a state transfer may lack the code of its present state.
      if (rollout.leads || !(error instanceof StopNode)) throw error;
      return true;
    }
  };
};
