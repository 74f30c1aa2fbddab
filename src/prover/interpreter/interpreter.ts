/** Executes the syntax tree of a function on symbolic values. Whatever is not listed here is refused. */
import type * as A from 'acorn';
import * as T from '../logic/terms.js';
import { assignItem, positionsFrom, uncons } from './arrays.js';
import { builtInFunction, construct, variadics } from './built-ins.js';
import { type FillingTurn, fill, fillingOf } from './filling.js';
import { knownSourceOf, liftConstant } from './lift.js';
import { type Exit, fold } from './loops.js';
import { iterate } from './maps.js';
import { detached, hasProperty, member, propertyName, spreadFields } from './members.js';
import { arithmetic, binary, same, unary } from './operators.js';
import * as P from './paths.js';
import { hasOrder, hasPositions, interval, joined } from './rows.js';
import { type Cell, namesIn, Scope } from './scope.js';
import type { Source } from './sources.js';
import { concat } from './strings.js';
import { assignedIn, countedLoopOf, hasLoop, hoistedIn, unsupportedWords } from './syntax.js';
import * as V from './values.js';

const callDepthMax = 40;
/** The turns of a loop whose condition is constant, and of any other. */
const turnsMax = { constant: 1000, symbolic: 8 };

const unsupported = (node: A.AnyNode): never => P.refuse(`${unsupportedWords(node)} is not supported`);

/** A function of the user's module, or a built-in one, as a value that can be called. */
const callable = (value: V.Value): V.Value => {
  if (!(value instanceof V.Foreign) || typeof value.real !== 'function') return value;
  const { real } = value;
  const builtIn = builtInFunction(real);
  if (builtIn !== undefined) return new V.Fn((args) => builtIn(...args.map((one) => callable(V.force(one)))), 'native');
  const source = knownSourceOf(real);
  return source ? functionOf(source) : P.refuse(`the function ${real.name} is not supported`);
};

export const call = (callee: V.Value, args: readonly V.Held[]): V.Value => {
  const fn = callable(callee);
  const isModeled = fn instanceof V.Fn && fn.kind !== 'closure';
  return V.invoke(fn, isModeled ? args.map((one) => callable(V.force(one))) : args);
};

export const functionOf = (source: Source): V.Fn => closure(source.node, new Scope(source));

const closure = (node: A.Function, outer: Scope): V.Fn => {
  const run = (args: readonly V.Held[]): V.Value => {
    const { place } = P.here;
    const scope = own.inner();
    const hoisted = hoistedIn(node);
    scope.at(hoisted ?? (node as A.AnyNode));
    if (hoisted?.type === 'FunctionDeclaration')
      P.refuse('a function declaration in a block is not supported: use const');
    if (hoisted) P.refuse('"var" is not supported: use const or let');
    if (node.async || node.generator) P.refuse('generators and asynchronous functions are not supported');
    if (P.here.callDepth > callDepthMax) P.refuse('recursion is not supported');
    P.here.callDepth++;
    try {
      for (const name of node.params.flatMap(namesIn)) scope.declare(name, false);
      for (const [i, parameter] of node.params.entries())
        if (parameter.type === 'RestElement') bind(parameter.argument, V.array(args.slice(i)), scope);
        else bind(parameter, args[i], scope);
      const result =
        node.body.type === 'BlockStatement' ? V.force(statement(node.body, scope)?.exit) : expression(node.body, scope);
      P.here.place = place;
      return result;
    } finally {
      P.here.callDepth--;
    }
  };
  const fn = new V.Fn(run, 'closure');
  const own = outer.inner();
  if (node.type === 'FunctionExpression' && node.id) {
    own.declare(node.id.name, true);
    own.initialize(node.id.name, fn);
  }
  return fn;
};

type Setter = (name: string, value: V.Held) => void;

const keyOf = (key: A.Expression | A.PrivateIdentifier, isComputed: boolean, scope: Scope): V.Value => {
  if (key.type === 'PrivateIdentifier') return unsupported(key);
  return key.type === 'Identifier' && !isComputed ? key.name : expression(key, scope);
};

const bindFields = (pattern: A.ObjectPattern, value: V.Value, scope: Scope, set: Setter): void => {
  if (V.isNullish(value)) P.fail(`${value} is destructured`);
  const taken = new Set<string>();
  for (const property of pattern.properties)
    if (property.type === 'RestElement')
      bind(property.argument, new V.Obj(spreadFields(value).filter(([name]) => !taken.has(name))), scope, set);
    else {
      const name = propertyName(keyOf(property.key, property.computed, scope));
      taken.add(name);
      bind(property.value, detached(member(value, name)), scope, set);
    }
};

const bindItems = (pattern: A.ArrayPattern, value: V.Value, scope: Scope, set: Setter): void => {
  const version = versionOf(value);
  let rest = iterate(value);
  for (const element of pattern.elements) {
    if (versionOf(value) !== version) P.refuse('a collection is changed while it is destructured');
    const [first, others = V.array([])] = element?.type === 'RestElement' ? [rest] : (uncons(rest) ?? []);
    rest = others;
    if (element) bind(element.type === 'RestElement' ? element.argument : element, first, scope, set);
  }
};

/** Differs after each change of a collection. */
const versionOf = (value: V.Value): unknown =>
  value instanceof V.Seq ? value.parts : value instanceof V.Dict && value.writes;

const bind = (pattern: A.Pattern, given: V.Held, scope: Scope, set: Setter = scope.initialize): void => {
  if (pattern.type === 'Identifier') {
    set(pattern.name, given);
    return;
  }
  const value = V.force(given);
  scope.at(pattern);
  if (pattern.type === 'AssignmentPattern')
    bind(pattern.left, value === undefined ? expression(pattern.right, scope) : value, scope, set);
  else if (pattern.type === 'ObjectPattern') bindFields(pattern, value, scope, set);
  else if (pattern.type === 'ArrayPattern') bindItems(pattern, value, scope, set);
  else P.refuse('this target of a destructuring is not supported');
};

const spread = (elements: readonly (A.Expression | A.SpreadElement | null)[], scope: Scope): V.Seq =>
  joined(
    elements.map((element) => {
      if (element === null) return P.refuse('an array with holes is not supported');
      return element.type === 'SpreadElement'
        ? iterate(expression(element.argument, scope))
        : V.array([expression(element, scope)]);
    }),
  );

const listed = (args: V.Seq): readonly V.Held[] =>
  args.parts.map((part) =>
    V.isRows(part) || !hasOrder(args) ? P.refuse('a collection of any size cannot be spread into a call') : part.value,
  );

/** The value of an optional chain that has met `undefined` or `null`. */
const chainEnd = Symbol('chain end');

const link = (node: A.Expression | A.Super, scope: Scope, isCalled = false): V.Value | typeof chainEnd => {
  if (node.type === 'MemberExpression') {
    const object = link(node.object, scope);
    if (object === chainEnd || (node.optional && V.isNullish(object))) return chainEnd;
    const key = keyOf(node.property, node.computed, scope);
    scope.at(node.property);
    const value = V.force(member(object, key));
    return isCalled ? value : detached(value);
  }
  if (node.type !== 'CallExpression') return node.type === 'Super' ? unsupported(node) : expression(node, scope);
  const callee = link(node.callee, scope, true);
  if (callee === chainEnd || (node.optional && V.isNullish(callee))) return chainEnd;
  const args = spread(node.arguments, scope);
  scope.at(node.callee.type === 'MemberExpression' ? node.callee.property : node);
  const variadic = callee instanceof V.Foreign ? variadics.get(callee.real) : undefined;
  return variadic ? variadic(args) : call(callee, listed(args));
};

const chain = (node: A.Expression, scope: Scope): V.Value => {
  const value = link(node, scope);
  return value === chainEnd ? undefined : value;
};

/** What an assignment changes. */
interface Reference {
  get(): V.Value;
  set(value: V.Value): void;
}

const targetOf = (node: A.MemberExpression, scope: Scope): readonly [object: V.Value, key: V.Value] => {
  const object = node.object.type === 'Super' ? unsupported(node.object) : expression(node.object, scope);
  const key = keyOf(node.property, node.computed, scope);
  scope.at(node);
  return [object, key];
};

const fieldOf = (object: V.Value, key: V.Value): readonly [V.Obj, string] =>
  object instanceof V.Obj
    ? [object, propertyName(key)]
    : P.refuse(`a change to a property of ${V.describe(object)} is not supported`);

const reference = (node: A.Pattern | A.Expression, scope: Scope): Reference => {
  if (node.type !== 'MemberExpression')
    return {
      get: () => expression(node as A.Identifier, scope),
      set: (value) => bind(node as A.Pattern, value, scope, scope.assign),
    };
  const [target, key] = targetOf(node, scope);
  const get = (): V.Value => V.force(member(target, key));
  if (V.isArray(target) && V.isInteger(key)) return { get, set: (value) => assignItem(target, V.termOf(key), value) };
  const [object, name] = fieldOf(target, key);
  return { get, set: (value) => void P.write(object).fields.set(name, value) };
};

const goesRight = (op: string, left: V.Value): boolean =>
  op === '??' ? V.isNullish(left) : V.test(left) === (op === '&&');

const assignment = (node: A.AssignmentExpression, scope: Scope): V.Value => {
  const target = reference(node.left, scope);
  const op = node.operator.slice(0, -1);
  const old = op === '' ? undefined : target.get();
  const isLogical = op === '??' || op === '&&' || op === '||';
  if (isLogical && !goesRight(op, old)) return old;
  const right = expression(node.right, scope);
  scope.at(node);
  const value = op === '' || isLogical ? right : arithmetic(op, old, right);
  target.set(value);
  return value;
};

const update = (node: A.UpdateExpression, scope: Scope): V.Value => {
  const target = reference(node.argument, scope);
  const old = target.get();
  if (V.typeOf(old) !== 'number' && !V.isBigint(old))
    P.refuse(`"${node.operator}" needs a number, not ${V.describe(old)}`);
  const value = arithmetic(node.operator.slice(1), old, V.isBigint(old) ? V.bigint(T.ONE) : 1);
  target.set(value);
  return node.prefix ? value : old;
};

const operation = (node: A.UnaryExpression | A.BinaryExpression | A.LogicalExpression, scope: Scope): V.Value => {
  if (node.type === 'UnaryExpression') {
    if (node.operator !== 'delete') return unary(node.operator, expression(node.argument, scope));
    const [object, name] =
      node.argument.type === 'MemberExpression' ? fieldOf(...targetOf(node.argument, scope)) : unsupported(node);
    P.write(object).fields.delete(name);
    return true;
  }
  const left = node.left.type === 'PrivateIdentifier' ? unsupported(node.left) : expression(node.left, scope);
  if (node.type === 'LogicalExpression') {
    if (goesRight(node.operator, left)) return expression(node.right, scope);
    // The fork has decided a Boolean.
    return node.operator !== '??' && V.typeOf(left) === 'boolean' ? node.operator === '||' : left;
  }
  const right = expression(node.right, scope);
  scope.at(node);
  return node.operator === 'in' ? hasProperty(left, right) : binary(node.operator, left, right);
};

const objectOf = (node: A.ObjectExpression, scope: Scope): V.Obj =>
  new V.Obj(
    node.properties.flatMap((property) => {
      if (property.type === 'SpreadElement') return spreadFields(expression(property.argument, scope));
      if (property.kind !== 'init') P.refuse('getters and setters are not supported');
      return [[propertyName(keyOf(property.key, property.computed, scope)), expression(property.value, scope)]];
    }),
  );

const expression = (node: A.Expression, scope: Scope): V.Value => {
  scope.at(node);
  switch (node.type) {
    case 'Literal':
      return node.regex ? P.refuse('regular expressions are not supported') : liftConstant(node.value);
    case 'Identifier':
      return scope.get(node.name);
    case 'TemplateLiteral':
      return concat(
        node.quasis.flatMap(({ value }, i) => [
          value.cooked,
          ...node.expressions.slice(i, i + 1).map((hole) => expression(hole, scope)),
        ]),
      );
    case 'ArrayExpression':
      return spread(node.elements, scope);
    case 'ObjectExpression':
      return objectOf(node, scope);
    case 'ArrowFunctionExpression':
    case 'FunctionExpression':
      return closure(node, scope);
    case 'MemberExpression':
    case 'CallExpression':
      return chain(node, scope);
    case 'ChainExpression':
      return chain(node.expression, scope);
    case 'NewExpression': {
      const callee = expression(node.callee, scope);
      const args = listed(spread(node.arguments, scope)).map(V.force);
      scope.at(node);
      return construct(callee instanceof V.Foreign ? callee.real : undefined, args);
    }
    case 'UnaryExpression':
    case 'BinaryExpression':
    case 'LogicalExpression':
      return operation(node, scope);
    case 'ConditionalExpression':
      return expression(V.test(expression(node.test, scope)) ? node.consequent : node.alternate, scope);
    case 'SequenceExpression':
      return node.expressions.map((one) => expression(one, scope)).at(-1);
    case 'AssignmentExpression':
      return assignment(node, scope);
    case 'UpdateExpression':
      return update(node, scope);
    default:
      return unsupported(node);
  }
};

/** How a statement has ended, unless it just ran to its end. */
type Completion = Exit | { readonly how: 'continue'; readonly exit?: undefined } | undefined;

/** A scope with the declarations of `statements`, which hide outer variables from its start. */
const enter = (statements: readonly A.AnyNode[], outer: Scope): Scope => {
  const scope = outer.inner();
  for (const node of statements) {
    if (node.type === 'VariableDeclaration')
      for (const name of node.declarations.flatMap(({ id }) => namesIn(id))) scope.declare(name, node.kind === 'const');
    if ((node.type !== 'FunctionDeclaration' && node.type !== 'ClassDeclaration') || !node.id) continue;
    scope.declare(node.id.name, true);
    if (node.type === 'FunctionDeclaration') scope.initialize(node.id.name, closure(node, scope));
  }
  return scope;
};

const sequence = (statements: readonly A.Statement[], scope: Scope): Completion => {
  for (const node of statements) {
    const completion = statement(node, scope);
    if (completion !== undefined) return completion;
  }
  return undefined;
};

/** Runs `turn` on each item. The variables that `body` assigns are those of the loop. */
const loop = (items: V.Seq, body: A.Statement, scope: Scope, turn: (item: V.Held) => Completion): Completion => {
  const isVariable = (cell: Cell | undefined): cell is Cell => cell?.isReady === true && !cell.isConstant;
  const cells = [...assignedIn(body)]
    .map((name) => scope.find(name))
    .filter(isVariable)
    .map(P.write);
  const load = (): readonly V.Value[] => cells.map(({ value }) => V.force(value));
  const store = (values: readonly V.Value[]): void => {
    for (const [i, cell] of cells.entries()) cell.value = values[i];
  };
  const step = (item: V.Held, totals: readonly V.Value[]): Exit | { readonly totals: readonly V.Value[] } => {
    store(totals);
    const completion = turn(item);
    return completion === undefined || completion.how === 'continue' ? { totals: load() } : completion;
  };
  const result = fold(items, load(), step, cells);
  if ('totals' in result) store(result.totals);
  return 'exit' in result && result.how === 'return' ? result : undefined;
};

const forOf = (node: A.ForOfStatement, scope: Scope): Completion => {
  const { left, body } = node;
  if (node.await || left.type !== 'VariableDeclaration' || left.kind.includes('using'))
    return P.refuse('a loop must declare its variable with const or let');
  const source = expression(node.right, enter([left], scope));
  const version = versionOf(source);
  scope.at(node);
  const items = iterate(source);
  const scopeOf = (item: V.Held, outer: Scope): Scope => {
    const inner = enter([left], outer);
    bind((left.declarations[0] as A.VariableDeclarator).id, item, inner);
    return inner;
  };
  const filling = items.parts.some(V.isRows) || !hasOrder(items) ? fillingOf(node) : undefined;
  const target = filling && scope.find(filling.array)?.isReady ? scope.get(filling.array) : undefined;
  if (filling && V.isArray(target) && target !== source) {
    const turn: FillingTurn = (item, own) => {
      const outer = scope.inner();
      outer.declare(filling.array, true);
      outer.initialize(filling.array, own);
      return sequence(filling.body, enter(filling.body, scopeOf(item, outer)))?.how;
    };
    fill(filling, target, items, turn, (bound) => expression(bound, scope));
    return undefined;
  }
  return loop(items, body, scope, (item) => {
    const completion = statement(body, scopeOf(item, scope));
    return versionOf(source) === version ? completion : P.refuse('a collection is changed during a loop over it');
  });
};

/** The positions of a loop that counts upwards, unless it is short enough to be unrolled. */
const positionsOf = (
  node: A.ForStatement,
  scope: Scope,
): { readonly name: string; readonly items: V.Seq } | undefined => {
  const counted = countedLoopOf(node);
  if (counted === undefined) return undefined;
  const [first, bound] = [scope.get(counted.name), expression(counted.bound, scope)];
  if (!V.isInteger(first) || !V.isInteger(bound) || V.minusZeroOf(first) !== T.FALSE) return undefined;
  const from = V.termOf(first);
  const array = counted.array === undefined || counted.isInclusive ? undefined : scope.get(counted.array);
  // A range keeps the order of the turns, but nested ranges need far more instances of axioms than an array's rows.
  const needsRange = V.isArray(array) && hasPositions(array) && from.op === 'int' && !hasLoop(node.body);
  if (V.isArray(array) && array.parts.some(V.isRows) && !needsRange && P.isKnown(T.le(T.ZERO, from)))
    return { name: counted.name, items: positionsFrom(array, from) };
  const to = T.add(V.termOf(bound), T.int(counted.isInclusive ? 1 : 0));
  const count = T.sub(to, from);
  if (T.le(count, T.int(count.op === 'int' ? turnsMax.constant : turnsMax.symbolic)) === T.TRUE) return undefined;
  scope.at(node);
  const rows = P.branch(T.lt(from, to)) ? [interval({ from, to }, (key) => V.number(key))] : [];
  return { name: counted.name, items: new V.Seq(rows) };
};

const forOrWhile = (node: A.ForStatement | A.WhileStatement, outer: Scope): Completion => {
  const { init, update: step } = node as Partial<A.ForStatement>;
  const first = enter(init ? [init] : [], outer);
  if (init?.type === 'VariableDeclaration') statement(init, first);
  else if (init) expression(init, first);
  const counted = node.type === 'ForStatement' ? positionsOf(node, first) : undefined;
  if (counted !== undefined)
    return loop(counted.items, node.body, outer, (position) => {
      const inner = outer.inner();
      inner.declare(counted.name, true);
      inner.initialize(counted.name, position);
      return statement(node.body, inner);
    });
  for (let turns = 0, scope = first.renewed(); ; turns++) {
    const goesOn = node.test ? V.truth(expression(node.test, scope)) : T.TRUE;
    if (!P.branch(goesOn)) return undefined;
    scope.at(node);
    if (turns >= (goesOn === T.TRUE ? turnsMax.constant : turnsMax.symbolic))
      P.refuse('this loop has no small bound: use for...of');
    const completion = statement(node.body, scope);
    if (completion !== undefined && completion.how !== 'continue')
      return completion.how === 'return' ? completion : undefined;
    scope = scope.renewed();
    if (step) expression(step, scope);
  }
};

const switchOf = (node: A.SwitchStatement, outer: Scope): Completion => {
  const value = expression(node.discriminant, outer);
  const bodyFrom = (first: number): readonly A.Statement[] =>
    node.cases.slice(first).flatMap(({ consequent }) => consequent);
  const scope = enter(bodyFrom(0), outer);
  const matching = node.cases.findIndex(({ test }) => test && P.branch(same(value, expression(test, scope))));
  const first = matching >= 0 ? matching : node.cases.findIndex(({ test }) => !test);
  const completion = first < 0 ? undefined : sequence(bodyFrom(first), scope);
  return completion?.how === 'break' ? undefined : completion;
};

const statement = (node: A.Statement, scope: Scope): Completion => {
  scope.at(node);
  switch (node.type) {
    case 'EmptyStatement':
    case 'FunctionDeclaration':
      return undefined;
    case 'BlockStatement':
      return sequence(node.body, enter(node.body, scope));
    case 'ExpressionStatement':
      return void expression(node.expression, scope);
    case 'VariableDeclaration':
      if (node.kind !== 'const' && node.kind !== 'let') P.refuse(`"${node.kind}" is not supported`);
      for (const { id, init } of node.declarations) bind(id, init ? expression(init, scope) : undefined, scope);
      return undefined;
    case 'ReturnStatement':
      return { how: 'return', exit: node.argument ? expression(node.argument, scope) : undefined };
    case 'BreakStatement':
    case 'ContinueStatement':
      if (node.label) P.refuse('labels are not supported');
      return node.type === 'BreakStatement' ? { how: 'break', exit: undefined } : { how: 'continue' };
    case 'ThrowStatement':
      expression(node.argument, scope);
      scope.at(node);
      return P.fail('it throws');
    case 'IfStatement': {
      const taken = V.test(expression(node.test, scope)) ? node.consequent : node.alternate;
      return taken ? statement(taken, scope) : undefined;
    }
    case 'SwitchStatement':
      return switchOf(node, scope);
    case 'ForOfStatement':
      return forOf(node, scope);
    case 'ForStatement':
    case 'WhileStatement':
      return forOrWhile(node, scope);
    default:
      return unsupported(node);
  }
};
