/** Charges a slow reader for the versions that only its unsent response keeps in memory. */
import { type Parts, Slice } from '../api/slices.js';
import type { Gateway } from '../gateway/gateway.js';
import { versionBytes } from '../store/charges.js';
import { versionsIn } from '../store/history.js';
import type { EtcdState } from '../store/state.js';
import { Budget, type Work } from '../store/work.js';
import type { ServerCall } from '../transport/call.js';

const periodMs = 500;

function* retainedBytes(state: EtcdState, slices: readonly Slice[]): Work<number> {
  const budget = new Budget();
  let bytes = 0;
  for (const { kvs } of slices) {
    for (const kv of kvs) {
      const { key, modRevision } = kv;
      const isStored =
        state.live.get(key)?.modRevision === modRevision ||
        versionsIn(state, { key, rangeEnd: '' }, modRevision).next().value?.modRevision === modRevision;
      if (!isStored) bytes += versionBytes(state, kv);
      if (budget.visit()) yield;
    }
  }
  return bytes;
}

/**
 * A response refers to the store's records, which cost nothing until a compaction frees them. Uncharged, each stalled
 * reader could then keep a whole earlier store alive.
 */
export const chargeRetained = ({ replica, scheduler }: Gateway, call: ServerCall, parts: Parts): void => {
  const slices = parts.filter((part) => part instanceof Slice);
  let [charged, counted] = [0, ''];
  function* check(): Work<void> {
    const { state } = replica;
    const purge = `${state.purged} ${state.purgeFrom}`;
    if (state.purged > 0 && purge !== counted) {
      const bytes = yield* retainedBytes(state, slices);
      call.account.add(bytes - charged);
      [charged, counted] = [bytes, purge];
    }
    timer.refresh();
  }
  const timer = setTimeout(() => call.isClosed || scheduler.add(check()), periodMs).unref();
};
