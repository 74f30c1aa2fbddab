/** Inputs for differential tests: almost valid packets, states and admin commands, given to a fork of a replica. */
import {
  type Detours,
  encodedIfValid,
  type Fork,
  type Leg,
} from '../../../../src/checks/simulator/differential/detours.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import { E } from '../../../../src/spec/prelude.js';
import { encodeSessions, membershipOf } from '../../protocol/protocol.js';
import { ironrsmDefinition } from '../../refinement/host.js';
import type { RsmTypes } from '../../refinement/types.js';
import {
  batchCodec,
  type Cursor,
  digestOf,
  type MembersRequest,
  type Message,
  type RsmMessage,
  sessionsCodec,
} from '../../shared/messages.js';

type At = Fork<RsmTypes>;
type Legs = readonly Leg<RsmMessage>[];

const anyMember = ({ state, random }: At): EndPoint => random.pick(membershipOf(state).members).address;

const from = (source: EndPoint, messages: readonly RsmMessage[]): Legs =>
  messages.map((message) => ({ packets: [{ source, message }] }));

/** Delivers a mutated packet, from its sender or all members, then the original. Without a packet, advances time. */
const bentPacket = ({ state, packet, random, bent }: At): Legs => {
  if (packet === undefined) return [{ afterMs: random.pick([0, 100, 5_000]), packets: [] }];
  const came = packet.message;
  // Keep the votes intact. A ballot never has two batches for a position, so the choice between them is unspecified.
  const message = came.tag === '1b' ? { ...bent(came), votes: came.votes } : bent(came);
  const sources = random.chance(0.5) ? [packet.source] : membershipOf(state).members.map(({ address }) => address);
  return [{ packets: sources.map((source) => ({ source, message })) }, { packets: [packet] }];
};

const sessionsOf = ({ state }: At): Uint8Array =>
  encodeSessions(state.executor.machine, state.constants.configuration.parameters.sessionWindow);

/** The limit on application state pieces in one test. */
const piecesMax = 4;

/** A state transfer that seems to come from a replica ahead, built from the local application and these sessions. */
const piecesOf = ({ state: { executor, constants } }: At, sessions: Uint8Array, bytesMax: number) => {
  const pieces: Message<'statePiece'>[] = [];
  const add = (bytes: Uint8Array, next: Cursor | null): void => {
    const at = pieces.at(-1)?.next ?? { tag: 'sessions', offset: 0 };
    pieces.push({ tag: 'statePiece', opn: executor.opsComplete + 2, at, bytes, next, digest: digestOf(bytes) });
  };
  const offset = sessions.length >> 1;
  add(sessions.subarray(0, offset), { tag: 'sessions', offset });
  add(sessions.subarray(offset), { tag: 'app', after: null });
  for (let i = 0; i < piecesMax; i++) {
    const at = pieces.at(-1)?.next;
    const part =
      at?.tag === 'app' ? constants.configuration.app.piece(executor.machine.app, at.after, bytesMax) : undefined;
    if (part !== undefined) add(part.bytes, part.next && { tag: 'app', after: part.next });
  }
  return pieces;
};

const anyCursor = ({ random }: At): Cursor =>
  random.chance(0.5)
    ? { tag: 'sessions', offset: random.pick([0, 1, 1 << 20]) }
    : { tag: 'app', after: random.pick([null, Uint8Array.of(random.int(0, 255))]) };

/** A transfer with an extra piece that is mutated, out of order, or from another supplier. */
const strayPiece = (fork: At): Legs => {
  const { random, bent } = fork;
  const pieces = piecesOf(fork, sessionsOf(fork), 1);
  const supplier = anyMember(fork);
  const due = random.pick(pieces);
  const stray = random.pick([bent(due), random.pick(pieces), { ...due, next: anyCursor(fork) }]);
  const extra = random.chance(0.2) ? from(anyMember(fork), [due]) : from(supplier, [stray]);
  return from(supplier, pieces).toSpliced(pieces.indexOf(due), 0, ...extra);
};

/** A complete state transfer whose sessions may be inconsistent. */
const bentState = (fork: At): Legs => {
  const record = sessionsCodec.decode(sessionsOf(fork));
  if (E.isLeft(record)) return [];
  const { sessions, done, ended, uses, nextSession } = record.right;
  const changed = fork.bent({ sessions, done, ended, uses, nextSession });
  const bytes = encodedIfValid(sessionsCodec, { ...record.right, ...changed });
  const source = anyMember(fork);
  return bytes === undefined
    ? []
    : [{ packets: piecesOf(fork, bytes, 1 << 16).map((message) => ({ source, message })) }];
};

/** A replica with no state requests pieces that may not exist. */
const strayRequests = (fork: At): Legs => {
  const request = (): RsmMessage => ({
    tag: 'stateRequest',
    opn: fork.state.executor.opsComplete,
    at: anyCursor(fork),
  });
  return from(anyMember(fork), [{ tag: 'catchUpRequest', opn: 0 }, request(), request()]);
};

/** Supplies unvalidated membership changes as decided batches: random ones, or the removal of every member. */
const anyChanges = (fork: At): Legs => {
  const { state, random } = fork;
  const { members, configuration: first } = membershipOf(state);
  const { replicas, joined = [] } = state.constants.configuration;
  const anybody = (): EndPoint | null => (random.chance(0.4) ? null : random.pick([...replicas, ...joined]));
  const removesAll = random.chance(0.3);
  const changes = members.map(({ address }, i): MembersRequest => {
    const configuration = first + i;
    if (removesAll) return { tag: 'change', configuration, add: null, remove: address, limits: null };
    if (random.chance(0.3))
      return { tag: 'replace', configuration, member: random.int(0, members.length + 1), life: 1 };
    const comes = anybody();
    return { tag: 'change', configuration, add: comes && { address: comes, key: '' }, remove: anybody(), limits: null };
  });
  const { opsComplete: opn, machine } = state.executor;
  const batches = changes.map((change) => batchCodec.encode({ stamp: machine.time, requests: [change] }));
  return from(anyMember(fork), [{ tag: 'catchUpSupply', opn, batches, opsComplete: opn + batches.length }]);
};

const invented = [strayPiece, bentState, bentState, strayRequests, anyChanges];

/** IronRSM's differential tests. */
export const ironrsmDifferentialTests: Detours<RsmTypes> = {
  definition: ironrsmDefinition,
  kindOf: (step) => (step.tag === 'process' ? step.packet.message.tag : `action ${step.tag}`),
  draw: (fork) =>
    (fork.packet !== undefined || fork.random.chance(0.2) ? bentPacket : fork.random.pick(invented))(fork),
};
