/**
 * Lists the keys of one state, from the replica in the gateway's process (README.md, "The gateway of the Redis
 * protocol"). Its maps are persistent, so a state stays as it is while the log goes on.
 */
import { isOver } from '../../key-value/applied.js';
import { bytesOfKey, textOfKey } from '../../key-value/commands.js';
import { eventLoop } from '../../network/event-loop.js';
import { keysAtOnce, scanKeys } from '../../redis/key-space.js';
import { outageMessage, type StoreSession, type StoreVersions } from '../../redis/store.js';
import type { KvState } from '../shared/applications/kv.js';
import { scanOf } from '../shared/applications/kv-scan.js';

/** The application's state and time after a batch. */
export interface ExecutedState {
  readonly app: KvState;
  readonly timeMs: number;
}

/** The replica in a gateway's process. */
export interface LocalReplica {
  /** `undefined` if the host code has thrown. */
  executed(): ExecutedState | undefined;
  /** Calls back once no power loss can undo the batches that it has executed. */
  afterCommit(callback: () => void): void;
  /** How long it may take to catch up. */
  readonly timeoutMs: number;
}

type Session = Required<Pick<StoreSession, 'keys' | 'versions'>>;

/** A store of this size usually fits one page. */
const pagedKeysMax = keysAtOnce / 2;

/** The node shares this thread, and takes its steps between two turns. */
const turnMsMax = 4;

const lagging = outageMessage(
  'TRYAGAIN',
  'this node has not caught up with the leader within --resp-timeout; nothing was executed. Use another gateway',
);

/** The first committed state that has issued `version`, or `undefined` after the timeout. */
const stateWith = async (replica: LocalReplica, version: number): Promise<ExecutedState | undefined> => {
  const startMs = eventLoop.nowMs();
  for (let waitMs = 1; eventLoop.nowMs() - startMs < replica.timeoutMs; waitMs = Math.min(2 * waitMs, 50)) {
    const state = replica.executed();
    if (state !== undefined && (state.app.watched?.issued ?? 0) >= version) {
      await new Promise<void>((resolve) => replica.afterCommit(resolve));
      return state;
    }
    await new Promise<void>((resolve) => eventLoop.setTimeout(resolve, waitMs));
  }
  return undefined;
};

const readKeys = async (
  { app: { values, ends }, timeMs }: ExecutedState,
  prefix: Uint8Array,
  take: (keys: readonly Uint8Array[]) => boolean,
): Promise<void> => {
  const start = textOfKey(prefix);
  const isListed = (key: string): boolean =>
    key.startsWith(start) && !isOver({ endsAtMs: ends.get(key) ?? Infinity }, timeMs);
  let turnStartMs = eventLoop.nowMs();
  for (let from: number | null = 0; from !== null;) {
    const page = scanOf(values, { tag: 'keys', from, count: keysAtOnce, prefix });
    if (!take(page.keys.filter(isListed).map(bytesOfKey))) return;
    from = page.next;
    if (eventLoop.nowMs() - turnStartMs < turnMsMax) continue;
    await new Promise<void>((resolve) => eventLoop.setImmediate(resolve));
    turnStartMs = eventLoop.nowMs();
  }
};

/** Implements `StoreSession.listKeys`. */
export const localKeysOf =
  (session: Session, replica: LocalReplica): NonNullable<StoreSession['listKeys']> =>
  async (prefix, take) => {
    // One page is of one state already, and needs no log entry.
    if ((replica.executed()?.app.values.size ?? 0) <= pagedKeysMax) {
      const first = await session.keys('0', keysAtOnce, prefix);
      if (typeof first === 'string') return first;
      if (first.next === '0') return void take(first.keys);
    }
    // A key that nobody uses gets the next version, so a state that has issued it has every acknowledged write.
    const unused = bytesOfKey(`\0${eventLoop.random()} ${eventLoop.random()}`);
    const found = await new Promise<StoreVersions>((resolve) => session.versions([unused], resolve));
    if (found.tag === 'failed') return found.error.message;
    const version = found.versions?.[0];
    // Protocol version 1 has no key versions.
    if (version === undefined) return scanKeys(session, prefix, take);
    const state = await stateWith(replica, version);
    if (state === undefined) return lagging;
    await readKeys(state, prefix, take);
    return undefined;
  };
