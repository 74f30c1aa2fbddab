/** The monitor of a group's member: Raft's own, and inside it that of the replicated host. This file is trusted. */
import type { ActionStep } from '../../../../src/protocol/index.js';
import { type HostTypes, type MonitorLink, monitorAround, type Transition } from '../../../../src/refinement/index.js';
import { raftMonitor } from '../../proof/monitor.js';
import { type Application, applications, type Inner, type InnerStep } from '../../protocol/groups/entries.js';
import type { WaitingRead } from '../../protocol/groups/front.js';
import type { InnerMessage } from '../../shared/groups/messages.js';
import type { ReplicatedTypes } from './types.js';

type Step = Transition<ReplicatedTypes>;

const noSteps: readonly InnerStep[] = [];

const applicationIn = ({ before, after }: Step): Application => {
  const application = applications.get(after.machine);
  if (application === undefined || application.from !== before.machine.inner)
    throw new Error('the replicated state is not the result of applying one entry');
  return application;
};

const stepsIn = (transition: Step): readonly InnerStep[] =>
  transition.after.machine === transition.before.machine ? noSteps : applicationIn(transition).steps;

const oldestRead = ({ before: { reads } }: Step): WaitingRead => reads.items.get(reads.first) as WaitingRead;

/** A packet of the replicated host may leave only if this step's entry sent it, or if it answers the oldest read. */
const answered = ({ envelope }: Inner, transition: Step): number => {
  const { step, sends } = transition;
  if (step.tag === 'answerRead') {
    const { source } = oldestRead(transition);
    if (sends.some(({ target }) => target !== source)) throw new Error('an answer is not for the oldest waiting read');
    return 1;
  }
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
      if (packet === undefined) throw new Error(`no applied entry has sent this ${carried.tag} to ${to}`);
      if (packet.message === carried && packet.target === to) break;
    }
  }
  return 0;
};

/** A read bypasses the log. For the inner monitor, it is a step that changes nothing and sends what really leaves. */
const readStep = ({ envelope, protocol }: Inner, transition: Step): InnerStep => {
  const { group, machine } = transition.before;
  const host = group.address;
  const { source, message, time } = oldestRead(transition);
  const packet = { source, target: host, message };
  const step = { tag: protocol.namesFor(packet)[0], packet, timeMs: time } as ActionStep<InnerMessage>;
  const sends = transition.sends.map(({ target, message: m }) => ({
    source: host,
    target,
    message: envelope.unwrap(m) as InnerMessage,
  }));
  return { host, before: machine.inner, step, after: machine.inner, sends };
};

/** The monitor of a member of `protocol`. `link` is the monitor of the replicated system, if that has one. */
export const groupMonitor = (
  protocol: object,
  inner: Inner,
  link: MonitorLink<HostTypes> | undefined,
): MonitorLink<ReplicatedTypes> => {
  const own = raftMonitor<ReplicatedTypes>(protocol, {
    machine: (s) => s.machine,
    applied: (transition) => applicationIn(transition).entry,
    answered: (transition) => answered(inner, transition),
    reads: (s) => s.reads,
  });
  if (link === undefined) return own;
  return monitorAround(own, {
    link,
    constants: (constants) => constants.inner,
    me: (_, s) => s.group.address,
    state: (s) => s.machine.inner,
    steps: (transition) => {
      if (transition.step.tag === 'install') return undefined;
      return transition.step.tag === 'answerRead' ? [readStep(inner, transition)] : stepsIn(transition);
    },
  });
};
