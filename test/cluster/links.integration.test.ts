/** Real nodes behind emulated links. Only lower bounds on times hold on an overloaded machine. */
import { expect, test } from 'vitest';
import type { Measurement } from '../../bench/links/measure.js';
import { whyNoLinks } from '../../bench/links/network.js';
import { runBench } from '../run-bench.js';

test.skipIf(whyNoLinks() !== undefined)(
  'nodes with keys serve across regions, no faster than their links',
  async () => {
    const output = await runBench('links', '--rows', 'regions', '--systems', 'raft-redis', '--keys', '--json');
    const { figures } = JSON.parse(output) as Measurement;
    expect(figures['write ms']).toBeGreaterThanOrEqual(70);
    expect(figures['read ms']).toBeGreaterThanOrEqual(70);
  },
);
