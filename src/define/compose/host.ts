/** The step I/O that a wrapper's host code gives to an inner host. */

import type { ActionRecord } from '../../host/action-record.js';
import type { StepIo, WrappingIo } from '../../host/step/step-io.js';
import type { Links } from '../../network/links.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';

/** A packet's place among those that the node's step received, or delivered to itself. */
export interface Origin {
  readonly index: number;
  readonly toSelf?: boolean;
}

/**
 * Translates the inner host's action records and declared changes into those of the node. A subclass decides which
 * packets the inner host receives, and how its messages `M` become the node's messages `OM`.
 */
export abstract class NestedIo<M, OM> implements WrappingIo<M, ActionRecord> {
  /** The I/O of the node's step. */
  protected readonly outer: StepIo<OM, ActionRecord>;
  readonly me: EndPoint;
  readonly links: Links | undefined;
  readonly syncMs: (() => number) | undefined;
  // The wrapper's own state changes with each send, so no packet of the inner host may leave before the sync.
  readonly durability = undefined;
  readonly early = undefined;
  #origins: Origin[] = [];

  constructor(outer: StepIo<OM, ActionRecord>) {
    this.outer = outer;
    this.me = outer.me;
    this.links = outer.links;
    this.syncMs = outer.syncMs;
  }

  /** Must call `delivered` for the packet that it returns. */
  abstract receive(): Packet<M> | undefined;
  abstract clock(): number;
  abstract send(target: EndPoint, message: M): void;
  abstract deliverToSelf(message: M): number;
  protected abstract actionName(inner: string): string;
  protected abstract componentName(inner: string): string;

  receiveAll(countMax: number): readonly Packet<M>[] {
    const packets: Packet<M>[] = [];
    while (packets.length < countMax) {
      const packet = this.receive();
      if (packet === undefined) break;
      packets.push(packet);
    }
    return packets;
  }

  broadcast(targets: readonly EndPoint[], message: M): void {
    for (const target of targets) this.send(target, message);
  }

  record({ action, index, toSelf, witness }: ActionRecord): void {
    const record: { -readonly [Name in keyof ActionRecord]: ActionRecord[Name] } = { action: this.actionName(action) };
    if (index !== undefined) {
      const origin = toSelf === true ? { index, toSelf } : this.#origins[index];
      // An index that names no packet of the inner host must not name one of the node, or the judge could accept it.
      record.index = origin?.index ?? -1;
      if (origin?.toSelf === true) record.toSelf = true;
    }
    if (witness !== undefined) record.witness = witness;
    this.outer.record(record);
  }

  touch(component: string, key?: string | number): void {
    this.outer.touch(this.componentName(component), key);
  }

  /** Begins another step of the inner host, whose packets count from 0 again. */
  protected beginInnerStep(): void {
    this.#origins = [];
  }

  /** Notes the origin of the next packet that the inner host receives. */
  protected delivered(origin: Origin): void {
    this.#origins.push(origin);
  }
}
