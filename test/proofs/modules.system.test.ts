/** The modules of the built-in systems are proved, agree with the model checker, and fail when an action is broken. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { describe, expect, it } from 'vitest';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { checkTla, proveTla } from '../../src/tla/index.js';
import { isCampaign } from '../campaign-size.js';

const systems = ['lock', 'lockserv', 'ironrsm', 'ironkv', 'wormspace', 'raft'];
const declared = (await Promise.all(systems.map(async (name) => (await (await systemNamed(name)).proofs?.()) ?? [])))
  .flat()
  .map((module) => [basename(module.path, '.tla'), module] as const);

/** For each module, an action and a condition that it needs. */
const guards: Readonly<Record<string, readonly [action: string, guard: string]>> = {
  RingLock: ['Accept', 'm.epoch > epoch[m.node]'],
  LockNode: ['Accept', 'm.epoch > epoch[n]'],
  LockServ: ['OnLock', 'queue = <<>>'],
  MultiPaxos: ['Promise', 'b >= maxBal[a]'],
  Handover: ['TakeBack', 'p.seq > acked[s][d]'],
  Register: ['Accept', 'p.bal >= promised[a]'],
};

/** theorems.integration.test.ts proves these, because they are slow. */
const theorems = [
  'Replica',
  'Crashes',
  'LiveLock',
  'Execution',
  'Replicated',
  'Verdict',
  'Chain',
  'LivePaxos',
  'LiveViews',
  'LiveHandover',
  'Host',
  'Server',
];
const modules = declared.filter(([name]) => !theorems.includes(name));

it('finds the modules that the systems declare', () => {
  expect(modules.map(([name]) => name)).toEqual(Object.keys(guards));
});

describe.each(modules)('%s', (name, { path, ...claims }) => {
  // For the others, records.system.test.ts shows that the last proof still applies.
  it.runIf(isCampaign || name === 'LockNode')('is proved for any size, and every action can run', async () => {
    const { result, warnings, text } = await proveTla(path, claims);
    expect({ result, warnings }, text).toEqual({ result: 'proved', warnings: [] });
  });

  it('passes the model checker at a small size', async () => {
    const { complete, violations, distinct } = await checkTla(path);
    expect({ complete, violations }).toEqual({ complete: true, violations: [] });
    expect(distinct).toBeGreaterThan(50);
  });

  it('has a confirmed counterexample without a guard', async () => {
    const [action, guard] = guards[name];
    const source = readFileSync(path, 'utf8');
    const at = source.indexOf(`\n${action}(`);
    const text = source.slice(0, at) + source.slice(at).replace(guard, 'TRUE');
    const broken = await proveTla(path, { ...claims, text });
    expect(broken.result, broken.text).toBe('counterexample');
    expect(broken.counterexample?.action).toContain(action);
  });
});
