/** A restart during which one call to the disk fails. */
import { afterEach, expect, it, vi } from 'vitest';
import type { SimulatedDisk } from '../../src/checks/simulator/storage/simulated-disk.js';
import { SimulatedStore } from '../../src/checks/simulator/storage/simulated-store.js';
import { autoJoiningNodes } from './auto-joining-nodes.js';

afterEach(() => vi.restoreAllMocks());

it('a node stops or goes on, and never throws, whichever call of its restart fails', async () => {
  const { node, reaches, reboot, votes } = await autoJoiningNodes(1);
  expect(reaches(() => [0, 1, 2].every(votes))).toBe(true);
  const { mount } = SimulatedStore.prototype;
  const refusals = vi.spyOn(SimulatedStore.prototype, 'mayRefuse');
  const failed = new Set<string>();
  let callsLeft = 0;
  vi.spyOn(SimulatedStore.prototype, 'mount').mockImplementation(function (this: SimulatedStore<never>, process) {
    const storage = mount.call(this, process);
    const disk = storage.parts.disk as SimulatedDisk;
    const sporadicError = (call: string): string | undefined => {
      if (--callsLeft !== 0) return undefined;
      failed.add(call);
      this.fault = 'flaky';
      return 'EIO';
    };
    this.fault = undefined;
    disk.manners = { ...disk.manners, sporadicError };
    return storage;
  });
  /** Returns whether the start made that many calls. */
  const restartFailingAt = (call: number): boolean => {
    callsLeft = call;
    reboot(0);
    expect(reaches(() => node(0).diskFailed || node(0).begun)).toBe(true);
    return callsLeft <= 0;
  };
  for (let call = 1; restartFailingAt(call); call++) {
    expect(call).toBeLessThan(500);
    restartFailingAt(Number.POSITIVE_INFINITY);
    expect(votes(0)).toBe(true);
  }
  expect([...failed]).toEqual(expect.arrayContaining(['stat', 'list', 'open', 'read', 'write', 'sync']));
  // Without that code, the node would exit with 2, and its supervisor would never restart it.
  expect(new Set(refusals.mock.calls.map(([why]) => why.code ?? why))).toEqual(new Set(['resourceFault']));
});
