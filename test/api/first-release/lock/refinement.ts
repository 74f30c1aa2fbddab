/** Part of the first release's lock, copied as a user's system. */
import type { ClusterModel, Component, EndPoint, HostRefinement, StepContext } from 'ironkeel';
import type { LockConfiguration } from './configuration.js';
import type { LockAction, LockHost } from './host.js';
import { grantsIn, type LockHistory, lockInvariants, remember } from './invariants.js';
import { type LockMessage, lockCodec } from './messages.js';
import { lockProtocol, type Node, type NodeStep, type Place, type Role } from './protocol.js';
import { type Grant, type LockSpec, lockService } from './spec.js';
import type { LockTypes } from './types.js';

const witness = (action: LockAction, { received, timeMs }: StepContext<LockMessage>): NodeStep | undefined => {
  if (action.action === 'grant' || action.action === 'resend') {
    return timeMs === undefined ? undefined : { tag: action.action, timeMs };
  }
  const packet = received[action.index];
  if (packet === undefined) return undefined;
  if (action.action !== 'accept') return { tag: action.action, packet };
  return timeMs === undefined ? undefined : { tag: 'accept', packet, timeMs };
};

const placeOf = ({ ring, parameters }: LockHost): Place => ({
  me: ring.me,
  previous: ring.before,
  next: ring.after,
  parameters,
});

const roleOf = ({ holds, awaitsAnswer, dueMs }: LockHost): Role | undefined => {
  if (holds) return awaitsAnswer ? undefined : { tag: 'holding', grantAtMs: dueMs };
  return awaitsAnswer ? { tag: 'granting', resendAtMs: dueMs } : { tag: 'waiting' };
};

const components: readonly Component<LockHost, Node>[] = [
  { kind: 'whole', name: 'place', host: placeOf, protocol: (s) => s.place },
  { kind: 'whole', name: 'role', host: roleOf, protocol: (s) => s.role },
  { kind: 'whole', name: 'epoch', host: (h) => h.epoch, protocol: (s) => s.epoch },
];

export const lockRefinement: HostRefinement<LockTypes> = {
  protocol: lockProtocol,
  codec: lockCodec,
  witness,
  components,
  stepInvariants: [],
  trace: {
    strip: ({ place: _, ...state }) => state,
    restore: (initial, stripped) => ({ ...(stripped as Node), place: initial.place }),
  },
};

export const lockCluster = ({
  nodes,
}: LockConfiguration): ClusterModel<Node, LockMessage, LockHistory, LockSpec, Grant> => ({
  history: () => ({ holders: nodes.slice(0, 1) }),
  remember,
  invariants: lockInvariants,
  refinement: {
    service: lockService(nodes),
    steps: ({ hosts }, change) => grantsIn(change.sends, hosts).map(({ holder }) => ({ holder })),
    abstract: ({ hosts, sent }) => {
      const history: EndPoint[] = nodes.slice(0, 1);
      for (const { epoch, holder } of grantsIn(sent.tagged('transfer'), hosts)) history[epoch - 1] = holder;
      return { history };
    },
  },
});
