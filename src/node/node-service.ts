/** Connects a user's service to the node that runs it: its rollouts, and the screening of its requests. */
import type { ServiceAccess, ServiceControl } from '../refinement/service-control.js';
import type { HostTypes } from '../refinement/system-types.js';
import { E } from '../spec/prelude.js';
import { StopNode } from '../spec/stop-node.js';
import { type Environment, every } from './environment.js';
import type { NodeJudge } from './node-judge.js';
import type { NodeVersions } from './node-versions.js';
import { Rehearsals } from './rehearsals.js';
import { requestScreen, requestStackSlots } from './request-screen.js';
import { type RolloutParts, ServiceRollout } from './service-rollout.js';

interface NodeServiceParts<T extends HostTypes>
  extends Pick<RolloutParts<T['message']>, 'birth' | 'health' | 'offer' | 'checkpoint'> {
  readonly access: ServiceAccess<T['state'], T['message']> | undefined;
  readonly judge: NodeJudge<T>;
  readonly environment: Environment<T>;
  readonly versions: NodeVersions<T>;
  readonly onStop: (reason: StopNode) => void;
}

export interface NodeService<M> {
  readonly rollout: ServiceRollout<M>;
  readonly stop: () => void;
}

/** `undefined` if the node runs no service, or will have nothing to do for it. */
export const startService = <T extends HostTypes>(
  given: NodeServiceParts<T>,
): NodeService<T['message']> | undefined => {
  const { access, judge, environment, versions } = given;
  const { transport, timers, askPeriodMs, draw, limiter, afterStep } = environment;
  if (access === undefined) return undefined;
  const current = (): ServiceControl<T['message']> | undefined =>
    judge.state === undefined ? access.inHost(judge.host) : access.inState(judge.state);
  const first = current();
  const isHeld = versions.reachable < access.since;
  if (first === undefined || (isHeld && first.active === first.supported)) return undefined;
  const parts: RolloutParts<T['message']> = {
    ...given,
    me: transport.me,
    run: draw(),
    stackSlots: requestStackSlots(),
    service: current as () => ServiceControl<T['message']>,
    acceptsInputs: () => (versions.status.active ?? 0) >= access.since,
    protocolVersion: () => versions.status.active ?? 0,
    send: (target, message) => transport.sendAside(target, message),
  };
  const rollout = new ServiceRollout(parts);
  // Both run the service outside a step, where an exception would end the process and any embedding program.
  const stopping = (error: unknown): false => {
    if (!(error instanceof StopNode)) throw error;
    given.onStop(error);
    return false;
  };
  const rehearser = limiter && new Rehearsals(limiter, timers.nowMs);
  if (rehearser !== undefined)
    first.screenTicks?.(rehearser, (input) => afterStep(() => rollout.leads && given.offer(input)));
  const screen = requestScreen(parts, rollout, rehearser);
  transport.inbox.filter((message) => E.toUnion(E.tryCatch(() => screen(message), stopping)));
  rollout.tick();
  // The retries of a request that ended the last process have arrived during the recovery.
  if (rehearser !== undefined) transport.inbox.filterQueued();
  return { rollout, stop: every(timers, askPeriodMs, () => E.tryCatch(() => rollout.tick(), stopping)) };
};
