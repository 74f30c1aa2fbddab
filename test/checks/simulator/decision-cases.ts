/** Tests that each of a system's decision rules and modes can fail, by injecting one mistake into a real step. */
import { beforeAll, expect, it } from 'vitest';
import { DecisionJudge, type Decisions, type TemporaryMode } from '../../../src/checks/simulator/checkers/decisions.js';
import type { SimulatedSystem } from '../../../src/checks/simulator/simulated-system.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { steered } from '../../../src/checks/simulator/steered.js';
import type { Transition } from '../../../src/refinement/host/transition.js';
import type { HostTypes, SystemTypes } from '../../../src/refinement/system-types.js';
import { endPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';

/** New values by dotted path. */
type Edits = Readonly<Record<string, unknown>>;

/**
 * For a part of each rule's name, the mistake in a step; a falsy result if the step offers no occasion. An entry for a
 * mode puts the node into that mode.
 */
export type Mistakes<D> = Readonly<Record<string, (step: D) => Edits | false | null | undefined>>;

const withValue = (whole: unknown, [key, ...rest]: readonly string[], value: unknown): unknown => {
  if (key === undefined) return value;
  const part = withValue((whole as Edits)[key], rest, value);
  return Array.isArray(whole) ? whole.with(Number(key), part) : { ...(whole as Edits), [key]: part };
};

const edited = <D>(step: D, edits: Edits): D =>
  Object.entries(edits).reduce((whole, [path, value]) => withValue(whole, path.split('.'), value) as D, step);

/** The first clock reading at which a node that repeats `step` is reported. */
export const overdueAt = <D>(mode: TemporaryMode<D>, step: D, readings: readonly number[]): number | undefined => {
  const judge = new DecisionJudge<HostTypes>({ journal: () => () => step, rules: [], modes: [mode] });
  return readings.find((timeMs) => {
    const tick = { tag: 'tick', timeMs };
    return E.isLeft(judge.observe({ host: endPoint('10.0.0.1:1'), before: 0, step: tick, after: 0, sends: [] }));
  });
};

/** When a node that stays as it is after `step` is reported, as a multiple of the mode's bound. */
const boundsUntilReport = <D extends { readonly after: unknown }>(mode: TemporaryMode<D>, step: D): number => {
  const nothing = { action: 'none', sent: [], received: undefined, source: undefined, hearsMajority: false };
  const idle = edited(step, { ...nothing, before: step.after });
  const boundMs = mode.periodMs(idle, 0) * (mode.periods?.(idle) ?? 1);
  // Each period tolerates a few late steps, so a bound of many periods needs more readings.
  const perBound = Math.max(200, 40 * (mode.periods?.(idle) ?? 1));
  const readings = Array.from({ length: 2 * perBound }, (_, i) => (i * boundMs) / perBound);
  return (overdueAt(mode, idle, readings) ?? Infinity) / boundMs;
};

/** Declares a test for each rule and mode. The light runs of `seeds` must offer an occasion for each. */
export const decisionCases = <T extends SystemTypes, D extends { readonly after: unknown }>(
  system: SimulatedSystem<T>,
  seeds: readonly number[],
  mistakes: Mistakes<D>,
): void => {
  const { journal, rules, modes } = system.decisions as Decisions<T, D>;
  const [reported, falseAlarms, overdue] = [new Set<string>(), new Set<string>(), new Map<string, number>()];
  const mistakeFor = (name: string) => Object.entries(mistakes).find(([part]) => name.includes(part))?.[1];
  const tryAll = (step: D): void => {
    for (const { name, brokenBy } of rules) {
      if (brokenBy(step)) falseAlarms.add(name);
      const edits = !reported.has(name) && mistakeFor(name)?.(step);
      if (edits && brokenBy(edited(step, edits))) reported.add(name);
    }
    for (const mode of modes.filter(({ name }) => !overdue.has(name))) {
      const entering = edited(step, mistakeFor(mode.name)?.(step) || {});
      if (mode.isActiveAfter(entering)) overdue.set(mode.name, boundsUntilReport(mode, entering));
    }
  };
  beforeAll(async () => {
    const small = steered(system, { parameters: { retainOpsMax: 1, pieceBytesMax: 100 } });
    for (const seed of seeds) {
      const journals = new Map<string, ReturnType<typeof journal>>();
      const reached = (transition: Transition<T>): undefined => {
        const read = journals.get(transition.host) ?? journal();
        journals.set(transition.host, read);
        tryAll(read(transition));
      };
      const faults = ['partition', 'delay', 'jump', 'restart'] as const;
      const systemOptions = { app: 'kv', changes: seed % 2 === 0, handOvers: true };
      const run = { seed, steps: 500, nodes: 3, faults, systemOptions, drawChecks: true };
      const { found } = await simulate({ ...small, reached }, { ...run, tier: 'light' });
      expect(found).toBeUndefined();
    }
  });
  it.each(rules.map(({ name }) => name))('reports only a step that breaks the rule: %s', (name) => {
    expect({ mistake: reported.has(name), correct: falseAlarms.has(name) }).toEqual({ mistake: true, correct: false });
  });
  it.each(modes.map(({ name }) => name))('reports a stuck node soon after the bound: %s', (name) => {
    expect(overdue.get(name)).toBeGreaterThan(1);
    expect(overdue.get(name)).toBeLessThan(1.5);
  });
};
