/** Self-tests of the decision rules and of the bounds on temporary modes. */
import type { SystemTypes } from '../../../refinement/system-types.js';
import type { Decisions } from '../checkers/decisions.js';
import type { SimulatedSystem } from '../simulated-system.js';
import type { SelfTest } from './catalog.js';
import type { Occasions } from './occasions.js';

const name = 'a self-test';

/** As `selfTestsOf`. `decisions` are the system's own, which the other self-tests run without. */
export const decisionSelfTestsOf = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  decisions: Decisions<T> | undefined,
  { transitions }: Occasions,
): readonly SelfTest<typeof system>[] => {
  if (decisions === undefined) return [];
  const only = (parts: Partial<Decisions<T>>): typeof system => ({
    ...system,
    decisions: { ...decisions, rules: [], modes: [], ...parts },
  });
  const ofRules = {
    planted: 'a decision that breaks a rule',
    codes: ['DECISION_UNJUSTIFIED'],
    occasion: transitions > 0,
    changed: only({ rules: [{ name, source: name, brokenBy: () => ({}) }] }),
  };
  const ofModes = {
    planted: 'a temporary mode that never ends',
    codes: ['MODE_OVERDUE'],
    occasion: transitions > 0,
    changed: only({ modes: [{ name, isActiveAfter: () => true, periodMs: () => 1 }] }),
  };
  return decisions.modes.length > 0 ? [ofRules, ofModes] : [ofRules];
};
