/** Whole services: each is proved as it is, and refuted after a change to one line. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { serviceNamed } from '../../src/cluster/registry/subject.js';
import { proveService, type ServiceProof } from '../../src/prover/prove.js';
import { reportOf } from '../../src/prover/report.js';
import type { AnyService } from '../../src/services/api.js';
import { campaignOnly } from '../campaign-size.js';

const proofOf = async (file: string): Promise<ServiceProof> =>
  proveService((await serviceNamed(resolve(file))) as AnyService);

it.each([
  'test/prover/services/bank.ts',
  'examples/jobs/jobs-v1.ts',
  ...campaignOnly(
    'examples/jobs/jobs-v2.ts',
    'test/prover/services/seats.ts',
    'test/prover/services/lease.ts',
    'test/prover/services/queue.ts',
  ),
])('%s is proved', async (file) => {
  const proof = await proofOf(file);
  expect(proof.result, reportOf(proof).join('\n')).toBe('proved');
  expect(proof.result === 'proved' && proof.comparedSteps).toBeGreaterThan(80);
});

it.each([
  ['bank', 'money is conserved', 'bank.fees + fee', 'bank.fees + (amount > freeFrom ? 0 : Math.ceil(amount / 100))'],
  ...campaignOnly(
    ['seats', 'no child sits in the exit row', 'isExitRow(to) &&', 'to >= 133 && to < 138 &&'],
    ['lease', 'a write happened during its lease', 'nowMs >= lease.untilMs', 'nowMs > lease.untilMs'],
    ['queue', 'no job runs too often', '(code === 429 || code >= 500) &&', 'code === 429 || code >= 500 &&'],
  ),
])('a bug in %s breaks "%s"', async (name, rule, text, bug) => {
  const folder = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const source = readFileSync(`test/prover/services/${name}.ts`, 'utf8');
  expect(source).toContain(text);
  writeFileSync(join(folder, 'bug.ts'), source.replace(text, bug));
  expect(await proofOf(join(folder, 'bug.ts'))).toMatchObject({ result: 'counterexample', violation: { rule } });
});
