/** Counterexamples whose runs are long: of histories and of whole runs. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Bench } from './command-line.js';
import { describeSaved } from './saved-counterexample.js';

describeSaved({
  kind: 'of a history',
  system: 'ironrsm',
  plant: 'R38',
  seed: '166',
  check: 'LIN',
  args: ['--runs', '5', '--steps', '400', '--nodes', '3', '--faults', 'partition'],
});
describeSaved({
  kind: 'of a replica that came back',
  system: 'ironrsm',
  plant: 'M1',
  seed: '60',
  check: 'INV',
  args: ['--runs', '20', '--steps', '400', '--faults', 'loss,delay,crash,forget'],
});
describeSaved({
  kind: 'of a whole run',
  system: 'lock',
  plant: 'L3',
  check: 'LIVE',
  args: ['--runs', '60', '--steps', '300'],
});

describe('a check of linearizability that always says yes', () => {
  let bench: Bench;
  beforeAll(() => {
    bench = new Bench();
  });
  afterAll(() => bench.clean());

  it('is noticed by a canary before any run, and nothing is shown: exit 3', async () => {
    const { code, stderr } = await bench.run('simulate', 'ironrsm', '--plant', 'D4', '--runs', '1', '--jobs', '1');
    expect(stderr).toContain('a history that is not linearizable was planted, and the checks reported nothing');
    expect(code).toBe(3);
  });
});
