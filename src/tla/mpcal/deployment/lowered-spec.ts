/** Lowers the parts of a spec that run on nodes. */
import { instantiate } from '../../pluscal/program/instantiate.js';
import type { Binding, Mapping, Process, Program, Variable } from '../../pluscal/program/program.js';
import type { ArchetypeInstance } from '../../pluscal/syntax/tree.js';
import { type Span, TlaError } from '../../syntax/source.js';
import { ExpressionLowering, type LoweringContext } from '../program/expressions.js';
import { initialValueOf, lowerInstance, lowerMacro, variableResources } from '../program/instances.js';
import { Names } from '../program/statements.js';
import { type Definition, type Expr, type Instance, literal, type Macro } from '../program/tree.js';
import type { Use } from '../shared/resource.js';
import { type Assignment, withIdentityMacros } from './assignments.js';
import type { LinkedSpec } from './linked-spec.js';

const unreachable = (name: string, span: Span): never => {
  throw new TlaError(
    span,
    `a node cannot reach the global variable ${name} here; pass it to the archetype as a ref parameter`,
  );
};

export class LoweredSpec {
  readonly spec: LinkedSpec;
  /** The algorithm as the model checker has it, with an identity macro for each unmapped resource. */
  readonly program: Program;
  readonly instances: readonly Instance[];
  /** In the order of the assignments. */
  readonly uses: readonly Use[];
  /** The macro of each use whose resource is not a variable. */
  readonly macros = new Map<Use, Macro>();
  /** It has lowered the labels, and knows the operators and constants that they need. */
  readonly labelLowering: ExpressionLowering;
  /** For the expressions of the deployment section. A global variable stands for its initial value. */
  readonly deploymentNames: Names;
  readonly #initialNames: Names;
  readonly #initials = new Map<string, Definition>();

  /** Throws a `TlaError` for what a node cannot run. */
  constructor(spec: LinkedSpec, deployed: readonly ArchetypeInstance[], assignments: readonly Assignment[]) {
    this.spec = spec;
    this.program = instantiate(withIdentityMacros(spec.algorithm, assignments));
    const codes = [...this.program.procedures, ...this.program.processes.map(({ code }) => code)];
    for (const { name } of [...this.program.globals, ...codes.flatMap((code) => [...code.parameters, ...code.locals])])
      if (name.text === '__proto__')
        throw new TlaError(name.span, 'a node cannot hold a variable of this name; rename it');
    this.labelLowering = this.lowering(unreachable);
    const lowering = this.lowering((name, span) => this.initialOf(name, span));
    const globals = this.program.globals.map(
      ({ name }) => [name.text, { kind: 'value', value: () => this.initialOf(name.text, name.span) }] as const,
    );
    this.#initialNames = new Names(lowering, spec.scope).with(globals);
    this.deploymentNames = new Names(lowering, spec.deploymentScope);
    const bindings = new Map<Assignment, readonly [Binding, Use]>(
      assignments.map((one, id) => [one, this.#bind(one, id)]),
    );
    this.uses = [...bindings.values()].map(([, use]) => use);
    this.instances = deployed.map((instance) =>
      lowerInstance({
        process: this.#processOf(instance),
        archetype: instance.archetype.text,
        uses: new Map([...bindings].flatMap(([one, bound]) => (one.instance === instance ? [bound] : []))),
        names: new Names(this.labelLowering, spec.scope),
        initialNames: this.#initialNames,
      }),
    );
    for (const [{ mapping }, use] of bindings.values())
      if (!variableResources.includes(use.resource)) this.macros.set(use, this.macroOf(mapping as Mapping));
  }

  /** A new lowering, in which `variable` says what the module's variables mean. */
  lowering(variable: LoweringContext['variable']): ExpressionLowering {
    const { analysis, overridden, semantics } = this.spec;
    return new ExpressionLowering({ analysis, overridden, semantics, variable });
  }

  macroOf(mapping: Mapping): Macro {
    return lowerMacro(mapping, this.#initialNames);
  }

  /** The initial value of a global variable. */
  initialOf(name: string, span: Span): Expr {
    let definition = this.#initials.get(name);
    if (definition === undefined) {
      const variable: Variable = this.program.scope.get(name)?.variable ?? unreachable(name, span);
      definition = { name, span: variable.name.span, parameters: [], isConstant: true, body: literal(false) };
      this.#initials.set(name, definition);
      definition.body = initialValueOf(variable, this.#initialNames);
    }
    return { kind: 'definition', definition, args: [] };
  }

  #processOf(instance: ArchetypeInstance): Process {
    const { processes, instances } = this.spec.algorithm;
    return this.program.processes[processes.length + instances.indexOf(instance)] as Process;
  }

  #bind({ instance, parameter, position, resource, isMapped }: Assignment, id: number): readonly [Binding, Use] {
    const binding = this.#processOf(instance).code.scope.get(parameter.name.text) as Binding;
    const use: Use = {
      id,
      instance: instance.name.text,
      archetype: instance.archetype.text,
      parameter: parameter.name.text,
      variable: binding.variable.name.text,
      isPerProcess: instance.args[position]?.kind === 'value',
      indexCount: binding.mapping?.indexCount ?? parameter.indexCount,
      mapping: isMapped ? binding.mapping : undefined,
      resource,
      span: parameter.name.span,
    };
    return [binding, use];
  }
}
