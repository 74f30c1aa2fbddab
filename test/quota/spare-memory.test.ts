/** A gateway with a small budget borrows the memory that its container has left. */
import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ClientMemory } from '../../src/network/ports/memory/client-memory.js';
import { SpareMemory } from '../../src/network/ports/memory/spare-memory.js';
import { limitsWithin } from '../../src/redis/memory/limits.js';

const MiB = 2 ** 20;
let spareBytes: number;
let spare: SpareMemory;
let memory: ClientMemory;

beforeEach(() => {
  vi.useFakeTimers();
  spareBytes = 400 * MiB;
  spare = new SpareMemory(() => spareBytes, { clientBytes: 48 * MiB, connections: 1 });
  memory = new ClientMemory(48 * MiB, undefined, spare);
});
afterEach(() => void vi.useRealTimers());

it('has the default limits until the container fills or several clients hold much', () => {
  const { connections, scripts } = limitsWithin(memory);
  const limits = (): number[] => {
    vi.advanceTimersByTime(1000);
    const all = [
      connections.commandBytesMax,
      connections.replyBytesMax,
      scripts.memoryBytesMax,
      scripts.cachedBytesMax,
    ];
    return all.map((bytes = 0) => bytes / MiB);
  };
  expect(limits()).toEqual([64, 64, 128, 32]);
  spareBytes = 60 * MiB;
  expect(limits()).toEqual([24, 24, 24, 3]);
  spareBytes = 400 * MiB;
  for (const bytes of [12 * MiB, 13 * MiB]) memory.tell({ evict: vi.fn() }, bytes);
  expect(limits()).toEqual([24, 24, 24, 32]);
});

it('lets one connection exceed the limit of all, until another needs the memory', async () => {
  const [large, other] = [{ evict: vi.fn() }, { evict: vi.fn() }];
  memory.tell(large, 64 * MiB);
  await vi.advanceTimersByTimeAsync(1);
  expect(memory.bytes).toBe(64 * MiB);
  memory.tell(other, 12 * MiB);
  await vi.advanceTimersByTimeAsync(1);
  expect([large, other].map(({ evict }) => evict.mock.calls.length)).toEqual([1, 0]);
});

it('accepts connections beyond the budget, and closes only those in a shortage', () => {
  const sockets: Socket[] = [];
  const connect = (): void => {
    const socket = new PassThrough() as unknown as Socket;
    if (spare.admits(socket, () => sockets.length)) sockets.push(socket);
  };
  const closed = (): boolean[] => {
    vi.advanceTimersByTime(1000);
    return sockets.map(({ destroyed }) => destroyed);
  };
  connect();
  connect();
  expect(closed()).toEqual([false, false]);
  spareBytes = 60 * MiB;
  connect();
  expect(closed()).toEqual([false, true]);
});
