/**
 * The protocol as a model in which libraries follow scripts of calls on one register, under the register's monitor. A
 * request stays in the network forever, so it may arrive late, never or repeatedly. To keep the model small, a reply
 * arrives in the step that sends it or is lost; the simulator covers late replies.
 */
import { always, PartPool, type SuccessorModel, sometimes } from '../../../src/checks/index.js';
import {
  type ActionStep,
  bootSource,
  defaultsIn,
  type EndPoint,
  endPoint,
  holds,
  libraryCaller,
  O,
  type Packet,
  violated,
} from '../../../src/protocol/index.js';
import { type MonitorState, monitorOf, showValue } from '../../../src/refinement/index.js';
import { wormProtocol } from '../protocol/protocol.js';
import { initialLibrary, type Node, type Step } from '../protocol/state.js';
import type { Call } from '../shared/calls.js';
import { type Configuration, parameterTable } from '../shared/configuration.js';
import { paxosRequests, type WormMessage } from '../shared/messages.js';
import { handOver, type Token, unsafeToken } from '../shared/tokens.js';
import { type Register, registers } from '../spec.js';

type ScriptedCall = 'write' | 'unsafe' | 'tokenWrite' | 'read' | 'listen' | 'capture' | 'captureSegment' | 'trim';

/** The calls of each library, in order. Each library writes its own number. */
export type Scripts = readonly (readonly ScriptedCall[])[];

export interface RegisterModelParts {
  readonly name: string;
  readonly implementation: 'paxos' | 'chain';
  readonly servers: number;
  /** Each entry is an initial state. */
  readonly scripts: readonly Scripts[];
  readonly reconfigurations: number;
}

/** What the model knows besides the nodes and the network. */
interface Ghost {
  readonly monitor: MonitorState<Register, Call>;
  /** The calls that have not started. */
  readonly scripts: Scripts;
  /** The latest token. Every `tokenWrite` uses it, so a script with two of them uses it twice. */
  readonly token: Token | null;
  readonly reconfigurations: number;
}

type Sent = Packet<WormMessage>;

interface State {
  /** The servers, then the libraries. */
  readonly nodes: readonly Node[];
  readonly network: readonly Sent[];
  readonly ghost: Ghost;
}

interface Move extends Step {
  readonly label: string;
}

interface Hash {
  readonly hi: number;
  readonly lo: number;
}

type Emit = (label: string, state: State) => void;

const monitor = monitorOf(registers);

const paxosReplies = ['report', 'promise', 'promiseSegment', 'accepted', 'nack', 'gone'];

/** The tags of packets that arrive at once or never. */
const transient = new Set([...paxosReplies, 'reply', 'seal', 'page']);

/** A cache whose keys are interned values. */
const cached = <A, B, V>(compute: (a: A, b: B) => V): ((a: A, b: B) => V) => {
  const known = new Map<A, Map<B, V>>();
  return (a, b) => {
    const row = known.get(a) ?? new Map<B, V>();
    known.set(a, row);
    if (!row.has(b)) row.set(b, compute(a, b));
    return row.get(b) as V;
  };
};

const callFor = (scripted: ScriptedCall, number: number, me: EndPoint, token: Token | null): Call => {
  if (scripted === 'trim' || scripted === 'captureSegment') return { op: scripted, segment: 0 };
  if (scripted === 'read' || scripted === 'capture') return { op: scripted, address: 0 };
  if (scripted === 'listen') return { op: scripted, address: 0, patient: false };
  const tokens = { write: null, unsafe: unsafeToken, tokenWrite: token && handOver(token, 0, me) };
  return { op: 'write', address: 0, value: Uint8Array.of(number), token: tokens[scripted] };
};

/** The sealed servers in ascending order, with each of them as the head. Only the last of them proposes. */
const chainsFor = ({ me, constants, link }: Node): readonly (readonly number[])[] => {
  const members = link.seals?.flatMap((synced, index) => (synced === null ? [] : [index])) ?? [];
  if (members.at(-1) !== constants.nodes.indexOf(me)) return [];
  return members.map((head) => [head, ...members.filter((other) => other !== head)]);
};

class RegisterModel {
  readonly #parts: RegisterModelParts;
  readonly #constants: Configuration;
  /** The tags of packets that always arrive at once. */
  readonly #reliable: ReadonlySet<string>;
  readonly #pool = new PartPool<object>();

  constructor(parts: RegisterModelParts) {
    const server = Array.from({ length: parts.servers }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
    const isChain = parts.implementation === 'chain';
    // A second attempt is how a library finds a new head, and how a listener completes a half-written value.
    const retries = isChain || parts.scripts.flat(2).includes('listen');
    const own = { registers: Number(isChain), registerResendMs: 0, registerAttemptsMax: retries ? 2 : 1 };
    this.#parts = parts;
    this.#constants = { nodes: server, roles: { server }, parameters: { ...defaultsIn(parameterTable), ...own } };
    // The other models explore Paxos, so the chain's model writes a configuration register in one step.
    this.#reliable = new Set(isChain ? [...paxosRequests, ...paxosReplies, 'sealed'] : []);
  }

  /** A cluster in which segment 0 is allocated, and every library knows it. */
  initial(scripts: Scripts): State {
    const libraries = scripts.map((_, i) => endPoint(`10.0.2.${i + 1}:7000`));
    const addresses = [...this.#constants.nodes, ...libraries];
    const nodes = addresses.map((me) => wormProtocol.init(this.#constants, me));
    const call: Call = { op: 'alloc', segment: 0, owner: Uint8Array.of(0) };
    const queue: Sent[] = [
      ...addresses.map((target, i): Sent => ({ source: bootSource, target, message: { tag: 'boot', seed: 64 * i } })),
      ...libraries.map(
        (target): Sent => ({ source: libraryCaller, target, message: { tag: 'registerCall', id: 0, call } }),
      ),
    ];
    for (const boot of queue) {
      const cascade = [boot];
      for (const packet of cascade) {
        const at = addresses.indexOf(packet.target);
        const move = at < 0 ? undefined : this.#consumed(nodes[at] as Node, packet);
        if (move === undefined) continue;
        nodes[at] = move.state;
        cascade.push(...move.sends);
      }
    }
    const { reconfigurations } = this.#parts;
    return { nodes, network: [], ghost: { monitor: monitor.init, scripts, token: null, reconfigurations } };
  }

  /** Paxos treats all servers alike, so its key leaves out which server has which part of the state. */
  key({ nodes, network, ghost }: State): Int32Array {
    const { servers, implementation } = this.#parts;
    const sums = Array.from({ length: servers + 1 }, () => ({ hi: 0, lo: 0 }));
    const add = (at: number, { hi, lo }: Hash): void => {
      const sum = sums[at] as { hi: number; lo: number };
      sum.hi = (sum.hi + hi) | 0;
      sum.lo = (sum.lo + lo) | 0;
    };
    add(servers, this.#pool.of(ghost));
    if (implementation === 'chain') for (const part of [...nodes, ...network]) add(servers, this.#pool.of(part));
    else {
      for (const node of nodes) for (const [at, hash] of this.#hashesOf(node, null)) add(at, hash);
      for (const packet of network) add(this.#constants.nodes.indexOf(packet.target), this.#hashOf(packet, null));
    }
    const rest = sums.pop() as Hash;
    const key = new Int32Array(2 * servers + 2);
    for (const [i, { hi, lo }] of [rest, ...sums.sort((a, b) => a.hi - b.hi || a.lo - b.lo)].entries()) {
      key[2 * i] = hi;
      key[2 * i + 1] = lo;
    }
    return key;
  }

  readonly #hashOf = cached(({ source, message }: Sent, _: null): Hash => this.#pool.of({ source, message }));

  /** The hashes of a node's parts, each with the index of the server that it concerns, or the next index for none. */
  readonly #hashesOf = cached(({ me, store, library }: Node, _: null): readonly (readonly [number, Hash])[] => {
    const at = this.#constants.nodes.indexOf(me);
    if (at >= 0) return [[at, this.#pool.of(store)]];
    const [operation] = library.operations.values();
    return [
      [
        this.#parts.servers,
        this.#pool.of({ ...library, me, operations: operation ? { ...operation, replies: [] } : null }),
      ],
      ...(operation?.replies ?? []).map((reply, i) => [i, this.#pool.of({ me, reply })] as const),
    ];
  });

  successors(given: State, onSuccessor: Emit): void {
    const state: State = {
      nodes: given.nodes.map((node) => this.#interned(node)),
      network: given.network.map((packet) => this.#interned(packet)),
      ghost: this.#interned(given.ghost),
    };
    const emit: Emit = (label, { nodes, network, ghost }) => {
      const isSame = ghost === state.ghost && nodes.every((node, at) => node === state.nodes[at]);
      if (isSame && network === state.network) return;
      onSuccessor(label, { nodes, network: network.filter((packet) => !this.#isObsolete(nodes, packet)), ghost });
    };
    for (const [at, node] of state.nodes.entries()) {
      if (at >= this.#parts.servers) this.#libraryActs(state, node, emit);
      else if (state.ghost.reconfigurations > 0) this.#serverReconfigures(state, node, emit);
    }
    for (const packet of state.network) this.#receive(state, packet, [], '', emit);
  }

  /** An idle library may start its next call, and a busy one may time out. */
  #libraryActs(state: State, node: Node, emit: Emit): void {
    const started = this.#started(state.ghost, node);
    if (started !== undefined) this.#deliver({ ...state, ghost: started.ghost }, [started.packet], '', emit);
    if (node.library.operations.size === 0) return;
    this.#take(state, this.#ownMove(node, 'retry'), [], '', emit);
  }

  /** A server seals any majority, and makes it the next chain. The others learn of that at any later time. */
  #serverReconfigures(state: State, node: Node, emit: Emit): void {
    const propose: Emit = (label, sealed) => {
      const proposer = sealed.nodes[state.nodes.indexOf(node)] as Node;
      this.#take(sealed, this.#ownMove(proposer, 'propose'), [], label, emit);
    };
    const ghost = this.#reconfigured(state.ghost, null);
    this.#take({ ...state, ghost }, this.#ownMove(node, 'reconfigure'), [], '', propose);
  }

  /** Whether a packet is spent, or belongs to a finished read. States that differ only in such packets are merged. */
  #isObsolete(nodes: readonly Node[], packet: Sent): boolean {
    const { message } = packet;
    const target = nodes[this.#constants.nodes.indexOf(packet.target)] as Node;
    if (message.tag === 'heartbeat') return message.chain.epoch <= target.link.chain.epoch;
    if ('epoch' in message && message.epoch < target.link.chain.epoch) return true;
    const isAwaitedBy = (library: EndPoint): boolean =>
      this.#awaits(nodes.find(({ me }) => me === library) as Node, packet);
    if (message.tag === 'request' || message.tag === 'pass') {
      const askers = message.tag === 'pass' ? message.askers.map(({ library }) => library) : [packet.source];
      return message.value === null && !message.trimmed && !askers.some(isAwaitedBy);
    }
    return message.tag !== 'fetch' && this.#consumed(target, packet)?.state === target && !isAwaitedBy(packet.source);
  }

  /** Whether a library may still use a reply to its request. A `gone` matters in every phase. */
  readonly #awaits = cached(({ me, library }: Node, { message }: Sent): boolean => {
    if (message.tag === 'pass')
      return message.askers.some((asker) => asker.library === me && library.operations.has(asker.nonce));
    const operation = 'nonce' in message ? library.operations.get(message.nonce) : undefined;
    if (operation === undefined) return false;
    return this.#parts.scripts.flat(2).includes('trim') || !('ballot' in message) || message.ballot >= operation.ballot;
  });

  #interned<T extends object>(value: T): T {
    return this.#pool.of(value).value as T;
  }

  #move(node: Node, step: ActionStep<WormMessage>): Move | undefined {
    const next = wormProtocol.step(node, step as Parameters<typeof wormProtocol.step>[1]);
    if (O.isNone(next)) return undefined;
    const { state } = next.value;
    // Neither timers nor the nonces that a server has used affect later steps of the model.
    const isIdleServer = state.library.operations.size === 0 && this.#constants.nodes.includes(node.me);
    const library = isIdleServer ? initialLibrary : { ...state.library, retryAtMs: 0 };
    const about = step.packet === undefined ? (step.witness ?? '') : showValue(step.packet.message);
    return {
      label: `${step.tag}(${node.me} ${about})`,
      state: this.#interned({ ...state, library }),
      sends: next.value.sends.map((packet) => this.#interned(packet)),
    };
  }

  /** At most one action consumes a packet; `undefined` if the node ignores it. */
  readonly #consumed = cached((node: Node, packet: Sent): Move | undefined =>
    wormProtocol
      .namesFor(packet)
      .filter((tag) => tag !== 'ignore')
      .map((tag) => this.#move(node, { tag, packet, timeMs: 0 }))
      .find((move) => move !== undefined),
  );

  /** The step of an action without a packet, if it is enabled. */
  readonly #ownMove = cached((node: Node, tag: 'retry' | 'reconfigure' | 'propose'): Move | undefined =>
    (tag === 'propose' ? chainsFor(node) : [tag === 'retry' ? undefined : true])
      .map((witness) => this.#move(node, { tag, timeMs: 0, witness }))
      .find((move) => move !== undefined),
  );

  readonly #reconfigured = cached((ghost: Ghost, _: null) =>
    this.#interned({ ...ghost, reconfigurations: ghost.reconfigurations - 1 }),
  );

  /** The next call of an idle library. */
  readonly #started = cached((ghost: Ghost, { me, library }: Node) => {
    const number = Number(/(\d+):/.exec(me)?.[1]);
    const [scripted, ...rest] = ghost.scripts[number - 1] ?? [];
    if (scripted === undefined || library.operations.size > 0) return undefined;
    if (scripted === 'tokenWrite' && ghost.token === null) return undefined;
    const call = callFor(scripted, number, me, ghost.token);
    const scripts = ghost.scripts.with(number - 1, rest);
    return {
      ghost: this.#interned({ ...ghost, scripts, monitor: monitor.called(ghost.monitor, me, call) }),
      packet: this.#interned<Sent>({
        source: libraryCaller,
        target: me,
        message: { tag: 'registerCall', id: 0, call },
      }),
    };
  });

  readonly #returned = cached((ghost: Ghost, { source, message }: Sent): Ghost => {
    if (message.tag !== 'registerReturn') return ghost;
    const { result } = message;
    const token = result.is === 'captured' ? result.token : ghost.token;
    return this.#interned({ ...ghost, token, monitor: monitor.returned(ghost.monitor, source, result) });
  });

  #receive(state: State, packet: Sent, rest: readonly Sent[], label: string, emit: Emit): boolean {
    const at = state.nodes.findIndex(({ me }) => me === packet.target);
    const move = this.#consumed(state.nodes[at] as Node, packet);
    if (move === undefined) return false;
    this.#take(state, move, rest, label, emit);
    return true;
  }

  #take(state: State, move: Move | undefined, rest: readonly Sent[], label: string, emit: Emit): void {
    if (move === undefined) return;
    const nodes = state.nodes.map((node) => (node.me === move.state.me ? move.state : node));
    const path = label === '' ? move.label : `${label} > ${move.label}`;
    this.#deliver({ ...state, nodes }, [...move.sends, ...rest], path, emit);
  }

  /** Emits each state that can result from sending `packets`. */
  #deliver(state: State, [packet, ...rest]: readonly Sent[], label: string, emit: Emit): void {
    if (packet === undefined) {
      emit(label, state);
    } else if (packet.target === libraryCaller) {
      this.#deliver({ ...state, ghost: this.#returned(state.ghost, packet) }, rest, label, emit);
    } else if (
      packet.source === packet.target ||
      packet.source === libraryCaller ||
      this.#reliable.has(packet.message.tag)
    ) {
      if (!this.#receive(state, packet, rest, label, emit)) this.#deliver(state, rest, label, emit);
    } else if (transient.has(packet.message.tag)) {
      this.#receive(state, packet, rest, label, emit);
      this.#deliver(state, rest, label, emit);
    } else {
      const network = state.network.includes(packet) ? state.network : [...state.network, packet];
      this.#deliver({ ...state, network }, rest, label, emit);
    }
  }
}

const isWritten = ({ ghost }: State): boolean =>
  [...ghost.monitor.parts.values()].some(({ possible }) =>
    possible.every(({ state }) => typeof state.content !== 'string'),
  );

export const registerModel = (parts: RegisterModelParts): SuccessorModel<State, string> => {
  const model = new RegisterModel(parts);
  const rule = 'calls and returns are linearizable as a register';
  const isReconfigured = ({ nodes }: State): boolean => nodes.some(({ link }) => link.synced > parts.reconfigurations);
  return {
    name: `wormspace/${parts.name}`,
    init: () => parts.scripts.map((scripts) => model.initial(scripts)),
    key: (state) => model.key(state),
    finerThanKey: [],
    successors: (state, emit) => model.successors(state, emit),
    properties: [
      always(
        rule,
        ({
          ghost: {
            monitor: { broken },
          },
        }) => (broken === null ? holds : violated('INVARIANT', rule, broken)),
      ),
      sometimes('a call finds the register written', isWritten),
      ...(parts.reconfigurations > 0 ? [sometimes('the last chain starts', isReconfigured)] : []),
    ],
    show: ({ nodes, ghost }) => ({
      ...Object.fromEntries(
        nodes.map(({ me, store, link, library }, i) => [
          me,
          i < parts.servers ? { store, ...(parts.implementation === 'chain' && { link }) } : library.operations,
        ]),
      ),
      calls: ghost.scripts,
    }),
  };
};
