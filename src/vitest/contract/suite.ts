/** Declares the contract's tests for one system. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import type { Capability } from '../../define/capabilities.js';
import { audit, capabilityChecks, recovery } from './checks.js';
import { ContractCluster, patienceMs } from './cluster.js';
import type { ContractOptions } from './options.js';
import { subjectOf } from './subject.js';

const timeoutMs = 3 * patienceMs;

/**
 * See `contractSuite`. The tests share one cluster, so each capability is also tested after the earlier disruptions.
 */
export const declareContract = async (name: string, options: ContractOptions): Promise<void> => {
  const subject = await subjectOf(name, options);
  // Windows can neither pause a process nor ask it to stop.
  const suite = describe.skipIf(process.platform === 'win32');
  suite(`${subject.system.name} on real processes`, { concurrent: false, shuffle: false }, () => {
    let cluster: ContractCluster;
    beforeAll(async () => {
      cluster = await ContractCluster.start(subject);
      await cluster.expectIntact();
    }, timeoutMs);
    afterAll(() => cluster?.stop(), timeoutMs);

    it(recovery.title, () => recovery.run(cluster), timeoutMs);
    for (const capability of Object.keys(capabilityChecks) as Capability[]) {
      const { title, run } = capabilityChecks[capability];
      const declared = subject.system.capabilities?.[capability];
      if (subject.has(capability)) it(title, () => run(cluster), timeoutMs);
      else if (declared !== undefined)
        it(title, ({ skip }) =>
          skip(declared === true ? 'The application is not a key-value store.' : declared.except),
        );
    }
    it(audit.title, () => audit.run(cluster), timeoutMs);
  });
};
