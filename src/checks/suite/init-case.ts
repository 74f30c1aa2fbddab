/**
 * HostInit: every host of every drawn cluster starts in a state that abstracts to the protocol's (IronFleet, SOSP 2015,
 * section 3.5).
 */

import { Random } from '../../platform/random.js';
import { HostJudge } from '../../refinement/host/host-judge.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { showValue } from '../../refinement/values/index.js';
import { E } from '../../spec/prelude.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import { type Pace, Watchdog } from '../simulator/watchdog.js';
import { type SuiteBudget, type SuiteCase, SuiteFailure } from './suite-case.js';

/** Judges the hosts of as many clusters as there are runs. */
export const initCase = <T extends SystemTypes>(
  { definition, draw }: SimulatedSystem<T>,
  { seed, runs, stepMsMax }: SuiteBudget,
): SuiteCase => ({
  name: "every host starts in the protocol's initial state",
  run: () => {
    const watchdog = new Watchdog({ stepMsMax });
    let at = '';
    const judgeAll = function* (): Generator<Pace, void> {
      for (let i = 0; i < runs; i++) {
        const { constants, hosts } = draw(new Random(seed + i), { nodes: undefined });
        for (const me of hosts) {
          at = `${me} of cluster ${seed + i}`;
          const host = definition.createHost(constants, me);
          const check = new HostJudge(definition.refinement, constants, me).compareAll(host);
          if (E.isLeft(check)) throw new SuiteFailure(`${at}: ${showValue(check.left)}`);
          if (watchdog.sliceIsOver) yield 'steps';
        }
      }
    };
    if (watchdog.watch(judgeAll()) !== undefined)
      throw new SuiteFailure(`${at} has not reached its initial state after ${stepMsMax / 1000} s`);
  },
});
