/** Simulated runs on links with a delay, a rate and a queue. */
import { afterEach, expect, it, vi } from 'vitest';
import { readCounterexample, writeCounterexample } from '../../../src/checks/counterexamples/counterexample.js';
import { runAt } from '../../../src/checks/simulator/campaign/mix.js';
import { campaignLinks } from '../../../src/checks/simulator/links/link.js';
import { SimulatedLinks } from '../../../src/checks/simulator/links/simulated-links.js';
import { linkFlag, linkText } from '../../../src/cli/commands/simulate/link-flag.js';
import { planSimulation, type SimulateFlags } from '../../../src/cli/commands/simulate.js';
import { systemNamed } from '../../../src/cluster/registry/systems.js';
import { Inbox } from '../../../src/network/inbox.js';
import { SilentMachines } from '../../../src/network/silent-machines.js';
import { SupplyScale } from '../../../src/replication/host/supply-scale.js';
import { E } from '../../../src/spec/prelude.js';
import { campaignOnly, isCampaign } from '../../campaign-size.js';
import { runOnLink } from './link-runs.js';

afterEach(() => vi.restoreAllMocks());

it.each([
  ['raft', 'rtt=30,mbit=20,loss=1', 5, { transfers: 1 }],
  ['ironkv', 'rtt=150', 10, {}],
  ...campaignOnly(
    ['ironrsm', 'rtt=150,mbit=20,bytes=1000000', 10, { transfers: 0 }],
    ['ironrsm', 'rtt=30,bytes=600000', 10, { transfers: 0 }],
    ['raft', 'rtt=150,bytes=1000000', 10, { transfers: 0 }],
    ['ironkv-replicated', 'rtt=150,bytes=600000', 5, {}],
  ),
])('%s sends large values about once at %s', async (system, link, seed, more) => {
  const { found, linkCosts } = await runOnLink(system, link, { seed });
  expect(found).toBeUndefined();
  expect(linkCosts).toMatchObject({ elections: 0, failedCalls: 0, ...more });
  expect(linkCosts?.wirePerByte).toBeGreaterThan(1);
  expect(linkCosts?.wirePerByte).toBeLessThan(1.5);
});

it('transfers a state in larger pieces before protocol version 5', async () => {
  const scales = vi.spyOn(SupplyScale.prototype, 'ofPiece');
  const { found, linkCosts } = await runOnLink('ironrsm', 'rtt=70,bytes=200000', { seed: 5, holdVersion: 4 });
  expect([found, linkCosts?.transfers]).toEqual([undefined, 1]);
  expect(Math.max(...scales.mock.results.map(({ value }) => value))).toBeGreaterThan(2);
});

it.runIf(isCampaign)('wormpaxos sends no more than the two copies of its protocol', async () => {
  const { found, linkCosts } = await runOnLink('wormpaxos', 'rtt=150', { seed: 5 });
  expect(found).toBeUndefined();
  expect(linkCosts?.wirePerByte).toBeLessThan(2);
});

it('fails if the datagrams for an unplugged follower may fill the send buffer', async () => {
  const run = () => runOnLink('ironrsm', 'rtt=2,bytes=100');
  expect((await run()).found).toBeUndefined();
  vi.spyOn(SilentMachines.prototype, 'admits').mockReturnValue(true);
  const { found } = await run();
  expect(found).toMatchObject({
    evidence: { excesses: expect.arrayContaining([expect.stringContaining('without a follower')]) },
  });
});

it('stalls a pipeline on a reordering link, unless the nodes hold early requests', async () => {
  const run = () => runOnLink('ironrsm', 'rtt=2,reorder=10,bytes=100');
  expect((await run()).found).toBeUndefined();
  vi.spyOn(Inbox.prototype, 'push').mockImplementation(Inbox.prototype.append);
  expect((await run()).found).toMatchObject({ evidence: { excesses: [expect.stringContaining('a pipeline')] } });
});

it('reports the costs of a system with its own workload', async () => {
  const [near, far] = [await runOnLink('lock', 'rtt=2'), await runOnLink('lock', 'rtt=60')];
  expect([near.found, far.found]).toEqual([undefined, undefined]);
  expect(far.linkCosts?.wireBytes).toBeGreaterThan(1000);
  expect(far.simulatedMs).toBeGreaterThan(near.simulatedMs);
});

const right = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(String(result.left));
  return result.right;
};

it('saves, replays and shows a run whose hosts acted on hints', async () => {
  vi.spyOn(SimulatedLinks.prototype, 'takeBusiestBytes').mockReturnValue(1e9);
  const counterexamples = await (await systemNamed('ironrsm')).counterexamples();
  const run = { seed: 10, steps: 1, faults: [], nodes: 2, link: linkFlag('rtt=10,mbit=2,queue=100,bytes=70000') };
  const made = right(await counterexamples.make(run, { plant: undefined, shrink: undefined }));
  const file = right(readCounterexample(JSON.parse(writeCounterexample(made.counterexample))));
  expect(made.deterministic).toBe(true);
  expect(right(await counterexamples.replay(file))).toMatchObject({ same: true, found: { code: 'LINK_COST' } });
  expect(right(await counterexamples.show(file)).steps.length).toBeGreaterThan(0);
});

it('adds runs on links only to the default campaign of a store', async () => {
  const linksOf = async (system: string, more: Partial<SimulateFlags> = {}) => {
    const flags = { seed: 1, nodes: undefined, plant: undefined, out: undefined, json: false, ...more };
    const { options } = await planSimulation(system, flags);
    return Array.from({ length: options.runs }, (_, i) => runAt(options, i, options).link ?? []).flat();
  };
  expect(await linksOf('raft')).toEqual(campaignLinks);
  expect([await linksOf('lock'), await linksOf('raft', { holdVersion: 2 })]).toEqual([[], []]);
});

it('reads the link that it prints, and explains a wrong one', () => {
  expect(campaignLinks.map((link) => linkFlag(linkText(link)))).toEqual(campaignLinks);
  expect(() => linkFlag('delay=3')).toThrow('Unknown setting "delay" in --link. Choose from rtt, mbit');
  expect(() => linkFlag('rtt=30ms')).toThrow('rtt in --link takes milliseconds from 0 to 2000, not "30ms"');
  expect(() => linkFlag('mbit=0')).toThrow('from 1 to');
});
