/** A replica that remembers its birth looks round before it goes on in it. */
import { expect, test } from 'vitest';
import { VirtualTime } from '../../src/checks/simulator/machine/virtual-time.js';
import { newCounters } from '../../src/network/counters.js';
import { digestOfSettings } from '../../src/node/bootstrap/constants.js';
import { JoiningNode } from '../../src/node/bootstrap/joining-node.js';
import { type BootstrapMessage, bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';

const [me, other] = [endPoint('127.0.0.1:1'), endPoint('127.0.0.1:2')];
const [question, birth] = [5, 7];

const started = (contacts: readonly EndPoint[]) => {
  const time = new VirtualTime();
  const sent: unknown[] = [];
  const begunAtMs: number[] = [];
  let hear: (source: EndPoint, bytes: Uint8Array) => void = () => undefined;
  const never = (): never => expect.unreachable();
  new JoiningNode({
    ...{ contacts, terms: [], wire: 3, askPeriodMs: 100, life: 1, birth: { id: birth, lives: [], wire: 3 } },
    hearsAllLives: true,
    ...{ draw: () => question, onTake: never, onRefused: never, onBegin: () => begunAtMs.push(time.nowMs) },
    time: { nowMs: () => time.nowMs, soon: (then) => time.after(0, then), at: (ms, then) => time.at(ms, then) },
    transport: {
      ...{ me, counters: newCounters(), enter: () => undefined },
      onAside: (callback) => {
        hear = callback;
      },
      sendAside: (_, bytes) => sent.push(bootstrapCodec.decode(bytes)),
    },
  }).start();
  const hears = (atMs: number, message: BootstrapMessage) =>
    time.at(atMs, () => hear(other, bootstrapCodec.encode(message)));
  const run = (): readonly number[] => {
    while (time.runNext());
    return begunAtMs;
  };
  return { hears, run, sent };
};

const takesPartIn = (id: number): BootstrapMessage => ({
  ...{ tag: 'condition', question, birth: id, terms: digestOfSettings([]), missing: [], understudy: null },
});

test('a node continues at once if it is alone, and otherwise when a peer has its cluster ID', () => {
  expect(started([me]).run()).toEqual([0]);
  const { hears, run } = started([me, other]);
  hears(20, takesPartIn(birth + 1));
  hears(30, takesPartIn(birth));
  expect(run()).toEqual([30]);
});

test('a node continues after a second if no peer has its cluster ID, and meanwhile sends it to waiting peers', () => {
  const { hears, run, sent } = started([me, other]);
  hears(10, { tag: 'inquire', question: 9 });
  expect(run()).toEqual([1000]);
  expect(sent).toContainEqual(expect.objectContaining({ right: expect.objectContaining({ question: 9, birth }) }));
});
