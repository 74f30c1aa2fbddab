/**
 * WormLog's protocol (README.md). It knows the registers only by their calls and returns. A node with the role
 * `sequencer` hands out positions. Every other node, usually a library, executes the requests of its program.
 */
import {
  actionsOf,
  type EndPoint,
  equalBytes,
  libraryCaller,
  type Next,
  PersistentMap,
  type Successor,
  uncheckedProtocolOf,
} from '../../src/protocol/index.js';
import { type Call, covers, handOver, type Result, type Token } from '../wormspace/public/shared.js';
import {
  addressAt,
  type Configuration,
  floorIn,
  junk,
  type Message,
  type Outcome,
  ownerValue,
  stored,
  type Task,
} from './shared.js';

export interface Sequencer {
  readonly mode: 'standby' | 'claiming' | 'sealing' | 'serving';
  readonly term: number;
  /** The highest segment that is known to have an owner, or 0. */
  readonly segment: number;
  /** The positions from `next` up to `end` are still to be filled (sealing) or granted (serving). */
  readonly next: number;
  readonly end: number;
  /** The tokens of the last two segments. */
  readonly tokens: readonly Token[];
  /** The time of the takeover (standby), or of the next heartbeat. */
  readonly dueMs: number;
}

export interface Node {
  readonly me: EndPoint;
  readonly constants: Configuration;
  /** Tells this process's asks from those of an earlier one at the same address. */
  readonly nonce: number;
  readonly nextRequest: number;
  readonly nextCall: number;
  /** By request ID. A sequencer uses `segmentTask`, and a position plus 1 for the filling of that position. */
  readonly tasks: PersistentMap<number, Task>;
  /** The task of each open call. */
  readonly calls: PersistentMap<number, number>;
  readonly sequencer: Sequencer | null;
}

type Moved = Successor<Node, Message>;

const segmentTask = 0;

const quiet = (state: Node): Moved => ({ state, sends: [] });

const sending = (state: Node, targets: readonly EndPoint[], message: Message): Moved => ({
  state,
  sends: targets.map((target) => ({ source: state.me, target, message })),
});

const calling = (s: Node, key: number, task: Pick<Task, 'request' | 'position'>, call: Call): Moved => {
  const tasks = s.tasks.set(key, { request: task.request, position: task.position, call, dueMs: null });
  const state = { ...s, tasks, calls: s.calls.set(s.nextCall, key), nextCall: s.nextCall + 1 };
  return sending(state, [s.me], { tag: 'registerCall', id: s.nextCall, call });
};

const asking = (s: Node, id: number, request: Task['request'], skip: number | null, nowMs: number): Moved => {
  const task = { request, position: 0, call: null, dueMs: nowMs + s.constants.parameters.retryMs };
  const writer = request?.op === 'append' ? s.me : null;
  const state = { ...s, tasks: s.tasks.set(id, task) };
  return sending(state, s.constants.roles.sequencer, { tag: 'ask', nonce: s.nonce, id, writer, skip });
};

const replying = (s: Node, id: number, outcome: Outcome): Moved =>
  sending({ ...s, tasks: s.tasks.delete(id) }, [libraryCaller], { tag: 'reply', id, outcome });

/** A failed write may still land, so the task stays at its position. Its token is spent. */
const pausing = (s: Node, key: number, task: Task, nowMs: number): Moved => {
  const call = task.call?.op === 'write' ? { ...task.call, token: null } : task.call;
  return quiet({ ...s, tasks: s.tasks.set(key, { ...task, call, dueMs: nowMs + s.constants.parameters.retryMs }) });
};

const junkAt = (s: Node, position: number): Call => ({
  op: 'write',
  address: addressAt(s.constants, position),
  value: junk,
  token: null,
});

const requestReturned = (s: Node, id: number, task: Task, result: Result, nowMs: number): Moved => {
  const { request, position } = task;
  if (result.is === 'refused' && result.reason === 'tooLarge') return replying(s, id, { is: 'tooLarge' });
  const isLookup = request?.op === 'read' || request?.op === 'fill';
  if (result.is === 'refused' && result.reason === 'unallocated' && isLookup)
    return replying(s, id, { is: 'beyondTail' });
  if (result.is === 'unknown' || result.is === 'refused' || result.is === 'captured')
    return pausing(s, id, task, nowMs);
  const isJunk = result.is === 'written' && result.value.length === 0;
  if (isLookup) {
    if (result.is !== 'written') return replying(s, id, result);
    return replying(s, id, isJunk ? { is: 'hole' } : { is: 'entry', value: result.value.slice(1) });
  }
  if (request?.op === 'append' && result.is === 'trimmed') return replying(s, id, result);
  // Junk at the tail may be the work of a newer sequencer, which has already granted later positions.
  if (isJunk || (request?.op === 'tail' && result.is === 'trimmed')) return asking(s, id, request, position, nowMs);
  return replying(s, id, { is: 'at', position });
};

const withSequencer = (s: Node, q: Sequencer, changes: Partial<Sequencer>): Node => ({
  ...s,
  sequencer: { ...q, ...changes },
});

const standingBy = (s: Node, q: Sequencer, segment: number, nowMs: number): Node => {
  const { roles, parameters } = s.constants;
  const dueMs = nowMs + parameters.takeoverMs * (1 + roles.sequencer.indexOf(s.me));
  const idle =
    q.mode === 'standby'
      ? s
      : { ...s, tasks: PersistentMap.empty<number, Task>(), calls: PersistentMap.empty<number, number>() };
  return withSequencer(idle, q, { mode: 'standby', segment, next: 0, end: 0, tokens: [], dueMs });
};

const claiming = (s: Node, term: number, segment: number, floor: number): Moved =>
  calling(
    s,
    segmentTask,
    { request: null, position: floor },
    { op: 'alloc', segment, owner: ownerValue(floor, term, s.me) },
  );

const sequencerReturned = (s: Node, q: Sequencer, key: number, task: Task, result: Result, nowMs: number): Moved => {
  const { call } = task;
  const { segmentLength } = s.constants.parameters;
  const done = { ...s, tasks: s.tasks.delete(key) };
  if (call?.op === 'captureSegment') {
    // Without a token, appends only take one more round trip.
    const tokens = result.is === 'captured' ? [...q.tokens.slice(-1), result.token] : q.tokens;
    const first = call.segment * segmentLength;
    if (q.mode === 'serving') return quiet(withSequencer(done, q, { tokens, end: first + segmentLength }));
    return quiet(withSequencer(done, q, { tokens, mode: 'sealing', next: task.position * segmentLength, end: first }));
  }
  if (result.is !== 'written' && result.is !== 'trimmed') return pausing(s, key, task, nowMs);
  if (call?.op !== 'alloc') return quiet(done);
  const { segment } = call;
  const known = withSequencer(s, q, { segment });
  if (result.is === 'written' && equalBytes(result.value, call.owner))
    return calling(known, key, task, { op: 'captureSegment', segment });
  if (q.mode === 'serving') return quiet(standingBy(s, q, segment, nowMs));
  return claiming(known, q.term, segment + 1, result.is === 'written' ? floorIn(result.value) : segment + 1);
};

const { on, onAt, at, when, choosing, onBoot } = actionsOf<Node, Message>();

/** An action of a sequencer in `mode` that needs neither a packet nor the clock. */
const whenIn = (mode: Sequencer['mode'], act: (s: Node, q: Sequencer) => Next<Node, Message>) =>
  when((s) => (s.sequencer?.mode === mode ? act(s, s.sequencer) : undefined));

const init = (constants: Configuration, me: EndPoint): Node => ({
  me,
  constants,
  nonce: 0,
  nextRequest: 0,
  nextCall: 0,
  tasks: PersistentMap.empty(),
  calls: PersistentMap.empty(),
  sequencer: constants.roles.sequencer.includes(me)
    ? { mode: 'standby', term: 0, segment: 0, next: 0, end: 0, tokens: [], dueMs: 0 }
    : null,
});

export const logProtocol = uncheckedProtocolOf('wormlog', init, {
  boot: onBoot((s, { nowMs, seed }) => {
    const q = s.sequencer;
    if (q === null) return quiet({ ...s, nonce: seed });
    const isFounder = q.term === 0 && q.segment === 0 && s.constants.roles.sequencer[0] === s.me;
    return quiet(isFounder ? s : standingBy(s, q, q.segment, nowMs));
  }),
  request: onAt('request', (before, { source, message: { id, request } }, nowMs) => {
    if (source !== libraryCaller || before.sequencer !== null || id < before.nextRequest) return undefined;
    const s = { ...before, nextRequest: id + 1 };
    if (request.op !== 'read' && request.op !== 'fill') return asking(s, id, request, null, nowMs);
    const { position } = request;
    const read: Call = { op: 'read', address: addressAt(s.constants, position) };
    return calling(s, id, { request, position }, request.op === 'read' ? read : junkAt(s, position));
  }),
  granted: on('grant', (s, { source, message: { nonce, id, position, token } }) => {
    const request = s.tasks.get(id)?.call === null ? s.tasks.get(id)?.request : undefined;
    if (!request || nonce !== s.nonce || !s.constants.roles.sequencer.includes(source)) return undefined;
    const address = addressAt(s.constants, position);
    if (request.op === 'append')
      return calling(s, id, { request, position }, { op: 'write', address, value: stored(request.value), token });
    if (request.op !== 'trim') return calling(s, id, { request, position }, { op: 'read', address });
    if (request.position > position) return replying(s, id, { is: 'beyondTail' });
    const { segmentLength } = s.constants.parameters;
    const segments = Math.floor(request.position / segmentLength);
    if (segments === 0) return replying(s, id, { is: 'at', position: 0 });
    return calling(s, id, { request, position: segments * segmentLength }, { op: 'trim', segment: segments - 1 });
  }),
  returned: onAt('registerReturn', (before, { message: { id, result } }, nowMs) => {
    const key = before.calls.get(id);
    if (key === undefined) return undefined;
    const s = { ...before, calls: before.calls.delete(id) };
    const task = s.tasks.get(key) as Task;
    if (s.sequencer === null) return requestReturned(s, key, task, result, nowMs);
    return sequencerReturned(s, s.sequencer, key, task, result, nowMs);
  }),
  retry: choosing<number>((s) => [...s.tasks.keys()]).at(
    (s) => Math.min(...[...s.tasks.values()].map(({ dueMs }) => dueMs ?? Infinity)),
    (s, nowMs, key) => {
      const task = s.tasks.get(key);
      if (task === undefined || (task.dueMs ?? Infinity) > nowMs) return undefined;
      return task.call === null ? asking(s, key, task.request, null, nowMs) : calling(s, key, task, task.call);
    },
  ),
  grant: on('ask', (s, { source, message: { nonce, id, writer, skip } }) => {
    const q = s.sequencer;
    if (q?.mode !== 'serving' || q.next === q.end) return undefined;
    const position = skip === q.next ? q.next + 1 : q.next;
    if (position === q.end) return quiet(withSequencer(s, q, { next: position }));
    const address = addressAt(s.constants, position);
    const own = q.tokens.find((one) => covers(one, address));
    const token = writer === null || own === undefined ? null : handOver(own, address, writer);
    const state = withSequencer(s, q, { next: writer === null ? position : position + 1 });
    return sending(state, [source], { tag: 'grant', nonce, id, position, token });
  }),
  takeOver: at(
    ({ sequencer: q }) => (q?.mode === 'standby' ? q.dueMs : Infinity),
    (s, nowMs) => {
      const q = s.sequencer as Sequencer;
      const dueMs = nowMs + s.constants.parameters.heartbeatMs;
      return claiming(withSequencer(s, q, { mode: 'claiming', term: q.term + 1, dueMs }), q.term + 1, q.segment, 0);
    },
  ),
  // A capture would not do: the old sequencer may still run, and its appenders could then win earlier positions.
  seal: whenIn('sealing', (s, q) =>
    q.next < q.end && s.tasks.size < s.constants.parameters.sealWindow
      ? calling(
          withSequencer(s, q, { next: q.next + 1 }),
          q.next + 1,
          { request: null, position: q.next },
          junkAt(s, q.next),
        )
      : undefined,
  ),
  serve: whenIn('sealing', (s, q) =>
    q.next === q.end && s.tasks.size === 0
      ? quiet(withSequencer(s, q, { mode: 'serving', end: q.end + s.constants.parameters.segmentLength }))
      : undefined,
  ),
  extend: whenIn('serving', (s, q) => {
    const { segmentLength } = s.constants.parameters;
    if (s.tasks.size > 0 || 2 * (q.end - q.next) > segmentLength) return undefined;
    return claiming(s, q.term, q.end / segmentLength, Math.floor(q.next / segmentLength));
  }),
  beat: at(
    ({ sequencer: q }) => (q === null || q.mode === 'standby' ? Infinity : q.dueMs),
    (s, nowMs) => {
      const q = s.sequencer as Sequencer;
      const state = withSequencer(s, q, { dueMs: nowMs + s.constants.parameters.heartbeatMs });
      const others = s.constants.roles.sequencer.filter((other) => other !== s.me);
      return sending(state, others, { tag: 'heartbeat', segment: q.segment });
    },
  ),
  follow: onAt('heartbeat', (s, { source, message: { segment } }, nowMs) => {
    const q = s.sequencer;
    if (q === null || !s.constants.roles.sequencer.includes(source)) return undefined;
    const isCurrent = segment > q.segment || (segment === q.segment && q.mode === 'standby');
    return isCurrent ? quiet(standingBy(s, q, segment, nowMs)) : undefined;
  }),
  status: on('statusRequest', (s, { source, message: { nonce } }) =>
    sending(s, [source], {
      tag: 'status',
      nonce,
      sequencer: s.sequencer?.mode ?? 'none',
      next: s.sequencer?.next ?? 0,
    }),
  ),
});
