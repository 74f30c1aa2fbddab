/** The default clients expose bugs without tuning, and a campaign says what it has checked. */
import { describe, expect, it } from 'vitest';
import { CampaignSums } from '../../../src/checks/simulator/campaign/sums.js';
import { type RunOptions, simulate } from '../../../src/checks/simulator/simulator.js';
import { Workload } from '../../../src/checks/simulator/users/workload.js';
import { scopeLines } from '../../../src/cli/commands/simulate/coverage-lines.js';
import { exitCodeOf } from '../../../src/cli/commands/simulate.js';
import { E, endPoint, type System, violated } from '../../../src/index.js';
import { Random } from '../../../src/platform/random.js';
import { violationWords } from '../../../src/tools/status/violation-words.js';
import { vard } from '../../../systems/vard/system.js';
import { liveUnder, readingLocally, redirecting, registerClients, registerWith } from '../sample-services.js';
import { counterSystem } from './counter.js';

const short: RunOptions = { seed: 1, steps: 80, faults: [], nodes: undefined };
const runs = 8;

const campaignOf = async (system: System, changes: Partial<RunOptions> = {}) => {
  const { run } = await system.simulation('host');
  const sums = new CampaignSums(runs);
  while (!sums.complete) {
    const options = { ...short, ...changes, seed: sums.runs + 1 };
    sums.add(sums.runs, { options, result: await run(options), same: undefined });
  }
  return sums.result();
};

const right = <A>(result: E.Either<string, A>): A => {
  if (E.isLeft(result)) throw new Error(result.left);
  return result.right;
};

describe('the default clients', () => {
  it('pass a register whose followers redirect or ignore them', async () => {
    for (const follower of [redirecting, () => undefined]) {
      const result = await campaignOf(registerWith(follower), { faults: ['loss'] });
      expect(result.found).toEqual([]);
      expect(scopeLines(result).slice(1)).toEqual([
        'checked: linearizability, liveness',
        'not checked: host refinement, invariants, spec refinement',
      ]);
    }
  });

  it('find a stale read at a follower, unless the service is not linearizable', async () => {
    const lossy = { faults: ['loss'], strengths: { loss: 1 } } as const;
    expect((await campaignOf(registerWith(readingLocally), lossy)).found).toMatchObject([{ check: 'LIN' }]);
    const weak = registerWith(readingLocally, { clients: { ...registerClients, model: 'none' } });
    expect(await campaignOf(weak, lossy)).toMatchObject({ found: [], checked: { linearizability: 0 } });
  });

  it('find a node that accepts a request and never finishes it, unless the system allows that', async () => {
    const [report] = (await campaignOf(registerWith((state) => state))).found.map(violationWords);
    expect(report).toMatch(/NO_PROGRESS.*10\.0\.0\.[12]:7000 to answer or redirect '(read|write a\d*)'/);
    expect(report).toMatch(/\n {2}10\.0\.0\.1:7000\n {4}last action: \{tag: .*\n {4}state: /);
    const simulation = { liveUnder, exceptions: { abandonedRequests: 'Only the leader replies.' } };
    expect((await campaignOf(registerWith((state) => state, { simulation }))).found).toEqual([]);
  });

  it('write new values that a compare-and-set can expect, if the service takes them', () => {
    const clients = vard.parts.clients?.({ nodes: [endPoint('10.0.0.1:7000')] } as never);
    if (clients === undefined) throw new Error('VarD has no clients');
    const service = { clients, asks: ['put 1 1', 'cas 1 1 2'], askArguments: vard.askArguments };
    const requestsOf = (changes: object): readonly string[] => {
      const random = new Random(1);
      const workload = new Workload({ ...service, ...changes }, random);
      return Array.from({ length: 30 }, () => workload.next(random));
    };
    expect(new Set(requestsOf({}).map((asked) => asked.split(' ').at(-1))).size).toBe(30);
    expect(requestsOf({}).join()).toMatch(/put 1 (\d\d),cas 1 \1 /);
    const request: typeof clients.request = (asked, seqno) => {
      if (/\d\d/.test(asked)) throw new RangeError('one digit');
      return clients.request(asked, seqno);
    };
    for (const changes of [{ clients: { ...clients, request } }, { exceptions: { uniqueValues: 'Two values.' } }])
      expect(new Set(requestsOf(changes))).toEqual(new Set(service.asks));
  });
});

describe('a campaign is inconclusive', () => {
  it('if no request completes', async () => {
    const result = await campaignOf(registerWith(redirecting, { onInput: (s) => s, simulation: { liveUnder: [] } }), {
      faults: ['reorder'],
      strengths: { reorder: 1 },
    });
    expect(result.inconclusive).toContain('no client request completed');
    expect(exitCodeOf(result, 1)).toBe(4);
  });

  it('if a check runs out of its budget or its time', async () => {
    const check = () => violated('OUT_OF_BUDGET', 'a hard rule');
    const invariants = [{ name: 'a hard rule', source: 'this test', check, checkChange: check }];
    const gaveUp = await simulate(counterSystem({ invariants }), short);
    const found = { check: 'JUDGE', node: 'cluster', evidence: { message: 'still running after 10 s' } } as never;
    for (const result of [gaveUp, { ...gaveUp, inconclusive: undefined, endless: true, found }]) {
      const sums = new CampaignSums(1);
      sums.add(0, { options: short, result, same: undefined });
      expect(sums.result()).toMatchObject({ found: [], undecided: [{ seed: 1 }] });
      expect(exitCodeOf(sums.result(), 1)).toBe(4);
    }
  });
});

describe('a liveness counterexample', () => {
  const never = { withinSteps: 10, withinMs: 100, reached: () => false, waitingFor: () => ['a miracle'] };
  const system = registerWith(redirecting, { simulation: { liveUnder, progress: () => never } });

  it('shrinks in a system that needs three nodes', async () => {
    const shrink = { stepsMax: 1000, msMax: 1, nowMs: () => 0 };
    const made = right(await (await system.counterexamples()).make(short, { plant: undefined, shrink }));
    expect(made).toMatchObject({ minimal: true, counterexample: { run: { nodes: null, steps: 0 } } });
  });

  it('replays and shows a run in which power failures undo steps', async () => {
    const files = await system.counterexamples();
    const run = {
      ...short,
      steps: 100,
      clients: 4,
      faults: ['power', 'disk'],
      strengths: { power: 10, disk: 10 },
    } as const;
    const { counterexample } = right(await files.make(run, { plant: undefined, shrink: undefined }));
    expect(right(await files.replay(counterexample)).same).toBe(true);
    const { steps, found } = right(await files.show(counterexample));
    expect(found?.code).toBe('NO_PROGRESS');
    expect(steps.length).toBeGreaterThanOrEqual(100);
    // Only the replay that follows the recorded restarts has no spec states.
    expect(steps.at(-1)?.spec).toBeUndefined();
  });
});
