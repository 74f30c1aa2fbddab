/** In a system without replicas, a node whose disk has lost durable data stays down. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { noFaults } from '../../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { storageGoals } from '../../../src/checks/simulator/storage/storage-goals.js';
import { Witness } from '../../../src/node/bootstrap/rollback-witness.js';
import { MarkFile } from '../../../src/node/storage/mark-file.js';
import { lockSimulation } from '../../lock/lock.js';

afterEach(() => vi.restoreAllMocks());

const runsWith = async (fault: 'rollback' | 'truncate') => {
  const results = [];
  for (let seed = 1; seed <= 6; seed++)
    results.push(
      await simulate(lockSimulation, {
        seed,
        steps: 600,
        nodes: 3,
        faults: [],
        strengths: { ...noFaults(), [fault]: 3 },
      }),
    );
  return results;
};

const ignoreEvidence = (): void => {
  const { check } = Witness.prototype;
  vi.spyOn(Witness.prototype, 'check').mockImplementation(function (this: Witness, own, done) {
    check.call(this, own, () => done(undefined));
  });
};

const writeNoMarks = (): void => {
  vi.spyOn(MarkFile.prototype, 'write').mockReturnValue();
  ignoreEvidence();
};

describe.each([
  ['rollback', ignoreEvidence],
  ['truncate', writeNoMarks],
] as const)('the fault %s', (fault, breakDefense) => {
  it('is detected by a node of the lock, which then refuses to start', async () => {
    const results = await runsWith(fault);
    expect(results.flatMap(({ found }) => found ?? [])).toEqual([]);
    expect(results.some(({ reached }) => (reached[storageGoals[fault]] ?? 0) > 0)).toBe(true);
    expect(results.some(({ reached }) => storageGoals.rejoin in reached)).toBe(false);
  });

  it('is reported as a violation if the node starts all the same', async () => {
    breakDefense();
    expect((await runsWith(fault)).map(({ found }) => found?.code)).toContain('NOT_RECOVERED');
  });
});
