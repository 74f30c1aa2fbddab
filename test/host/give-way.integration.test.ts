import { expect, it, vi } from 'vitest';
import { realTime } from '../../src/host/real-time.js';
import { machineCalls, type SystemCalls } from '../../src/network/direct/system-calls.js';

it.skipIf(machineCalls() === undefined)(
  'a running node yields the CPU with a system call (needs the direct socket)',
  () => {
    const called = vi.spyOn(machineCalls() as SystemCalls, 'yield');
    realTime.giveWay?.();
    expect(called).toHaveReturnedWith(0);
    called.mockRestore();
  },
);
