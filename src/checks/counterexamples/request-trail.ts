/** Follows the request of a client that waits for ever through an execution, for the report of the stall. */
import type { ActionStep } from '../../protocol/actions.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { differsBeyondTimers, type NumberedStep } from './last-changes.js';
import { packetKey } from './schedule.js';
import type { ExecutedStep } from './scheduled-run.js';

const changesMax = 4;
const idleStepsMax = 3;

/** An acknowledgment may trigger the next packet for ever, so the trail follows only this many in a row. */
const hopsMax = 4;

/** A step with only the actions that concerned the request. */
export interface TrailStep<T extends SystemTypes> extends NumberedStep<T> {
  /** The packets that it sent to other nodes, and that no step received. */
  readonly lost: readonly Packet<T['message']>[];
}

/**
 * An action concerns the request if it receives it, sends something to its client, or sends a packet that names the
 * client. So does an action that receives a packet of such an action.
 */
export class RequestTrail<T extends SystemTypes> {
  readonly client: EndPoint;
  readonly #hosts: readonly EndPoint[];
  readonly #encode: (message: T['message']) => Uint8Array;
  /** For each packet of the trail, the number of packets that led to it. */
  readonly #hops = new Map<string, number>();
  readonly #received = new Set<string>();
  #changes: NumberedStep<T>[] = [];
  /** The last step of each kind that changed no state, such as a retry. */
  readonly #idle = new Map<string, NumberedStep<T>>();
  #request = '';
  #hasReply = true;
  #count = 0;

  constructor(client: EndPoint, hosts: readonly EndPoint[], encode: (message: T['message']) => Uint8Array) {
    this.client = client;
    this.#hosts = hosts;
    this.#encode = encode;
  }

  get steps(): readonly TrailStep<T>[] {
    const isLost = (packet: Packet<T['message']>): boolean =>
      packet.target !== packet.source && this.#hosts.includes(packet.target) && !this.#received.has(this.#key(packet));
    return [...this.#changes, ...[...this.#idle.values()].slice(-idleStepsMax)]
      .sort((a, b) => a.number - b.number)
      .map((one) => ({ ...one, lost: one.step.transitions.flatMap(({ sends }) => sends.filter(isLost)) }));
  }

  add(step: ExecutedStep<T>): void {
    this.#count++;
    const transitions: Transition<T>[] = [];
    let hops: number | undefined;
    for (const transition of step.transitions) {
      const { packet } = transition.step as ActionStep<T['message']>;
      // An action without a packet continues the work of the action before it.
      if (packet !== undefined) hops = this.#receives(packet);
      if (transition.sends.some((sent) => this.#namesClient(sent))) hops ??= 0;
      if (hops === undefined) continue;
      transitions.push(transition);
      for (const sent of transition.sends) {
        this.#hasReply ||= sent.target === this.client;
        if (hops < hopsMax) this.#hops.set(this.#key(sent), hops + 1);
        else this.#received.add(this.#key(sent));
      }
    }
    if (transitions.length > 0) this.#keep({ number: this.#count, step: { ...step, transitions } });
  }

  #receives(packet: Packet<T['message']>): number | undefined {
    const key = this.#key(packet);
    if (packet.source !== this.client) {
      if (this.#hops.has(key)) this.#received.add(key);
      return this.#hops.get(key);
    }
    // A retry may carry a new transmission number, so only a packet after a reply can start the next request.
    const request = this.#key({ ...packet, target: packet.source });
    if (request !== this.#request && this.#hasReply) {
      this.#changes = [];
      this.#hasReply = false;
      for (const collected of [this.#hops, this.#received, this.#idle]) collected.clear();
    }
    this.#request = request;
    return 0;
  }

  #keep(numbered: NumberedStep<T>): void {
    const { transitions } = numbered.step;
    if (transitions.some(({ before, after }) => differsBeyondTimers(before, after))) {
      // The first change shows which node accepted the request.
      if (this.#changes.push(numbered) > changesMax) this.#changes.splice(1, 1);
      return;
    }
    const kind = transitions.map(({ step }) => step.tag).join();
    this.#idle.delete(kind);
    this.#idle.set(kind, numbered);
  }

  #namesClient({ target, message }: Packet<T['message']>): boolean {
    return target === this.client || Buffer.from(this.#encode(message)).includes(this.client);
  }

  #key({ source, target, message }: Packet<T['message']>): string {
    return packetKey(source, target, this.#encode(message));
  }
}
