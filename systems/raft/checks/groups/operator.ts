/** A simulated administrator who founds groups, replaces members and transfers leadership. */
import type { ClientIo, ClientProgram } from '../../../../src/checks/index.js';
import type { GroupStatus } from '../../../../src/host/index.js';
import type { EndPoint, Packet } from '../../../../src/protocol/index.js';
import type { Group } from '../../shared/groups/constants.js';
import type { ReplicatedMessage } from '../../shared/groups/messages.js';

/** The voters that a group should have in the end. */
export interface Wish {
  readonly group: Group;
  readonly voters: readonly EndPoint[];
  /** When the operator starts on it. */
  readonly fromMs: number;
  /** Whether it removes a member in the command that adds the new one, instead of after that one's promotion. */
  readonly atOnce: boolean;
}

/** A transfer of leadership. */
export interface Transfer {
  readonly leader: EndPoint;
  readonly term: number;
  readonly to: EndPoint;
}

const [pollMsMin, pollMsMax] = [20, 80];
const transferShare = 0.05;

/** It polls the groups, and sends the next command that brings each closer to its wish. */
export class GroupOperator implements ClientProgram<ReplicatedMessage> {
  readonly bind: EndPoint;
  readonly #open: Set<Wish>;
  #io: ClientIo<ReplicatedMessage> | undefined;

  constructor(bind: EndPoint, wishes: readonly Wish[]) {
    this.bind = bind;
    this.#open = new Set(wishes);
  }

  /** The wishes that no leader has reported as fulfilled. */
  get open(): readonly Wish[] {
    return [...this.#open];
  }

  start(io: ClientIo<ReplicatedMessage>): void {
    this.#io = io;
    for (const wish of this.#open) io.after(wish.fromMs, () => this.#poll(io, wish));
  }

  receive({ source, message }: Packet<ReplicatedMessage>): void {
    const io = this.#io;
    if (io === undefined || message.tag !== 'groupStatus') return;
    const wish = this.open.find(({ group }) => group.name === message.group);
    if (wish === undefined) return;
    if (message.members.length === 0 && source === wish.voters[0])
      io.send(source, { tag: 'groupFound', life: message.life, key: '' });
    else if (message.leader === source) this.#command(io, source, wish, message);
  }

  /** Sends the transfers that `next` returns, until it returns `undefined`. */
  keepTransferring(next: () => readonly Transfer[] | undefined): void {
    const transfers = next();
    if (transfers === undefined) return;
    for (const { leader, term, to } of transfers) this.#io?.send(leader, { tag: 'transferLeadership', term, to });
    this.#io?.after(pollMsMin, () => this.keepTransferring(next));
  }

  #poll(io: ClientIo<ReplicatedMessage>, wish: Wish): void {
    if (!this.#open.has(wish)) return;
    for (const node of wish.group.nodes) io.send(node, { tag: 'groupRequest', nonce: 1 });
    io.after(io.random.between(pollMsMin, pollMsMax), () => this.#poll(io, wish));
  }

  #command(io: ClientIo<ReplicatedMessage>, leader: EndPoint, wish: Wish, status: GroupStatus): void {
    const { configuration, members, learners, term } = status;
    const present = [...members, ...learners].map(({ address }) => address);
    const missing = wish.voters.find((address) => !present.includes(address));
    const remove = present.find((address) => !wish.voters.includes(address)) ?? null;
    if (io.random.chance(transferShare)) io.send(leader, { tag: 'transferLeadership', term, to: null });
    if (missing !== undefined) {
      const add = { address: missing, key: '' };
      io.send(leader, { tag: 'groupChange', configuration, add, remove: wish.atOnce ? remove : null });
    } else if (learners.length > 0) return;
    else if (remove === null) this.#open.delete(wish);
    else io.send(leader, { tag: 'groupChange', configuration, add: null, remove });
  }
}
