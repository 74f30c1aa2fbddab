/** Connects a user's service on an engine to the node that runs it. */
import { channel } from 'node:diagnostics_channel';
import { gatewaySender } from '../network/sender-identity.js';
import {
  type ServicePorts,
  type ServiceView,
  type StartedService,
  startedServiceChannel,
} from '../refinement/service-control.js';
import type { HostTypes } from '../refinement/system-types.js';
import type { EndPoint } from '../spec/endpoint.js';
import type { Packet } from '../spec/packet.js';
import type { NodeContext } from './phases/context.js';

type OfRunningNode =
  'birth' | 'health' | 'isConfirmed' | 'onStep' | 'afterCommit' | 'listen' | 'send' | 'handOver' | 'stopNode';

export interface NodeServiceParts<M> extends Pick<ServicePorts<M>, OfRunningNode> {
  /** Schedules a step. */
  readonly wake: () => void;
  /** Whether `source` is a client in this process. */
  readonly isLocal: (source: EndPoint) => boolean;
}

/** `undefined` if the node runs no service on an engine. */
export const startService = <T extends HostTypes>(
  { definition, judge, environment, me }: NodeContext<T>,
  { wake, isLocal, ...parts }: NodeServiceParts<T['message']>,
): StartedService<T['message']> | undefined => {
  const { transport, timers, askPeriodMs, draw, limiter, afterStep, probes, build, senderOf } = environment;
  const access = definition.versions?.switchover?.service;
  const current = (): ServiceView<T['message']> | undefined =>
    judge.state === undefined ? access?.inHost(judge.host) : access?.inState(judge.state);
  const first = current();
  if (first === undefined) return undefined;
  let passing: Packet<T['message']> | undefined;
  const pass = (packet: Packet<T['message']>): boolean => {
    probes.onInput?.(packet);
    passing = packet;
    const isTaken = transport.inbox.append({ packet, bytes: definition.refinement.codec.encode(packet.message) });
    passing = undefined;
    wake();
    return isTaken;
  };
  const ports: ServicePorts<T['message']> = {
    ...parts,
    me,
    build: build?.() ?? { id: 0, sinceMs: 0 },
    limiter,
    timers,
    periodMs: askPeriodMs,
    draw,
    senderOf: senderOf && ((source) => senderOf(source) ?? (isLocal(source) ? gatewaySender : undefined)),
    afterStep,
    pass,
    sendAside: (target, bytes) => transport.sendAside(target, bytes),
    flush: () => transport.flush(),
    noteBusy: (node, ms) => transport.noteBusy(node, ms),
  };
  const service = first.start(ports, current as () => ServiceView<T['message']>);
  transport.inbox.filter((message, source) => message === passing?.message || service.arrived(message, source));
  // Clients' retries have arrived during the recovery.
  transport.inbox.filterQueued();
  channel(startedServiceChannel).publish(service);
  return service;
};
