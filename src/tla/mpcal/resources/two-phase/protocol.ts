/**
 * The model of variables that nodes share by two-phase commit (Gray, 1978). A label never waits in the middle: its
 * first write aborts the attempt, the node collects the votes in steps of their own, and the label runs again.
 */
import type { ModelIo, ResourceModel } from '../../shared/resource.js';
import { type Data, putAt, same } from '../../values/index.js';
import { readFromEnvironment } from '../environment.js';
import {
  cellOf,
  decode,
  encode,
  fits,
  rankOf,
  type SharedMessage,
  type SharedSettings,
  type SharedState,
  type Write,
} from './settings.js';

type Values = SharedState['values'];

const applied = (values: Values, { variable, path, value }: Write): Values => ({
  ...values,
  [variable]: putAt(values[variable] as Data, path, value),
});

const isActive = ({ phase }: SharedState): boolean => phase === 'preparing' || phase === 'holding';

const isOpen = (state: SharedState, node: number, transaction: number): boolean =>
  transaction > (state.finished[node - 1] as number);

/** The nodes that could have this replica now. */
const waiting = ({ node, peers }: SharedSettings, state: SharedState): number[] => {
  if (state.votedFor !== 0 || isActive(state)) return [];
  const others = peers.filter((peer) => isOpen(state, peer, state.asked[peer - 1] as number));
  return state.isWanted && state.phase === 'idle' ? [...others, node] : others;
};

const deadlineOf = ({ phase, deadlineMs }: SharedState): number =>
  phase === 'idle' ? Number.POSITIVE_INFINITY : deadlineMs;

/** The transitions of one replica within one action. */
class Transitions {
  readonly #settings: SharedSettings;
  readonly #io: ModelIo;

  constructor(settings: SharedSettings, io: ModelIo) {
    this.#settings = settings;
    this.#io = io;
  }

  resent(state: SharedState): SharedState {
    const tag = state.phase === 'preparing' ? 'prepare' : 'outcome';
    for (const node of state.missing) this.#io.send(node, encode(tag, state.transaction, state.writes));
    return { ...state, deadlineMs: this.#io.nowMs + this.#settings.resendMs };
  }

  /** Announces the outcome: a commit of `state.writes`, or an abort if there are none. */
  finished(state: SharedState): SharedState {
    return this.resent({ ...state, phase: 'finishing', missing: this.#settings.peers });
  }

  /** A free replica votes for the waiting node that ranks first. If that is its own node, it begins a transaction. */
  advanced(state: SharedState): SharedState {
    const { node, peers } = this.#settings;
    const [first] = waiting(this.#settings, state).sort((a, b) => this.#rank(state, a) - this.#rank(state, b));
    if (first === undefined) return state;
    if (first === node) {
      const transaction = state.transaction + 1;
      return this.resent({ ...state, isWanted: false, transaction, phase: 'preparing', missing: peers });
    }
    if (this.#io.nowMs < state.voteAtMs) return state;
    this.#io.send(first, encode('vote', state.asked[first - 1] as number));
    return { ...state, votedFor: first };
  }

  received(state: SharedState, node: number, message: SharedMessage): SharedState | undefined {
    const { tag, transaction } = message;
    if (tag === 'prepare') return isOpen(state, node, transaction) ? this.#asked(state, node, transaction) : state;
    if (tag === 'outcome') {
      const next = isOpen(state, node, transaction) ? this.#learned(state, node, message) : state;
      if (next !== undefined) this.#io.send(node, encode('ack', transaction));
      return next;
    }
    const isAwaited = transaction === state.transaction && state.phase === (tag === 'vote' ? 'preparing' : 'finishing');
    return isAwaited ? this.#answered(state, node) : state;
  }

  #rank({ lastWriter }: SharedState, node: number): number {
    return rankOf(this.#settings, lastWriter, node);
  }

  /** Two nodes that prepare at once may each hold a vote that the other needs, so the one that ranks later aborts. */
  #asked(before: SharedState, node: number, transaction: number): SharedState {
    const state = { ...before, asked: before.asked.with(node - 1, transaction) };
    if (state.votedFor === node) this.#io.send(node, encode('vote', transaction));
    const givesWay = state.phase === 'preparing' && this.#rank(state, node) < this.#rank(state, this.#settings.node);
    return givesWay ? this.finished({ ...state, isWanted: true }) : state;
  }

  #learned(state: SharedState, node: number, { transaction, writes }: SharedMessage): SharedState | undefined {
    const isCommit = writes.length > 0;
    const values = writes.reduce(
      (next: Values | undefined, write) => (next !== undefined && fits(next, write) ? applied(next, write) : undefined),
      state.values,
    );
    if (values === undefined || (isCommit && state.votedFor !== node)) return undefined;
    return {
      ...state,
      values,
      lastWriter: isCommit ? node : state.lastWriter,
      ...(state.votedFor === node ? { votedFor: 0, voteAtMs: this.#io.nowMs + 1 } : {}),
      finished: state.finished.with(node - 1, transaction),
    };
  }

  #answered(state: SharedState, node: number): SharedState {
    const missing = state.missing.filter((other) => other !== node);
    if (missing.length > 0) return { ...state, missing };
    if (state.phase === 'finishing') return { ...state, missing, phase: 'idle', writes: [] };
    return { ...state, missing, phase: 'holding', deadlineMs: this.#io.nowMs + this.#settings.resendMs };
  }
}

const initialState = ({ initial, nodeCount }: SharedSettings): SharedState => ({
  values: initial,
  lastWriter: 0,
  isWanted: false,
  transaction: 0,
  phase: 'idle',
  missing: [],
  writes: [],
  deadlineMs: 0,
  votedFor: 0,
  voteAtMs: 0,
  asked: Array.from({ length: nodeCount }, () => 0),
  finished: Array.from({ length: nodeCount }, () => 0),
});

export const sharedModel = (settings: SharedSettings): ResourceModel<SharedState> => ({
  init: initialState(settings),
  read: (state, access, { cells }) => {
    // The node that has this replica's vote may have committed already.
    if (state.votedFor !== 0) return undefined;
    const value = cellOf(state.values, access);
    readFromEnvironment(cells, access, value);
    return { state, value };
  },
  write: (state, access, value, io) => {
    if (state.votedFor === 0 && same(cellOf(state.values, access), value)) return state;
    const write = { variable: access.use.variable, path: access.path, value };
    const values = applied(state.values, write);
    if (settings.peers.length === 0) return { ...state, values };
    if (state.phase === 'holding') return { ...state, values, writes: [...state.writes, write] };
    io.want(true);
    return undefined;
  },
  commit: (state, io) => {
    if (state.phase !== 'holding' || state.writes.length === 0) return state;
    const transitions = new Transitions(settings, io);
    return transitions.advanced(transitions.finished({ ...state, lastWriter: settings.node }));
  },
  acquire: (state, _wanted, io) =>
    state.isWanted || isActive(state)
      ? undefined
      : new Transitions(settings, io).advanced({ ...state, isWanted: true }),
  receive: (state, node, payload, io) => {
    const message = decode(settings, payload);
    if (message === undefined || !settings.peers.includes(node)) return undefined;
    const transitions = new Transitions(settings, io);
    const next = transitions.received(state, node, message);
    return next && transitions.advanced(next);
  },
  dueAtMs: (state) =>
    waiting(settings, state).length === 0 ? deadlineOf(state) : Math.min(deadlineOf(state), state.voteAtMs),
  tick: (state, io) => {
    const transitions = new Transitions(settings, io);
    if (io.nowMs < deadlineOf(state)) return transitions.advanced(state);
    return transitions.advanced(state.phase === 'holding' ? transitions.finished(state) : transitions.resent(state));
  },
});
