/**
 * Redis gateways on one copy of the key-value application. A round trip costs far less than through a cluster, and the
 * clock is known, so this covers more commands, and compares TTLs to the millisecond.
 */
import { SimulatedLoop } from '../../../checks/redis/simulated-loop.js';
import { RedisWorkload } from '../../../checks/redis/workload.js';
import { VirtualTime } from '../../../checks/simulator/machine/virtual-time.js';
import { timedOut } from '../../../client/failure.js';
import type { GatewaySession } from '../../../client/gateway-sessions.js';
import type { Random } from '../../../platform/random.js';
import { failed, type Outcome, replyGone } from '../../client/outcome.js';
import { type Asked, operationIn } from '../../client/pending.js';
import { rsmStoreOn } from '../../client/resp-store.js';
import { type KvState, kv, stateKey } from '../../shared/applications/kv.js';
import { defaultServiceParameters } from '../../shared/configuration.js';
import type { KvModelCheck } from './kv-model.js';

/** A group of connections needs a few simulated seconds at most. */
const durationMsMax = 60_000;

/** A stand-in for a cluster. Its sessions delay and fail requests as a real cluster's can. */
class LocalKv {
  state: KvState = kv.upgraded(kv.initial);
  readonly #loop: SimulatedLoop;
  readonly #random: Random;
  readonly #model: KvModelCheck;
  readonly #failureShare: number;

  constructor(loop: SimulatedLoop, random: Random, model: KvModelCheck) {
    this.#loop = loop;
    this.#random = random;
    this.#model = model;
    this.#failureShare = random.pick([0, 0, 0.04]);
    if (random.chance(0.5)) this.state = kv.quota.set(this.state, random.pick([600, 1e9, 1e9]));
  }

  session(): GatewaySession<Asked, Outcome> {
    const [loop, random] = [this.#loop, this.#random];
    let [lastMs, isClosed] = [0, false];
    const request: GatewaySession<Asked, Outcome>['request'] = (asked, settled) => {
      const settle = (outcome: Outcome): void => void loop.setTimeout(() => isClosed || settled(outcome), 1);
      const fate = random.chance(this.#failureShare) && random.pick(['unsent', 'unsent', 'lost', 'late', 'reply gone']);
      if (fate && fate !== 'reply gone') settle(failed(timedOut(1, fate !== 'unsent')));
      if (fate === 'unsent' || fate === 'lost') return;
      lastMs = Math.max(lastMs, loop.nowMs() + (fate === 'late' ? 30 : random.int(1, 3)));
      loop.setTimeout(() => {
        const value = this.#execute(operationIn(asked));
        if (fate !== 'late') settle(fate ? failed(replyGone) : { tag: 'reply', value });
      }, lastMs - loop.nowMs());
    };
    const close = (): void => {
      isClosed = true;
    };
    return { request, close };
  }

  async close(): Promise<void> {}

  #execute(operation: Uint8Array): Uint8Array {
    const [before, timeMs] = [this.state, this.#loop.date];
    const swept = this.#random.chance(0.05) ? kv.expiry.sweep(before, timeMs) : before;
    const { state, reply } = kv.apply(swept, operation, timeMs);
    this.state = state;
    this.#model.observe({ before, after: state, operations: [operation], replies: [reply], timeMs });
    return reply;
  }
}

/** Runs one group of connections to its end, in a simulated time of its own. */
export const runLocalRedis = async (random: Random, model: KvModelCheck, hasDumps = false): Promise<RedisWorkload> => {
  const time = new VirtualTime();
  const turns: (() => Promise<void>)[] = [];
  const after = (ms: number, callback: () => void): void => void time.after(ms, callback);
  const loop = new SimulatedLoop({ random, after, nowMs: () => time.nowMs, suspend: (turn) => turns.push(turn) });
  const local = new LocalKv(loop, random, model);
  const sizeOf = (key: Uint8Array): number => local.state.values.get(stateKey(key))?.length ?? 0;
  const open = () => rsmStoreOn(local, defaultServiceParameters.requestBytesMax, sizeOf, () => Infinity);
  const stores = Array.from({ length: random.int(1, 2) }, open);
  const conditions = { hasVersions: () => true, isResting: () => false, hasExactClock: true, hasDumps };
  const workload = new RedisWorkload({ loop, random, stores, ...conditions });
  do await turns.pop()?.();
  while (!loop.isStopped && time.nowMs < durationMsMax && time.runNext());
  if (!loop.isStopped) workload.fail('every Redis command gets a reply', { waiting: workload.waiting });
  return workload;
};
