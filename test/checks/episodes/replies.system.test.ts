/** The episode search requires a reply to each request, and runs the nodes' monitors. */
import { describe, expect, it } from 'vitest';
import { electionMonitor } from '../../../examples/election/monitor.js';
import { electionProtocol } from '../../../examples/election/protocol.js';
import { election } from '../../../examples/election/system.js';
import { readCounterexample, writeCounterexample } from '../../../src/checks/counterexamples/counterexample.js';
import { counterexampleOf } from '../../../src/checks/episodes/finding.js';
import { searchEpisodes } from '../../../src/checks/episodes/search.js';
import { systemOf, type TypedSystem } from '../../../src/define/define-system.js';
import { seqNum } from '../../../src/define/transformers/index.js';
import type { ActionTypes } from '../../../src/refinement/definition.js';
import type { SystemTypes } from '../../../src/refinement/system-types.js';
import { must } from '../../upgrade/fixtures.js';
import { copier } from './copier.js';

const search = async <T extends ActionTypes & SystemTypes>(system: TypedSystem<T>, behaviorsMax = 360) =>
  searchEpisodes(await system.simulated(), {
    seed: 1,
    stepMsMax: 120_000,
    goesOn: ({ behaviors }) => behaviors < behaviorsMax,
  });

/** The first finding, shrunk, and read back from its file. */
const fileOf = async <T extends ActionTypes & SystemTypes>(system: TypedSystem<T>) => {
  const { finding } = await search(system);
  if (finding === undefined) throw new Error('nothing was found');
  const made = counterexampleOf(finding, system.parts.plain, { stepsMax: 2000, msMax: 1, nowMs: () => 0 });
  return must(readCounterexample(JSON.parse(writeCounterexample(made.counterexample))));
};

describe('a request without a reply', () => {
  it.each(['confirms only once', 'ignores requests after a restart', 'backups ignore requests'] as const)(
    'is found, replays, and passes after the fix: %s',
    async (mistake) => {
      const file = await fileOf(copier(mistake));
      expect(file.violation).toMatchObject({
        code: 'NO_PROGRESS',
        evidence: { waitingFor: [expect.stringMatching(/^a reply to 'put' of /)] },
      });
      expect(must(await (await copier(mistake).counterexamples()).replay(file)).same).toBe(true);
      expect(must(await (await copier().counterexamples()).replay(file)).found).toBeUndefined();
    },
  );

  it('is found under a transformer', async () => {
    const system = seqNum(copier('confirms only once'));
    expect((await search(system)).finding?.found.code).toBe('NO_PROGRESS');
  });

  it('is found if it needs a node that may crash', async () => {
    const { finding } = await search(copier(undefined, { sendTo: 'any node', liveUnder: ['crash'] }));
    expect(finding?.found.evidence).toMatchObject({ picture: [expect.stringContaining('has crashed')] });
  });

  const abandons = { simulation: { exceptions: { abandonedRequests: 'Only the first node replies.' } } };

  it.each([
    ['in a correct protocol, which stalls only with a parameter at its bound', copier()],
    ['if it needs a loss that the system does not claim', copier('confirms only once', { liveUnder: ['repeating'] })],
    ['if the client moves on to another node', copier('backups ignore requests', { sendTo: 'any node' })],
    ['if nodes may abandon requests', copier('backups ignore requests', abandons)],
    ['if its client gives up a node that has crashed', copier(undefined, { liveUnder: ['crash'] })],
    ['if nodes under a transformer may abandon requests', seqNum(copier('backups ignore requests', abandons))],
  ])('is not reported %s', async (_, system) => {
    const { counts, finding } = await search(system);
    expect([finding?.found, counts.unconfirmed, counts.answered]).toEqual([undefined, 0, 240]);
  });
});

it('a protocol that needs its host code owes no reply in episodes', async () => {
  const simulation = { exceptions: { hostFailures: 'Only host code can reply.' } };
  const { counts, finding } = await search(copier('backups ignore requests', { simulation }), 60);
  expect([finding?.found, counts.answered]).toEqual([undefined, 0]);
});

it("a monitor refuses a node's second vote, also in the replay of the shrunk finding", async () => {
  const protocol: typeof electionProtocol = {
    ...electionProtocol,
    step: (state, step) => electionProtocol.step({ ...state, voted: 0 }, step),
  };
  const forgetful = systemOf({ ...election.parts, protocol, monitor: { ...electionMonitor, protocol } });
  const file = await fileOf(forgetful);
  expect(file.violation.code).toBe('MONITOR_REFUSED');
  expect(file.schedule?.length).toBeLessThan(8);
  expect(must(await (await forgetful.counterexamples()).replay(file)).same).toBe(true);
  expect(must(await (await election.counterexamples()).replay(file)).found).toBeUndefined();
});
