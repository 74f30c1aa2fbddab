/** Links a module with everything that it extends and instantiates. */
import { coreOperators } from '../library/core.js';
import { optionalModules, standardModules } from '../library/modules.js';
import type { BuiltInModule, Natives } from '../library/native.js';
import { parseModule } from '../syntax/module.js';
import { Source, type Span, TlaError } from '../syntax/source.js';
import type { Instance, Module, Name, Parameter, Unit } from '../syntax/tree.js';
import type { Atoms } from '../values/atoms.js';
import { Definitions, declare, placeholders } from './definitions.js';
import { resolveExpression, resolver } from './expressions.js';
import type { ModuleFiles } from './files.js';
import { resolveArgument } from './references.js';
import { type Linker, type Meaning, type Names, Scope } from './scope.js';
import { applied } from './substitute.js';
import {
  type InstanceId,
  type Local,
  localTerm,
  newOperator,
  type Operator,
  type Term,
  type Variable,
} from './terms.js';

/** The modules that share one set of constants and variables: a module and all that it extends. */
interface Context {
  readonly instance: InstanceId;
  readonly hidden: readonly Local[];
  readonly nested: Operator[] | undefined;
  /** The term that replaces a constant or variable, given its own parameters. The checked module has none. */
  readonly substitute: ((declared: Parameter, own: readonly Local[]) => Term) | undefined;
  readonly exports: Map<Module, Names>;
}

const isDeclaration = (meaning: Meaning): boolean =>
  meaning.kind === 'operator' && meaning.operator.declares !== undefined;

const definedBy = (unit: Unit): Name | undefined =>
  unit.kind === 'definition' && unit.definition.kind !== 'recursive' ? unit.definition.name : undefined;

export class LinkedModules implements Linker {
  readonly atoms: Atoms;
  readonly labels: Linker['labels'] = new Map();
  /** The names of the checked module, including its LOCAL ones. */
  readonly scope: Scope;
  /** The scope of every copy of every module. */
  readonly scopes: { readonly module: string; readonly scope: Scope }[] = [];
  /** The variables of the spec. */
  readonly variables: Variable[] = [];
  /** The variables of instances. */
  readonly substitutedVariables: Variable[] = [];
  /** The operators that instances export. */
  readonly instanceExports: Operator[] = [];
  readonly assumptions: Term[] = [];
  readonly #files: ModuleFiles;
  readonly #core: Scope;
  readonly #builtIns = new Map<BuiltInModule, Names>();
  /** The modules that are being linked, outermost first. */
  readonly #path: Module[] = [];

  /** Throws a `TlaError`. */
  constructor(files: ModuleFiles, atoms: Atoms) {
    this.atoms = atoms;
    this.#files = files;
    this.#core = new Scope(this, undefined, undefined);
    this.#addNatives(this.#core, coreOperators, files.root.name.span);
    this.scope = new Scope(this, undefined, this.#core);
    this.#link(files.root, this.scope, {
      instance: undefined,
      hidden: [],
      nested: undefined,
      substitute: undefined,
      exports: new Map(),
    });
    for (const [slot, variable] of [...this.variables, ...this.substitutedVariables].entries()) variable.slot = slot;
  }

  builtIn(module: string, name: string): Meaning | undefined {
    const builtIn = standardModules.get(module) ?? optionalModules.get(module);
    return builtIn === undefined ? undefined : this.#linkBuiltIn(module, builtIn).get(name);
  }

  instantiate(
    { module, substitutions }: Instance,
    scope: Scope,
    hidden: readonly Local[],
    nested: Operator[] | undefined,
  ): Names {
    const unused = new Set(substitutions);
    const substitute = ({ name, arity }: Parameter, own: readonly Local[]): Term => {
      const given = substitutions.find((substitution) => substitution.name.text === name.text);
      if (given !== undefined) unused.delete(given);
      else if (scope.lookUp(name.text) === undefined)
        throw new TlaError(
          module.span,
          `nothing is substituted for ${name.text} of ${module.text}; add WITH ${name.text} <- ...`,
        );
      const term = resolveArgument(
        resolver,
        given?.value ?? { kind: 'apply', name: name.text, args: [], span: module.span },
        arity,
        scope,
      );
      return arity === 0
        ? term
        : applied(
            term,
            own.map((local) => localTerm(local, term.span)),
          );
    };
    const names = this.#exportsOf(module, scope, { instance: {}, hidden, nested, substitute, exports: new Map() });
    for (const { name } of unused)
      throw new TlaError(
        name.span,
        `${name.text} is substituted twice, or is no constant or variable of ${module.text}; remove it`,
      );
    const definitions = [...names].filter(([, meaning]) => !isDeclaration(meaning));
    return new Map(definitions.map(([name, meaning]) => [name, this.#exported(meaning, nested)]));
  }

  /** `I!Op` is a copy of the `Op` that the module itself uses, so that an override can change only one of the two. */
  #exported(meaning: Meaning, nested: Operator[] | undefined): Meaning {
    if (meaning.kind !== 'operator' || meaning.operator.span.source.isBuiltIn) return meaning;
    const operator = { ...meaning.operator };
    nested?.push(operator);
    this.instanceExports.push(operator);
    return { ...meaning, operator };
  }

  #exportsOf(name: Name, from: Scope, context: Context): Names {
    const submodule = from.submodule(name.text);
    // A built-in module never depends on a file.
    const builtIn = name.span.source.isBuiltIn
      ? (standardModules.get(name.text) ?? optionalModules.get(name.text))
      : undefined;
    const module = submodule?.module ?? builtIn ?? this.#files.find(name);
    if (!('units' in module)) return this.#linkBuiltIn(name.text, module);
    if (this.#path.includes(module)) {
      const cycle = [...this.#path.slice(this.#path.indexOf(module)), module].map((other) => other.name.text);
      throw new TlaError(name.span, `the modules depend on each other in a cycle: ${cycle.join(', ')}`);
    }
    const names =
      context.exports.get(module) ??
      this.#link(module, new Scope(this, context.instance, submodule?.scope ?? this.#core), context);
    context.exports.set(module, names);
    return names;
  }

  #addNatives(scope: Scope, natives: Natives, span: Span): void {
    for (const [name, native] of Object.entries(natives)) {
      const parameters = native.arities.map((arity) => ({ name: '_', arity }));
      scope.names.set(name, {
        kind: 'operator',
        operator: newOperator(name, span, { origin: native, native, parameters }),
      });
    }
  }

  /** A built-in module has no constants or variables, so all instances share one copy. */
  #linkBuiltIn(name: string, builtIn: BuiltInModule): Names {
    const known = this.#builtIns.get(builtIn);
    if (known !== undefined) return known;
    const extended =
      builtIn.extends === undefined || builtIn.extends.length === 0 ? '' : `EXTENDS ${builtIn.extends.join(', ')}`;
    const text = `---- MODULE ${name} ----\n${extended}\n${builtIn.text ?? ''}\n====`;
    const module = parseModule(new Source(`the built-in module ${name}`, text, true));
    const scope = new Scope(this, undefined, this.#core);
    this.#addNatives(scope, builtIn.natives ?? {}, module.name.span);
    const context = { instance: undefined, hidden: [], nested: undefined, substitute: undefined, exports: new Map() };
    const names = new Map(this.#link(module, scope, context));
    for (const [key, meaning] of names)
      if (
        meaning.kind === 'operator' &&
        meaning.operator.span.source === module.name.span.source &&
        optionalModules.has(name)
      )
        names.set(key, { ...meaning, isReplaceable: true });
    this.#builtIns.set(builtIn, names);
    return names;
  }

  /** Fills `scope` with the names of `module`, and returns those that are not LOCAL. */
  #link(module: Module, scope: Scope, context: Context): Names {
    this.#path.push(module);
    this.scopes.push({ module: module.name.text, scope });
    const local = new Set<string>();
    const include = (from: Name, names: Names, isLocal: boolean): void => {
      for (const [text, meaning] of names) {
        if (!isLocal) local.delete(text);
        else if (!scope.names.has(text)) local.add(text);
        declare(scope, { text, span: from.span }, meaning);
      }
    };
    for (const name of module.extends) include(name, this.#exportsOf(name, scope, context), false);
    const definitions = new Definitions(resolver, scope, context.hidden, context.nested);
    for (const unit of module.units) {
      if (unit.kind === 'instance')
        include(
          unit.instance.module,
          this.instantiate(unit.instance, scope, context.hidden, context.nested),
          unit.isLocal,
        );
      else this.#addUnit(unit, scope, definitions, context);
      const name = definedBy(unit);
      if (name !== undefined && unit.kind === 'definition') local[unit.isLocal ? 'add' : 'delete'](name.text);
    }
    definitions.finish();
    this.#path.pop();
    return new Map([...scope.names].filter(([name]) => !local.has(name)));
  }

  #addUnit(unit: Exclude<Unit, { kind: 'instance' }>, scope: Scope, definitions: Definitions, context: Context): void {
    const addDeclaration = (declared: Parameter, declares: Operator['declares']): void => {
      const own = placeholders(declared.arity);
      const operator = definitions.create(declared.name, own, { declares, body: context.substitute?.(declared, own) });
      declare(scope, declared.name, { kind: 'operator', operator });
    };
    if (unit.kind === 'definition') definitions.add(unit.definition);
    else if (unit.kind === 'module') scope.submodules.set(unit.module.name.text, unit.module);
    else if (unit.kind === 'constants') for (const constant of unit.constants) addDeclaration(constant, 'constant');
    else if (unit.kind === 'variables') {
      for (const name of unit.names) {
        const variable = { name: name.text, slot: -1, instance: context.instance };
        (context.instance === undefined ? this.variables : this.substitutedVariables).push(variable);
        addDeclaration({ name, arity: 0 }, variable);
      }
    } else {
      const { name, body } = unit;
      if (unit.kind === 'assume' && context.instance === undefined)
        this.assumptions.push(resolveExpression(body, scope));
      if (name === undefined) return;
      const resolve = (): Operator => definitions.create(name, [], { body: resolveExpression(body, scope) });
      declare(scope, name, { kind: 'theorem', origin: name, resolve });
    }
  }
}
