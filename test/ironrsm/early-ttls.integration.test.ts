/** TTLs that a new cluster sets before it switches to protocol version 3. */
import { expect, it, onTestFinished } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';

it.runIf(isCampaign)(
  'the simulator accepts an election under version 1 that adopts a clock which is two seconds ahead',
  async () => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const run = '--seed 1003 --runs 1 --steps 1000 --nodes 3 --faults stranger --strength stranger=10 --no-shrink';
    const flags = `${run} --hold-version 5 --jobs 1`.split(' ');
    const { code, stdout } = await bench.run('simulate', 'ironrsm', ...flags);
    expect(code, stdout).toBe(0);
  },
);
