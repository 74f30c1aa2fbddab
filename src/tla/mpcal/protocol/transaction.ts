/** The changes that one action makes to the resources of a node, and the packets that it sends. */
import type { Successor } from '../../../protocol/protocol.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import type { PlacedResource } from '../shared/layout.js';
import { type NodeMessage, replyOf } from '../shared/messages.js';
import type { ClientReply, ModelIo, ResourceModel } from '../shared/resource.js';
import { mismatch } from '../values/contents.js';
import type { Data } from '../values/data.js';
import { textOf } from '../values/text.js';
import { GhostCells } from './cells.js';
import type { Machine, NodeState } from './state.js';

export type NodeSuccessor = Successor<NodeState, NodeMessage>;

export class Transaction implements ModelIo {
  readonly nowMs: number;
  readonly cells: GhostCells;
  readonly machine: Machine;
  readonly before: NodeState;
  readonly sends: Packet<NodeMessage>[] = [];
  /** What blocked reads and writes have asked for, with the position of each one's resource. */
  wants: (readonly [resource: number, wanted: Data])[] | undefined = undefined;
  #states: NodeState['resources']['states'];
  #dropped = 0;
  /** The resource whose model is running. */
  #index = 0;
  #name = '';

  constructor(machine: Machine, before: NodeState, nowMs: number) {
    this.machine = machine;
    this.before = before;
    this.nowMs = nowMs;
    this.cells = new GhostCells(machine.macros, before.resources.cells);
    this.#states = before.resources.states;
  }

  /** Whether it has changed a resource or sent a packet. */
  get hasEffect(): boolean {
    return this.sends.length > 0 || this.#states !== this.before.resources.states;
  }

  /** The state of the resource that was entered last. */
  get state(): unknown {
    return this.#states[this.#name];
  }

  /** Returns the model of the resource at `index`. Its state and sends are this transaction's from now on. */
  enter(index: number): ResourceModel<unknown> {
    const { name, resource } = this.machine.layout.resources[index] as PlacedResource;
    this.#index = index;
    this.#name = name;
    return resource.model;
  }

  /** Stores a result of the model that was entered last. Returns false if it is `undefined`. */
  keep(state: unknown): boolean {
    if (state !== undefined && state !== this.state) {
      const states = { ...this.#states };
      states[this.#name] = state;
      this.#states = states;
    }
    return state !== undefined;
  }

  send(node: number, payload: Data): void {
    const target = this.before.place.nodes[node - 1] ?? mismatch(node, 'the number of a node');
    this.post(target, { tag: 'resource', resource: this.#index, payload: textOf(payload) });
  }

  reply(client: string, seqno: number, reply: ClientReply): void {
    this.post(...replyOf(client, seqno, reply));
  }

  post(target: EndPoint, message: NodeMessage): void {
    this.sends.push({ source: this.before.place.me, target, message });
  }

  want(wanted: Data): void {
    this.wants ??= [];
    this.wants.push([this.#index, wanted]);
  }

  countDropped(): void {
    this.#dropped++;
  }

  finish(processes = this.before.processes, variables = this.before.variables): NodeSuccessor {
    const { place, resources: old, dropped } = this.before;
    const isUnchanged = this.#states === old.states && this.cells.all === old.cells;
    const resources = isUnchanged ? old : { states: this.#states, cells: this.cells.all };
    return { state: { place, processes, variables, resources, dropped: dropped + this.#dropped }, sends: this.sends };
  }
}
