/** Finds the heartbeats and acknowledgments that repeat the last packet to their peer, and thus need no sync. */
import type { EndPoint } from '../../../src/host/index.js';
import { Repetition } from '../../../src/replication/host/index.js';
import type { PeerMessage } from '../shared/messages.js';

/** Bounds the entries of former members. */
const peersMax = 64;

const contentsOf = (m: PeerMessage): readonly number[] | undefined => {
  if (m.tag === 'appended') return [m.term, m.life, m.match, m.round];
  if (m.tag !== 'append' || m.entries.length > 0) return undefined;
  return [m.term, m.prevIndex, m.prevTerm, m.commit, m.stable, m.round];
};

/** It must see every message to a peer, so that no copy overtakes a later message that waits for the disk. */
export class RepeatedHeartbeats {
  readonly #last = new Map<EndPoint, Repetition>();

  /** As in `Repetition`. */
  isSettled(
    target: EndPoint,
    message: PeerMessage,
    nowMs: number,
    durability?: (syncMsMax: number) => () => boolean,
  ): boolean {
    const contents = contentsOf(message);
    if (contents === undefined) {
      this.#last.delete(target);
      return false;
    }
    if (this.#last.size > peersMax) this.#last.clear();
    const last = this.#last.get(target) ?? new Repetition();
    this.#last.set(target, last);
    return last.isSettled(contents, nowMs, durability);
  }
}
