/** A `for...of` that only fills a local array is a `filter`, a `map` and, if it stops at a length, a `slice`. */
import type * as A from 'acorn';
import * as T from '../logic/terms.js';
import { arrayMember, transform } from './arrays.js';
import * as P from './paths.js';
import { joined, lengthOf } from './rows.js';
import { namesIn } from './scope.js';
import { nodesIn } from './sources.js';
import { assignedIn, isSteady, lengthOwner } from './syntax.js';
import * as V from './values.js';

export interface Filling {
  /** The variable that holds the array. `body` uses it only to push, so no turn depends on an earlier one. */
  readonly array: string;
  readonly body: readonly A.Statement[];
  /** From `if (array.length >= bound) break;` as the first or the last statement, which `body` lacks. */
  readonly limit?: { readonly bound: A.Expression; readonly isLast: boolean };
}

const statementsOf = (node: A.Statement): readonly A.Statement[] =>
  node.type === 'BlockStatement' ? node.body : [node];

/** The `array` of the statement `array.push(...)`. */
const pushedTo = (node: A.AnyNode): readonly A.Identifier[] => {
  const call = node.type === 'ExpressionStatement' ? node.expression : undefined;
  if (call?.type !== 'CallExpression' || call.callee.type !== 'MemberExpression') return [];
  const { object, property, computed } = call.callee;
  const isPush = !computed && property.type === 'Identifier' && property.name === 'push';
  return isPush && object.type === 'Identifier' ? [object] : [];
};

const boundIn = (node: A.Statement | undefined, array: string): A.Expression | undefined => {
  if (node?.type !== 'IfStatement' || node.alternate || node.test.type !== 'BinaryExpression') return undefined;
  const [first] = statementsOf(node.consequent);
  const { left, operator, right } = node.test;
  const isLength = left.type !== 'PrivateIdentifier' && lengthOwner(left) === array;
  return first?.type === 'BreakStatement' && !first.label && isLength && ['>=', '==='].includes(operator)
    ? right
    : undefined;
};

const declaredIn = (node: A.AnyNode): readonly string[] =>
  node.type === 'VariableDeclarator' || node.type === 'ClassDeclaration' ? namesIn(node.id) : [];

/** `undefined` unless the loop has that form. */
export const fillingOf = (loop: A.ForOfStatement): Filling | undefined => {
  const nodes = [...nodesIn(loop)];
  // A function may outlive its turn, and would then push to that turn's own array.
  const inFunctions = new Set(nodes.flatMap((node) => ('params' in node ? [...nodesIn(node)] : [])));
  const pushes = nodes.filter((node) => !inFunctions.has(node)).flatMap(pushedTo);
  const array = pushes[0]?.name;
  if (array === undefined) return undefined;
  const declared = new Set(nodes.flatMap(declaredIn));
  const all = statementsOf(loop.body);
  const index = [0, all.length - 1].find((i) => boundIn(all[i], array) !== undefined);
  const bound = index === undefined ? undefined : boundIn(all[index], array);
  const body = all.filter((_, i) => i !== index);
  const isOtherUse = (node: A.AnyNode): boolean =>
    node.type === 'Identifier' && node.name === array && !pushes.includes(node);
  if (declared.has(array) || !assignedIn(loop.body).isSubsetOf(declared)) return undefined;
  // A default or a computed key in the loop's pattern runs in each turn too.
  if ([loop.left, ...body].some((one) => nodesIn(one).some(isOtherUse))) return undefined;
  if (bound === undefined) return { array, body };
  return isSteady(bound, new Set([array, ...declared]))
    ? { array, body, limit: { bound, isLast: index !== 0 } }
    : undefined;
};

/** Runs the body on `item`, with `own` in the place of the array. Returns how it has left the turn early, if it has. */
export type FillingTurn = (item: V.Held, own: V.Seq) => string | undefined;

const pushedItems = (items: V.Seq, turn: FillingTurn, isCheckedLast: boolean): V.Seq =>
  transform(
    items,
    (item) => {
      const own = V.array([]);
      const how = turn(item, own);
      const [only, ...more] = own.parts;
      if (how !== undefined && how !== 'continue') P.refuse(`a loop that fills an array cannot use "${how}" here`);
      if (only === undefined) return V.dropped;
      if (V.isRows(only) || more.length > 0)
        return P.refuse('a loop that fills an array may push only one item in a turn');
      return how !== undefined && isCheckedLast ? P.refuse('"continue" skips the check of the length') : only.value;
    },
    'both',
  );

const firstItems = (target: V.Seq, items: V.Seq, turn: FillingTurn, bound: V.Value, isLast: boolean): V.Seq => {
  const room = T.sub(V.wholeTerm(bound, 'a limit'), lengthOf(target.parts));
  if (!P.branch(T.le(isLast ? T.ONE : T.ZERO, room))) P.refuse('an array may have reached its limit before the loop');
  return V.invoke(arrayMember(pushedItems(items, turn, isLast), 'slice'), [0, V.number(room)]) as V.Seq;
};

/** Appends to `target` what the turns push. `evaluate` gives the value of the limit. */
export const fill = (
  { limit }: Filling,
  target: V.Seq,
  items: V.Seq,
  turn: FillingTurn,
  evaluate: (bound: A.Expression) => V.Value,
): void => {
  const { place } = P.here;
  const turns = (): V.Seq => {
    if (limit === undefined) return pushedItems(items, turn, false);
    // JavaScript stops at the limit, so it may never reach an item that would throw.
    return P.refusingThrows('in a loop that stops at a limit', () => {
      const bound = P.pinningReads(() => evaluate(limit.bound));
      return firstItems(target, items, turn, bound, limit.isLast);
    });
  };
  let added: V.Seq;
  try {
    added = turns();
  } finally {
    P.here.place = place;
    // If a turn or the limit has read the array under another name, it is pinned, and the write is refused. That also
    // replaces an exception, which may have come from the array's outdated contents.
    P.write(target);
  }
  const { parts, isOrdered } = joined([target, added]);
  Object.assign(target, { parts, isOrdered, order: undefined });
};
