/** Questions about a syntax tree that need no values. */
import type * as A from 'acorn';
import { nodesIn } from './sources.js';

const assigned = new WeakMap<A.AnyNode, ReadonlySet<string>>();

/** The variables that `body` assigns directly. A summarized loop refuses any other assignment. */
export const assignedIn = (body: A.AnyNode): ReadonlySet<string> =>
  assigned.getOrInsertComputed(body, () => {
    const targets = nodesIn(body).flatMap((node): A.AnyNode[] =>
      node.type === 'AssignmentExpression' ? [node.left] : node.type === 'UpdateExpression' ? [node.argument] : [],
    );
    return new Set(targets.flatMap((target) => (target.type === 'Identifier' ? [target.name] : [])));
  });

/** Whether `body` contains a `for` loop with a counter. */
export const hasLoop = (body: A.AnyNode): boolean => nodesIn(body).some(({ type }) => type === 'ForStatement');

const hoisted = new WeakMap<A.Function, A.AnyNode | undefined>();

/**
 * A declaration that is visible in its whole function, also if its statement is never executed: a `var`, or a function
 * in a block, which is hoisted outside strict mode.
 */
export const hoistedIn = (fn: A.Function): A.AnyNode | undefined =>
  hoisted.getOrInsertComputed(fn, () => {
    const nodes = [...nodesIn(fn as A.AnyNode)];
    const outermost = new Set<A.AnyNode>(
      nodes.flatMap((node) => ('params' in node && node.body.type === 'BlockStatement' ? node.body.body : [])),
    );
    return nodes.find((node) =>
      node.type === 'FunctionDeclaration'
        ? !outermost.has(node)
        : node.type === 'VariableDeclaration' && node.kind === 'var',
    );
  });

/** `for (let name = first; name < bound; name++)`. */
export interface CountedLoop {
  readonly name: string;
  readonly bound: A.Expression;
  readonly isInclusive: boolean;
  /** The variable whose `length` is the bound, if there is one. */
  readonly array: string | undefined;
}

/** The `name` of `name.length`. */
export const lengthOwner = (node: A.Expression): string | undefined => {
  if (node.type !== 'MemberExpression' || node.computed || node.object.type !== 'Identifier') return undefined;
  return node.property.type === 'Identifier' && node.property.name === 'length' ? node.object.name : undefined;
};

const readingNodes = new Set(['Identifier', 'Literal', 'MemberExpression', 'BinaryExpression']);

/** Whether `expression` only reads, and mentions none of the variables `changed`. */
export const isSteady = (expression: A.Expression, changed: ReadonlySet<string>): boolean =>
  nodesIn(expression).every(
    (node) => readingNodes.has(node.type) && !(node.type === 'Identifier' && changed.has(node.name)),
  );

/** `undefined` unless the loop counts upwards to a bound that mentions no variable that the loop assigns. */
export const countedLoopOf = ({ init, test, update, body }: A.ForStatement): CountedLoop | undefined => {
  const [declared, ...others] = init?.type === 'VariableDeclaration' && init.kind === 'let' ? init.declarations : [];
  if (declared?.id.type !== 'Identifier' || others.length > 0 || test?.type !== 'BinaryExpression') return undefined;
  const { name } = declared.id;
  const isCounter = (node: A.AnyNode): boolean => node.type === 'Identifier' && node.name === name;
  const addsOne =
    (update?.type === 'UpdateExpression' && update.operator === '++' && isCounter(update.argument)) ||
    (update?.type === 'AssignmentExpression' &&
      update.operator === '+=' &&
      isCounter(update.left) &&
      update.right.type === 'Literal' &&
      update.right.value === 1);
  const changed = new Set([name, ...assignedIn(body)]);
  const isCounted =
    addsOne && isCounter(test.left) && ['<', '<='].includes(test.operator) && !assignedIn(body).has(name);
  return isCounted && isSteady(test.right, changed)
    ? { name, bound: test.right, array: lengthOwner(test.right), isInclusive: test.operator === '<=' }
    : undefined;
};

const words: Readonly<Record<string, string>> = {
  ThisExpression: '"this"',
  Super: '"super"',
  TryStatement: '"try"',
  ClassDeclaration: 'a class',
  ClassExpression: 'a class',
  PrivateIdentifier: 'a private field',
  ForInStatement: '"for...in"',
  DoWhileStatement: '"do...while"',
  LabeledStatement: 'a label',
  TaggedTemplateExpression: 'a tagged template',
  ImportExpression: '"import()"',
};

/** The name of a construct, for a refusal. */
export const unsupportedWords = ({ type }: A.AnyNode): string => words[type] ?? `this ${type}`;
