/** The clusters that the simulator generates: sequencers, and libraries whose programs use the log at random. */

import {
  type ClientIo,
  type ClientProgram,
  type DrawOptions,
  drawNumbers,
  type EndPoint,
  endPoint,
  type Healed,
  libraryCaller,
  onceEach,
  type Packet,
  type Random,
  roleGroups,
} from '../../../src/checks/index.js';
import { networks } from '../../../src/protocol/index.js';
import type { Node } from '../protocol.js';
import { type Configuration, type Message, type Request, roleTable } from '../shared.js';
import { EntryHistory, throughClient } from './clients.js';

/** A program with two requests in flight. Once the faults have healed, it only appends. */
class User implements ClientProgram<Message> {
  readonly beside: EndPoint;
  readonly source = libraryCaller;
  /** The ID of the first request after the heal, and whether such a request has been appended. */
  healedAt = Infinity;
  hasAppended = false;
  nextId = 0;
  readonly #seen: { end: number };
  #io!: ClientIo<Message>;

  constructor(library: EndPoint, seen: { end: number }) {
    this.beside = library;
    this.#seen = seen;
  }

  start(io: ClientIo<Message>): void {
    this.#io = io;
    for (let i = 0; i < 2; i++) io.after(io.random.int(1, 100), () => this.#send());
  }

  receive({ message }: Packet<Message>): void {
    if (message.tag !== 'reply') return;
    if (message.outcome.is === 'at') {
      this.#seen.end = Math.max(this.#seen.end, message.outcome.position);
      this.hasAppended ||= message.id >= this.healedAt;
    }
    if (!this.hasAppended) this.#io.after(this.#io.random.int(1, 20), () => this.#send());
  }

  #send(): void {
    const { random } = this.#io;
    const id = this.nextId++;
    const op = random.pick(['append', 'append', 'append', 'read', 'read', 'fill', 'tail', 'trim'] as const);
    const position = Math.max(0, this.#seen.end + 2 - random.int(0, 7) - (op === 'trim' ? 2 : 0));
    const append: Request = { op: 'append', value: new TextEncoder().encode(`${this.beside} ${id}`) };
    const request = op === 'append' || id >= this.healedAt ? append : op === 'tail' ? { op } : { op, position };
    this.#io.send(this.beside, { tag: 'request', id, request });
  }
}

const addresses = (count: number, subnet: number): readonly EndPoint[] =>
  Array.from({ length: count }, (_, i) => endPoint(`10.0.${subnet}.${i + 1}:7000`));

export const draw = (random: Random, options: DrawOptions) => {
  const hosts = addresses(options.nodes ?? random.pick([2, 2, 3]), 0);
  const heartbeatMs = random.int(20, 50);
  const parameters = {
    segmentLength: random.pick([2, 3, 6]),
    retryMs: random.int(20, 60),
    heartbeatMs,
    takeoverMs: heartbeatMs + random.int(15, 100),
    sealWindow: random.pick([1, 4]),
    ...drawNumbers(random, options.parameters),
  };
  const constants: Configuration = { nodes: hosts, roles: { sequencer: hosts }, parameters };
  const libraries = addresses(options.clients ?? 2, 2);
  const seen = { end: 0 };
  const clients = libraries.map((library) => new User(library, seen));
  const progress = ({ running }: Healed<Node>) => {
    for (const user of clients) user.healedAt = user.nextId;
    const hasAppended = (library: EndPoint): boolean => clients[libraries.indexOf(library)]?.hasAppended === true;
    const live = libraries.filter((library) => running.includes(library));
    return onceEach(live, hasAppended, 'append', { withinSteps: 40_000, withinMs: 20_000 });
  };
  const roles = roleGroups(
    roleTable,
    hosts.map((address) => ({ address })),
  );
  const cluster = { constants, hosts, roles, libraries, clients, progress };
  const history = new EntryHistory();
  return { ...cluster, clients: clients.map((user) => throughClient(user, user.beside, history)), history };
};

export const claims = { safeUnder: networks, liveUnder: networks };

export const goals = [
  'seal',
  'extend',
  'follow',
  'retry',
  'reply: at',
  'reply: entry',
  'reply: hole',
  'reply: empty',
  'reply: trimmed',
];

export const reached = ({ step, sends }: { step: { tag: string }; sends: readonly Packet<Message>[] }): string[] => [
  step.tag,
  ...sends.flatMap(({ message }) => (message.tag === 'reply' ? [`reply: ${message.outcome.is}`] : [])),
];
