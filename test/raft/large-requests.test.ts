/** A follower of a group allows its leader time for a large request that a client has announced. */
import { expect, it } from 'vitest';
import { bootSource, E, type EndPoint, endPoint } from '../../src/protocol/index.js';
import { ironkvReplicated } from '../../systems/ironkv/replicated/system.js';

const [leader, follower, third, client] = [1, 2, 3, 9].map((i) => endPoint(`10.0.0.${i}:7000`));
const nodes = [leader, follower, third].map((address, i) => ({ id: `n${i}`, address, group: 'one' }));

/** When a follower suspects a leader that is silent from time 0 on, while a client keeps sending `nonce`. */
const suspectsAtMs = async (nonce: number): Promise<number> => {
  const constants = ironkvReplicated.parts.constants({ nodes, application: undefined, parameters: {} });
  if (E.isLeft(constants)) throw new Error(constants.left.join());
  const host = (await ironkvReplicated.parts.host()).createHost(constants.right, follower);
  const actions: string[] = [];
  const step = (nowMs: number, source: EndPoint, message: object) =>
    host.next({
      receiveAll: () => [{ source, target: follower, message }],
      clock: () => nowMs,
      record: ({ action }) => actions.push(action),
      send: () => undefined,
      touch: () => undefined,
    });
  step(0, bootSource, { tag: 'boot', seed: 1 });
  host.consensus.server.follow(leader);
  for (let nowMs = 0; nowMs < 20_000; nowMs += 100) {
    step(nowMs, client, { tag: 'groupRequest', nonce });
    if (actions.includes('timeout')) return nowMs;
  }
  return Infinity;
};

it('waits for the announced size, counted from the last message of the leader', async () => {
  expect(await suspectsAtMs(15 * 2 ** 20)).toBe(7700);
});

it.each([1, 2 ** 40])('does not wait for a request for its status with the nonce %i', async (nonce) => {
  expect(await suspectsAtMs(nonce)).toBeLessThanOrEqual(2000);
});
