/** Which gateway is named as the master, and what subscribers receive, on a network in memory. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { eventLoop } from '../../src/network/event-loop.js';
import { type Reply, ReplyWriter } from '../../src/redis/resp-reply.js';
import { type Heartbeat, MasterElection, roundMs, silentRoundsMax } from '../../src/redis/sentinel/election.js';
import { reconnectMs, SentinelSession } from '../../src/redis/sentinel/session.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';

const nodes = [1, 2, 3].map((i) => endPoint(`10.0.0.${i}:7000`));
const receivers = new Map<EndPoint, (source: EndPoint, heartbeat: Heartbeat) => void>();
const unplugged = new Set<EndPoint>();
const crashed = new Set<string>();

beforeEach(() => void vi.useFakeTimers());
afterEach(() => {
  vi.useRealTimers();
  for (const collection of [receivers, unplugged, crashed]) collection.clear();
});

const rounds = (count: number) => vi.advanceTimersByTimeAsync(count * roundMs);

const startGateway = async (index: number, host = `10.0.0.${index + 1}`, settings = '') => {
  const me = nodes[index];
  const address = { host, port: 6379 + index };
  const state = { canServe: true, isStalled: false, members: nodes };
  const intervals = vi.spyOn(eventLoop, 'setInterval').mockImplementation((callback, ms) => {
    const timer = setInterval(() => state.isStalled || callback(), ms);
    return () => clearInterval(timer);
  });
  const election = new MasterElection(() => state.canServe);
  crashed.delete(host);
  election.start({
    address,
    settings,
    isRefused: async (probed) => crashed.has(probed.host),
    channel: {
      me,
      members: () => state.members,
      send: (to, heartbeat) => void (unplugged.has(me) || unplugged.has(to) || receivers.get(to)?.(me, heartbeat)),
      onHeartbeat: (callback) => void receivers.set(me, callback),
    },
  });
  intervals.mockRestore();
  await rounds(3);
  const crash = (): void => {
    election.stop();
    receivers.delete(me);
    crashed.add(host);
  };
  return { election, address, state, crash, named: () => election.masterFor(address)?.host };
};

type Gateway = Awaited<ReturnType<typeof startGateway>>;

const startAll = async () => [await startGateway(0), await startGateway(1), await startGateway(2)];

/** The texts of the messages that a client receives. Like Jedis, it first asks for the master. */
const listen = ({ election, address }: Gateway, local = address, asks = true): string[] => {
  const texts: string[] = [];
  const receive = (message: Reply): void => {
    const writer = new ReplyWriter();
    writer.write(message, 2);
    texts.push(String(writer.take()).split('\r\n').at(-2) ?? '');
  };
  const session = new SentinelSession(election, local, () => ['m'], receive);
  if (asks) session.ask(() => ({ tag: 'bulk', value: null }));
  session.subscribe('channels', '+switch-master');
  return texts;
};

const fromFirstToSecond = 'm 10.0.0.1 6379 10.0.0.2 6380';

it('keeps the master while another gateway crashes and restarts, even with a slow clock', async () => {
  const [a, b, c] = await startAll();
  const heard = listen(b);
  c.crash();
  await rounds(3 * silentRoundsMax);
  vi.setSystemTime(Date.now() - 3_600_000);
  const again = await startGateway(2);
  await rounds(3 * silentRoundsMax);
  expect([a, b, again].map(({ named }) => named())).toEqual(Array(3).fill('10.0.0.1'));
  expect(heard).toEqual([]);
});

it('replaces a crashed master without waiting for the timeout, and keeps its successor', async () => {
  const [a, b, c] = await startAll();
  const heard = [listen(b), listen(c)];
  a.crash();
  await rounds(4);
  expect(heard).toEqual([[fromFirstToSecond], [fromFirstToSecond]]);
  expect((await startGateway(0)).named()).toBe('10.0.0.2');
  expect(heard.flat()).toHaveLength(2);
});

it.each(['stalls', 'is unplugged'])('replaces a master that %s, and does not go back to it', async (fault) => {
  const [a, b, c] = await startAll();
  const heard = listen(c);
  if (fault === 'stalls') a.state.isStalled = true;
  else unplugged.add(nodes[0]);
  await rounds(silentRoundsMax - 1);
  expect(heard).toEqual([]);
  await rounds(3);
  expect(heard).toEqual([fromFirstToSecond]);
  a.state.isStalled = false;
  unplugged.clear();
  await rounds(3 * silentRoundsMax);
  expect([a, b, c].map(({ named }) => named())).toEqual(Array(3).fill('10.0.0.2'));
  expect(heard).toEqual([fromFirstToSecond]);
});

it('keeps the master when another gateway returns from a partition', async () => {
  const [a, b, c] = await startAll();
  const heard = [listen(a), listen(b)];
  unplugged.add(nodes[2]);
  await rounds(3 * silentRoundsMax);
  unplugged.clear();
  await rounds(3 * silentRoundsMax);
  expect([c.named(), heard]).toEqual(['10.0.0.1', [[], []]]);
});

it('gives a subscriber that has not asked time to reconnect by itself', async () => {
  const [a, , c] = await startAll();
  const heard = listen(c, c.address, false);
  a.crash();
  await vi.advanceTimersByTimeAsync(reconnectMs);
  expect([c.named(), heard]).toEqual(['10.0.0.2', []]);
  await rounds(4);
  expect(heard).toEqual([fromFirstToSecond]);
});

it('replaces a master within a round of its removal from the cluster', async () => {
  const [, b, c] = await startAll();
  const heard = listen(c);
  for (const { state } of [b, c]) state.members = nodes.slice(1);
  await rounds(1);
  expect(heard).toEqual([fromFirstToSecond]);
});

it('replaces a master that stops serving at once', async () => {
  const [a, , c] = await startAll();
  const heard = listen(c);
  a.state.canServe = false;
  a.election.update();
  expect([a.named(), heard]).toEqual([undefined, [fromFirstToSecond]]);
});

it('sends the master to a client that asked while the gateway could not serve', async () => {
  const [, b] = await startAll();
  b.state.canServe = false;
  const heard = listen(b);
  b.state.canServe = true;
  await rounds(1);
  expect(heard).toEqual(['m 10.0.0.1 6379 10.0.0.1 6379']);
});

it('names itself to a client on another network, and again when any gateway is lost', async () => {
  const [, b, c] = await startAll();
  const outside = { host: '192.0.2.2', port: 6380 };
  expect(b.election.masterFor(outside)).toEqual(outside);
  const heard = listen(b, outside);
  c.crash();
  await rounds(3 * silentRoundsMax);
  expect(heard).toEqual(['m 192.0.2.2 6380 192.0.2.2 6380']);
});

it("never names another machine's loopback port, and names no remote gateway on loopback", async () => {
  const gateways = [await startGateway(0, '127.0.0.1'), await startGateway(1), await startGateway(2, '127.0.0.1')];
  for (const { election, address } of gateways) expect(election.masterFor(address)).toEqual(address);
});

it('names no gateway with other settings', async () => {
  const gateways = [await startGateway(0, undefined, 'split'), await startGateway(1), await startGateway(2)];
  expect(gateways.map(({ named }) => named())).toEqual(['10.0.0.1', '10.0.0.2', '10.0.0.2']);
});
