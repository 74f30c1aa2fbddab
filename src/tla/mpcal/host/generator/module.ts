/** Generates the host code of a spec: one function for each label. */
import { basename } from 'node:path';
import {
  type Definition,
  expressionsIn,
  expressionsOf,
  type Instance,
  type Label,
  statementsIn,
} from '../../program/tree.js';
import { operators } from '../../values/operators.js';
import type { CompiledSpec } from '../compiled.js';
import { ExpressionWriter, isLiteral } from './expressions.js';
import { commentText, grouped, Identifiers, indented, keyText, quoted } from './names.js';
import { StatementWriter, shortPlaceOf } from './statements.js';

/** What code is generated from. */
export interface GeneratorInput {
  /** The path of the spec. */
  readonly path: string;
  readonly instances: readonly Instance[];
  readonly definitions: readonly Definition[];
  readonly constants: readonly string[];
}

/** The names of the parts of the attempt that a label mentions, and of the node's variables among them. */
const mentionedIn = ({ body }: Label): { readonly parts: string[]; readonly variables: string[] } => {
  const statements = statementsIn(body);
  const expressions = statements.flatMap(expressionsOf).flatMap(expressionsIn);
  const places = [...statements, ...expressions].flatMap((part) => ('place' in part ? [part.place] : []));
  const variables = places.filter(({ kind }) => kind === 'variable').map(({ name }) => name);
  const parts = [
    ...(expressions.some(({ kind }) => kind === 'self') ? ['self'] : []),
    ...(places.length > variables.length ? ['locals'] : []),
    ...(variables.length > 0 ? ['variables'] : []),
  ];
  return { parts, variables };
};

const interfaceOf = (name: string, fields: readonly string[]): string[] =>
  fields.length === 0
    ? [`type ${name} = object;`, '']
    : [`interface ${name} {`, ...indented([...new Set(fields)].map((field) => `${keyText(field)}: Data;`)), '}', ''];

class ModuleWriter {
  readonly #input: GeneratorInput;
  readonly #writer: ExpressionWriter;
  readonly #localTypes: ReadonlyMap<Instance, string>;
  readonly #functions: ReadonlyMap<Label, string>;

  constructor(input: GeneratorInput, isTyped: boolean) {
    const { instances, constants, definitions } = input;
    this.#input = input;
    this.#writer = new ExpressionWriter(isTyped, constants, definitions);
    const { globals } = this.#writer;
    this.#localTypes = new Map(instances.map((instance) => [instance, globals.claim(`${instance.name}Locals`)]));
    this.#functions = new Map(
      instances.flatMap(({ name, labels }) =>
        labels.map((label) => [label, globals.claim(`${name}_${label.location}`)]),
      ),
    );
  }

  /** The interfaces of the node's variables, and of each instance's locals. */
  types(): string[] {
    const variables = [...this.#functions.keys()].flatMap((label) => mentionedIn(label).variables);
    const locals = [...this.#localTypes].flatMap(([instance, type]) =>
      interfaceOf(
        type,
        instance.locals.map(({ name }) => name),
      ),
    );
    return [...interfaceOf('Variables', variables), ...locals];
  }

  /** The statement that unpacks the operators, and the body of `createLabels`. */
  code(): readonly [string, string[]] {
    const { instances, constants, definitions } = this.#input;
    const writer = this.#writer;
    const values = [
      ...constants.map(
        (name) => `const ${writer.nameOf(name)} = ${writer.call('lazy', `() => runtime.constant(${quoted(name)})`)};`,
      ),
      ...definitions
        .filter(isLiteral)
        .map((one) => `const ${writer.nameOf(one)} = ${writer.text(one.body, writer.globals)};`),
    ];
    const table = instances.map(({ name, labels }) => {
      const entries = labels.map((label) => `${keyText(label.location)}: ${this.#functions.get(label)}`);
      return `${keyText(name)}: ${grouped('{', entries, '}')}`;
    });
    const body = [
      ...(values.length > 0 ? [...values, ''] : []),
      ...definitions
        .filter((definition) => !isLiteral(definition))
        .flatMap((definition) => this.#definition(definition)),
      ...instances.flatMap((instance) => instance.labels.flatMap((label) => this.#label(instance, label))),
      `return ${grouped('{', table, '}')};`,
    ];
    return [`const ${grouped('{', [...writer.used].sort(), '}')} = operators;`, body];
  }

  #definition(definition: Definition): string[] {
    const writer = this.#writer;
    const { span, parameters, body, isConstant } = definition;
    const names = new Identifiers(writer.globals);
    const name = writer.nameOf(definition);
    const comment = commentText(
      span.source.isBuiltIn ? `${definition.name}, from ${span.source.path}` : shortPlaceOf(span),
    );
    if (isConstant) {
      const compute = writer.text({ kind: 'lambda', slots: [], body }, names);
      return [comment, `const ${name}${writer.typed('() => Data')} = ${writer.call('lazy', compute)};`, ''];
    }
    return [
      comment,
      `function ${name}${writer.signature(parameters, names)} {`,
      ...indented(writer.body(body, names)),
      '}',
      '',
    ];
  }

  #label(instance: Instance, label: Label): string[] {
    const writer = this.#writer;
    const { parts } = mentionedIn(label);
    const attempt = `attempt${writer.typed(`Attempt<${this.#localTypes.get(instance)}, Variables>`)}`;
    return [
      commentText(`${shortPlaceOf(label.span)}: the label ${label.location} of ${instance.archetype}`),
      `function ${this.#functions.get(label)}(${attempt})${writer.typed('string | undefined')} {`,
      ...indented(parts.length === 0 ? [] : [`const { ${parts.join(', ')} } = attempt;`]),
      ...indented(new StatementWriter(writer).block(label.body, new Identifiers(writer.globals))),
      '}',
      '',
    ];
  }
}

/** The TypeScript module that `ironkeel compile` writes. */
export const typeScriptOf = (input: GeneratorInput): string => {
  const module = new ModuleWriter(input, true);
  const [unpacking, body] = module.code();
  return [
    commentText(`Generated by ironkeel compile from ${basename(input.path)}.`),
    '// Each function runs one label. It returns the next label, or undefined to abort the attempt.',
    "import { type Attempt, type CompiledSpec, type Data, operators } from 'ironkeel/mpcal';",
    '',
    unpacking,
    '',
    ...module.types(),
    'export const createLabels: CompiledSpec = (runtime) => {',
    ...indented(body),
    '};',
    '',
  ].join('\n');
};

/** The same code without its types, ready to run. */
export const compiledSpecOf = (input: GeneratorInput): CompiledSpec => {
  const [unpacking, body] = new ModuleWriter(input, false).code();
  const text = ["'use strict';", unpacking, 'return (runtime) => {', ...body, '};'].join('\n');
  return new Function('operators', text)(operators) as CompiledSpec;
};
