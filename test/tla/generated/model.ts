/**
 * A small spec as a tree. draw.ts generates one, meaning.ts decides it by brute force, and files.ts writes it in TLA+.
 *
 * The variables x and y range over 0..2, and f maps the processes a and b to 0..1. No action reads the ghost
 * variable g, and the constraint requires g = 0, so a view may omit it.
 */

export type Scalar = 'x' | 'y' | 'g';
export type Variable = Scalar | 'f';
export type Process = 'a' | 'b';

/** The fields a and b are the entries of f. */
export type State = Readonly<Record<Scalar | Process, number>>;

export const visible: readonly Variable[] = ['x', 'y', 'f'];

export const domains = { numbers: [0, 1, 2], processes: ['a', 'b'] } as const;
export type Domain = keyof typeof domains;

/** The values of the bound names. */
export type Bindings = Readonly<Record<string, number | Process>>;

export type Operator =
  | 'plus'
  | '='
  | '#'
  | '<='
  | 'not'
  | 'and'
  | 'or'
  | 'implies'
  | 'if'
  | 'prime'
  | 'enabled'
  | 'assert'
  | 'always'
  | 'eventually'
  | 'leadsTo';

export interface Application {
  readonly kind: 'apply';
  readonly operator: Operator;
  readonly args: readonly Tree[];
}

/** One of the model's actions, taken by a bound process, or by any. */
export interface NamedAction {
  readonly kind: 'action';
  readonly index: number;
  readonly process: string | undefined;
}

export interface Fairness {
  readonly kind: 'WF' | 'SF';
  readonly action: NamedAction;
  readonly subscript: readonly Variable[];
}

export type Tree =
  | Application
  | NamedAction
  | Fairness
  | { readonly kind: 'number'; readonly value: number }
  | { readonly kind: 'variable'; readonly name: Scalar }
  | { readonly kind: 'bound'; readonly name: string }
  | { readonly kind: 'entry'; readonly process: string }
  | { readonly kind: 'all' | 'some'; readonly name: string; readonly domain: Domain; readonly body: Tree }
  | { readonly kind: 'angle' | 'square'; readonly action: Tree; readonly subscript: readonly Variable[] }
  | { readonly kind: 'assign'; readonly name: Scalar; readonly choices: readonly Tree[] }
  | { readonly kind: 'assignEntry'; readonly process: string; readonly value: Tree }
  | { readonly kind: 'keep'; readonly name: Variable };

export interface Model {
  /** The possible initial values. The other variables start at 0. */
  readonly initial: Readonly<Record<'x' | 'y', readonly number[]>>;
  /** Each has the parameter p, a process. */
  readonly actions: readonly Tree[];
  /** A condition that names the process p holds for each process. */
  readonly fairness: readonly Fairness[];
  /** Whether `property` is about the initial states, all states, all steps or all behaviors. */
  readonly claim: 'initial' | 'invariant' | 'step' | 'liveness';
  readonly property: Tree;
  readonly constraint: Tree | undefined;
  readonly actionConstraint: Tree | undefined;
  readonly hasView: boolean;
  readonly hasSymmetry: boolean;
  readonly checksDeadlock: boolean;
}

export const apply = (operator: Operator, ...args: readonly Tree[]): Application => ({ kind: 'apply', operator, args });

/** For destructuring. Only as many exist as the operator takes. */
export const operandsOf = ({ args }: Application) => args as readonly [Tree, Tree, Tree];

export const isTemporal = (tree: Tree): boolean => {
  if (tree.kind === 'apply')
    return ['always', 'eventually', 'leadsTo'].includes(tree.operator) || tree.args.some(isTemporal);
  return 'body' in tree ? isTemporal(tree.body) : tree.kind === 'WF' || tree.kind === 'SF';
};

export const isNumeric = (tree: Tree): boolean => {
  if (tree.kind !== 'apply') return ['number', 'variable', 'bound', 'entry'].includes(tree.kind);
  return ['plus', 'if', 'prime'].includes(tree.operator) && isNumeric(tree.args.at(-1) as Tree);
};
