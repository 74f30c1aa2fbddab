/** Checks the arguments of calls and instances, and the mapping clauses of instances. */
import { counted } from '../../modules/references.js';
import { TlaError } from '../../syntax/source.js';
import type { Name } from '../../syntax/tree.js';
import type {
  Algorithm,
  ArchetypeInstance,
  Argument,
  MappingClause,
  Routine,
  RoutineParameter,
} from '../syntax/tree.js';

/** `name[_][_]`. */
export const withIndices = (name: string, indexCount: number): string => name + '[_]'.repeat(indexCount);

/** The declaration that `name` refers to. `what` is its kind, such as "procedure". Throws a `TlaError`. */
export const named = <T extends { readonly name: Name }>(declared: readonly T[], name: Name, what: string): T => {
  const found = declared.find((candidate) => candidate.name.text === name.text);
  if (found !== undefined) return found;
  const known = declared.map((candidate) => candidate.name.text).join(', ');
  throw new TlaError(
    name.span,
    `there is no ${what} ${name.text}; ${known === '' ? 'declare it' : `expected one of ${known}`}`,
  );
};

/** Only an instance may pass an expression to a `ref` parameter. It becomes a variable of the process. */
export const checkArguments = (callee: Routine, at: Name, args: readonly Argument[], isInstance: boolean): void => {
  if (args.length !== callee.parameters.length)
    throw new TlaError(at.span, `${at.text} is given ${counted(args.length)}; expected ${callee.parameters.length}`);
  for (const [i, arg] of args.entries()) {
    const { name, isRef, indexCount } = callee.parameters[i] as RoutineParameter;
    const declared = `${at.text} declares "${isRef ? 'ref ' : ''}${withIndices(name.text, indexCount)}"`;
    if (arg.kind === 'value' && isRef && !isInstance)
      throw new TlaError(
        arg.value.span,
        `found an expression, but ${declared}; expected "ref ${withIndices('variable', indexCount)}"`,
      );
    if (arg.kind === 'ref' && (!isRef || arg.indexCount !== indexCount)) {
      const expected = isRef ? `"ref ${withIndices(arg.name.text, indexCount)}"` : 'an expression without "ref"';
      throw new TlaError(
        arg.name.span,
        `found "ref ${withIndices(arg.name.text, arg.indexCount)}", but ${declared}; expected ${expected}`,
      );
    }
  }
};

/** The index of the argument that a clause maps. Throws a `TlaError`. */
export const mappedPosition = ({ args }: ArchetypeInstance, { target, span }: MappingClause): number => {
  if (typeof target === 'number') {
    if (target >= 1 && target <= args.length) return target - 1;
    throw new TlaError(span, `found @${target}, but the instance has ${counted(args.length)}; positions count from @1`);
  }
  const index = args.findIndex((arg) => arg.kind === 'ref' && arg.name.text === target);
  if (index < 0)
    throw new TlaError(
      span,
      `the instance has no argument "ref ${target}"; name one of its ref arguments, or a position such as @1`,
    );
  return index;
};

export const checkInstance = (algorithm: Algorithm, instance: ArchetypeInstance): void => {
  const archetype = named(algorithm.archetypes, instance.archetype, 'archetype');
  checkArguments(archetype, instance.archetype, instance.args, true);
  for (const arg of instance.args) if (arg.kind === 'ref') named(algorithm.variables, arg.name, 'global variable');
  const mapped = new Set<number>();
  for (const clause of instance.mappings) {
    const { target, span } = clause;
    const position = mappedPosition(instance, clause);
    const { name, isRef, indexCount } = archetype.parameters[position] as RoutineParameter;
    const parameter = `the parameter ${name.text} of ${archetype.name.text}`;
    named(algorithm.mappingMacros, clause.macro, 'mapping macro');
    if (!isRef)
      throw new TlaError(
        span,
        `${parameter} is not a ref parameter, so it cannot be mapped; declare it as "ref ${name.text}"`,
      );
    if (mapped.has(position))
      throw new TlaError(
        span,
        `${parameter} is mapped twice; remove one mapping, or name the arguments by position, as in @1`,
      );
    if (clause.indexCount !== indexCount) {
      const expected = withIndices(typeof target === 'number' ? `@${target}` : target, indexCount);
      throw new TlaError(
        span,
        `${parameter} is declared as "ref ${withIndices(name.text, indexCount)}"; expected "mapping ${expected}"`,
      );
    }
    mapped.add(position);
  }
};
