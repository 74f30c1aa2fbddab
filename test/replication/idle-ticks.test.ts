/** A tick that changes nothing declares no change, so the judge does not compare the application's state. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { StepScope } from '../../src/replication/host/step-scope.js';
import { kv } from '../../src/replication/shared/applications/kv.js';
import { judgedCluster } from './judged-cluster.js';

it('declares a change of the application only if a tick returns another state', async () => {
  // Like a service whose timer is not due yet.
  const sweep = vi.fn((state) => state);
  const app = { ...kv, expiry: { ...kv.expiry, sweep } };
  const { ask, run } = await judgedCluster('ironrsm', {}, undefined, { app });
  const key = Uint8Array.of(1);
  ask({ tag: 'setWithTtl', key, value: key, when: 'always', ttlMs: 10_000 });
  run(1000);
  const touch = vi.spyOn(StepScope.prototype, 'touch');
  sweep.mockClear();
  onTestFinished(() => void vi.restoreAllMocks());
  run(3000);
  expect(sweep).toHaveBeenCalled();
  expect(touch).not.toHaveBeenCalledWith('executor.app');
  sweep.mockImplementation(kv.expiry.sweep);
  run(3000);
  expect(touch).toHaveBeenCalledWith('executor.app');
});
