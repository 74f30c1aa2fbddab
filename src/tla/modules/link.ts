/** Links a module with everything that it extends and instantiates. */
import { objectWords, reserve } from '../heap.js';
import { inputModules } from '../library/community-input.js';
import { coreOperators } from '../library/core.js';
import { optionalModules, standardModules } from '../library/modules.js';
import type { BuiltInModule, Natives } from '../library/native.js';
import { parseModule } from '../syntax/module.js';
import { Source, type Span, TlaError } from '../syntax/source.js';
import type { Instance, Module, Name, Parameter, Unit } from '../syntax/tree.js';
import type { Atoms } from '../values/atoms.js';
import { Definitions, declare, placeholders } from './definitions.js';
import { droppedDefinitions } from './dropped.js';
import { resolveExpression, resolver } from './expressions.js';
import type { ModuleFiles } from './files.js';
import { type Hiding, hidingBy } from './hiding.js';
import { resolveArgument } from './references.js';
import { type Linker, type Meaning, type Names, Scope } from './scope.js';
import { applied } from './substitute.js';
import {
  callOf,
  type Instantiation,
  type Local,
  localTerm,
  newOperator,
  type Operator,
  ownParameters,
  type Term,
  type Variable,
} from './terms.js';

/** The modules that share one set of constants and variables: a module and all that it extends. */
interface Context {
  readonly instance: Instantiation | undefined;
  readonly hidden: readonly Local[];
  readonly nested: Operator[] | undefined;
  /** The term that replaces a constant or variable, given its own parameters. The checked module has none. */
  readonly substitute: ((declared: Parameter, own: readonly Local[]) => Term) | undefined;
  readonly exports: Map<Module, Names>;
}

const isDeclaration = (meaning: Meaning): boolean =>
  meaning.kind === 'operator' && meaning.operator.declares !== undefined;

/** The names of these modules grow from release to release, so a spec's own definitions take precedence. */
const replaceable = (names: Names): Names =>
  new Map(
    Array.from(names, ([name, meaning]) => [
      name,
      meaning.kind === 'operator' ? { ...meaning, isReplaceable: true } : meaning,
    ]),
  );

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
  readonly instantiations: Instantiation[] = [];
  /** Likely mistakes in the imports, each with its place. */
  readonly warnings: string[] = [];
  readonly assumptions: Term[] = [];
  /** Unlike assumptions, axioms are not checked. */
  readonly axioms: Term[] = [];
  /** The bound names that hide other names. The model checker refuses them, and a node warns. */
  readonly hidings: Hiding[] = [];
  readonly #files: ModuleFiles;
  readonly #core: Scope;
  readonly #builtIns = new Map<BuiltInModule, Names>();
  /** The modules that are being linked, outermost first. */
  readonly #path: Module[] = [];

  /**
   * Throws a `TlaError`. TLC orders a string by the first identifier with its text, if there is one. Without
   * `ranksIdentifiers`, only strings and field names count, as in the nodes of 0.2.0.
   */
  constructor(files: ModuleFiles, atoms: Atoms, ranksIdentifiers = true) {
    if (ranksIdentifiers)
      for (const module of files.inReadingOrder()) for (const { text } of module.identifiers) atoms.rank(text);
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

  /** Adds a variable that no expression can name, after those of the spec, and returns its slot. */
  addHiddenVariable(name: string): number {
    const slot = this.variables.length;
    this.variables.push({ name, slot, instance: undefined, isHidden: true });
    for (const variable of this.substitutedVariables) variable.slot++;
    return slot;
  }

  noteBound(name: Name, scope: Scope): void {
    const hiding = hidingBy(name, scope, this.#path.at(-1));
    if (hiding !== undefined) this.hidings.push(hiding);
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
    const instance: Instantiation = {
      module,
      outer: scope.instance,
      hidden,
      constants: [],
      assumptions: [],
      hasVariables: false,
    };
    this.instantiations.push(instance);
    const names = this.#exportsOf(module, scope, { instance, hidden, nested, substitute, exports: new Map() });
    for (const { name } of unused)
      throw new TlaError(
        name.span,
        `${name.text} is substituted twice, or is no constant or variable of ${module.text}; remove it`,
      );
    const definitions = [...names].filter(([, meaning]) => !isDeclaration(meaning));
    return new Map(definitions.map(([name, meaning]) => [name, this.#exported(meaning, instance, nested)]));
  }

  /** `I!Op` is a copy of the `Op` that the module itself uses, so that an override can change only one of the two. */
  #exported(meaning: Meaning, instance: Instantiation, nested: Operator[] | undefined): Meaning {
    if (meaning.kind !== 'operator' || meaning.operator.span.source.isBuiltIn) return meaning;
    const operator = { ...meaning.operator, importedBy: [...(meaning.operator.importedBy ?? []), instance] };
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
    if (!('units' in module))
      return builtIn === undefined
        ? this.#supplemented(name.text, module, context)
        : this.#linkBuiltIn(name.text, module);
    if (this.#path.includes(module)) {
      const cycle = [...this.#path.slice(this.#path.indexOf(module)), module].map((other) => other.name.text);
      throw new TlaError(name.span, `the modules depend on each other in a cycle: ${cycle.join(', ')}`);
    }
    const names =
      context.exports.get(module) ??
      this.#link(module, new Scope(this, context.instance, submodule?.scope ?? this.#core), context);
    context.exports.set(module, names);
    // A copy of Json.tla beside the spec holds only placeholders for the operators that read.
    const { natives = {} } = Object.hasOwn(inputModules, name.text) ? (inputModules[name.text] as BuiltInModule) : {};
    this.#override(
      name.text,
      names,
      Object.keys(natives).filter((key) => key === 'atoi' || natives[key]?.dependsOn !== undefined),
    );
    return names;
  }

  /** Makes some operators of a file stand for the built-in ones, as TLC does with those that it implements in Java. */
  #override(module: string, names: Names, overridden: Iterable<string>): void {
    const shapeOf = (operator: Operator): string =>
      ownParameters(operator)
        .map(({ arity }) => arity)
        .join();
    for (const name of overridden) {
      const [written, builtIn] = [names.get(name), this.builtIn(module, name)];
      if (written?.kind !== 'operator' || builtIn?.kind !== 'operator') continue;
      const { operator } = written;
      const { span } = builtIn.operator;
      if (!operator.span.source.isBuiltIn && shapeOf(operator) === shapeOf(builtIn.operator))
        operator.body = callOf(
          builtIn.operator,
          ownParameters(operator).map((local) => localTerm(local, span)),
          span,
        );
    }
  }

  /** A built-in module, together with the further operators of a library file that has its name. */
  #supplemented(name: string, builtIn: BuiltInModule, context: Context): Names {
    const own = this.#linkBuiltIn(name, builtIn);
    const file = this.#files.supplementOf(name);
    if (file === undefined || this.#path.includes(file)) return own;
    const written =
      context.exports.get(file) ?? this.#link(file, new Scope(this, context.instance, this.#core), context);
    context.exports.set(file, written);
    this.#override(name, written, builtIn.overrides ?? own.keys());
    return replaceable(new Map(builtIn.overrides === undefined ? [...written, ...own] : [...own, ...written]));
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
    const linked = this.#link(module, scope, context);
    const names = optionalModules.has(name) || name === 'TLCExt' ? replaceable(linked) : linked;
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
      this.warnings.push(...droppedDefinitions(from, names, scope));
    };
    for (const name of module.extends) include(name, this.#exportsOf(name, scope, context), false);
    const definitions = new Definitions(resolver, scope, context.hidden, context.nested);
    const all = module.units.flatMap((unit) => (unit.kind === 'definition' ? [unit.definition] : []));
    for (const unit of module.units) {
      reserve(objectWords);
      if (unit.kind === 'instance')
        include(
          unit.instance.module,
          this.instantiate(unit.instance, scope, context.hidden, context.nested),
          unit.isLocal,
        );
      else if (unit.kind === 'definition') definitions.add(unit.definition, all);
      else this.#addUnit(unit, scope, definitions, context);
      const name = definedBy(unit);
      if (name !== undefined && unit.kind === 'definition') local[unit.isLocal ? 'add' : 'delete'](name.text);
    }
    definitions.finish();
    this.#path.pop();
    return new Map([...scope.names].filter(([name]) => !local.has(name)));
  }

  #addUnit(
    unit: Exclude<Unit, { kind: 'instance' | 'definition' }>,
    scope: Scope,
    definitions: Definitions,
    context: Context,
  ): void {
    const addDeclaration = (declared: Parameter, declares: Operator['declares']): void => {
      const own = placeholders(declared.arity);
      const operator = definitions.create(declared.name, own, { declares, body: context.substitute?.(declared, own) });
      declare(scope, declared.name, { kind: 'operator', operator });
      if (declares === 'constant') context.instance?.constants.push(operator);
      else if (context.instance !== undefined) context.instance.hasVariables = true;
    };
    if (unit.kind === 'module') scope.submodules.set(unit.module.name.text, unit.module);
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
        (unit.isAxiom ? this.axioms : this.assumptions).push(resolveExpression(body, scope));
      else if (unit.kind === 'assume') context.instance?.assumptions.push(() => resolveExpression(body, scope));
      if (name === undefined) return;
      const resolve = (): Operator => definitions.create(name, [], { body: resolveExpression(body, scope) });
      declare(scope, name, { kind: 'theorem', origin: name, resolve });
    }
  }
}
