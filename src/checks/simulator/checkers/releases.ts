/** Counts a host's outgoing messages independently of its main loop, which is under test. */
import type { LoopTransport, ReleaseGate } from '../../../host/main-loop.js';
import type { EndPoint } from '../../../spec/endpoint.js';

/** Counts the messages of one node, to the network or to in-process clients. */
export class Releases {
  /** Since the last step began. */
  count = 0;
  /** True while releasing a held message, which was already counted when it was queued. */
  #hadWaited = false;

  /** Wraps a loop's transport. On a durable node, `leaves` is called with each packet. */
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

  /** Wraps the queue that holds a durable node's messages until the WAL is synced. */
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
