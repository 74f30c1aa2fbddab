/** Lowers `x \in S` by the form of `S`, so that infinite sets, ranges and domains are never built. */
import { argOf, type Pattern, type Term } from '../../modules/terms.js';
import { itemsOf, type SetValue } from '../../values/value.js';
import { fromValue } from '../values/library.js';
import { withPattern } from './binders.js';
import { type Environment, type Lowerer, nativeArguments } from './environment.js';
import { closure, type Expr, form, literal, op, withValue } from './tree.js';

/** The test for an element, which may mention it several times. */
type Test = (element: Expr) => Expr;

/** The field names of a `record` or `recordSet` term, in the order of its arguments. */
export const fieldsOf = (term: Term): string[] =>
  itemsOf((argOf(term, 0) as { readonly value: unknown }).value as SetValue).map((atom) => fromValue(atom) as string);

class Membership {
  readonly #lower: Lowerer;
  readonly #names: Environment;

  constructor(lower: Lowerer, names: Environment) {
    this.#lower = lower;
    this.#names = names;
  }

  isIn(element: Expr, set: Term): Expr {
    const [f] = nativeArguments(set, 'DOMAIN') ?? [];
    if (f !== undefined) return op('hasKey', this.#value(f), element);
    const test = this.#testOf(set);
    return test === undefined ? op('has', this.#value(set), element) : withValue('element', element, test);
  }

  #value(term: Term): Expr {
    return this.#lower.value(term, this.#names);
  }

  #allValuesIn(f: Expr, set: Term): Expr {
    const holds = closure('key', (key) => this.isIn(op('apply', f, key), set));
    return op('forAll', op('domainOf', f), holds);
  }

  /** A function with exactly these keys, whose values are in `sets`. */
  #fits(f: Expr, keys: readonly (string | number)[], sets: readonly Term[]): Expr {
    const entries = keys.flatMap((key, i) => [
      op('hasKey', f, literal(key)),
      this.isIn(op('apply', f, literal(key)), sets[i] as Term),
    ]);
    return form('and', op('isFunction', f), op('same', op('sizeOf', f), literal(keys.length)), ...entries);
  }

  #nativeTest(name: string, [a, b]: readonly [Term, Term]): Test | undefined {
    const allIn = (set: Term): Expr => closure('member', (member) => this.isIn(member, set));
    const between = (x: Expr): Expr[] => [op('atMost', this.#value(a), x), op('atMost', x, this.#value(b))];
    const tests: Readonly<Record<string, Test>> = {
      Nat: (x) => form('and', op('isInteger', x), op('atLeast', x, literal(0))),
      Int: (x) => op('isInteger', x),
      STRING: (x) => op('isString', x),
      BOOLEAN: (x) => op('isBoolean', x),
      Any: () => literal(true),
      '..': (x) => form('and', op('isInteger', x), ...between(x)),
      DOMAIN: (x) => op('hasKey', this.#value(a), x),
      '\\cup': (x) => form('or', this.isIn(x, a), this.isIn(x, b)),
      '\\cap': (x) => form('and', this.isIn(x, a), this.isIn(x, b)),
      '\\': (x) => form('and', this.isIn(x, a), form('not', this.isIn(x, b))),
      SUBSET: (x) => form('and', op('isSet', x), op('forAll', x, allIn(a))),
      Seq: (x) => form('and', op('isSequence', x), this.#allValuesIn(x, a)),
    };
    if (name === 'UNION' && a.kind === 'set') return (x) => form('or', ...a.args.map((set) => this.isIn(x, set)));
    return Object.hasOwn(tests, name) ? tests[name] : undefined;
  }

  /** `undefined` if the set must be built. */
  #testOf(set: Term): Test | undefined {
    const { args } = set;
    switch (set.kind) {
      case 'call': {
        if (set.operator.native !== undefined) return this.#nativeTest(set.operator.name, args as [Term, Term]);
        const body = this.#lower.unfolded(set);
        return body && this.#testOf(body);
      }
      case 'set':
        return (x) => form('or', ...args.map((item) => op('same', x, this.#value(item))));
      case 'recordSet':
        return (x) => this.#fits(x, fieldsOf(set), args.slice(1));
      case 'product':
        return (x) =>
          this.#fits(
            x,
            [...args.keys()].map((i) => i + 1),
            args,
          );
      case 'functionSet':
        return (x) => {
          const hasDomain = op('same', op('domainOf', x), this.#value(argOf(set, 0)));
          return form('and', op('isFunction', x), hasDomain, this.#allValuesIn(x, argOf(set, 1)));
        };
      case 'binder':
        if (set.form !== 'filter' || args.length !== 2) return undefined;
        return (x) => {
          const inner = withPattern(this.#names, set.patterns[0] as Pattern, x);
          return form('and', this.isIn(x, argOf(set, 0)), this.#lower.test(argOf(set, 1), inner));
        };
      default:
        return undefined;
    }
  }
}

/** `element \in set`. */
export const lowerMembership = (lower: Lowerer, element: Expr, set: Term, names: Environment): Expr =>
  new Membership(lower, names).isIn(element, set);
