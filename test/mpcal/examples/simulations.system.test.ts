/** The simulator finds bugs in the examples. test/contract simulates the unchanged ones. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Simulation } from '../../../src/checks/simulator/campaign/simulation.js';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { deployedSystem } from '../../../src/tla/mpcal/system.js';
import { isCampaign } from '../../campaign-size.js';
import { directoryWith } from '../../tla/specs.js';
import { type Bug, type ExampleName, exampleFile, specText } from './models.js';

const simulationOf = async (name: ExampleName, bug: Bug): Promise<Simulation> => {
  const config = readFileSync(exampleFile(name, 'cluster.yaml'), 'utf8');
  const directory = directoryWith({ [`${name}.tla`]: specText(name, bug), 'cluster.yaml': config });
  return (await deployedSystem(join(directory, 'cluster.yaml'), config)).simulation('host');
};

const run = (simulation: Simulation, seed: number) =>
  simulation.run({ seed, steps: 1000, faults: faultNames, nodes: undefined, drawChecks: true });

describe('the Modular PlusCal examples in the simulator', () => {
  // Finding these also shows that the runs reach snapshots, view changes, retries and moves of the token.
  it.runIf(isCampaign).each<readonly [string, ExampleName, Bug]>([
    ['a snapshot without its sessions', 'raftkvs', ['sessions := m.sessions; ', '']],
    ['a reply that repeats a batch number of an earlier term', 'raftkvs', ['[m EXCEPT !.number = 0]', 'm']],
    ['a view that starts without a state transfer', 'pbkvs', ['data := m.data;', '']],
    ['a retry that is executed again', 'dqueue', ['.seqno >= r.seqno THEN d', '.seqno > r.seqno THEN d']],
    ['a token that loses its owner', 'locksvc', ['kept := m.token', 'kept := [m.token EXCEPT !.owner = Nil]']],
  ])('finds %s in %s', async (_, name, bug) => {
    const simulation = await simulationOf(name, bug);
    let code: string | undefined;
    for (let seed = 1; seed <= 100 && code === undefined; seed++) code = (await run(simulation, seed)).found?.code;
    expect(code).toMatch(/^(INVARIANT|NOT_LINEARIZABLE)$/);
  });
});
