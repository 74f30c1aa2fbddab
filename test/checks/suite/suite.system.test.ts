/** The suite can fail: on hosts, protocols, codecs and goals that are broken on purpose. */

import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { currentSimulatorVersion } from '../../../src/checks/simulator/simulator-version.js';
import { type SuiteOptions, suiteOf } from '../../../src/checks/suite/suite.js';
import { violated } from '../../../src/spec/check.js';
import { LockHost } from '../../../systems/lock/index.js';
import { raftSystem } from '../../../systems/raft/index.js';
import { lockSimulation } from '../../lock/lock.js';

const folder = mkdtempSync(join(tmpdir(), 'ironkeel-suite-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

type LockSimulation = typeof lockSimulation;

const budget: SuiteOptions = {
  seed: 7,
  runs: 4,
  lightRuns: 0,
  steps: 200,
  codecRuns: 50,
  scheduleRuns: 3,
  drawChecks: true,
};

/**
 * Runs the suite as a test runner would: the message of each case that failed, by name.
 * `only` selects the cases.
 */
const failuresOf = async (
  system: LockSimulation,
  options: SuiteOptions = {},
  only = /./,
): Promise<ReadonlyMap<string, string>> => {
  const failures = new Map<string, string>();
  for (const { name, run } of suiteOf(system, { ...budget, ...options }).cases) {
    if (!only.test(name)) continue;
    try {
      await run();
    } catch (error) {
      failures.set(name, (error as Error).message);
    }
  }
  return failures;
};

const withHost = (change: (host: LockHost) => LockHost): LockSimulation => ({
  ...lockSimulation,
  definition: {
    ...lockSimulation.definition,
    createHost: (constants, me) => change(new LockHost(constants, me)),
  },
});

/** A host whose lock never leaves it: it forgets that its time has come. */
const neverGrants = withHost((host) => Object.defineProperty(host, 'dueMs', { get: () => 0, set: () => undefined }));

const steps = 'every host step is allowed by the protocol and meets the reduction obligation';
const init = "every host starts in the protocol's initial state";
const drawn = 'runs of random length pass under random sets of faults';

describe('the refinement suite', () => {
  it('has the seed in its title', () => {
    expect(suiteOf(lockSimulation, { seed: 42 }).title).toContain('seed 42');
  });

  it('rejects a negative number of light runs', () => {
    expect(() => suiteOf(lockSimulation, { lightRuns: -1 })).toThrow('lightRuns must be a whole number');
  });

  it('fails on a broken host, and prints the seed and the command that reproduce it', async () => {
    const failures = await failuresOf(neverGrants);
    const message = failures.get(steps) ?? '';
    expect(message).toContain('STATE_MISMATCH');
    expect(message).toMatch(/again: IRONKEEL_SEED=7 npx vitest run -t "lock refines"/);
    expect(message).toMatch(/npx ironkeel simulate lock --seed 7 --runs 1 --steps 200/);
  });

  it("shrinks fast-check's input, down to no faults", async () => {
    expect((await failuresOf(neverGrants)).get(drawn)).toMatch(/Counterexample: \[\d+,\d+,\[\]\]/);
  });

  it('fails on a host that starts in another state', async () => {
    const wrongStart = withHost((host) => Object.assign(host, { epoch: 5 }));
    expect((await failuresOf(wrongStart, {}, /initial state/)).get(init)).toContain('STATE_MISMATCH');
  });

  it('fails on a lossy codec', async () => {
    const { codec } = lockSimulation.definition.refinement;
    const forgetful: LockSimulation = {
      ...lockSimulation,
      definition: {
        ...lockSimulation.definition,
        refinement: {
          ...lockSimulation.definition.refinement,
          codec: { ...codec, encode: (m) => codec.encode(m.tag === 'locked' ? { ...m, epoch: 0 } : m) },
        },
      },
    };
    const failed = [...(await failuresOf(forgetful, {}, /messages? of lock/)).keys()];
    expect(failed).toContain('every message of lock survives encoding and decoding');
    expect(failed).toContain('different messages of lock have different encodings');
  });

  it('fails on a codec that throws on garbage', async () => {
    const { codec } = lockSimulation.definition.refinement;
    const refinement = {
      ...lockSimulation.definition.refinement,
      codec: {
        ...codec,
        decode: (bytes: Uint8Array) => {
          if (bytes.length === 0) throw new Error('no bytes');
          return codec.decode(bytes);
        },
      },
    };
    const throwing: LockSimulation = { ...lockSimulation, definition: { ...lockSimulation.definition, refinement } };
    const name = 'the codec of lock rejects invalid bytes without throwing, and each message has one encoding';
    expect((await failuresOf(throwing, { codecRuns: 500 }, /rejects invalid bytes/)).get(name)).toContain('no bytes');
  });

  it('fails on a part of the state that no component compares', async () => {
    const { refinement } = lockSimulation.definition;
    const components = refinement.components.filter(({ name }) => name !== 'epoch');
    const failures = await failuresOf({
      ...lockSimulation,
      definition: { ...lockSimulation.definition, refinement: { ...refinement, components } },
    });
    expect(failures.get('the judge compares every part of the protocol state')).toContain('epoch: another value');
  });

  it('fails on an action that can discard a useful packet, unless the system states a reason', async () => {
    const raft = await raftSystem.simulated();
    const discardsIn = (system: typeof raft) =>
      suiteOf(system, { seed: 4, runs: 1, lightRuns: 0, steps: 100, drawChecks: true })
        .cases.find(({ name }) => /discarded/.test(name))
        ?.run();
    await expect(discardsIn({ ...raft, exceptions: {} })).rejects.toThrow('dropRetry can discard');
    await expect(discardsIn(raft)).resolves.toBeUndefined();
  });

  it('fails on a violation of durability', async () => {
    const judgeTiming = () => violated('NOT_RECOVERED', 'a node recovers its state', {});
    const forgetful: LockSimulation = {
      ...lockSimulation,
      draw: (...args) => ({ ...lockSimulation.draw(...args), judgeTiming }),
    };
    expect([...(await failuresOf(forgetful, { runs: 1, steps: 10 }, /recovers it/)).values()]).toEqual([
      expect.stringContaining('NOT_RECOVERED (durability)'),
    ]);
  });

  it('fails on a goal that no run reached', async () => {
    const vacuous: LockSimulation = { ...lockSimulation, goals: [...lockSimulation.goals, 'a blue moon'] };
    const failures = await failuresOf(vacuous, {}, /coverage goals/);
    expect(failures.get('the runs reach their coverage goals')).toMatch(/never reached: .*a blue moon/);
  });

  it('fails on a system that stops after the faults heal', async () => {
    const waits: LockSimulation = {
      ...lockSimulation,
      draw: (random, options) => ({
        ...lockSimulation.draw(random, options),
        progress: () => ({ withinSteps: 5, withinMs: 100, reached: () => false, waitingFor: () => ['a miracle'] }),
      }),
    };
    expect((await failuresOf(waits, {}, /faults heal/)).get('requests complete after the faults heal')).toContain(
      'a miracle',
    );
  });
});

describe('the regressions file', () => {
  it('records a failed run once, and replays it first from then on', async () => {
    const path = join(folder, 'regressions.json');
    await failuresOf(neverGrants, { regressions: path, saveRegressions: true, scheduleRuns: 1 });
    const file = JSON.parse(readFileSync(path, 'utf8')) as { readonly runs: readonly { readonly seed: number }[] };
    expect(file.runs.filter((run) => run.seed === 7)).toHaveLength(1);
    const [first] = suiteOf(lockSimulation, { ...budget, regressions: path }).cases;
    expect(first?.name).toContain('a run that once failed now passes (seed 7');
    await first?.run();
    const [broken] = suiteOf(neverGrants, { ...budget, regressions: path }).cases;
    await expect(broken?.run()).rejects.toThrow('STATE_MISMATCH');
  });

  it('keeps a shrunk schedule, which finds the bug even if the seed gives another run', async () => {
    const path = join(folder, 'schedule.json');
    await failuresOf(neverGrants, { regressions: path, saveRegressions: true }, /allowed by the protocol/);
    const file = JSON.parse(readFileSync(path, 'utf8'));
    expect(file.runs[0].counterexample.schedule.length).toBeLessThan(5);
    const runs = [{ ...file.runs[0], steps: 0, simulatorVersion: 5 }];
    writeFileSync(path, JSON.stringify({ ...file, runs }));
    const firstCase = (system: LockSimulation) => suiteOf(system, { ...budget, regressions: path }).cases[0].run();
    await expect(firstCase(neverGrants)).rejects.toThrow(/STATE_MISMATCH.*steps of the schedule/);
    await firstCase(lockSimulation);

    runs[0].counterexample.schedule.pop();
    writeFileSync(path, JSON.stringify({ ...file, runs }));
    expect(() => firstCase(lockSimulation)).toThrow(/counterexample of lock with seed 7 was changed/);
  });

  it('says once that the seeds of an earlier simulator are other runs', async ({ onTestFinished }) => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined);
    onTestFinished(() => warn.mockRestore());
    const path = join(folder, 'earlier.json');
    const run = { system: 'lock', steps: 10, faults: [], nodes: null };
    const runs = [5, 5, currentSimulatorVersion].map((simulatorVersion, seed) => ({ ...run, seed, simulatorVersion }));
    writeFileSync(path, JSON.stringify({ format: 'ironkeel-regressions', version: 4, runs }));
    for (const { run } of suiteOf(lockSimulation, { ...budget, regressions: path }).cases.slice(0, 3)) await run();
    expect(warn.mock.calls).toEqual([[expect.stringMatching(/version 5 gives another run.*for 2 of its runs/)]]);
  });

  it('keeps the tier of a light run, which a suite makes by default', async () => {
    const path = join(folder, 'light.json');
    const judgeTiming = () => violated('NOT_RECOVERED', 'a node recovers its state', {});
    const system: LockSimulation = {
      ...lockSimulation,
      draw: (random, run) => ({ ...lockSimulation.draw(random, run), ...(run.tier === 'light' && { judgeTiming }) }),
    };
    const options = { runs: 1, lightRuns: undefined, steps: 10, regressions: path, saveRegressions: true };
    expect([...(await failuresOf(system, options, /recovers it/)).values()].join()).toContain('--tier light');
    await expect(suiteOf(system, options).cases[0]?.run()).rejects.toThrow('NOT_RECOVERED');
  });

  it('is unchanged unless recording is requested', async () => {
    const path = join(folder, 'untouched.json');
    await failuresOf(neverGrants, { regressions: path, scheduleRuns: 1 });
    expect(existsSync(path)).toBe(false);
  });

  it('must be valid', () => {
    const path = join(folder, 'other.json');
    writeFileSync(path, '{"format":"ironkeel-regressions","version":9,"runs":[]}');
    expect(() => suiteOf(lockSimulation, { regressions: path })).toThrow(
      /not a regressions file of format version 1 to 5/,
    );
    writeFileSync(path, '{"format');
    expect(() => suiteOf(lockSimulation, { regressions: path })).toThrow(/not a valid regressions file/);
  });
});
