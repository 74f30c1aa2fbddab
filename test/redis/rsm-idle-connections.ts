/** Many connections that each read much, are then idle, and go on. */
import { expect } from 'vitest';
import { command } from './raw-client.js';
import { client, startGateways } from './rsm-gateways.js';

const value = 'x'.repeat(100_000);

/**
 * `count` connections, of which each is told 100 KB by a command that writes too, and so has a reply that is kept; and
 * then, when all were, increments a number once. Each is answered, and none finds that its session ended, though the
 * replica forgot some of the replies (`replyBytesMax`).
 */
export const incrementAfterReads = async (count: number, replyBytesMax: number): Promise<void> => {
  const { cluster, ports } = await startGateways(1, { replyBytesMax });
  const port = ports[0] ?? 0;
  await client(port).says(command('SET', 'big', value), '+OK\r\n');
  const idle = Array.from({ length: count }, () => client(port));
  // The gateway accepts one connection per turn. Commands that do not overlap would all use the same session.
  await Promise.all(idle.map((raw) => raw.says(command('PING'), '+PONG\r\n')));
  const read = `$${value.length}\r\n${value}\r\n`;
  await Promise.all(idle.map((raw) => raw.says(command('GETSET', 'big', value), read)));
  const { executor } = cluster.leader().host;
  const forgotten = [...executor.sessions.done.values()].filter(({ reply }) => reply === null).length;
  expect(forgotten).toBeGreaterThan(count / 10);
  const lines = await Promise.all(
    idle.map((raw) => {
      raw.socket.write(command('INCR', 'n'));
      return raw.line();
    }),
  );
  const numbers = lines.map((line) => Number(line.slice(1))).sort((x, y) => x - y);
  expect(numbers).toEqual(Array.from({ length: count }, (_, i) => i + 1));
};
