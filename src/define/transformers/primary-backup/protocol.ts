/** The protocol of a primary or a backup (README.md, "Actions"). */
import { type ActionProtocol, type ActionStep, actionsOf, uncheckedProtocolOf } from '../../../protocol/actions.js';
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import type { Successor } from '../../../protocol/protocol.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { add, successor } from '../../../spec/nat.js';
import type { Packet } from '../../../spec/packet.js';
import { Divergence } from '../../../spec/stop-node.js';
import { versionSource } from '../../../spec/version-source.js';
import type { LimitedMachine } from '../state-machine/limits.js';
import type { Copy } from './copy.js';
import type { Entry, PairConstants, PairMessage, Reply } from './messages.js';
import { type Computed, computed, dropped } from './results.js';

/** One node. `A` is the machine's state. */
export interface PairNode<A> extends Copy<A> {
  readonly me: EndPoint;
  readonly constants: PairConstants;
  readonly count: number;
  /** How many of the `count` entries got no reply, such as the runtime's inputs. Replies do not number those. */
  readonly inputs?: number;
  readonly timeMs: number;
  readonly last: PersistentMap<EndPoint, Reply>;
  /** The head is at the backup, or on its way there. */
  readonly queue: readonly Entry[];
  readonly resendAtMs: number;
  /** On the backup: the digest of the last result, if the primary sent one. It is null if the two differed. */
  readonly digest?: number | null;
}

const primaryOf = <A>(s: PairNode<A>): EndPoint => s.constants.nodes[0] as EndPoint;
const backupOf = <A>(s: PairNode<A>): EndPoint => s.constants.nodes[1] as EndPoint;

const to = <A>(s: PairNode<A>, target: EndPoint, message: PairMessage): Packet<PairMessage> => ({
  source: s.me,
  target,
  message,
});

const confirmsResults = <A>({ serviceLimits }: LimitedMachine<A>, { usage, constants }: PairNode<A>): boolean =>
  serviceLimits !== undefined &&
  usage !== undefined &&
  (usage.version ?? 2) >= serviceLimits.confirmedSince &&
  constants.parameters.confirmResults !== 0;

/** Sends the head of the queue, if there is one. */
const replicating = <A>(
  machine: LimitedMachine<A>,
  s: PairNode<A>,
  nowMs: number,
): Successor<PairNode<A>, PairMessage> => {
  const [entry] = s.queue;
  if (entry === undefined) return { state: s, sends: [] };
  const isCompared = entry.client !== versionSource && confirmsResults(machine, s);
  const digest = isCompared && { digest: computed(machine, s, entry).digest() };
  return {
    state: { ...s, resendAtMs: add(nowMs, s.constants.parameters.resendMs) },
    sends: [to(s, backupOf(s), { tag: 'replicate', index: successor(s.count), entry, ...digest })],
  };
};

const applied = <A>(s: PairNode<A>, entry: Entry, { copy, reply }: Omit<Computed<A>, 'digest'>): PairNode<A> => {
  const { client, seqno, timeMs } = entry;
  const count = successor(s.count);
  const { inputs = 0 } = s;
  if (reply === undefined) return { ...s, ...copy, count, timeMs, inputs: successor(inputs) };
  const last = s.last.set(client, { tag: 'reply', seqno, index: count - inputs, body: reply });
  return { ...s, ...copy, count, timeMs, last };
};

/** The backup decides, and stores its decision, so that a delayed copy of the entry cannot change it. */
const stored = <A>(
  machine: LimitedMachine<A>,
  { digest: _, ...s }: PairNode<A>,
  { entry, digest }: Extract<PairMessage, { tag: 'replicate' }>,
): PairNode<A> => {
  const result = computed(machine, s, entry);
  if (digest === undefined) return applied(s, entry, result);
  if (digest === result.digest()) return { ...applied(s, entry, result), digest };
  return { ...applied(s, entry, dropped(machine, s)), digest: null };
};

/** The primary follows the backup's decision. It computes another digest only if it has restarted with other code. */
const committed = <A>(
  machine: LimitedMachine<A>,
  s: PairNode<A>,
  entry: Entry,
  digest: number | null | undefined,
): PairNode<A> => {
  if (digest === null) return applied(s, entry, dropped(machine, s));
  const result = computed(machine, s, entry);
  if (digest === undefined || digest === result.digest()) return applied(s, entry, result);
  throw new Divergence(
    `the backup has stored entry ${s.count + 1} with the result that this node computed before it restarted, and this node now computes another. Start it once with its earlier code and Node.js`,
  );
};

export const pairProtocol = <A>(
  machine: LimitedMachine<A>,
): ActionProtocol<PairConstants, PairNode<A>, PairMessage, ActionStep<PairMessage>> => {
  const { on, onAt, at } = actionsOf<PairNode<A>, PairMessage>();
  const init = (constants: PairConstants, me: EndPoint): PairNode<A> => ({
    me,
    constants,
    machine: machine.initial,
    count: 0,
    timeMs: 0,
    last: PersistentMap.empty(),
    queue: [],
    resendAtMs: 0,
  });
  const confirming = (state: PairNode<A>): Successor<PairNode<A>, PairMessage> => {
    const { count: index, digest } = state;
    const message: PairMessage = { tag: 'replicated', index, ...(digest !== undefined && { digest }) };
    return { state, sends: [to(state, primaryOf(state), message)] };
  };
  return uncheckedProtocolOf(`${machine.name}-primary-backup`, init, {
    enqueue: onAt('request', (s, { source: client, message: { seqno, body } }, nowMs) => {
      const newest = s.queue.findLast((entry) => entry.client === client) ?? s.last.get(client);
      if (s.me !== primaryOf(s) || seqno <= (newest?.seqno ?? -1)) return undefined;
      if (s.queue.length >= s.constants.parameters.queueMax) return undefined;
      const timeMs = Math.max(nowMs, s.queue.at(-1)?.timeMs ?? s.timeMs);
      const state = { ...s, queue: [...s.queue, { client, seqno, body, timeMs }] };
      return s.queue.length === 0 ? replicating(machine, state, nowMs) : { state, sends: [] };
    }),
    replyAgain: on('request', (s, { source, message }) => {
      const last = s.last.get(source);
      return s.me === primaryOf(s) && last?.seqno === message.seqno
        ? { state: s, sends: [to(s, source, last)] }
        : undefined;
    }),
    resend: at(
      (s) => (s.queue.length === 0 ? Infinity : s.resendAtMs),
      (s, nowMs) => replicating(machine, s, nowMs),
    ),
    commit: onAt('replicated', (s, { source, message }, nowMs) => {
      const [entry, ...queue] = s.queue;
      if (entry === undefined || source !== backupOf(s) || message.index !== s.count + 1) return undefined;
      const { state, sends } = replicating(machine, { ...committed(machine, s, entry, message.digest), queue }, nowMs);
      const reply = state.last.get(entry.client);
      return { state, sends: reply?.seqno === entry.seqno ? [to(s, entry.client, reply), ...sends] : sends };
    }),
    store: on('replicate', (s, { source, message }) =>
      s.me === backupOf(s) && source === primaryOf(s) && message.index === s.count + 1
        ? confirming(stored(machine, s, message))
        : undefined,
    ),
    confirmAgain: on('replicate', (s, { source, message: { index } }) =>
      s.me === backupOf(s) && source === primaryOf(s) && index === s.count ? confirming(s) : undefined,
    ),
  }) as never;
};
