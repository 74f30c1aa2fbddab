/** Gives a module's constants their values, and makes `Nat` and `STRING` finite for the search. */
import { type Override, parseConfig } from '../../../model/config.js';
import { applyOverrides } from '../../../model/overrides.js';
import { argOf, type Operator, type Term, valueTerm } from '../../../modules/terms.js';
import type { Source } from '../../../syntax/source.js';
import { range } from '../../../values/ranges.js';
import { setOf } from '../../../values/sets.js';
import { Atom, itemsOf, type Value } from '../../../values/value.js';
import { type Claim, termsBehind, termsOf } from '../../claim.js';
import { builtinOf } from '../../encoding/closure.js';
import { integersIn, isInfinite } from './bounds.js';
import { ConstantChooser, type Shapes } from './constants.js';
import { ifDefined, parseValue, termOfText } from './expressions.js';

/** Where a world's constants come from. Those that it does not give are chosen. */
export interface Setting {
  /** The text of a `.cfg` file. Only its constants and state constraints are used. */
  readonly config?: Source | undefined;
  /** Values in TLA+ syntax. */
  readonly constants?: Readonly<Record<string, string>>;
  /** If `Nat` must be enumerated, it goes at least this far. */
  readonly integersMax?: number;
  /** Added to the size of each set that is chosen. */
  readonly growth?: number;
  /** Whether a state may hold numbers beyond a finite `Nat`. By default, the search stops at such a state. */
  readonly allowsLargeNumbers?: boolean;
}

const define = (operator: Operator, value: Value): void => {
  operator.body = valueTerm(value, operator.span);
  operator.native = undefined;
};

/** Makes `Nat` and `Int` finite if the evaluator would have to enumerate one of them. */
const cutIntegers = (claim: Claim, least: number, allowsLargeNumbers = false): void => {
  const { spec, invariant, safety } = claim;
  const domains = [...termsBehind(termsOf([...invariant, ...safety]))].flatMap((term) =>
    term.kind === 'binder' ? term.args.slice(0, -1) : [],
  );
  const terms = [...termsBehind([...termsOf([...spec.init, ...spec.next]), ...domains])];
  // The 4 in `m[4]` is a position in a tuple, and no reason for another ballot.
  const positions = new Set(
    terms.flatMap((term) => (term.kind === 'index' && argOf(term, 0).kind === 'local' ? term.args.slice(1) : [])),
  );
  const numbers = terms.flatMap((term) =>
    term.kind === 'value' && !positions.has(term) ? integersIn(term.value) : [],
  );
  const top = Math.max(least, ...numbers.filter((n) => n <= 12));
  // A guard such as `m.token > last` needs numbers above a large initial value.
  const last = Math.max(...numbers);
  const large = allowsLargeNumbers && last > top ? [last, last + 1, last + 2] : [];
  if (!terms.some(isInfinite)) return;
  for (const term of claim.terms)
    if (term.kind === 'call' && isInfinite(term)) {
      const small = range(term.operator.name === 'Nat' ? 0 : -1, top);
      define(term.operator, large.length === 0 ? small : setOf([...itemsOf(small), ...large]));
    }
};

/** Leaves in `STRING` the strings that the module writes as values, and `count` others. */
const cutStrings = ({ terms, modules }: Claim, count: number): void => {
  const fields = new Set(terms.flatMap((term) => (term.kind === 'index' ? term.args.slice(1) : [])));
  const written = terms
    .flatMap((term) => (term.kind === 'value' && !fields.has(term) ? [term.value] : []))
    .filter((value) => value instanceof Atom && !value.isModelValue);
  for (const term of terms)
    if (term.kind === 'call' && builtinOf(term) === 'STRING') {
      const others = Array.from({ length: count }, (_, i) => modules.atoms.literal(`s${i + 1}`));
      define(term.operator, setOf([...written, ...others]));
    }
};

/** Gives values to the constants, and returns the state constraints. */
export const configure = (claim: Claim, shapes: Shapes, setting: Setting): Term[] => {
  const { modules } = claim;
  const config = setting.config && parseConfig(setting.config, modules.atoms);
  const given = new Map(Object.entries(setting.constants ?? {}));
  const unset = claim.constants.filter(
    ({ name }) => !config?.overrides.some((override) => override.name.text === name),
  );
  // `applyOverrides` refuses a constant without a value, and the missing ones are chosen only after it.
  for (const constant of unset) define(constant, 0);
  // A skeleton's configuration replaces Seq by a definition that the author adds only for the model checker.
  const isPending = ({ name, replacement }: Override): boolean =>
    name.text === 'Seq' &&
    'definition' in replacement &&
    modules.scope.lookUp(replacement.definition.text) === undefined;
  applyOverrides(modules, config?.overrides.filter((override) => !isPending(override)) ?? []);
  for (const constant of unset) {
    const text = given.get(constant.name);
    constant.body = undefined;
    if (text !== undefined) define(constant, parseValue(text, modules.atoms));
  }
  for (const term of claim.terms)
    if (
      term.kind === 'call' &&
      term.operator.body?.kind === 'unsupported' &&
      term.operator.body.unbounded?.form === 'choose'
    )
      define(term.operator, modules.atoms.modelValue(term.operator.name));
  const { growth = 0, integersMax = growth < 0 ? 1 : 3 + growth } = setting;
  const hasInfiniteDomain = [...termsBehind(termsOf(claim.assumptions))].some(
    (term) => term.kind === 'functionSet' && [...termsBehind([argOf(term, 0)])].some(isInfinite),
  );
  if (hasInfiniteDomain) cutIntegers(claim, integersMax);
  new ConstantChooser(claim, shapes, growth).choose();
  cutIntegers(claim, integersMax, setting.allowsLargeNumbers);
  cutStrings(claim, 2 + growth);
  return (config?.sections.CONSTRAINT ?? []).flatMap(({ text }) => ifDefined(() => termOfText(claim, text)) ?? []);
};
