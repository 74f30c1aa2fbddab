/** The simulator and the suite test a monitor's link, here that of the template `monitored`. */
import { defineSystem } from 'ironkeel';
import { linkOf } from 'ironkeel/refinement';
import { provedModule } from 'ironkeel/tla';
import { suiteOf } from 'ironkeel/vitest';
import { describe, expect, it, vi } from 'vitest';
import { addedCoverage, monitorWarnings } from '../../../src/checks/simulator/checkers/monitor-coverage.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { E } from '../../../src/spec/prelude.js';
import { api } from '../../../templates/monitored/api.js';
import { monitor } from '../../../templates/monitored/monitor.js';
import { protocol, schema } from '../../../templates/monitored/protocol.js';

type Link = Partial<typeof monitor>;

const systemWith = (link: Link) =>
  defineSystem({ nodes: [3, 7], api, protocol, schema, fixed: ['me', 'nodes'], monitor: { ...monitor, ...link } });

const run = { tier: 'light', steps: 120, faults: ['loss', 'duplicate'], nodes: 3 } as const;

const outcomeOf = async (system: ReturnType<typeof systemWith>, options: object = {}) => {
  const simulated = await system.simulated();
  const results = [];
  for (const seed of [1, 2, 3]) results.push(await simulate(simulated, { ...run, seed, ...options }));
  const coverage = results.map((result) => result.monitor).reduce(addedCoverage);
  const { found } = results.find((result) => result.found !== undefined) ?? {};
  const hashes = results.map(({ traceHash }) => traceHash);
  return { found, coverage, hashes, warnings: monitorWarnings(coverage), checked: results[0].checked };
};

const withoutVotes: Link = { adopt: (state, linked) => ({ voted: monitor.adopt(state, linked).voted }) };

it('a correct link has no warning, and counts as checked', async () => {
  const { found, coverage, warnings, checked } = await outcomeOf(systemWith({}));
  expect({ found, warnings, checked }).toMatchObject({ found: undefined, warnings: [], checked: { monitor: true } });
  expect(coverage.adoptions).toBeGreaterThan(3);
});

it('a link may be an instance of a class with private fields', async () => {
  class Private {
    readonly #link = monitor;
    readonly protocol = protocol;
    readonly node = monitor.node;
    readonly constants = monitor.constants;
    get module() {
      return this.#link.module;
    }
    packet(...given: Parameters<typeof monitor.packet>) {
      this.#link.packet(...given);
    }
    adopt(...given: Parameters<typeof monitor.adopt>) {
      return this.#link.adopt(...given);
    }
  }
  const system = defineSystem({ nodes: [3, 7], api, protocol, schema, fixed: ['me', 'nodes'], monitor: new Private() });
  const { found, warnings, checked } = await outcomeOf(system);
  expect({ found, warnings, checked }).toMatchObject({ found: undefined, warnings: [], checked: { monitor: true } });
});

describe('an adopt', () => {
  it('that omits a needed variable fails, and the variable is named', async () => {
    const { found } = await outcomeOf(systemWith(withoutVotes));
    const evidence = { falseGuard: expect.stringContaining('Issue'), link: expect.stringContaining('omits votes') };
    expect(found).toMatchObject({ code: 'ADOPTION_REFUSED', evidence });
  });

  it('that fails has a counterexample of a few steps, which replays', async () => {
    const system = systemWith(withoutVotes);
    const { seed } = (await outcomeOf(system)).found;
    const maker = await system.counterexamples();
    const made = await maker.make({ ...run, seed }, { plant: undefined, shrink: { nowMs: () => 0, msMax: 1 } });
    expect(E.isRight(made) && made.right.kept.steps).toBeLessThan(12);
    const replayed = await maker.replay(made.right.counterexample);
    expect(replayed.right).toMatchObject({ same: true, found: { code: 'ADOPTION_REFUSED' } });
  });

  it('that throws fails', async () => {
    const { found } = await outcomeOf(systemWith({ adopt: (state) => state.absent.field }));
    expect(found).toMatchObject({ code: 'ADOPTION_REFUSED', evidence: { why: expect.stringContaining('TypeError') } });
  });

  it('with a misspelled name that leads to no refusal gets warnings', async () => {
    const { found, warnings } = await outcomeOf(
      systemWith({ adopt: (state, linked) => ({ votes: monitor.adopt(state, linked).votes, votd: [] }) }),
    );
    expect(found).toBeUndefined();
    expect(warnings).toEqual([expect.stringContaining('returns votd'), expect.stringContaining('omits voted')]);
  });

  it('changes no run', async () => {
    const unmonitored = await outcomeOf(systemWith({ protocol: {} }));
    expect((await outcomeOf(systemWith({}))).hashes).toEqual(unmonitored.hashes);
  });
});

const withoutTickets: Link = {
  packet: (packet, linked) => packet.message.tag === 'vote' && monitor.packet(packet, linked),
};

it('a channel that the link never fills gets a warning', async () => {
  const { found, warnings } = await outcomeOf(systemWith(withoutTickets));
  expect({ found, warnings }).toEqual({ warnings: [expect.stringContaining('action Issue, which adds to tickets')] });
});

describe('a guard that asks for received packets', () => {
  it('passes on nodes that restart from their disks', async () => {
    const { found, coverage } = await outcomeOf(systemWith({}), { tier: 'full', steps: 300, faults: ['restart'] });
    expect(found).toBeUndefined();
    expect(monitorWarnings(coverage)).toEqual([]);
  });

  it("refuses a ticket if the node's monitor has not received a quorum, although the votes were sent", async () => {
    const needs: Link['needs'] = (_, vote, { before }) => vote.voter === before.me;
    const { found } = await outcomeOf(systemWith({ needs }));
    const evidence = { falseGuard: expect.stringMatching(/^Issue, .*Backed\(m\)/) };
    expect(found).toMatchObject({ code: 'MONITOR_REFUSED', evidence });
  });

  it('fails if the link says that the protocol keeps none of them', async () => {
    const channels = {
      votes: { vote: ({ request }) => ({ seat: request.seat }) },
      tickets: { bookReply: ({ result }) => result },
    };
    const link = linkOf(protocol, { schema, module: monitor.module, channels, variables: { votes: () => [] } });
    const { found } = await outcomeOf(systemWith(link));
    expect(found.evidence.falseGuard).toContain('Backed(m)');
  });
});

it('a monitor for another protocol is reported', async () => {
  const { coverage, checked } = await outcomeOf(systemWith({ protocol: { ...protocol } }));
  expect(checked.monitor).toBe(false);
  expect(coverage.idle).toContain('declares a monitor, but no node runs it');
});

describe("the link's constants", () => {
  const file = new URL('../../../templates/monitored/Booking.tla', import.meta.url);
  const withQuorum = (size: (nodes: number) => number) => {
    const constants: typeof monitor.constants = (linked) => {
      const { nodes } = linked.constants;
      const within = (test: (node: string) => boolean): boolean => nodes.filter(test).length >= size(nodes.length);
      return { ...monitor.constants(linked), Quorums: { within } };
    };
    const proofs = async () => [provedModule(file, { invariant: 'Inv' })];
    return defineSystem({ ...systemWith({ constants }).parts, proofs });
  };

  it('pass if they satisfy the assumptions', async () => {
    const majorities = withQuorum((nodes) => Math.floor(nodes / 2) + 1);
    expect((await outcomeOf(majorities, { nodes: 4 })).found).toBeUndefined();
  });

  it('fail if two quorums are disjoint', async () => {
    const halves = withQuorum((nodes) => nodes / 2);
    const { found } = await outcomeOf(halves, { nodes: 4 });
    const evidence = { assumption: expect.stringContaining('P \\cap Q # {}'), at: expect.stringContaining('.tla:5') };
    expect(found).toMatchObject({ code: 'MONITOR_ASSUMPTION', evidence });
  });
});

it("the suite fails for a wrong adopt, and prints the link's warnings", async ({ onTestFinished }) => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  const caseOf = async (link: Link) => {
    const { cases } = suiteOf(await systemWith(link).simulated(), { runs: 1, steps: 150, goals: [] });
    return cases.find(({ name }) => name.includes("monitor's link")).run();
  };
  await expect(caseOf(withoutVotes)).rejects.toThrow(/ADOPTION_REFUSED.*omits votes/s);
  await expect(caseOf({ protocol: { ...protocol } })).rejects.toThrow('no node runs it');
  await caseOf(withoutTickets);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('warning: no node took')]]);
});
