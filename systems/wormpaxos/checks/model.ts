/**
 * The protocol on the registers' spec (README.md, "Checks"). A call ends in every way that the spec allows, and its
 * result is consumed at once or never. A replica may suspect the others at any time.
 */
import { type ActionModel, always, sometimes } from '../../../src/checks/index.js';
import { bootSource, type EndPoint, endPoint, O, type Packet, PersistentMap } from '../../../src/protocol/index.js';
import { equalBytes, equalValues } from '../../../src/refinement/index.js';
import { counter } from '../../../src/replication/index.js';
import { ServiceHistory } from '../../../src/replication/refinement/index.js';
import type { Call } from '../../wormspace/public/shared.js';
import { type Register, registers } from '../../wormspace/public/spec.js';
import { paxosProtocol, type Replica } from '../protocol.js';
import { type Configuration, defaultParameters, type PaxosMessage } from '../shared.js';

interface State {
  readonly replicas: readonly Replica[];
  /** By position: the register, the value that it ever held, and whether a replica has announced that. */
  readonly log: readonly { readonly register: Register; readonly value: Uint8Array | null; readonly isTold: boolean }[];
  /** By replica: whether its client has asked, and the session that it was told. */
  readonly clients: readonly { readonly hasAsked: boolean; readonly session: number | null }[];
}

type Kind = 'ask' | 'write' | 'return' | 'land' | 'suspect' | 'hear' | 'learn' | 'trim' | 'restart';

/** `at` is a position or another replica, and `choice` is one of the spec's outcomes. */
interface Action {
  readonly tag: Kind;
  readonly replica: number;
  readonly at: number;
  readonly choice: number;
}

const client = endPoint('10.0.1.1:7000');

/** Above every position, so that an open write can take its position as its ID. */
const firstCall = 100;

/** A state of a model holds no functions, so a replica has its application only during a step. */
const withApplication = (s: Replica, app: Configuration['app'] | null): Replica => ({
  ...s,
  constants: { me: s.constants.me, configuration: { ...s.constants.configuration, app: app as Configuration['app'] } },
});

/** Call IDs and catch-up timers decide nothing on the spec, and would only multiply the states. */
const normalized = (s: Replica): Replica => ({
  ...withApplication(s, null),
  control: { ...s.control, nextCall: firstCall, executedAtHeartbeat: -1 },
  calls: PersistentMap.of(
    [...s.slots].flatMap(([at, { status }]) => (status === 'writing' ? [[at, { op: 'write', at }] as const] : [])),
  ),
});

const holding = (cell: State['log'][number], register: Register): State['log'][number] => ({
  ...cell,
  register,
  value: typeof register.content === 'string' ? cell.value : register.content,
});

const effectOf = (state: State, { message: m }: Packet<PaxosMessage>): State => {
  if (m.tag === 'opened')
    return { ...state, clients: state.clients.with(m.token, { hasAsked: true, session: m.session }) };
  if (m.tag === 'written')
    return { ...state, log: state.log.map((cell, opn) => (opn === m.opn ? { ...cell, isTold: true } : cell)) };
  if (m.tag !== 'registerCall' || m.call.op !== 'trim') return state;
  const { call } = m;
  const trimmed = (register: Register): Register => registers.outcomes(register, call)[0]?.[0] as Register;
  return {
    ...state,
    log: state.log.map((cell, opn) => (opn <= call.segment ? holding(cell, trimmed(cell.register)) : cell)),
  };
};

/** One action of a replica, and then all that it can execute. */
const stepped = (
  before: State,
  replica: number,
  name: string,
  source?: EndPoint,
  message?: PaxosMessage,
): State | undefined => {
  const s = withApplication(before.replicas[replica] as Replica, counter);
  const packet = message && { source: source as EndPoint, target: s.constants.me, message };
  const [step] = paxosProtocol.stepsFor(name, s, packet, 0);
  const next = step && O.toUndefined(paxosProtocol.step(s, step));
  if (next === undefined) return undefined;
  const moved = { ...before, replicas: before.replicas.with(replica, normalized(next.state)) };
  const state = next.sends.reduce(effectOf, moved as State);
  return stepped(state, replica, name === 'decide' ? 'execute' : 'decide') ?? state;
};

const writeOf = (s: Replica, opn: number): Call | undefined => {
  const slot = s.slots.get(opn);
  return slot?.status === 'writing' ? { op: 'write', address: opn, value: slot.batch, token: null } : undefined;
};

const nextState = (state: State, { tag, replica, at, choice }: Action): State | undefined => {
  const s = state.replicas[replica] as Replica;
  const other = state.replicas[at % state.replicas.length] as Replica;
  const cell = state.log[at] as State['log'][number];
  switch (tag) {
    case 'ask': {
      const clients = state.clients.with(replica, { hasAsked: true, session: null });
      return stepped({ ...state, clients }, replica, 'process', client, {
        tag: 'open',
        token: replica,
        ordered: false,
        opener: '',
      });
    }
    case 'return': {
      const [register, result] = registers.outcomes(cell.register, writeOf(s, at) as Call)[choice] ?? [];
      if (register === undefined || result === undefined) return undefined;
      const log = state.log.with(at, holding(cell, register));
      return stepped({ ...state, log }, replica, 'process', s.constants.me, { tag: 'registerReturn', id: at, result });
    }
    case 'land':
      return {
        ...state,
        log: state.log.with(at, holding(cell, registers.happens?.(cell.register)[choice] as Register)),
      };
    case 'hear': {
      const { epoch, next } = other.control;
      return stepped(state, replica, 'process', other.constants.me, {
        tag: 'heartbeat',
        epoch,
        executed: other.executor.opsComplete,
        next,
        time: 0,
      });
    }
    case 'learn': {
      const source = s.constants.configuration.replicas.find((address) => address !== s.constants.me);
      return stepped(state, replica, 'process', source, { tag: 'written', opn: at, batch: cell.value as Uint8Array });
    }
    case 'restart':
      return stepped(state, replica, 'boot', bootSource, { tag: 'boot', seed: 0 });
    default:
      return stepped(state, replica, tag === 'suspect' ? 'heartbeat' : tag);
  }
};

function* actionsIn({ replicas, log, clients }: State): Iterable<Action> {
  for (const [replica, s] of replicas.entries()) {
    const action = (tag: Kind, at = 0, choice = 0): Action => ({ tag, replica, at, choice });
    yield* (['write', 'suspect', 'trim', 'restart'] as const).map((tag) => action(tag));
    if (clients[replica]?.hasAsked === false) yield action('ask');
    for (const at of replicas.keys()) if (at !== replica) yield action('hear', at);
    for (const [at, { register, isTold }] of log.entries()) {
      const call = writeOf(s, at);
      if (isTold) yield action('learn', at);
      for (const choice of call === undefined ? [] : registers.outcomes(register, call).keys())
        yield action('return', at, choice);
      for (const choice of replica === 0 ? (registers.happens?.(register) ?? []).keys() : [])
        yield action('land', at, choice);
    }
  }
}

/** The tokens of the sessions after `count` positions, by the values that the registers held. */
const tokensAfter = (configuration: Configuration, { log }: State, count: number) => {
  const history = new ServiceHistory(configuration);
  for (const { value } of log.slice(0, count)) if (value !== null) history.append(value);
  return history.folds[count]?.tokens;
};

/** `size` replicas with one client each, and a log of `positions` registers. The coordinator changes once at most. */
export const paxosModel = (leadership: number, size: number, positions: number): ActionModel<State, Action> => {
  const replicas = Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
  const parameters = {
    ...defaultParameters,
    leadership,
    segmentBatches: 1,
    heartbeatPeriodMs: 0,
    suspectMs: -1,
    retainOpsMax: 0,
  };
  const configuration: Configuration = { replicas, app: counter, parameters };
  const executedBy = (state: State): readonly number[] => state.replicas.map(({ executor }) => executor.opsComplete);
  return {
    name: `wormpaxos with ${size} replicas and ${positions} positions, on the spec of the registers`,
    init: () => [
      {
        replicas: replicas.map((me) => normalized(paxosProtocol.init(configuration, me))),
        log: Array.from({ length: positions }, () => ({ register: registers.init, value: null, isTold: false })),
        clients: replicas.map(() => ({ hasAsked: false, session: null })),
      },
    ],
    actions: actionsIn,
    next: nextState,
    within: (state) => state.replicas.every(({ control }) => control.next <= positions && control.epoch <= 1),
    properties: [
      always("a replica's sessions are the fold of the registers before its position", (state: State) =>
        state.replicas.every(({ executor: e }) =>
          equalValues(e.machine.sessions.tokens, tokensAfter(configuration, state, e.opsComplete)),
        ),
      ),
      always('a client receives the session that the registers assign to it', (state: State) => {
        const tokens = tokensAfter(configuration, state, Math.max(...executedBy(state)));
        return state.clients.every(({ session }, token) => session === null || tokens?.get(token) === session);
      }),
      always('a majority has executed every position that is trimmed', (state: State) =>
        state.log.every(
          ({ register }, opn) =>
            register.content !== 'trimmed' || 2 * executedBy(state).filter((count) => count > opn).length > size,
        ),
      ),
      sometimes('a register is trimmed', ({ log }: State) =>
        log.some(({ register }) => register.content === 'trimmed'),
      ),
      sometimes("a replica's write loses to another batch", (state: State) =>
        state.replicas.some((s) =>
          [...s.slots].some(([opn, { batch }]) => !equalBytes(state.log[opn]?.value ?? batch, batch)),
        ),
      ),
    ],
  };
};
