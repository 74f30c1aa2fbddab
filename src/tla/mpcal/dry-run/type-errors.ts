/** Tells an argument of the wrong type from one that only the current state rules out, such as an absent key. */
import type { LoweredSpec } from '../deployment/lowered-spec.js';
import { expressionsIn, expressionsOf, statementsIn } from '../program/tree.js';
import { isSequence, OperandError } from '../values/data.js';
import { sizeOf } from '../values/functions.js';
import type { OperatorName } from '../values/operators.js';

/** The operators that can put a new string into the domain of a function. */
const addingKeys: readonly OperatorName[] = ['assign', 'bagSum', 'functionOf', 'merge', 'singleton', 'tabulate'];

/** Returns a test of whether the cause of an error is the type of the string `argument`. */
export const typeErrorTest = ({
  instances,
  labelLowering,
}: LoweredSpec): ((cause: unknown, argument: string) => boolean) => {
  const statements = instances.flatMap(({ labels }) => labels.flatMap(({ body }) => statementsIn(body)));
  const bodies = labelLowering.definitions.flatMap(({ isConstant, body }) => (isConstant ? [] : body));
  const expressions = [...statements.flatMap(expressionsOf), ...bodies].flatMap(expressionsIn);
  const fields = new Set(expressions.flatMap((expr) => (expr.kind === 'record' ? expr.fields : [])));
  const addsKeys = expressions.some((expr) =>
    expr.kind === 'library' ? expr.name !== 'CHOOSE' : expr.kind === 'operator' && addingKeys.includes(expr.name),
  );
  return (cause, argument) => {
    if (!(cause instanceof OperandError) || cause.operand !== argument) return false;
    const { indexed } = cause;
    return (
      indexed === undefined || (sizeOf(indexed) > 0 && (isSequence(indexed) || !(addsKeys || fields.has(argument))))
    );
  };
};
