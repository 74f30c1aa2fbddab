/** The monitor of a group's member: Raft's own, and inside it that of the replicated host. This file is trusted. */

import type { EndPoint } from '../../../../src/protocol/index.js';
import { type HostTypes, type MonitorLink, monitorAround, type Transition } from '../../../../src/refinement/index.js';
import { raftMonitor } from '../../proof/monitor.js';
import { type Application, applications, type Inner, type InnerStep, readings } from '../../protocol/groups/entries.js';
import type { WaitingRead } from '../../protocol/groups/front.js';
import { type Routes, routesOf } from '../../shared/groups/directory.js';
import type { ReplicatedTypes } from './types.js';

type Step = Transition<ReplicatedTypes>;

const noSteps: readonly InnerStep[] = [];

const applicationIn = ({ before, after }: Step): Application => {
  const application = applications.get(after.machine);
  if (application === undefined || application.from !== before.machine.inner)
    throw new Error('the replicated state is not the result of applying one entry');
  return application;
};

/** A read bypasses the log. Its step must have taken the oldest read, no earlier than the log's time. */
const readSteps = ({ before: { reads, machine }, sends }: Step): readonly InnerStep[] => {
  if (sends[0] === undefined) return noSteps;
  const { source, message, time } = reads.items.get(reads.first) as WaitingRead;
  const taken = readings.get(sends[0]);
  if (taken === undefined || taken.before !== machine.inner || taken.after !== machine.inner)
    throw new Error('an answer is not the result of its read on the applied state');
  const { packet, timeMs = Infinity } = taken.step;
  if (packet?.source !== source || packet.message !== message || timeMs < Math.max(time, machine.time))
    throw new Error('an answer is not for the oldest waiting read');
  return [taken];
};

const stepsIn = (transition: Step): readonly InnerStep[] => {
  if (transition.step.tag === 'answerRead') return readSteps(transition);
  return transition.after.machine === transition.before.machine ? noSteps : applicationIn(transition).steps;
};

const isReceived = ({ envelope }: Inner, { source, message }: WaitingRead, { step }: Step): boolean =>
  step.packet?.source === source && envelope.unwrap(step.packet.message) === message;

/** A packet of the replicated host may leave only if this step's entry sent it, or if it answers the oldest read. */
const answered = ({ envelope }: Inner, transition: Step): number => {
  const { step, sends } = transition;
  const steps = step.tag === 'install' ? noSteps : stepsIn(transition);
  let at = 0;
  let sent = 0;
  for (const { target, message: m } of sends) {
    const carried = m.tag === 'relay' ? m.message : envelope.unwrap(m);
    if (carried === undefined) continue;
    const to = m.tag === 'relay' ? m.to : target;
    for (; ; sent++) {
      for (; at < steps.length && sent >= (steps[at] as InnerStep).sends.length; sent = 0) at++;
      const packet = steps[at]?.sends[sent];
      if (packet === undefined) throw new Error(`no applied entry or read has sent this ${carried.tag} to ${to}`);
      if (packet.message === carried && packet.target === to && (m.tag !== 'relay' || m.from === packet.source)) break;
    }
  }
  return step.tag === 'answerRead' ? 1 : 0;
};

const relayTargets = new WeakMap<Routes, ReadonlySet<EndPoint>>();

const mayGetRelays = ({ constants, machine }: ReplicatedTypes['state'], node: EndPoint): boolean => {
  const routes = routesOf(constants, machine.directory);
  let targets = relayTargets.get(routes);
  if (targets === undefined) {
    const members = [...routes.byAddress.values()].flatMap(({ roster }) => roster.members);
    targets = new Set(members.map(({ address }) => address));
    relayTargets.set(routes, targets);
  }
  return targets.has(node);
};

/** The monitor of a member of `protocol`. `link` is the monitor of the replicated system, if that has one. */
export const groupMonitor = (
  protocol: object,
  inner: Inner,
  link: MonitorLink<HostTypes> | undefined,
): MonitorLink<ReplicatedTypes> => {
  const ofServer = raftMonitor<ReplicatedTypes>(protocol, {
    machine: (s) => s.machine,
    isContact: (s, node) => s.group.nodes.includes(node),
    applied: (transition) => applicationIn(transition).entry,
    answered: (transition) => answered(inner, transition),
    reads: { of: (s) => s.reads, isReceived: (read, transition) => isReceived(inner, read as WaitingRead, transition) },
  });
  const own: MonitorLink<ReplicatedTypes> = {
    ...ofServer,
    // A leader may count its own entry before the sync. After a power failure, its group could forget a piece that it
    // had already sent or acknowledged.
    waitsForDisk: (s, target, message, linked) =>
      ofServer.waitsForDisk?.(s, target, message, linked) === true ||
      (mayGetRelays(s, target) && message().tag === 'relay'),
  };
  if (link === undefined) return own;
  return monitorAround(own, {
    link,
    constants: (constants) => constants.inner,
    me: (_, s) => s.group.address,
    state: (s) => s.machine.inner,
    steps: (transition) => (transition.step.tag === 'install' ? undefined : stepsIn(transition)),
  });
};
