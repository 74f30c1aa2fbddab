/** Counterexamples whose runs are long: of histories and of whole runs. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Bench, lastJson } from './command-line.js';
import { describeSaved } from './saved-counterexample.js';

const ofHistory = {
  kind: 'of a history',
  system: 'ironrsm',
  plant: 'R38',
  seed: '166',
  check: 'LIN',
  args: '--runs 5 --steps 400 --nodes 3 --faults partition --hold-version 3'.split(' '),
};

describeSaved(ofHistory);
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

describe('a search for a small counterexample that runs out of time', () => {
  let bench: Bench;
  beforeAll(() => {
    bench = new Bench();
  });
  afterAll(() => bench.clean());

  it('saves its best result so far, and reports the timeout', async () => {
    const { system, plant, seed, args } = ofHistory;
    const path = join(bench.folder, 'cut.json');
    const flags = ['--plant', plant, '--seed', seed, ...args, '--jobs', '1', '--out', path, '--json'];
    const { stdout } = await bench.run('simulate', system, ...flags, '--shrink-limit', '1');
    expect(stdout).toContain(
      'a smaller counterexample may exist: shrinking stopped at its limit of 1 s (--shrink-limit)',
    );
    expect(lastJson(stdout)).toMatchObject({ ok: false, saved: { path, deterministic: true, minimal: false } });
  });
});

describe('a linearizability check that accepts everything', () => {
  let bench: Bench;
  beforeAll(() => {
    bench = new Bench();
  });
  afterAll(() => bench.clean());

  it('is caught by a self-test before any run, with no result and exit code 3', async () => {
    const { code, stderr } = await bench.run('simulate', 'ironrsm', '--plant', 'D4', '--runs', '1', '--jobs', '1');
    expect(stderr).toContain('a history that is not linearizable was planted, but the checks reported nothing');
    expect(code).toBe(3);
  });
});
