/** The clusters that the simulator generates: managers, a coordinator, and clients that move money at random. */

import {
  type ClientIo,
  type ClientProgram,
  type DrawOptions,
  drawNumbers,
  type EndPoint,
  endPoint,
  type Healed,
  type Packet,
  type Progress,
  type Random,
  roleGroups,
  systemOptionsOf,
} from '../../../src/checks/index.js';
import { networks } from '../../../src/protocol/index.js';
import { type Node, storeOf } from '../protocol.js';
import { type Configuration, type Message, roleTable, variantOf, variants } from '../shared.js';
import { ClientUser, drawChanges, retryMs, TxHistory } from './clients.js';

/** Runs one transaction after the other. Now and then it abandons one, or sends different changes to each manager. */
class User implements ClientProgram<Message> {
  answered = 0;
  stopped = false;
  readonly #constants: Configuration;
  #io!: ClientIo<Message>;
  #nonce = 0;
  #commit: Extract<Message, { tag: 'commit' }> | undefined;

  constructor(constants: Configuration) {
    this.#constants = constants;
  }

  start(io: ClientIo<Message>): void {
    this.#io = io;
    const retry = (): void => {
      const managers = this.#constants.roles.manager;
      if (this.#commit !== undefined) io.send(io.random.pick(managers), this.#commit);
      else if (!this.stopped) io.send(managers[0] as EndPoint, { tag: 'begin', nonce: this.#nonce });
      if (io.random.chance(0.3)) io.send(io.random.pick(managers), { tag: 'query', nonce: this.#nonce, account: 'a' });
      io.after(retryMs, retry);
    };
    io.after(io.random.int(10, retryMs), retry);
  }

  receive({ message: m }: Packet<Message>): void {
    const { random } = this.#io;
    const managers = this.#constants.roles.manager;
    if (m.tag === 'outcome' && m.tx === this.#commit?.tx) {
      this.#commit = undefined;
      this.answered++;
      if (!this.stopped) this.#io.send(managers[0] as EndPoint, { tag: 'begin', nonce: this.#nonce });
    }
    if (m.tag !== 'begun' || m.nonce !== this.#nonce) return;
    this.#nonce++;
    if (random.chance(0.05)) return;
    this.#commit = { tag: 'commit', tx: m.tx, changes: drawChanges(random, this.#constants) };
    for (const target of variantOf(this.#constants) === 'F' ? managers : [random.pick(managers)])
      this.#io.send(target, this.#commit);
    if (random.chance(0.1))
      this.#io.send(random.pick(managers), { ...this.#commit, changes: drawChanges(random, this.#constants) });
  }
}

/** Every live manager decides all that it has heard of. If all managers are alive, every client gets an outcome. */
const progressOf = (
  { roles, parameters }: Configuration,
  users: readonly (User | ClientUser)[],
  { running, stateOf }: Healed<Node>,
): Progress => {
  const live = roles.manager.filter((manager) => running.includes(manager));
  const first = roles.manager[0] as EndPoint;
  // A client may commit a number that it never began. Its registers exist only once the first manager allocates them.
  const allocated = live.includes(first) ? Infinity : stateOf(first).allocated * parameters.segmentLength;
  const top = Math.min(allocated, Math.max(...live.map((manager) => stateOf(manager).top)));
  const before = users.map(({ answered }) => answered);
  const isBehind = (s: Node): boolean => (s.lows[storeOf(s)] as number) < top;
  const waitingFor = (): readonly string[] => [
    ...live.filter((manager) => isBehind(stateOf(manager))).map((manager) => `${manager} to decide all below ${top}`),
    ...users.flatMap((user, i) => {
      user.stopped = user.answered !== before[i];
      return user.stopped || live.length < roles.manager.length ? [] : [`client ${i} to get an outcome`];
    }),
  ];
  return { withinSteps: 40_000, withinMs: 20_000, reached: () => waitingFor().length === 0, waitingFor };
};

export const draw = (random: Random, options: DrawOptions) => {
  const drawn = random.pick(variants);
  const { variant = drawn } = systemOptionsOf(options);
  const parameters = {
    variant: variants.indexOf(variant as typeof drawn),
    segmentLength: random.pick([2, 4]),
    openMax: random.pick([4, 12]),
    retained: random.pick([0, 4]),
    voteTimeoutMs: random.int(40, 200),
    tickMs: random.int(40, 80),
    ...drawNumbers(random, options.parameters),
  };
  const manager = Array.from({ length: options.nodes ?? random.pick([2, 2, 3]) }, (_, i) =>
    endPoint(`10.0.0.${i + 1}:7000`),
  );
  const coordinator =
    parameters.variant > 3 ? [] : [random.chance(0.7) ? endPoint('10.0.3.1:7000') : random.pick(manager)];
  const hosts = [...new Set([...manager, ...coordinator])];
  const constants: Configuration = { nodes: hosts, roles: { manager, coordinator }, parameters };
  const history = new TxHistory();
  // Every second program breaks the rules that the real client keeps.
  const clients = Array.from({ length: options.clients ?? 2 }, (_, i) =>
    i % 2 === 0 ? new ClientUser(constants, history) : new User(constants),
  );
  const managers = manager.map((address) => ({ address, roles: ['manager'] }));
  const progress = (healed: Healed<Node>): Progress => progressOf(constants, clients, healed);
  return { constants, hosts, roles: roleGroups(roleTable, managers), clients, progress, history };
};

export const claims = { safeUnder: networks, liveUnder: networks };

export const goals = ['recover', 'query', 'committed', 'aborted', 'trim'];

export const reached = ({ step, sends }: { step: { tag: string }; sends: readonly Packet<Message>[] }): string[] => [
  step.tag,
  ...sends.flatMap(({ message: m }) => {
    if (m.tag === 'outcome') return [m.is];
    return m.tag === 'registerCall' && m.call.op === 'trim' ? ['trim'] : [];
  }),
];
