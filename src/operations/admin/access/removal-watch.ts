/** Revokes the keys of removed nodes, from the membership that the node's system reports. */
import type { MemberKeys } from '../../../network/encryption/member-keys.js';
import type { NodeHealth } from '../../../refinement/health.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { AccessMessage } from './access-messages.js';

/** Keeps removals across restarts. */
export interface RemovalMemory {
  recall(): readonly EndPoint[];
  remember(nodes: readonly EndPoint[]): void;
}

/** The time between two questions about a listed node that is neither a member nor known to be removed. */
const askPeriodMs = 1000;

/** The dependencies of a `RemovalWatch`. */
export interface RemovalParts {
  readonly me: EndPoint;
  readonly founders: readonly EndPoint[];
  /** The nodes in the cluster configuration. */
  readonly listed: () => readonly EndPoint[];
  readonly keys: MemberKeys;
  readonly health: () => NodeHealth | undefined;
  readonly nowMs: () => number;
  readonly send: (target: EndPoint, message: AccessMessage) => void;
}

/** The members of all groups, and the nodes that are being added. */
export const nodesIn = ({
  members = [],
  joining = [],
  clusterNodes = [],
}: Partial<NodeHealth> = {}): readonly EndPoint[] => [...new Set([...members, ...joining, ...clusterNodes])];

/** The watch of one node. */
export class RemovalWatch {
  readonly #parts: RemovalParts;
  /** Systems remember only their latest removals, and a group only its own. */
  readonly #everMembers: Set<EndPoint>;
  readonly #refused = new Set<EndPoint>();
  #removed: readonly EndPoint[] = [];
  /** The removals that this process could not derive from its state after a restart. */
  #kept: readonly EndPoint[] = [];
  #memory: RemovalMemory | undefined;
  #asksAtMs = -Infinity;

  constructor(parts: RemovalParts) {
    this.#parts = parts;
    this.#everMembers = new Set(parts.founders);
    parts.keys.onRemovedSender = (source) => this.#refused.add(source);
  }

  /** Call it before the first `look`. */
  keepIn(memory: RemovalMemory): void {
    this.#memory = memory;
    this.#kept = memory.recall();
  }

  /** Call it periodically. */
  look(): void {
    const { me, keys, nowMs, send } = this.#parts;
    const health = this.#parts.health();
    if (health?.removed === undefined) return;
    const { members = [], clusterNodes = members, removedGroupNodes = [], configuration = 0 } = health;
    const nodes = nodesIn(health);
    const knowsAll = clusterNodes.includes(me);
    if (knowsAll) for (const node of nodes) this.#everMembers.add(node);
    const former = new Set([
      ...health.removed,
      ...removedGroupNodes,
      ...this.#kept,
      ...(knowsAll ? this.#everMembers : []),
    ]);
    const removed = [...former].filter((node) => node !== me && !nodes.includes(node));
    keys.follow({ current: knowsAll ? nodes : undefined, removed }, nowMs());
    this.#removed = removed;
    const derived = [...health.removed, ...removedGroupNodes, ...this.#parts.founders];
    this.#keep(removed.filter((node) => !derived.includes(node)));
    if (knowsAll && health.clusterNodes !== undefined) this.#askAboutOutsiders(nodes);
    // The node may have been added again while this one was down. If it leads, this one would never catch up.
    for (const node of this.#refused)
      for (const member of members) if (member !== me) send(member, { tag: 'askReadded', node, configuration });
    this.#refused.clear();
  }

  /** Takes a message of another node. */
  receive(source: EndPoint, message: AccessMessage): void {
    const { keys, health, nowMs, send } = this.#parts;
    if (!keys.trusts(source)) return;
    if (message.tag === 'readded') keys.renewGrace(message.node as EndPoint, nowMs());
    if (message.tag === 'askRemoved' && this.#removed.includes(message.node as EndPoint))
      send(source, { tag: 'removed', node: message.node });
    if (message.tag === 'removed') this.#learn(source, message.node as EndPoint);
    if (message.tag !== 'askReadded') return;
    const { members = [], configuration = 0 } = health() ?? {};
    if (configuration > message.configuration && members.includes(message.node as EndPoint))
      send(source, { tag: 'readded', node: message.node });
  }

  #keep(nodes: readonly EndPoint[]): void {
    if (String(nodes.toSorted()) === String(this.#kept.toSorted())) return;
    this.#kept = nodes;
    this.#memory?.remember(nodes);
  }

  #outsidersBeside(nodes: readonly EndPoint[]): readonly EndPoint[] {
    return this.#parts.listed().filter((node) => !nodes.includes(node) && !this.#removed.includes(node));
  }

  /** Another group may have added and removed a node while this one was down, or before it lost its disk. */
  #askAboutOutsiders(nodes: readonly EndPoint[]): void {
    const { me, nowMs, send } = this.#parts;
    if (nowMs() < this.#asksAtMs) return;
    this.#asksAtMs = nowMs() + askPeriodMs;
    for (const node of this.#outsidersBeside(nodes))
      for (const peer of nodes) if (peer !== me) send(peer, { tag: 'askRemoved', node });
  }

  /** Only a member is believed, and never about another member. The removal is not new, so its key gets no grace. */
  #learn(source: EndPoint, node: EndPoint): void {
    const nodes = nodesIn(this.#parts.health());
    if (!nodes.includes(source) || !this.#outsidersBeside(nodes).includes(node)) return;
    this.#everMembers.add(node);
    this.look();
    this.#parts.keys.endGrace(node);
    this.look();
  }
}
