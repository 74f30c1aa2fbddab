/** Writes a model as modules. Core.tla defines `Spec` and `Goal`, and Top.tla with Top.cfg checks them. */
import { moduleText } from '../specs.js';
import type { Choices } from './choices.js';
import type { Fairness, Model, Tree } from './model.js';
import { helpers, keyed, type Layout, layouts } from './spellings.js';
import { Writer } from './writer.js';

const tla = String.raw;

const declarations = 'CONSTANTS P, Yes\nVARIABLES x, y, f, g';

const forEachProcess = (body: Fairness): Tree =>
  body.action.process === undefined ? body : { kind: 'all', name: 'p', domain: 'processes', body };

const coreOf = (model: Model, writer: Writer): string => {
  const starts = (name: 'x' | 'y'): string =>
    tla`${name} \in {${model.initial[name].map((value) => writer.encoded(name, `${value}`))}}`;
  for (const [i, action] of model.actions.entries()) writer.define(`A${i}(p)`, writer.text(action, ['p']));
  writer.define('Init', tla`${starts('x')} /\ ${starts('y')} /\ f = [p \in P |-> 0] /\ g = 0`);
  writer.define('Next', tla`\E p \in P : A0(p) \/ A1(p) \/ A2(p)`);
  const fairness = model.fairness.map((condition) => writer.text(forEachProcess(condition)));
  writer.define('Spec', ['Init', '[][Next]_<<x, y, f, g>>', ...fairness].join(tla` /\ `));
  writer.define('Goal', (model.claim === 'step' ? '[]' : '') + writer.text(model.property));
  writer.define('Bound', model.constraint ? writer.text(model.constraint) : 'TRUE');
  writer.define('StepBound', model.actionConstraint ? writer.text(model.actionConstraint) : 'TRUE');
  return [
    'EXTENDS Integers, Sequences, FiniteSets, TLC, Helpers',
    declarations,
    'H == INSTANCE Helpers',
    'K(c) == INSTANCE Keyed WITH C <- c',
    ...writer.definitions,
  ].join('\n');
};

const instantiating = ({ instances, spec, property = spec }: Layout): string => {
  const aliases = [
    `Goal == ${property}!Goal`,
    ...['Spec', 'Bound', 'StepBound'].map((name) => `${name} == ${spec}!${name}`),
  ];
  return ['EXTENDS TLC', declarations, instances, ...(spec === undefined ? [] : aliases)].join('\n');
};

const configOf = (model: Model, overrides: readonly string[]): string =>
  [
    'SPECIFICATION Spec',
    `CONSTANTS P = {pa, pb} Yes = TRUE ${overrides.join(' ')}`,
    model.claim === 'invariant' ? 'INVARIANT Goal' : 'PROPERTY Goal',
    model.constraint && 'CONSTRAINT Bound',
    model.actionConstraint && 'ACTION_CONSTRAINT StepBound',
    model.hasView && 'VIEW View',
    model.hasSymmetry && 'SYMMETRY Swaps',
    !model.checksDeadlock && 'CHECK_DEADLOCK FALSE',
  ]
    .filter(Boolean)
    .join('\n');

/** The text of each file, by its name. */
export const filesOf = (model: Model, random: Choices, tool: 'model checker' | 'prover'): Record<string, string> => {
  const isForProver = tool === 'prover';
  const layout = random.chance(0.25) ? undefined : random.pick(layouts);
  const variety = random.oneOf(0, 0.05, 0.15, 0.3);
  const writer = new Writer(random, { variety, isForProver, mayOverride: !isForProver && layout === undefined });
  const modules = {
    Helpers: helpers,
    Keyed: keyed,
    Core: coreOf(model, writer),
    Middle: `${declarations}\nI == INSTANCE Core`,
    Top: `${layout ? instantiating(layout) : 'EXTENDS Core'}\nView == <<x, y, f>>\nSwaps == Permutations(P)`,
  };
  return {
    ...Object.fromEntries(Object.entries(modules).map(([name, body]) => [`${name}.tla`, moduleText(name, body)])),
    'Top.cfg': configOf(model, writer.overrides),
  };
};
