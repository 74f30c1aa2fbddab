/** The protocol of `replicated(system)`: the Raft core, the front and the membership actions in one table. */
import {
  type Action,
  type ActionProtocol,
  type ActionStep,
  E,
  type EndPoint,
  type Packet,
  uncheckedProtocolOf,
} from '../../../../src/protocol/index.js';
import { type GroupConstants, groupOf } from '../../shared/groups/constants.js';
import { clockEntry, collecting, groupImage, headCodec, type PlainMachine } from '../../shared/groups/entries.js';
import type { ReplicatedMessage, TimedAppend } from '../../shared/groups/messages.js';
import { isSplit } from '../../shared/split-image.js';
import { coreActions, type Front } from '../core.js';
import { clockAfter, initRaft, measuredBy, measuring, type Raft } from '../state.js';
import { clockActionIn, type Inner, innerImage } from './entries.js';
import { emptied, frontActions, initFront } from './front.js';
import { contextOf, type GroupMemberState as Member, raftEngine, withRaft } from './member.js';
import { membershipActions } from './membership.js';

type MemberAction = Action<Member, ReplicatedMessage>;

/** A term is one clock in one boot, so only its first entry has to say how much of the gap before it was measured. */
const firstEntry = (inner: Inner, { machine }: Member, r: Raft, nowMs: number): Uint8Array => {
  const action = clockActionIn(inner, machine.inner);
  const measured = measuredBy(r, nowMs);
  const previous = r.log.entries.get(r.log.last)?.stamp ?? machine.time;
  return action === undefined || measured?.after !== previous
    ? new Uint8Array()
    : clockEntry(action, measured.elapsedMs);
};

const frontOf = (system: Inner): Front<Member> => {
  const { image, plain } = system;
  const pieces = collecting(image.piece, plain?.wholeImageOf);
  return {
    contextOf: (s) => {
      const c = contextOf(s);
      return s.raft.role === 'candidate' ? { ...c, firstEntry: (r, nowMs) => firstEntry(system, s, r, nowMs) } : c;
    },
    withRaft,
    piecesOf: () => pieces,
    capture: ({ machine }) => groupImage(machine, innerImage(system, machine.inner)),
    sendsDigest: ({ machine }) => (system.versionOf?.(machine.inner) ?? 1) >= (system.verifiedCopiesSince ?? 1),
    plainState: ({ machine: { inner, time, started, directory } }): PlainMachine | undefined =>
      plain && { time, started, directory, inner: plain.strip(inner) },
    install: (s, _, { head, app }, verifies) => {
      if (isSplit({ head, app })) {
        const { inner, ...rest } = app as PlainMachine;
        return plain && { ...s, machine: { inner: plain.restore(s.machine.inner, inner), ...rest } };
      }
      const decoded = headCodec.decode(head);
      if (E.isLeft(decoded)) return undefined;
      const { time, started, directory } = decoded.right;
      const inner = image.restore(s.machine.inner, decoded.right.inner, app as readonly Uint8Array[]);
      if (inner === undefined || verifies?.(groupImage(decoded.right, innerImage(system, inner))) === false)
        return undefined;
      return { ...s, machine: { inner, time, started, directory } };
    },
    reboot: (s) => ({ ...emptied(s), introductions: { ...s.introductions, dueMs: 0 } }),
  };
};

const isAppend = ({ message }: Packet<ReplicatedMessage>): boolean => message.tag === 'append';

/** `action`, whose appends carry the stamp of the sender's clock. */
const sendingTime = (action: MemberAction): MemberAction => ({
  ...action,
  act: (s, packet, nowMs, witness) => {
    const next = action.act(s, packet, nowMs, witness);
    if (next === undefined || !next.sends.some(isAppend)) return next;
    const time = next.state.raft.clock.stamp;
    const sends = next.sends.map((sent) => (isAppend(sent) ? { ...sent, message: { ...sent.message, time } } : sent));
    return { state: next.state, sends };
  },
});

/** `receive`, after which a follower's clock has reached the time in its leader's append. */
const observingTime = (receive: MemberAction): MemberAction => ({
  ...receive,
  act: (s, packet, nowMs, witness) => {
    const next = receive.act(s, packet, nowMs, witness);
    if (next === undefined || !isAppend(packet)) return next;
    const { term, time } = packet.message as TimedAppend;
    const { raft } = next.state;
    const isOfLeader = raft.lead === null && raft.leader === packet.source && raft.term === term;
    const clock = isOfLeader ? clockAfter(raft.clock, time, nowMs) : raft.clock;
    return clock === raft.clock ? next : { state: withRaft(next.state, { ...raft, clock }), sends: next.sends };
  },
});

/** `apply`, after which a member measures time if its inner host has use for that. */
const startingToMeasure = (inner: Inner, apply: MemberAction): MemberAction => ({
  ...apply,
  act: (s, packet, nowMs, witness) => {
    const next = apply.act(s, packet, nowMs, witness);
    if (next === undefined || s.raft.lastBatch !== undefined) return next;
    const { state, sends } = next;
    if (clockActionIn(inner, state.machine.inner) === undefined) return next;
    return { state: withRaft(state, measuring(state.raft)), sends };
  },
});

/** The protocol called `name`, whose groups replicate the hosts of `inner`. */
export const groupProtocol = (
  name: string,
  inner: Inner,
): ActionProtocol<GroupConstants, Member, ReplicatedMessage, ActionStep<ReplicatedMessage>> => {
  const { deciding, sending } = coreActions<Member, ReplicatedMessage>(frontOf(inner));
  const init = (constants: GroupConstants, me: EndPoint): Member => {
    const group = groupOf(constants, me);
    return {
      ...initFront(inner, constants, group, me),
      life: 0,
      raft: initRaft(group.founders),
      introductions: { configuration: 0, acknowledged: [], tries: 0, dueMs: 0 },
    };
  };
  const front = frontActions(inner, raftEngine);
  const table: Readonly<Record<string, MemberAction>> = {
    ...deciding,
    receive: sendingTime(observingTime(deciding.receive as MemberAction)),
    ...front,
    apply: startingToMeasure(inner, front.apply as MemberAction),
    ...membershipActions(inner),
    ...sending,
    abdicate: sendingTime(sending.abdicate as MemberAction),
    replicate: sendingTime(sending.replicate as MemberAction),
    heartbeat: sendingTime(sending.heartbeat as MemberAction),
  };
  return uncheckedProtocolOf(name, init, table) as unknown as ReturnType<typeof groupProtocol>;
};
