/** Encodes each event once, however many watches receive it. */
import { watchResponse } from '../api/messages.js';
import { eventOf } from '../store/history.js';
import type { Change, EtcdState } from '../store/state.js';

/** The cache holds this much, and one more event of any size. */
const bytesMax = 256 * 1024;

const entryBytes = 160;

/** The most recent events of a gateway. */
export class EventCache {
  /** By position, without and with their previous values. */
  readonly #events = [new Map<string, Uint8Array>(), new Map<string, Uint8Array>()] as const;
  #bytes = 0;

  /** The event of the change at the position `at`, as a field of a watch response. */
  encode(state: EtcdState, at: string, change: Change, withPrevious: boolean): Uint8Array {
    const events = this.#events[withPrevious ? 1 : 0];
    const known = events.get(at);
    if (known !== undefined) return known;
    const event = watchResponse.encode({ events: [eventOf(state, at, change, withPrevious)] });
    // A purge may have removed the previous value, which a watch that reads an older state must still get.
    if (change.revision <= state.purged) return event;
    if (this.#bytes > bytesMax) {
      for (const each of this.#events) each.clear();
      this.#bytes = 0;
    }
    events.set(at, event);
    this.#bytes += event.length + entryBytes;
    return event;
  }
}
