/** Builds the program of a checked algorithm. Each instance gets its own copy of its archetype. */
import { TlaError } from '../../syntax/source.js';
import type { Expression, Name } from '../../syntax/tree.js';
import { mappedPosition, named } from '../checks/arguments.js';
import type { CheckedAlgorithm } from '../checks/check.js';
import { reservedLabels } from '../checks/labels.js';
import { substitute, usesIn } from '../syntax/rewrite.js';
import {
  type ArchetypeInstance,
  type Block,
  type Declaration,
  labelsIn,
  type ProcessHead,
  type Routine,
  type RoutineParameter,
  type StatementOf,
} from '../syntax/tree.js';
import { type Renaming, UniqueNames } from './names.js';
import type { Binding, Code, Mapping, Process, Program, Scope, Step, Variable } from './program.js';
import { StepBuilder } from './steps.js';
import { Weakener, type Weakenings } from './weaken.js';

/** The names that the translation declares. */
export const translationNames = [
  'pc',
  'vars',
  'ProcSet',
  'Init',
  'Next',
  'Spec',
  'Terminating',
  'Termination',
  'self',
  'defaultInitValue',
];

/** Code whose steps are still to be built. */
interface Draft extends Code {
  readonly routine: Routine;
  readonly scope: Map<string, Binding>;
  readonly parameters: Variable[];
  readonly steps: Step[];
  readonly callees: Set<Code>;
  /** The `ref` arguments for which a procedure was copied. */
  readonly refs: readonly Binding[];
}

const isLoop = ([first, second]: Block): boolean =>
  second === undefined &&
  first?.kind === 'while' &&
  first.condition.kind === 'apply' &&
  first.condition.name === 'TRUE';

const unmapped = (variable: Variable): Binding => ({ variable, mapping: undefined });

class Instantiator {
  readonly #algorithm: CheckedAlgorithm;
  readonly #names: UniqueNames;
  /** Processes may share labels, but a label of a procedure must differ from all others. */
  readonly #locations: UniqueNames;
  readonly #globals = new Map<string, Binding>();
  readonly #sharedLocals = new Map<string, Binding>();
  readonly #procedures: Draft[] = [];
  readonly #renaming: Renaming;
  readonly #hasIds: boolean;
  readonly #weakener: Weakener | undefined;

  constructor(algorithm: CheckedAlgorithm, weakenings: Weakenings | undefined, renaming: Renaming) {
    const { variables, procedures, archetypes, processes, outerNames } = algorithm;
    const declared = [...procedures, ...archetypes, ...processes].flatMap((routine) => [
      routine,
      ...routine.parameters,
      ...routine.variables,
    ]);
    const labelsOf = (routines: readonly Routine[]): string[] =>
      routines.flatMap(({ body }) => labelsIn(body)).map(({ name }) => renaming.get(name) ?? name.text);
    const taken = [
      ...translationNames,
      ...(procedures.length > 0 ? ['stack'] : []),
      ...outerNames,
      ...variables.map(({ name }) => name.text),
    ];
    this.#algorithm = algorithm;
    this.#renaming = renaming;
    this.#names = new UniqueNames(
      taken,
      declared.map(({ name }) => name.text),
      renaming,
    );
    this.#locations = new UniqueNames(labelsOf([...archetypes, ...processes]), labelsOf(procedures), renaming);
    this.#hasIds = processes.every(({ ids }) => ids !== undefined);
    for (const { name, initial } of variables)
      this.#globals.set(name.text, unmapped({ name, initial, scope: this.#globals, isPerProcess: false }));
    this.#weakener = weakenings && new Weakener(weakenings, this.#globals, (name) => this.#names.claim(name));
  }

  program(): Program {
    const { name, isModular, isFair, allowsTermination, definitions, procedures, processes, instances } =
      this.#algorithm;
    const started = [
      ...processes.map((process) =>
        this.#process(process, process, this.#draft(process, process.name, process.ids?.isChoice === true, [])),
      ),
      ...instances.map((instance) => this.#instance(instance)),
    ];
    for (const procedure of procedures)
      if (procedure.parameters.every(({ isRef }) => !isRef)) this.#procedure(procedure, []);
    for (const { code } of started) this.#build(code, false);
    // Building a procedure may append the copies that it calls.
    for (const procedure of this.#procedures) this.#build(procedure, true);
    const globals = [...this.#globals.values()].map(({ variable }) => variable);
    return {
      name,
      isModular,
      isFair,
      allowsTermination,
      definitions,
      globals,
      scope: this.#globals,
      procedures: this.#procedures,
      processes: started,
      environment: this.#weakener?.actions(name) ?? [],
    };
  }

  #process({ fairness, ids }: ProcessHead, { body }: Routine, code: Draft): Process & { readonly code: Draft } {
    return { fairness, ids, code, isLoop: isLoop(body) };
  }

  /** Declares the routine's variables, and binds its parameters. An instance has no `refs`, and binds its own. */
  #draft(routine: Routine, name: Name, isPerProcess: boolean, refs: readonly Binding[] | undefined): Draft {
    const scope = new Map(this.#globals);
    const declare = (declaration: Declaration): Variable => {
      const variable = { name: this.#names.claim(declaration.name), initial: declaration.initial, scope, isPerProcess };
      scope.set(declaration.name.text, unmapped(variable));
      if (this.#algorithm.sharedLocals.includes(declaration))
        this.#sharedLocals.set(declaration.name.text, unmapped(variable));
      return variable;
    };
    const own = refs === undefined ? [] : routine.parameters;
    for (const [i, parameter] of own.filter(({ isRef }) => isRef).entries())
      scope.set(parameter.name.text, refs?.[i] as Binding);
    const parameters = own.filter(({ isRef }) => !isRef).map(declare);
    const locals = routine.variables.map(declare);
    return {
      routine,
      name: this.#names.claim(name),
      scope,
      parameters,
      locals,
      steps: [],
      callees: new Set(),
      refs: refs ?? [],
    };
  }

  #instance(instance: ArchetypeInstance): Process & { readonly code: Draft } {
    const archetype = named(this.#algorithm.archetypes, instance.archetype, 'archetype');
    const isPerProcess = instance.ids?.isChoice === true;
    const code = this.#draft(archetype, instance.name, isPerProcess, undefined);
    // In an argument, the name of the process stands for its identifier.
    const withSelf = (value: Expression): Expression =>
      substitute(
        value,
        (text, span) => (text === instance.name.text ? { kind: 'apply', name: 'self', args: [], span } : undefined),
        new Set(['self']),
      );
    for (const [i, arg] of instance.args.entries()) {
      const parameter = archetype.parameters[i] as RoutineParameter;
      const { name } = parameter;
      const variable: Variable =
        arg.kind === 'ref'
          ? (this.#globals.get(arg.name.text) as Binding).variable
          : {
              name: this.#names.claim(name),
              initial: { isChoice: false, value: withSelf(arg.value) },
              scope: this.#globals,
              isPerProcess,
            };
      if (arg.kind === 'value') code.parameters.push(variable);
      const clause = instance.mappings.find((candidate) => mappedPosition(instance, candidate) === i);
      const binding = { variable, mapping: clause && this.#mapping(clause.macro, clause.indexCount) };
      code.scope.set(name.text, this.#weakener?.bindingFor(instance.name, parameter, binding) ?? binding);
    }
    return this.#process(instance, archetype, code);
  }

  #mapping(macro: Name, indexCount: number): Mapping {
    const { name, read, write } = named(this.#algorithm.mappingMacros, macro, 'mapping macro');
    const builder = this.#builder(this.#globals, new Map(), new Set());
    const origin = { label: undefined, span: name.span };
    return {
      name,
      indexCount,
      read: builder.instructions(read, undefined, origin),
      write: builder.instructions(write, undefined, origin),
    };
  }

  #procedure(routine: Routine, refs: readonly Binding[]): Code {
    const isSame = (a: Binding, b: Binding | undefined): boolean =>
      a.variable === b?.variable &&
      a.mapping?.name === b.mapping?.name &&
      a.mapping?.indexCount === b.mapping?.indexCount;
    const known = this.#procedures.find(
      (copy) => copy.routine === routine && copy.refs.every((ref, i) => isSame(ref, refs[i])),
    );
    if (known !== undefined) return known;
    const copy = this.#draft(routine, routine.name, this.#hasIds, refs);
    this.#procedures.push(copy);
    return copy;
  }

  #builder(scope: Scope, locations: ReadonlyMap<string, string>, callees: Set<Code>): StepBuilder {
    const calleeOf = ({ procedure, args }: StatementOf<'call'>): Code => {
      const refs = args.flatMap((arg) => (arg.kind === 'ref' ? [scope.get(arg.name.text) as Binding] : []));
      const callee = this.#procedure(named(this.#algorithm.procedures, procedure, 'procedure'), refs);
      callees.add(callee);
      return callee;
    };
    return new StepBuilder({ scope, locationOf: (label) => locations.get(label) ?? label, calleeOf });
  }

  #build({ routine, scope, locals, steps, callees }: Draft, isProcedure: boolean): void {
    for (const [name, binding] of this.#sharedLocals) if (!scope.has(name)) scope.set(name, binding);
    for (const { name, span } of locals.flatMap(({ initial }) => (initial === undefined ? [] : usesIn(initial.value))))
      if (scope.get(name)?.mapping !== undefined)
        throw new TlaError(
          span,
          `an initial value cannot read the mapped parameter ${name}; read it in the first step instead`,
        );
    const locationOf = (label: Name): string =>
      isProcedure ? this.#locations.claim(label).text : (this.#renaming.get(label) ?? label.text);
    const renamed = labelsIn(routine.body).map(({ name }) => [name.text, locationOf(name)] as const);
    steps.push(
      ...this.#builder(scope, new Map(renamed), callees).steps(
        routine.body,
        isProcedure ? reservedLabels.error : reservedLabels.done,
      ),
    );
  }
}

/** Throws a `TlaError` for the mistakes that depend on which parameters an instance maps. */
export const instantiate = (
  algorithm: CheckedAlgorithm,
  weakenings?: Weakenings,
  renaming: Renaming = new Map(),
): Program => new Instantiator(algorithm, weakenings, renaming).program();
