/** The examples in the simulator, with every kind of fault. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Simulation } from '../../../src/checks/simulator/campaign/simulation.js';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { deployedSystem } from '../../../src/mpcal/system.js';
import { sized } from '../../campaign-size.js';
import { directoryWith } from '../../tla/specs.js';
import { type ExampleName, exampleFile, exampleNames, specText } from './models.js';

const simulationOf = async (name: ExampleName): Promise<Simulation> => {
  const config = readFileSync(exampleFile(name, 'cluster.yaml'), 'utf8');
  const directory = directoryWith({ [`${name}.tla`]: specText(name), 'cluster.yaml': config });
  return (await deployedSystem(join(directory, 'cluster.yaml'), config)).simulation('host');
};

const run = (simulation: Simulation, seed: number) =>
  simulation.run({ seed, steps: sized(250, 1000), faults: faultNames, nodes: undefined, drawChecks: true });

describe('the Modular PlusCal examples in the simulator', () => {
  it.each(exampleNames)('%s is safe under faults, and answers every client after they heal', async (name) => {
    const simulation = await simulationOf(name);
    for (let seed = 1; seed <= sized(1, 20); seed++) {
      const { found, inconclusive, reached } = await run(simulation, seed);
      expect({ seed, found, inconclusive }).toEqual({ seed, found: undefined, inconclusive: undefined });
      expect(reached.request).toBeGreaterThan(0);
    }
  });
});
