/**
 * A violation has a trace, also if it needs a packet that leaves before its sync, or its run has judged libraries. The
 * campaign tier demands one of every plant.
 */
import { it, onTestFinished } from 'vitest';
import { campaignOnly } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { expectReplayed, seeded } from './corpus.js';

it.each([['ironrsm', 'EA2'], ['wormspace', 'W11'], ...campaignOnly(['raft', 'VE2'])])(
  'the violation of %s/%s has a trace that replays',
  async (name, id) => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const located = seeded.find(({ system, plant }) => system === name && plant.id === id);
    await expectReplayed((...args) => bench.run(...args), located, '--traces');
  },
);
