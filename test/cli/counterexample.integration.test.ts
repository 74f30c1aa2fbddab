/** Counterexamples on the command line: saved, run again, exported; and files that are none. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Bench } from './command-line.js';
import { describeSaved } from './saved-counterexample.js';

describeSaved({
  kind: 'of a step',
  system: 'lock',
  plant: 'L4',
  check: 'RC',
  args: ['--runs', '20', '--steps', '300'],
});

describe('a file that is not an Ironkeel counterexample', () => {
  let bench: Bench;
  beforeAll(() => {
    bench = new Bench();
  });
  afterAll(() => bench.clean());

  it('cannot be exported, and unknown export formats are refused', async () => {
    const path = bench.file('foreign.json', '[]');
    expect(await bench.run('trace', 'export', '--format', 'html', path)).toMatchObject({ code: 2, stdout: '' });
    const unknown = await bench.run('trace', 'export', '--format', 'pdf', path);
    expect(unknown.code).toBe(2);
    expect(unknown.stderr).toMatch(/Allowed choices are itf, shiviz, html/);
  });
});
