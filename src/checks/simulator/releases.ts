/** What left the host of a simulated node: counted outside of its main loop, whose word is not taken for it. */
import type { LoopTransport, ReleaseGate } from '../../host/main-loop.js';
import type { EndPoint } from '../../spec/endpoint.js';

/** Counts the messages of one node, to the network or through a door. */
export class Releases {
  /** Since the last step began. */
  count = 0;
  /** Whether what is sent now had waited, and was counted when it was handed to the queue. */
  #hadWaited = false;

  /** The transport of a loop. `leaves`: of a durable node, told of each packet. */
  transport(inner: LoopTransport, leaves: ((target: EndPoint, bytes: Uint8Array) => void) | undefined): LoopTransport {
    return {
      get pending() {
        return inner.pending;
      },
      send: (target, bytes) => {
        if (!this.#hadWaited) this.count++;
        leaves?.(target, bytes);
        inner.send(target, bytes);
      },
      flush: () => inner.flush(),
    };
  }

  /** The queue in which what a durable node sends waits for its disk. */
  gate(inner: ReleaseGate): ReleaseGate {
    return {
      get full() {
        return inner.full;
      },
      hold: (leave, bytes) => {
        this.count++;
        inner.hold(() => {
          this.#hadWaited = true;
          leave();
          this.#hadWaited = false;
        }, bytes);
      },
      onRoom: (callback) => inner.onRoom(callback),
    };
  }
}
