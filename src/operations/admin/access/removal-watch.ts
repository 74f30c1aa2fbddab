/** Revokes the keys of removed nodes, from the membership that the node's system reports. */
import type { MemberKeys } from '../../../network/encryption/member-keys.js';
import type { NodeHealth } from '../../../refinement/health.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { AccessMessage } from './access-messages.js';

/** The dependencies of a `RemovalWatch`. */
export interface RemovalParts {
  readonly me: EndPoint;
  readonly founders: readonly EndPoint[];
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

  constructor(parts: RemovalParts) {
    this.#parts = parts;
    this.#everMembers = new Set(parts.founders);
    parts.keys.onRemovedSender = (source) => this.#refused.add(source);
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
    const former = new Set([...health.removed, ...removedGroupNodes, ...(knowsAll ? this.#everMembers : [])]);
    const removed = [...former].filter((node) => node !== me && !nodes.includes(node));
    keys.follow({ current: knowsAll ? nodes : undefined, removed }, nowMs());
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
    if (message.tag !== 'askReadded') return;
    const { members = [], configuration = 0 } = health() ?? {};
    if (configuration > message.configuration && members.includes(message.node as EndPoint))
      send(source, { tag: 'readded', node: message.node });
  }
}
