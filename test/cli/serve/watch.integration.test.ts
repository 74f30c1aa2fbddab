/** What three nodes tell their operators while the one that leads is killed and comes back. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Bench, logLines, type Running } from '../command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const eventsOf = (node: Running | undefined, ...events: readonly string[]) =>
  logLines(node?.stderr ?? '').filter(({ event }) => events.includes(String(event)));

const unreadyAt = async (node: Running | undefined): Promise<string> => {
  const port = /"event":"metrics","port":(\d+)/.exec(node?.stderr ?? '')?.[1];
  const response = await fetch(`http://127.0.0.1:${port}/readyz`);
  return response.status === 200 ? '' : await response.text();
};

it("the other nodes log the new leader and the peer's loss and return; a node is ready if it can serve", async () => {
  const config = await bench.cluster(3);
  const [a, b, c] = await bench.serveAll(config, ['a', 'b', 'c'], '--metrics', '0');
  a?.child.kill('SIGKILL');
  await a?.ended;
  // Who owes nobody anything suspects nobody.
  const client = ['client', '--config', config, '--timeout', '60000'] as const;
  expect((await bench.run(...client, 'set', 'k', 'v')).code).toBe(0);
  await Promise.all([b, c].map((node) => node?.printed('"event":"peerLost"')));
  await Promise.all([b, c].map((node) => node?.printed('"event":"leader"')));
  expect(eventsOf(b, 'peerLost', 'peerBack')).toMatchObject([{ peer: 'a' }]);
  const leaders = [b, c].map((node) => eventsOf(node, 'leader').at(-1)?.leader);
  expect(leaders[0]).toBeOneOf(['b', 'c']);
  expect(await unreadyAt(b)).toBe('');
  const again = bench.startNode(config, 'a');
  await again.printed('"event":"ready"');
  await Promise.all([b, c].map((node) => node?.printed('"event":"peerBack"')));
  for (const node of [a, c]) node?.child.kill('SIGKILL');
  again.child.kill('SIGKILL');
  while (!(await unreadyAt(b)).includes('1 of 3 members are reachable, and 2 are needed'))
    await new Promise((resolve) => setTimeout(resolve, 100));
}, 180_000);
