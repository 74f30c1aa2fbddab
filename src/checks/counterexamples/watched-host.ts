/** Records a host's steps from outside: receives, clock readings, actions and sends. */

import type { Host } from '../../host/host.js';
import type { StepEvent, StepIo, WrappingIo } from '../../host/step/step-io.js';
import type { Codec } from '../../network/codec/codec.js';
import type { Links } from '../../network/links.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { type DiskIo, DiskRecorder } from './disk-hints.js';
import { type Hints, recordingLinks } from './hints.js';

/** A recorded step, which may have ended in an exception. */
export interface WatchedStep<W> {
  readonly node: EndPoint;
  readonly events: readonly StepEvent[];
  readonly actions: readonly W[];
  readonly threw: boolean;
  readonly hints?: Hints;
}

/** Represents a client's receives as a `WatchedStep`. */
export const clientStep = (
  node: EndPoint,
  receives: readonly { readonly source: EndPoint; readonly bytes: Uint8Array }[],
): WatchedStep<never> => ({
  node,
  events: receives.map(({ source, bytes }) => ({ tag: 'receive', source, bytes })),
  actions: [],
  threw: false,
});

/** Delegates every call of a step to the IO that the host was given, and notes it. */
class WatchingIo<M, W> implements WrappingIo<M, W> {
  readonly me: EndPoint;
  readonly events: StepEvent[] = [];
  readonly actions: W[] = [];
  readonly hints: string[] = [];
  readonly links: Links | undefined;
  readonly #disk: DiskIo;
  readonly #io: StepIo<M, W>;
  readonly #codec: Codec<M>;

  constructor(io: StepIo<M, W>, codec: Codec<M>, disk: DiskRecorder) {
    this.me = io.me;
    this.#io = io;
    this.#codec = codec;
    this.#disk = disk.watch(io, this.hints);
    this.links = io.links && recordingLinks(io.links, this.hints);
  }

  get durability(): DiskIo['durability'] {
    return this.#disk.durability;
  }

  get syncMs(): DiskIo['syncMs'] {
    return this.#disk.syncMs;
  }

  get early(): DiskIo['early'] {
    return this.#disk.early;
  }

  receiveAll(countMax: number): readonly Packet<M>[] {
    const packets = this.#io.receiveAll(countMax);
    for (const packet of packets) this.#received(packet);
    return packets;
  }

  receive(): Packet<M> | undefined {
    const packet = this.#io.receive();
    if (packet === undefined) this.events.push({ tag: 'timeout' });
    else this.#received(packet);
    return packet;
  }

  clock(): number {
    const timeMs = this.#io.clock();
    this.events.push({ tag: 'clock', timeMs });
    return timeMs;
  }

  send(target: EndPoint, message: M, settled = false): void {
    this.#io.send(target, message, settled);
    this.events.push({ tag: 'send', target, bytes: this.#codec.encode(message) });
  }

  broadcast(targets: readonly EndPoint[], message: M): void {
    this.#io.broadcast(targets, message);
    if (targets.length === 0) return;
    const bytes = this.#codec.encode(message);
    for (const target of targets) this.events.push({ tag: 'send', target, bytes });
  }

  deliverToSelf(message: M): number {
    const index = this.#io.deliverToSelf(message);
    this.events.push({ tag: 'self', bytes: this.#codec.encode(message) });
    return index;
  }

  record(action: W): void {
    this.#io.record(action);
    this.actions.push(action);
  }

  touch(component: string, key?: string | number): void {
    this.#io.touch(component, key);
  }

  #received({ source, message }: Packet<M>): void {
    // The codec accepts only canonical encodings, so encoding the message again gives the received bytes.
    this.events.push({ tag: 'receive', source, bytes: this.#codec.encode(message) });
  }
}

/** Makes `host` call `onStep` after each step, before the step is judged. Mutates and returns `host`. */
export const watched = <M, W, H extends Host<M, W>>(
  host: H,
  me: EndPoint,
  codec: Codec<M>,
  onStep: (step: WatchedStep<W>) => void,
): H => {
  const next = host.next.bind(host);
  const disk = new DiskRecorder();
  host.next = (io: StepIo<M, W>): void => {
    const watching = new WatchingIo(io, codec, disk);
    let threw = true;
    try {
      next(watching);
      threw = false;
    } finally {
      disk.end();
      onStep({ node: me, events: watching.events, actions: watching.actions, hints: watching.hints, threw });
    }
  };
  return host;
};
