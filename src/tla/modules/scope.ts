/** What names mean at one place in a module. */
import type { Expression, Instance, Module, Name } from '../syntax/tree.js';
import type { Atoms } from '../values/atoms.js';
import type { InstanceId, Local, Operator, Term } from './terms.js';

export type Meaning =
  | { readonly kind: 'local'; readonly local: Local }
  /** A spec may redefine a name that `isReplaceable`. */
  | { readonly kind: 'operator'; readonly operator: Operator; readonly isReplaceable?: boolean }
  /** A theorem may mention what only the proof libraries define, so it is resolved only if it is used. */
  | { readonly kind: 'theorem'; readonly origin: object; readonly resolve: () => Operator }
  | {
      readonly kind: 'instance';
      readonly origin: object;
      /** The parameters of the instances around this one. */
      readonly hidden: readonly Local[];
      readonly parameters: readonly Local[];
      readonly names: Names;
    };

export type Names = ReadonlyMap<string, Meaning>;

/** What resolving an expression needs from the loader of modules. */
export interface Linker {
  readonly atoms: Atoms;
  /** The labeled subexpressions of each term that is the body of a definition. */
  readonly labels: Map<Term, ReadonlyMap<string, Term>>;
  /** Notes that `name` is about to be bound within `scope`, where it may hide another name. */
  noteBound(name: Name, scope: Scope): void;
  /** The operator `name` of a built-in module. */
  builtIn(module: string, name: string): Meaning | undefined;
  /** Copies the instantiated module. `hidden` become the first parameters of each operator, and `created` gets them. */
  instantiate(instance: Instance, scope: Scope, hidden: readonly Local[], created: Operator[] | undefined): Names;
}

export class Scope {
  readonly linker: Linker;
  readonly instance: InstanceId;
  readonly names = new Map<string, Meaning>();
  readonly submodules = new Map<string, Module>();
  readonly #outer: Scope | undefined;

  constructor(linker: Linker, instance: InstanceId, outer: Scope | undefined) {
    this.linker = linker;
    this.instance = instance;
    this.#outer = outer;
  }

  lookUp(name: string): Meaning | undefined {
    return this.names.get(name) ?? this.#outer?.lookUp(name);
  }

  /** The module `name`, if it is nested in one around this place, and the scope that it sees. */
  submodule(name: string): { readonly module: Module; readonly scope: Scope } | undefined {
    const module = this.submodules.get(name);
    return module === undefined ? this.#outer?.submodule(name) : { module, scope: this };
  }

  /** An inner scope, in which `locals` are bound. */
  with(locals: readonly Local[]): Scope {
    const inner = new Scope(this.linker, this.instance, this);
    for (const local of locals) inner.names.set(local.name, { kind: 'local', local });
    return inner;
  }
}

/** Resolves expressions. The parts of name resolution call each other through it. */
export interface Resolver {
  expression(expression: Expression, scope: Scope): Term;
}
