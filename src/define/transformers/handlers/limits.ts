/** Keeps a request to a service from stopping the node whose handlers implement it (docs/write-a-protocol.md). */

import type { Successor } from '../../../protocol/protocol.js';
import { isStackOverflow, warmedUp } from '../../../protocol/purity/call-stack.js';
import { asUserCall } from '../../../protocol/purity/detached-errors.js';
import { seekingHiddenWrites } from '../../../protocol/purity/hidden-writes.js';
import { inheritedWriteWords, watchInheritedObjects } from '../../../protocol/purity/inherited-objects.js';
import { isWriteRefused, unlessInMemory } from '../../../protocol/purity/pure.js';
import { growthOf } from '../../../protocol/values/footprint.js';
import type { Rehearser } from '../../../refinement/call-limiter.js';
import type { Tagged } from '../../../refinement/cluster/cluster.js';
import type { Versions } from '../../../refinement/definition.js';
import type { NodeHealth } from '../../../refinement/health.js';
import type { Refusal, Request } from '../../../services/api.js';
import {
  type Definition,
  dismissPromise,
  execute,
  ignoredWriteFailure,
  overflowFailure,
  thrownText,
} from '../../../services/definition.js';
import { reportFailure } from '../../../services/failures.js';
import { failure, jsonOf } from '../../../services/language.js';
import { trialCopyOf } from '../../../services/trial-copy.js';
import type { ParameterTable } from '../../../spec/constants.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { E } from '../../../spec/prelude.js';
import { StopNode } from '../../../spec/stop-node.js';
import { versionSource } from '../../../spec/version-source.js';
import type { SendTo } from '../../clients/service-clients.js';
import {
  checksWrites,
  configured,
  drainingFactor,
  limitVersions,
  namesAborts,
  outOfMemory,
  tryRequest,
} from '../service-limits.js';
import { IgnoredWrite } from './ignored-writes.js';
import type { ClientMessage, HandlerNode, InputGuard, RequestId } from './protocol.js';

type Node = HandlerNode<unknown, unknown, ParameterTable>;
type Message = ClientMessage<Request, unknown>;
type Next = Successor<Node, Tagged> | undefined;

/** The runtime's input has no room for the cause, which the node's log names. */
const failedTrial = failure(
  'the request overflowed the call stack, took too much CPU time or memory, or tried to end the process, so nothing was changed',
);

const refusing = (s: Node, { client, seqno }: RequestId, reply: Refusal): Next => {
  const message: Message = { tag: 'output', seqno, output: jsonOf(reply) };
  return {
    state: { ...s, requests: s.requests.set(client, { seqno, reply: { output: message.output } }) },
    sends: [{ source: s.place.me, target: client, message }],
  };
};

/**
 * A request that is forwarded adds its data in later steps, which cannot be refused. Even a deletion may first add a
 * pending operation. The request's effect on the service's initial state tells the two apart.
 */
const exceedsQuota = (
  service: Definition,
  request: Request,
  before: Node,
  { state, sends }: NonNullable<Next>,
): boolean => {
  const { limitBytes = Infinity, usedBytes = 0 } = state.usage ?? {};
  if (usedBytes <= limitBytes || service.requests.get(request.tag)?.isRead === true) return false;
  const grows = usedBytes > (before.usage?.usedBytes ?? 0);
  if (grows && usedBytes > limitBytes * drainingFactor) return true;
  if (!grows && !sends.some(({ target }) => before.place.nodes.includes(target))) return false;
  // On the initial state, the request could fill a cache or write a file under an ID that is already taken.
  const copy = checksWrites(before.usage) ? trialCopyOf(service) : service;
  return copy !== undefined && growthOf(copy.init, execute(copy, copy.init, request).state).bytes > 0;
};

/**
 * Turns an exception or a promise of `onInput`, and a write above the quota, into a reply that changes nothing else.
 */
export const inputGuard = (service: Definition, sendTo: SendTo | undefined): InputGuard => ({
  request: (s, id, input, onInput) => {
    const request = input as Request;
    const failed = (reply: Refusal, thrown?: unknown): Next => {
      reportFailure(service.name, request.tag, { reply, thrown });
      return refusing(s, id, reply);
    };
    const undoWrites = watchInheritedObjects();
    let next: Next;
    try {
      next = asUserCall(request.tag, () => warmedUp(onInput));
    } catch (thrown) {
      undoWrites();
      if (thrown instanceof StopNode || isWriteRefused(thrown)) throw thrown;
      // A replay may have enough memory, and would then reach another state.
      if (thrown instanceof RangeError && thrown.message.includes('allocation failed')) throw thrown;
      if (thrown instanceof IgnoredWrite) return failed(ignoredWriteFailure(request.tag));
      if (isStackOverflow(thrown)) return failed(overflowFailure(request.tag), thrown);
      return failed(failure(`onInput threw ${thrownText(thrown)} on ${request.tag}`), thrown);
    }
    if (undoWrites() && namesAborts(s.usage)) return failed(failure(`onInput ${inheritedWriteWords}`));
    if (dismissPromise(next?.state.state))
      return failed(failure('onInput returned a promise: it must not be asynchronous'));
    if (next === undefined || !exceedsQuota(service, request, s, next)) return next;
    // Another node may have accepted the same request, so a refusal would be untrue.
    return sendTo === 'any node' ? undefined : refusing(s, id, outOfMemory);
  },
  // The runtime uses `redirect`, which a node never receives otherwise: a new message would renumber the user's.
  runtime: (s, { source, message: { seqno, leader: client } }) => {
    if (source !== versionSource) return undefined;
    if (client === versionSource) {
      const usage = configured(s.usage, s.state, seqno);
      return usage && { state: { ...s, usage }, sends: [] };
    }
    const isNew = seqno > (s.requests.get(client)?.seqno ?? -1);
    const reply = namesAborts(s.usage) ? failedTrial : overflowFailure('the request');
    return isNew ? refusing(s, { client, seqno }, reply) : undefined;
  },
});

/** Runs `onInput` for a packet, without the checks of purity. */
export type TryInput = (s: Node, packet: Packet<Tagged>) => Next;

const screened = (
  tryInput: TryInput,
  s: Node,
  packet: Packet<Message>,
  rehearser?: Rehearser,
): Packet<Message> | undefined => {
  const { source, target, message } = packet;
  if (message.tag !== 'input') return undefined;
  const input = (seqno: number, leader: EndPoint): Packet<Message> => ({
    source: versionSource,
    target,
    message: { tag: 'redirect', seqno, leader },
  });
  const { tag } = message.input;
  // A write to bytes would outlast the trial, and then take effect a second time in the step.
  const trial = tryRequest(rehearser, tag, jsonOf(message.input), () => seekingHiddenWrites(() => tryInput(s, packet)));
  if (E.isLeft(trial)) return s.usage === undefined ? input(1, versionSource) : input(message.seqno, source);
  const output = E.isRight(trial.right) ? trial.right.right?.state.requests.get(source)?.reply?.output : undefined;
  if (s.usage !== undefined && output === jsonOf(overflowFailure(tag))) return input(message.seqno, source);
  // An earlier version would acknowledge the write. An input without effect replaces the request until the switch.
  return !checksWrites(s.usage) && output === jsonOf(ignoredWriteFailure(tag)) ? input(1, versionSource) : undefined;
};

/** The parts that set and report the limits. `health` is the user's own. */
export const limitParts = (
  tryInput: TryInput,
  health: (s: Node) => NodeHealth = () => ({ owed: 0, figures: {} }),
): { readonly versions: Versions<unknown, Node, Message>; readonly health: (s: Node) => NodeHealth } => {
  // A node in memory may change its state in place, so it must not try a request.
  const screen = unlessInMemory(screened, () => undefined);
  return {
    versions: limitVersions<Node, Message>(
      (seqno) => ({ tag: 'redirect', seqno, leader: versionSource }),
      ({ usage }) => usage,
      (s) => ({ screen: (packet, rehearser) => screen(tryInput, s, packet, rehearser) }),
    ),
    health: (s) => ({ ...health(s), ...(s.usage && { memory: s.usage }) }),
  };
};
