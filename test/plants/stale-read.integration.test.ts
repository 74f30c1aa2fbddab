/** The rotating share rarely includes this plant, and no other test needs the long partitions of light runs. */
import { it, onTestFinished } from 'vitest';
import { Bench } from '../cli/command-line.js';
import { expectReplayed, seeded } from './corpus.js';

it('a light run with default settings finds a stale read at a deposed leader', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const staleRead = seeded.find(({ system, plant }) => system === 'ironrsm' && plant.id === 'RD2');
  await expectReplayed((...args) => bench.run(...args), staleRead);
});
