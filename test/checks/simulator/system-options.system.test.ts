/** A system's own simulation options: from the command line to `draw`, and through a counterexample file. */
import { describe, expect, it } from 'vitest';
import { readCounterexample, writeCounterexample } from '../../../src/checks/counterexamples/counterexample.js';
import { headOf, runOptionsOf } from '../../../src/checks/counterexamples/plain-form.js';
import { runsOf } from '../../../src/checks/simulator/campaign/plan.js';
import type { RunOptions } from '../../../src/checks/simulator/run-result.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { type SimulationOptions, systemOptionsOf } from '../../../src/checks/simulator/system-options.js';
import { parseSystemOptions, systemOptionFlags } from '../../../src/cli/commands/simulate/system-options.js';
import { E } from '../../../src/spec/prelude.js';
import { ironrsm } from '../../../systems/ironrsm/system.js';

const run: RunOptions = { seed: 3, steps: 60, faults: [], nodes: 3 };

const simulationOptions: SimulationOptions = {
  slow: { type: 'boolean', description: 'slow disks' },
  writers: { type: 'integer', min: 1, max: 4, description: 'concurrent writers' },
  mode: { type: 'choice', choices: ['eager', 'lazy'], description: 'when to replicate' },
};
const parse = (...option: string[]) => parseSystemOptions({ name: 'queue', simulationOptions }, { option });

describe('--option', () => {
  it('parses each declared type', () => {
    expect(parse('slow', 'writers=4', 'mode=lazy')).toEqual({ slow: true, writers: 4, mode: 'lazy' });
    expect(parse('slow', 'slow=false')).toEqual({ slow: false });
  });

  it.each([
    ['writers=5', 'write writers=1..4'],
    ['writers', 'write writers=1..4'],
    ['slow=yes', 'write slow[=true|false]'],
    ['mode=fast', 'write mode=eager|lazy'],
    ['toString', '--option writers=1..4: concurrent writers'],
  ])('refuses %s', (text, advice) => {
    expect(() => parse(text)).toThrow(advice);
  });

  it('accepts the old flags for a system that declares nothing', () => {
    expect(parseSystemOptions({ name: 'ring' }, { changes: true })).toEqual({ changes: true });
  });

  it('is printed again in the command that repeats a run', () => {
    expect(systemOptionFlags({ systemOptions: { handOvers: true, changes: false, writers: 2 } })).toEqual([
      '--hand-overs',
      '--option changes=false',
      '--option writers=2',
    ]);
  });
});

describe('a counterexample file', () => {
  const stored = (options: RunOptions) => {
    const violation = { check: 'LIVE', code: 'c', rule: 'r', evidence: {}, node: 'n' };
    const file = { ...headOf('queue', options, undefined), cluster: null, schedule: null, violation, traceHash: '' };
    const read = readCounterexample(JSON.parse(writeCounterexample(file)));
    const again = E.isLeft(read) ? read : runOptionsOf(read.right.run);
    if (E.isLeft(again)) throw new Error(again.left);
    return { file, options: systemOptionsOf(again.right) };
  };

  it('reads the two options that earlier files hold in fields of their own', () => {
    const { file } = stored(run);
    const read = runOptionsOf({ ...file.run, changes: false, handOvers: true });
    expect(E.isRight(read) && systemOptionsOf(read.right)).toEqual({ changes: false, handOvers: true });
  });

  it('keeps the options', () => {
    const systemOptions = { changes: true, writers: 2, mix: { keys: ['a'] } };
    const { options } = stored({ ...run, systemOptions });
    expect(options).toEqual(systemOptions);
  });
});

describe('a run', () => {
  it('of a campaign has the options of the campaign', () => {
    const runs = runsOf({ ...run, runs: 2, systemOptions: { writers: 2 } }, [], undefined);
    expect(runs.map(systemOptionsOf)).toEqual([{ writers: 2 }, { writers: 2 }]);
  });

  it('changes its members if the option is set', async () => {
    const system = await ironrsm.simulated();
    const hashOf = async (options: Partial<RunOptions>) => (await simulate(system, { ...run, ...options })).traceHash;
    const changing = await hashOf({ systemOptions: { changes: true } });
    expect(await hashOf({ systemOptions: { changes: false } })).not.toBe(changing);
  });

  it('transfers leadership if the option is set', async () => {
    const system = await ironrsm.simulated();
    const hashOf = async (options: Partial<RunOptions>) =>
      (await simulate(system, { ...run, steps: 300, ...options })).traceHash;
    const transferring = await hashOf({ systemOptions: { changes: false, handOvers: true } });
    expect(await hashOf({ systemOptions: { changes: false, handOvers: false } })).not.toBe(transferring);
  });
});
