/** The host sides of a node's resources, and what they send during an action. */
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Addresses, NodeLayout } from '../shared/layout.js';
import { type NodeMessage, replyOf } from '../shared/messages.js';
import type { HostResource, ResourceIo } from '../shared/resource.js';
import { mismatch } from '../values/contents.js';
import type { Data } from '../values/data.js';
import { textOf } from '../values/text.js';

export class NodeResources {
  /** The clock reading of the current step. */
  nowMs = 0;
  dropped = 0;
  /** In the order of the layout. */
  readonly all: readonly HostResource<unknown>[];
  /** What the current action has sent. It leaves only if the action completes. */
  readonly sends: (readonly [EndPoint, NodeMessage])[] = [];
  /** What blocked attempts have asked for, with the position of each one's resource. */
  readonly wants: (readonly [resource: number, wanted: Data])[] = [];
  readonly #names: readonly string[];

  constructor({ resources }: NodeLayout, { nodes }: Addresses) {
    const nowMs = (): number => this.nowMs;
    const ioOf = (resource: number): ResourceIo => ({
      get nowMs() {
        return nowMs();
      },
      send: (node, payload) => {
        const target = nodes[node - 1] ?? mismatch(node, 'the number of a node');
        this.sends.push([target, { tag: 'resource', resource, payload: textOf(payload) }]);
      },
      reply: (client, seqno, reply) => void this.sends.push(replyOf(client, seqno, reply)),
      want: (wanted) => void this.wants.push([resource, wanted]),
      countDropped: () => void this.dropped++,
    });
    this.all = resources.map(({ resource }, i) => resource.host(ioOf(i)));
    this.#names = resources.map(({ name }) => name);
  }

  dueAtMs(): number {
    let dueAtMs = Infinity;
    for (const resource of this.all) dueAtMs = Math.min(dueAtMs, resource.dueAtMs?.() ?? Infinity);
    return dueAtMs;
  }

  /** The state of each resource, by its name. */
  states(): Record<string, unknown> {
    const states: Record<string, unknown> = {};
    for (let i = 0; i < this.all.length; i++) states[this.#names[i] as string] = this.all[i]?.state();
    return states;
  }

  restore(states: Readonly<Record<string, unknown>>): void {
    for (const [i, resource] of this.all.entries()) resource.restore(states[this.#names[i] as string]);
  }
}
