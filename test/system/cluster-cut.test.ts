/** The pause that makes a backup of several owners one point in time. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { E, type EndPoint, endPoint } from '../../src/index.js';
import { ClusterCut } from '../../src/operations/backup/cluster-cut.js';
import { type CopyMessage, copyMessageIn, pauseMsMax } from '../../src/operations/backup/copy-messages.js';
import { CopyServer } from '../../src/operations/backup/copy-server.js';
import { NodeCopy } from '../../src/operations/backup/node-copy.js';

const addresses = [endPoint('127.0.0.1:1'), endPoint('127.0.0.1:2')];

interface Faults {
  /** Whether a message to the second node is lost. */
  readonly loses?: (message: CopyMessage) => boolean;
  /** The pauses in which the first node takes a step. */
  readonly brokenPauses?: number;
}

/** Before each message, a client writes a counter to the two nodes in turn, until it meets a paused one. */
const cluster = ({ loses = () => false, brokenPauses = 0 }: Faults) => {
  const root = mkdtempSync(join(tmpdir(), 'ironkeel-cut-'));
  const paused = [false, false];
  let writes = 0;
  let pauses = 0;
  let receive: (source: EndPoint, bytes: Uint8Array) => void = () => undefined;
  const servers = addresses.map((address, i) => {
    mkdirSync(join(root, `${i}`));
    const pause = () => {
      const isBroken = i === 0 && pauses++ < brokenPauses;
      paused[i] = !isBroken;
      return () => {
        paused[i] = false;
        return !isBroken;
      };
    };
    const transport = {
      sendAside: (_: unknown, bytes: Uint8Array) => receive(address, bytes),
      keyHeardFrom: () => undefined,
    };
    const node = { pause, log: () => undefined, isBusy: () => false };
    return new CopyServer(transport, () => ({ nodes: [] }), join(root, `${i}`), node);
  });
  const socket = {
    sendAside: (target: EndPoint, bytes: Uint8Array) => {
      for (let n = 0; n < 5 && !paused[writes % 2]; n++)
        writeFileSync(join(root, `${writes % 2}`, 'state.1.1'), `${writes++}`);
      const i = addresses.indexOf(target);
      if (i === 0 || !loses(copyMessageIn(bytes) as CopyMessage)) servers[i].receive(endPoint('127.0.0.1:9'), bytes);
    },
    onAside: (callback: typeof receive) => {
      receive = callback;
    },
  };
  const cut = new ClusterCut(socket, 400);
  onTestFinished(() => {
    cut.close();
    for (const server of servers) server.close();
    rmSync(root, { recursive: true });
  });
  const counterOf = async (address: EndPoint): Promise<number> => {
    const copy = new NodeCopy((bytes) => socket.sendAside(address, bytes), 60_000);
    socket.onAside((_, bytes) => copy.receive(bytes));
    await copy.open(cut.tokens.get(address));
    await copy.download(join(root, `copy-${address}`));
    return Number(readFileSync(join(root, `copy-${address}`, 'state.1.1'), 'utf8'));
  };
  return { cut, counterOf, paused, pauses: () => pauses };
};

const losing = (tag: CopyMessage['tag'], count: number) => {
  let lost = 0;
  return (message: CopyMessage) => message.tag === tag && lost++ < count;
};

it.each<[string, Faults, number]>([
  ['without faults', {}, 1],
  ['if requests to pause are lost', { loses: losing('pause', 3) }, 1],
  ['if requests to resume are lost', { loses: losing('resume', 3) }, 1],
  ['in the next round if a node pauses too late', { loses: losing('pause', 13) }, 2],
  ['in the next round if a node took a step in its pause', { brokenPauses: 1 }, 2],
])('a cut has consecutive writes %s', async (_, faults, rounds) => {
  const { cut, counterOf, paused, pauses } = cluster(faults);
  expect(await cut.make(addresses, false)).toEqual(E.right(undefined));
  expect([paused, pauses()]).toEqual([[false, false], rounds]);
  expect(Math.abs((await counterOf(addresses[0])) - (await counterOf(addresses[1])))).toBe(1);
});

it('a cut starts again if the command stalls until a paused node has resumed by itself', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const isFirstPause = losing('pause', 1);
  const stalls = (message: CopyMessage): boolean =>
    isFirstPause(message) && Boolean(vi.advanceTimersByTime(pauseMsMax));
  const { cut, counterOf, pauses } = cluster({ loses: stalls });
  expect(await cut.make(addresses, false)).toEqual(E.right(undefined));
  vi.useRealTimers();
  expect(Math.abs((await counterOf(addresses[0])) - (await counterOf(addresses[1])))).toBe(1);
  expect(pauses()).toBe(2);
});

it('a cut leaves out a dead node, and no node pauses for it', async () => {
  const { cut, pauses } = cluster({ loses: () => true });
  await cut.make(addresses, false);
  expect([[...cut.tokens.keys()], [...cut.failures.keys()], pauses()]).toEqual([[addresses[0]], [addresses[1]], 1]);
});

it('there is no cut if a node never stays paused', async () => {
  const faults = { brokenPauses: Infinity };
  expect(await cluster(faults).cut.make(addresses, false)).toEqual(E.left(expect.stringContaining('--accept-skew')));
});
