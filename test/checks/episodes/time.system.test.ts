/** The episode search lets time pass, and heals the network. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { abd } from '../../../examples/abd.js';
import { readCounterexample, writeCounterexample } from '../../../src/checks/counterexamples/counterexample.js';
import { Behavior } from '../../../src/checks/episodes/behavior.js';
import { drawRequests } from '../../../src/checks/episodes/clients.js';
import { deadlinesIn } from '../../../src/checks/episodes/deadlines.js';
import { counterexampleOf } from '../../../src/checks/episodes/finding.js';
import { drawPlan } from '../../../src/checks/episodes/plan.js';
import { searchEpisodes } from '../../../src/checks/episodes/search.js';
import type { SimulatedSystem } from '../../../src/checks/simulator/simulated-system.js';
import { type HandlerContext, seqNum } from '../../../src/define/transformers/index.js';
import type { SystemTypes } from '../../../src/index.js';
import { Random } from '../../../src/platform/random.js';
import type { ClusterTime } from '../../../src/refinement/index.js';
import { replicated } from '../../../systems/raft/index.js';
import { firstFound } from '../../transformers/runs.js';
import { must } from '../../upgrade/fixtures.js';
import { greeter, lender } from './timed-systems.js';

const search = async <T extends SystemTypes>(
  system: { simulated(): Promise<SimulatedSystem<T>> },
  behaviorsMax = 120,
) =>
  searchEpisodes(await system.simulated(), {
    seed: 1,
    stepMsMax: 120_000,
    goesOn: ({ behaviors }) => behaviors < behaviorsMax,
  });

describe('a lease', () => {
  it('passes with a margin for drift', async () => {
    const { counts, finding } = await search(lender(988));
    expect([finding?.found, counts.unconfirmed, counts.deadlines > 100]).toEqual([undefined, 0, true]);
  });

  it('fails if it counts from its grant', async () => {
    expect((await search(lender(900, 'grant'))).finding?.found.rule).toBe('one holder');
  });

  it('that is trusted for too long fails in the simulator too, also under a wrapper', async () => {
    expect((await firstFound(await seqNum(lender(2000)).simulated(), ['loss']))?.rule).toBe('one holder');
  });
});

it('a replicated group refuses a timed invariant instead of skipping it', async () => {
  const system = await replicated(lender(988)).simulated();
  const { constants } = system.draw(new Random(1), { seed: 1, steps: 0, faults: [], nodes: undefined });
  expect(() => system.model(constants)).toThrow('cannot check the timed invariant "one holder"');
});

it('an invariant can read real time', async () => {
  const timedInvariants = { early: (_: unknown, { realMs }: ClusterTime) => realMs < 500 };
  expect((await search(greeter(300, { timedInvariants }))).finding?.found.rule).toBe('early');
});

describe.each([
  ['overlap', 'INVARIANT', lender(1000), lender(988)],
  ['stall', 'NO_PROGRESS', greeter(), greeter(20_000)],
])('the counterexample "%s"', (name, code, broken, fixed) => {
  const expectReplays = async (text: string): Promise<void> => {
    expect(JSON.parse(text).version).toBe(6);
    const file = must(readCounterexample(JSON.parse(text)));
    expect(must(await (await broken.counterexamples()).replay(file))).toMatchObject({ same: true, found: { code } });
    expect(must(await (await broken.counterexamples()).show(file)).found?.code).toBe(code);
    expect(must(await (await fixed.counterexamples()).replay(file)).found).toBeUndefined();
  };

  it('is found, replays, and passes after the fix', async () => {
    const system = broken as ReturnType<typeof lender>;
    const { finding } = await search(system, 600);
    if (finding === undefined) throw new Error('nothing was found');
    const made = counterexampleOf(finding, system.parts.plain, { stepsMax: 2000, msMax: 1, nowMs: () => 0 });
    await expectReplays(writeCounterexample(made.counterexample));
  });

  it('replays from its fixture', () =>
    expectReplays(
      readFileSync(new URL(`../../upgrade/earlier/counterexample-6/${name}.json`, import.meta.url), 'utf8'),
    ));
});

describe('eventually', () => {
  it.each([
    ['with retransmission', greeter(100)],
    ['with a timer beyond the bound', greeter(100_000)],
    ['without retransmission, if it needs no loss', greeter(undefined, { liveUnder: ['repeating'] })],
  ])('comes to hold %s', async (_, system) => {
    const { counts, finding } = await search(system);
    expect([finding?.found, counts.unconfirmed, counts.converged > 0]).toEqual([undefined, 0, true]);
  });

  it('fails if it needs a node that may crash', async () => {
    const { finding } = await search(greeter(2000, { liveUnder: ['crash'] }), 600);
    expect(finding?.found.evidence).toMatchObject({ picture: [expect.stringContaining('has crashed')] });
  });

  it('stays undecided if the nodes flood the network', async () => {
    const onMessage = (known: unknown, hello: unknown, _: string, { broadcast }: HandlerContext<unknown, never>) => {
      broadcast(hello);
      return known;
    };
    const { counts, finding } = await search(greeter(100, { onMessage }), 2);
    expect([finding?.found, counts.unsettled]).toEqual([undefined, 1]);
  });
});

it('a deadline is found beside a table of large numbers, which is searched only in part', () => {
  const state = { table: Array.from({ length: 100_000 }, (_, i) => 2 ** 40 + i), lease: { untilMs: 700 }, heard: 90 };
  expect(deadlinesIn(state, 100, new Set([90]), [50])).toEqual({ named: [700], all: [140, 700], isPartial: true });
});

it('the two phases of one write can reach different majorities', async () => {
  const system = await abd.simulated();
  const [random, run] = [new Random(1), { seed: 1, steps: 0, faults: [], nodes: 3 }];
  const { constants, hosts } = system.draw(random, run);
  const service = system.askedService?.(constants);
  const setting = { system, run, cluster: { constants, hosts }, requests: service && drawRequests(service, random) };
  const may = {
    loss: false,
    duplicate: false,
    reorder: false,
    restart: false,
    forget: false,
    jump: false,
    crash: false,
  };
  const participants = Array.from({ length: 20 }, () => {
    const plan = drawPlan(random, hosts, true, may, 'quorums');
    const events = plan.events.slice(0, 1).map((event) => ({ ...event, deliveries: Infinity }));
    const behavior = new Behavior(setting, { ...plan, events });
    behavior.run();
    const betweenNodes = behavior.cluster.schedule.filter(
      ({ node, receives }) => hosts.includes(node) && receives.some(({ source }) => hosts.includes(source)),
    );
    expect(betweenNodes).toHaveLength(4);
    return new Set(betweenNodes.map(({ node }) => node)).size;
  });
  expect(new Set(participants)).toEqual(new Set([2, 3]));
});
