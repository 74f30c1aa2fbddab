/**
 * Maps each step of a server or a library to the actions of Register.tla, with one behavior for each register that
 * Paxos writes. With chain replication, these are only the registers that hold the chain's configurations.
 */
import type { Transition } from '../../../src/refinement/index.js';
import { type LinkedRun, type LinkTypes, type ModuleRun, majoritiesOf, provedModule } from '../../../src/tla/index.js';
import type { wormProtocol } from '../protocol/protocol.js';
import { serverIndex, type Vote } from '../protocol/state.js';
import { cellAt, isTrimmed } from '../protocol/store.js';
import { keyOf, ownerKeyOf, segmentOfKey } from '../shared/addresses.js';
import { keyOfCall } from '../shared/calls.js';
import { usesChain } from '../shared/configuration.js';

type Types = LinkTypes<typeof wormProtocol>;
type Step = Transition<Types>;

const hex = (value: Uint8Array): string => Buffer.from(value).toString('hex');

const votesOf = ({ voted, value }: Vote): ReadonlySet<object> =>
  new Set(value === null ? [] : [{ bal: voted, val: hex(value) }]);

/** Whether a promise for `segment` covers the register. It leaves out the segment's metadata register. */
const isDataOf = (segment: number, key: number): boolean =>
  segmentOfKey(key) === segment && key !== ownerKeyOf(segment);

/** Returns whether the server has promised or voted for this register. */
const followAcceptor = (register: ModuleRun, key: number, server: number, { step, sends }: Step): boolean => {
  const reply = sends[0]?.message;
  if (step.tag !== 'acceptor' || reply === undefined) return false;
  const request = step.packet.message;
  if (reply.tag === 'promiseSegment' && isDataOf(segmentOfKey(request.key), key)) {
    register.take('Promise', server, reply.ballot);
    if (key >= keyOf(reply.free)) register.expectIn('promises', [], { server, bal: reply.ballot, votes: new Set() });
  } else if (reply.tag === 'promise' && request.key === key) {
    register.take('Promise', server, reply.ballot);
    register.expectIn('promises', [], { server, bal: reply.ballot, votes: votesOf(reply) });
  } else if (reply.tag === 'accepted' && request.tag === 'accept' && request.key === key) {
    register.take('Accept', server, { bal: reply.ballot, val: hex(request.value) });
  } else return false;
  return true;
};

const followServer = (register: ModuleRun, key: number, transition: Step): void => {
  const { host, before, after } = transition;
  const server = serverIndex(after, host);
  const hasActed = followAcceptor(register, key, server, transition);
  const segment = segmentOfKey(key);
  if (isTrimmed(after.store.watermarks, segment)) {
    if (!isTrimmed(before.store.watermarks, segment)) register.take('Trim', server);
    return;
  }
  const cell = cellAt(after.store, key);
  if (!hasActed && cell === cellAt(before.store, key) && after.store.segments === before.store.segments) return;
  const ofSegment = isDataOf(segment, key) ? (after.store.segments.get(segment) ?? 0) : 0;
  register.expect('Cell', [server], { promised: Math.max(cell.promised, ofSegment), vote: votesOf(cell) });
};

const link = ({ constants, transitions, start }: LinkedRun<Types>): ((transition: Step) => 'linked' | undefined) => {
  const servers = [...constants.roles.server.keys()];
  const given = { Servers: new Set(servers), Quorums: majoritiesOf(servers), Values: String };
  const registers = new Map<number, ModuleRun>();
  const registerAt = (key: number): ModuleRun => {
    if (!registers.has(key)) registers.set(key, start(given));
    return registers.get(key) as ModuleRun;
  };
  // A promise for a segment can come before the first message that names one of its registers.
  for (const { sends } of transitions)
    for (const { message } of sends) if (message.tag === 'accept') registerAt(message.key);
  return (transition) => {
    const { before, step, after, sends } = transition;
    if (step.tag === 'acceptor' || before.store !== after.store)
      for (const [key, register] of registers) followServer(register, key, transition);
    const call = step.tag === 'count' ? before.library.operations.get(step.packet.message.nonce)?.call : undefined;
    for (const message of new Set(sends.map((packet) => packet.message))) {
      if (message.tag === 'accept')
        registerAt(message.key).take('Propose', { bal: message.ballot, val: hex(message.value) });
      if (call !== undefined && message.tag === 'registerReturn' && message.result.is === 'written')
        registerAt(keyOfCall(call)).take('Return', hex(message.result.value));
    }
    return usesChain(constants) ? undefined : 'linked';
  };
};

/** All calls that find a register written return the same value. */
export const proofs = [
  provedModule<Types>(new URL('Register.tla', import.meta.url), {
    invariant: 'Inv',
    safety: 'Safety',
    refines: 'Refinement',
    link,
  }),
];
