/** Liveness of IronFleet's systems, IronRSM's service and Raft's safety are proved, and fail in a weaker module. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import type { ProvedModule } from '../../src/refinement/cluster/proved-module.js';
import { checkTla, proveTla } from '../../src/tla/index.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';

const tla = String.raw;

/** Every occurrence of a text is replaced, so that the proof changes with the spec. */
type Mutation = readonly [what: string, text: string, replacement: string];

type Theorem = readonly [module: string, system: string, mutations: readonly Mutation[]];

const theorems: readonly Theorem[] = [
  [
    'LiveLock',
    'lock',
    [
      ['fair retransmission', tla`WF_all(Send(m))`, 'TRUE'],
      ...campaignOnly<Mutation>(['the guard of Receive', tla`m \in wire /\ Accept`, 'Accept']),
    ],
  ],
  // In CI, monitors.integration.test.ts checks that the monitor is current, and modules.system.test.ts proves
  // the lock's.
  ...campaignOnly<Theorem>(
    [
      'LiveHandover',
      'ironkv',
      [
        ['delivery in order', 'n <= received[s][d] + 1', 'TRUE'],
        ['fair retransmission', 'WF_all(Transmit', 'SF_acks(Transmit'],
      ],
    ],
    ['LivePaxos', 'ironrsm', [['a stable leader', 'maxBal[a] <= B', 'TRUE']]],
    ['Replica', 'ironrsm', []],
    ['Crashes', 'ironrsm', [['the end of the ballot', 'Retire(n)', 'UNCHANGED <<lead, promised, recovered>>']]],
    ['Host', 'ironkv', []],
    ['Server', 'raft', []],
    [
      'LiveViews',
      'ironrsm',
      [
        ['the rule for the longest epoch', 'EpochMax[a] > Delay + Work', 'EpochMax[a] >= Delay + Work'],
        ['doubling epochs', '2 * (IF waiting', '1 * (IF waiting'],
        ['a quorum of suspicions', tla`\E Q \in Quorums : Q \subseteq suspectors[r]`, 'suspectors[r] # {}'],
        ['an end to leadership transfers', tla`~Timely /\ view[r].proposer = r`, 'view[r].proposer = r'],
        ['a bound on old heartbeats', tla`=> r # a /\ IsRecent(a)`, '=> r # a'],
      ],
    ],
  ),
  ['Execution', 'ironrsm', campaignOnly<Mutation>(['the check of the floor', 'q.seq >= m.floor[q.session]', 'TRUE'])],
  [
    'Verdict',
    'ironrsm',
    campaignOnly<Mutation>(
      ['a promise on disk', tla`/\ p \in promisedOnDisk[n]`, tla`/\ p \in promised[n]`],
      ['the votes of silent members', tla`/\ \A Q \in Quorums : IsSplit`, tla`/\ \E Q \in Quorums : IsSplit`],
    ),
  ],
  // chain.integration.test.ts breaks it.
  ['Chain', 'ironrsm', []],
  [
    'Replicated',
    'ironrsm',
    campaignOnly<Mutation>(['valid proposals', tla`\ proposals : IsAsked(p.val)`, tla`\ proposals : TRUE`]),
  ],
];

const declared = async (system: string, name: string): Promise<ProvedModule> =>
  (await (await systemNamed(system)).proofs?.())?.find(({ path }) => path.endsWith(`${name}.tla`)) as ProvedModule;

describe.each(theorems)('%s', async (name, system, mutations) => {
  const { path, ...claims } = await declared(system, name);
  const source = readFileSync(path, 'utf8');

  // In CI, records.system.test.ts shows that the last proof still applies.
  it.runIf(isCampaign)('is proved for any size', async () => {
    const { result, warnings, text } = await proveTla(path, claims);
    expect(result, text).toBe('proved');
    expect(warnings.filter((warning) => !/LivePaxos.*no behavior was shown/.test(warning))).toEqual([]);
  });

  it.each(mutations)('has a confirmed counterexample without %s', async (_, from, to) => {
    const { result, text } = await proveTla(path, { ...claims, text: source.replaceAll(from, to) });
    expect(result, text).toBe('counterexample');
  });

  it.runIf(claims.liveness !== undefined)('needs every fairness condition of its spec', async () => {
    const [spec] = source.match(/^LiveSpec ==.*?\n\n/ms) as RegExpMatchArray;
    for (const condition of spec.match(/[WS]F_\w+\(([^()]|\([^()]*\))*\)/g) as RegExpMatchArray) {
      const { reason } = await proveTla(path, { ...claims, text: source.replace(condition, 'TRUE') });
      expect(reason).toContain('the spec does not state this condition');
    }
  });
});

it.each([['LivePaxos', 'ironrsm']])('%s passes the model checker at a small size', async (name, system) => {
  expect(await checkTla((await declared(system, name)).path)).toMatchObject({ complete: true, violations: [] });
});

it("the guide's first liveness proof fails as it shows, and the second is the module's", async () => {
  const guide = readFileSync(new URL('../../docs/prove-a-protocol.md', import.meta.url), 'utf8');
  const [first, second] = Array.from(guide.matchAll(/--liveness '(.*?)'/g), ([, claim]) => claim);
  const { path, spec, invariant } = await declared('lock', 'LiveLock');
  const { reason } = await proveTla(path, { spec, invariant, liveness: first });
  expect(guide).toContain(`counterexample: ${reason?.replace(path, 'LiveLock.tla')}`);
  expect(readFileSync(path, 'utf8')).toContain(`Liveness == ${second}`);
});
