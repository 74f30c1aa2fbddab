/** How often a client asks for the layout of the cluster's requests. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { LayoutCheck } from '../../src/cluster/registry/client-check.js';
import { answerQuery, packed } from '../../src/operations/builds/guard/exchange.js';

const layout = { 'pay/0': ['to', 'pay', 'text'] };

/** Makes a call after each pause, which the next of `leaders` answers. Returns the times at which a call had to ask. */
const questionTimes = async (pausesMs: readonly number[], leaders: (nowMs: number) => string | undefined) => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  let receive = (_source: string, _bytes: Uint8Array): unknown => undefined;
  const node = { sendAside: (source, bytes) => queueMicrotask(() => receive(source, bytes)) };
  const socket = {
    onAside: (listener) => {
      receive = listener;
    },
    sendAside: (target, bytes) => answerQuery(node, target, bytes, () => packed(layout)),
  };
  const check = new LayoutCheck(socket, { nodes: [{ address: 'a' }] }, () => layout);
  const times: number[] = [];
  for (const pauseMs of pausesMs) {
    nowMs += pauseMs;
    if (!check.allows('pay')) times.push(nowMs);
    expect(await check.objectionTo('pay', 60_000)).toBeUndefined();
    check.answeredBy(leaders(nowMs));
  }
  return times;
};

const steady = (count: number): number[] => Array(count).fill(100);

it('steady replies of one leader stand in for a question, but only for two seconds', async () => {
  expect(await questionTimes(steady(45), () => 'a')).toEqual([100, 400, 2400, 4400]);
});

it('a pause in which the leader could have restarted needs a new question', async () => {
  expect(await questionTimes([...steady(8), 250, 100], () => 'a')).toEqual([100, 400, 1050]);
});

it('so does another leader, or none', async () => {
  expect(await questionTimes(steady(15), (nowMs) => (nowMs < 900 ? 'a' : 'b'))).toEqual([100, 400, 1100]);
  expect(await questionTimes(steady(10), () => undefined)).toEqual([100, 400, 700, 1000]);
});
