/** The link to LiveViews.tla refuses bugs in elections that the judge accepts, because host and protocol share them. */
import { expect, it } from 'vitest';
import { locatedPlants } from '../../src/cli/plants/plants.js';
import type { LocatedPlant } from '../../src/tools/campaign/plants/located-plant.js';
import { tryInChild } from '../../src/tools/campaign/plants/trial.js';
import { campaignOnly } from '../campaign-size.js';

type Change = readonly [find: string, replace: string];
type Bug = readonly [what: string, inProtocol: Change, inHost: Change];

const bugs: readonly Bug[] = [
  [
    'an epoch that does not double',
    ['Math.min(2 * (e.waiting.size', 'Math.min((e.waiting.size'],
    ['add(this.epochLengthMs, this.epochLengthMs)', 'this.epochLengthMs'],
  ],
  ...campaignOnly<Bug>(
    [
      'a view change without a quorum of suspicions',
      ['e.suspectors.length < quorumOf(s)', 'e.suspectors.length < 1'],
      ['this.suspectors.length < this.#cluster.quorum', 'this.suspectors.length < 1'],
    ],
    [
      'a suspicion over a request that has just arrived',
      ['if (e.waiting.size === 0)', 'if (e.waiting.size + e.fresh.size === 0)'],
      ['if (this.waiting.size === 0) {', 'if (this.waiting.size + this.fresh.size === 0) {'],
    ],
    [
      'a doubling that starts over although a request is waiting',
      ['e.waiting.size === 0 ? viewTimeoutMs : e.epochLengthMs', 'viewTimeoutMs'],
      ['this.suspectors = suspectors; if (this.waiting.size === 0)', 'this.suspectors = suspectors;'],
    ],
    [
      'an epoch that ends early',
      ['add(now, e.epochLengthMs)', 'add(now, e.epochLengthMs - 1)'],
      ['add(this.#scope.now, this.epochLengthMs)', 'add(this.#scope.now, this.epochLengthMs - 1)'],
    ],
    [
      'suspicions that carry over to the next view',
      ['inView(s.constants, e, view, [], now)', 'inView(s.constants, e, view, e.suspectors.slice(1), now)'],
      [
        'this.#enterView(this.#successorView(), [])',
        'this.#enterView(this.#successorView(), this.suspectors.slice(1))',
      ],
    ],
    [
      'a rotation that skips a replica',
      [
        '{ seqno: seqnoAfter(view.seqno), proposer: 0 }',
        '{ seqno: seqnoAfter(view.seqno), proposer: Math.min(1, replicas - 1) }',
      ],
      [
        '{ seqno: seqnoAfter(seqno), proposer: 0 }',
        '{ seqno: seqnoAfter(seqno), proposer: Math.min(1, this.#cluster.replicas.length - 1) }',
      ],
    ],
    [
      'a withdrawn suspicion that still counts',
      ['suspecting(e, sender, m.suspicious)', 'm.suspicious ? suspecting(e, sender, true) : e'],
      ['this.#trust(sender);', ';'],
    ],
    [
      'a waiting request that is dropped instead of raising a suspicion',
      ['withRoom(s, owed(s, s.election.waiting))', 'PersistentMap.empty()'],
      [
        'this.#keepGrantable();',
        "for (const [key] of this.waiting) this.#drop(this.waiting, 'election.waiting', key);",
      ],
    ],
  ),
];

/** The plant R74 patches the election of the protocol, and then that of the host. */
const located = (await locatedPlants('ironrsm'))?.find(({ plant }) => plant.id === 'R74');
const { registry, patches: files } = located as LocatedPlant;

it.each(bugs)('the link to LiveViews refuses %s', async (_, ...changes) => {
  const patches = changes.map(([find, replace], i) => ({ ...files[i], find, replace }));
  const hunt = { runs: 100, steps: 1000, mixed: true, provedModules: true };
  const run = { seed: 1, runs: hunt.runs, drawChecks: true, selfTests: 'never' } as const;
  expect(await tryInChild({ registry, system: 'ironrsm', patches, hunt, steering: hunt, ...run })).toMatchObject({
    found: { check: 'REF', rule: 'every protocol step is allowed by the proved module LiveViews' },
  });
});
