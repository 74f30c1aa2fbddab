/** Controls and faults of checks, each of which runs many simulations. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench, lastJson } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

describe('ironkeel plants', () => {
  it('shows a control that stays green', async () => {
    const { code, stdout } = await bench.run('plants', 'lock', '--only', 'LC3', '--json');
    expect(code).toBe(0);
    expect(lastJson(stdout)).toMatchObject({ ok: true, planted: 0, controls: 1, falseAlarms: 0 });
  });

  it('notices a refinement check that compares nothing', async () => {
    const { code, stdout } = await bench.run('plants', 'ironrsm', '--only', 'D2', '--json');
    expect(code).toBe(0);
    expect(lastJson(stdout)).toMatchObject({ ok: true, planted: 0, checkFaults: 1, noticed: 1 });
  });
});
