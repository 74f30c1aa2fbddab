/**
 * Rehearses requests before they enter the inbox, until the cluster has switched to effects. Every replica runs them
 * until then, so one that loops, exhausts the heap or nearly exhausts the stack could stop them all. The leader drops
 * such a packet, and logs that the request fails. The client's retry then fails on every replica without executing.
 */
import { Rehearsals } from '../../node/rehearsals.js';
import type { ServiceCode } from '../../operations/builds/service-code.js';
import { stackSlots, withLessStack } from '../../protocol/purity/call-stack.js';
import type { ServicePorts, ServiceStatus } from '../../refinement/service-control.js';
import { StopNode } from '../../spec/stop-node.js';
import { versionSource } from '../../spec/version-source.js';
import type { ServiceCommand } from '../shared/application.js';
import type { Message, ServiceMessage } from '../shared/messages.js';
import { managedVersion, parted } from '../shared/requests.js';
import { overflowCommand } from './commands.js';
import { type Precondition, rehearsed } from './rehearsal.js';
import { isManaged, type ManagedState } from './state.js';

/** Covers the callers of a request, in the host, in the judge and in a replay. */
const marginSlots = 4096;

const passedMax = 4096;

interface RequestScreen {
  /** A filter for the node's inbox. Followers rehearse too, because they propose what they hold once they lead. */
  admits(message: ServiceMessage): boolean;
  status(): ServiceStatus;
}

export const screenRequests = (
  code: ServiceCode,
  { me, limiter, timers, health, pass, afterStep, stopNode }: ServicePorts<ServiceMessage>,
  replica: () => { readonly app: unknown; readonly applicationMs: number },
): RequestScreen => {
  // Rounded, so that equal processes have equal sizes.
  const slots = Math.max(0, Math.floor(stackSlots() / marginSlots) - 1) * marginSlots;
  const leads = (): boolean => health()?.leader?.address === me;
  const offer = (command: ServiceCommand): void => {
    if (leads())
      pass({ source: versionSource, target: me, message: { tag: 'upgrade', version: managedVersion, ...command } });
  };
  const rehearser = limiter && new Rehearsals(limiter, timers.nowMs);
  if (rehearser !== undefined)
    code.deployment.screening = { rehearser, offer: (command: ServiceCommand) => afterStep(() => offer(command)) };
  // A slow request is retried while it executes, and trying every copy would slow it further.
  const passed = new Set<string>();
  const preconditionOf = (app: ManagedState, { value }: Message<'request' | 'read'>): Precondition | undefined => {
    const operations = parted(value);
    const { applicationMs } = replica();
    return withLessStack(stackSlots() - slots, () => {
      if (rehearser !== undefined)
        return rehearsed(code, app, rehearser, (one) =>
          overflowCommand(code, app, operations, applicationMs, slots, one),
        );
      const command = overflowCommand(code, app, operations, applicationMs, slots);
      return command && { command, isAbort: false };
    });
  };
  const screened = (app: ManagedState, message: Message<'request' | 'read'>): boolean => {
    const id = message.tag === 'request' ? `${message.token}.${message.seqno}` : `${message.reader}/${message.number}`;
    if (passed.has(id) || (rehearser === undefined && !leads())) return true;
    const precondition = preconditionOf(app, message);
    if (precondition === undefined) {
      if (passed.size === passedMax) passed.clear();
      passed.add(id);
      return true;
    }
    offer(precondition.command);
    // A follower holds what it safely can, because a held request is how it notices that the leader is gone.
    return !leads() && !precondition.isAbort;
  };
  return {
    admits: (message) => {
      if (message.tag !== 'request' && message.tag !== 'read') return true;
      const { app } = replica();
      try {
        return !isManaged(app) || screened(app, message);
      } catch (error) {
        if (!(error instanceof StopNode)) throw error;
        // A follower that waits for a state transfer may lack the code of its present state.
        if (!leads()) return true;
        stopNode(error);
        return false;
      }
    },
    status: () => {
      const { app } = replica();
      const { name, version: supported } = code.configured.latest;
      const { version: active } = code.activeIn(app);
      const isHeld = active < supported && isManaged(app);
      const obstacle = 'the cluster uses an older protocol version: finish the upgrade, and remove --hold-version';
      return { name, active, supported, waitingFor: [], ...(isHeld && { obstacle }) };
    },
  };
};
