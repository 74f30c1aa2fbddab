/** What a socket sends to machines that do not answer. */
import { expect, it } from 'vitest';
import { UnsentQueues } from '../../src/network/direct/unsent-queues.js';
import { SilentMachines } from '../../src/network/silent-machines.js';

const socketWith = (queuedBytes: number) => {
  const kernel = { nowMs: 0, queuedBytes, bufferBytes: 425_984 };
  const machines = new SilentMachines(
    () => kernel.nowMs,
    () => kernel,
  );
  /** How many of 100 datagrams leave. */
  const burst = (address: string): number =>
    Array.from({ length: 100 }, () => machines.admits(address, 1200)).filter(Boolean).length;
  return { kernel, machines, burst };
};

it('sends everything to a machine that never answers, if the kernel holds nothing back', () => {
  const { kernel, burst } = socketWith(0);
  for (; kernel.nowMs < 5000; kernel.nowMs += 100) expect(burst('10.0.0.2')).toBe(100);
});

it('sends only a few first datagrams and probes to a silent machine during a backlog', () => {
  const { kernel, burst } = socketWith(100_000);
  expect([burst('10.0.0.2'), burst('10.0.0.2'), burst('10.0.0.3')]).toEqual([10, 0, 10]);
  kernel.nowMs = 500;
  expect(burst('10.0.0.2')).toBe(1);
  Object.assign(kernel, { nowMs: 600, queuedBytes: 0 });
  expect(burst('10.0.0.2')).toBe(100);
});

it('lifts the limit as soon as the machine answers', () => {
  const { machines, burst } = socketWith(100_000);
  burst('10.0.0.2');
  machines.onDatagram('10.0.0.2');
  expect(burst('10.0.0.2')).toBe(100);
});

it('serves waiting destinations in turn, and drops from the longest queue', () => {
  const queues = new UnsentQueues<string>(5);
  const dropped = ['a1', 'a2', 'a3', 'a4', 'b1', 'b2'].flatMap((name) => queues.push(name.slice(0, 1), name) ?? []);
  const sent: string[] = [];
  queues.drain((name) => sent.length < 3 && sent.push(name) > 0);
  queues.drain((name) => sent.push(name) > 0);
  expect([dropped, sent, queues.size]).toEqual([['a4'], ['a1', 'b1', 'a2', 'a3', 'b2'], 0]);
});
