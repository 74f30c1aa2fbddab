/**
 * Finds the shape of the JSON that an expression produces. A precise type tells it. Where the type is as vague as
 * `Record<string, unknown>`, the value is followed back through variables, calls and fields to the object literals that
 * make it. The analysis ignores control flow: it finds everything that may be there.
 */
import { isOwn, membersOf, memoized, resolved, ts } from './compiler.mjs';

const { SyntaxKind, TypeFlags } = ts;

/** A violation's evidence may be any value of the system or of its user, so its fields are no part of the API. */
export const isInEvidence = (path) => /(^|\.)evidence[.[]/.test(path);

const joiningOperators = [SyntaxKind.QuestionQuestionToken, SyntaxKind.BarBarToken];
const isWrapper = (node) =>
  ts.isParenthesizedExpression(node) ||
  ts.isAsExpression(node) ||
  ts.isSatisfiesExpression(node) ||
  ts.isAwaitExpression(node) ||
  ts.isNonNullExpression(node);

const primitiveKindOf = ({ flags }) => {
  if (flags & TypeFlags.StringLike) return 'string';
  if (flags & TypeFlags.NumberLike) return 'number';
  if (flags & TypeFlags.BooleanLike) return 'boolean';
  return flags & TypeFlags.Null ? 'null' : undefined;
};

const returnsOf = (fn) => {
  if (!ts.isBlock(fn.body)) return [fn.body];
  const found = [];
  const visit = (node) => {
    if (ts.isReturnStatement(node) && node.expression) found.push(node.expression);
    else if (!ts.isFunctionLike(node)) ts.forEachChild(node, visit);
  };
  ts.forEachChild(fn.body, visit);
  return found;
};

/** The sets that are not contained in another. */
const maximal = (sets) =>
  sets
    .sort((a, b) => b.size - a.size)
    .filter((set, i) => !sets.slice(0, i).some((larger) => [...set].every((key) => larger.has(key))));

export class ValueFlow {
  /** Every call in the project. */
  calls = [];
  /** Every `throw` in the project. */
  throws = [];
  #checker;
  /** The members of all object literals, by name. */
  #members = new Map();
  #origins = new Map();
  /** The assignments to variables, by name. */
  #assignments = new Map();
  #interfaces = [];
  /** Every `import()` that a function returns, as `tools: () => import('./tools.js')` does. */
  #imports = [];
  /** During `collectFields`: how each expression has been visited. */
  #visits;
  /** For the fields of a spread value: its path. */
  #spreadPaths = new WeakMap();

  constructor(program) {
    this.#checker = program.getTypeChecker();
    const visit = (node) => {
      if (ts.isCallExpression(node)) this.calls.push(node);
      if (ts.isInterfaceDeclaration(node)) this.#interfaces.push(node);
      if (node.expression?.kind === SyntaxKind.ImportKeyword && ts.isArrowFunction(node.parent))
        this.#imports.push(node);
      if (node.operatorToken?.kind === SyntaxKind.EqualsToken && ts.isIdentifier(node.left))
        append(this.#assignments, node.left.text, node);
      if (ts.isThrowStatement(node)) this.throws.push(node);
      if (ts.isObjectLiteralExpression(node.parent) && node.name?.text !== undefined)
        append(this.#members, node.name.text, node);
      ts.forEachChild(node, visit);
    };
    for (const file of program.getSourceFiles().filter(isOwn)) ts.forEachChild(file, visit);
  }

  /** The values that object literals anywhere give to a member of this name. */
  valuesNamed(name) {
    return (this.#members.get(name) ?? []).flatMap((member) => this.#declared(member));
  }

  /** The expressions in which a value may have been made. */
  originsOf(node) {
    if (!this.#origins.has(node)) {
      this.#origins.set(node, []);
      const earlier = this.#before(node);
      this.#origins.set(
        node,
        earlier === undefined ? [node] : [...new Set(earlier.flatMap((one) => this.originsOf(one)))],
      );
    }
    return this.#origins.get(node);
  }

  /** The expressions that give a value its member `name`; undefined unless object literals alone make it. */
  memberOf(node, name, stack = []) {
    if (stack.includes(node) || this.#isNothing(node)) return [];
    const deeper = [...stack, node];
    if (ts.isObjectLiteralExpression(node)) {
      return concatenated(node.properties, (member) => {
        if (member.name?.text === name) return this.#declared(member);
        const mayHave =
          ts.isSpreadAssignment(member) &&
          membersOf(this.#typeOf(member.expression)).some((type) => type.getProperty(name));
        return mayHave ? this.memberOf(member.expression, name, deeper) : [];
      });
    }
    const earlier = this.#before(node);
    const values = earlier && concatenated(earlier, (one) => this.memberOf(one, name, deeper));
    return values && ts.isCallExpression(node)
      ? concatenated(values, (value) => this.#inCall(value, node, deeper))
      : values;
  }

  /** The members of the object literals that a value may be, as `[name, value]`. */
  entriesOf(node) {
    return this.originsOf(node)
      .filter(ts.isObjectLiteralExpression)
      .flatMap(({ properties }) => properties)
      .flatMap((member) =>
        ts.isSpreadAssignment(member)
          ? this.entriesOf(member.expression)
          : this.#declared(member).map((value) => [member.name.text, value]),
      );
  }

  /** What a function may return. */
  resultsOf(callee) {
    return this.originsOf(callee).flatMap((fn) => (ts.isFunctionLike(fn) && fn.body ? returnsOf(fn) : []));
  }

  /** If a function only hands back a member of its argument, one call does not return what the others pass. */
  #inCall(value, call, stack) {
    const [binding] = (ts.isIdentifier(value) && this.#symbolOf(value)?.declarations) || [];
    const parameter = binding && ts.isBindingElement(binding) && binding.parent.parent;
    if (!parameter || !ts.isParameter(parameter) || !this.originsOf(call.expression).includes(parameter.parent))
      return [value];
    const argument = call.arguments[parameter.parent.parameters.indexOf(parameter)];
    return (argument && this.memberOf(argument, (binding.propertyName ?? binding.name).text, stack)) ?? [value];
  }

  #isNothing(node) {
    return membersOf(this.#typeOf(node)).every(({ flags }) => flags & (TypeFlags.VoidLike | TypeFlags.Null));
  }

  /** The strings that an expression may be. */
  stringsOf(node) {
    const literals = (one) =>
      membersOf(this.#typeOf(one)).flatMap((type) => (type.isStringLiteral() ? [type.value] : []));
    return literals(node).length > 0 ? literals(node) : this.originsOf(node).flatMap(literals);
  }

  /**
   * Adds the fields of a value to `fields`, a map from a path such as `rows[].id` to the kinds of JSON found there.
   * @returns {Set<string>[]} the names of the top-level fields, one set for each alternative that the value may be
   */
  collect(node, path, fields, stack = []) {
    if (isInEvidence(`${path}.`)) {
      note(fields, path, 'object');
      return [];
    }
    // Twice, so that `all = { ...all, ...more }` in a loop joins different values of `more`.
    if (stack.filter((outer) => outer === node).length >= 2) return [];
    if (this.#visits !== undefined) {
      const visit = `${path} ${this.#spreadPaths.get(fields) === path}`;
      if (this.#visits.get(node)?.includes(visit)) return [];
      append(this.#visits, node, visit);
    }
    const deeper = [...stack, node];
    const isSpelledOut = ts.isObjectLiteralExpression(node) || ts.isArrayLiteralExpression(node);
    if (!isSpelledOut && this.#isPrecise(this.#typeOf(node)))
      return this.#collectType(this.#typeOf(node), path, fields);
    const origins = this.originsOf(node);
    if (origins.length === 0) return this.#collectType(this.#typeOf(node), path, fields);
    return maximal(
      origins.flatMap((origin) =>
        origin === node ? this.#collectOrigin(node, path, fields, deeper) : this.collect(origin, path, fields, deeper),
      ),
    );
  }

  /** Like `collect` without its result. This visits each expression once per path, instead of once per route to it. */
  collectFields(node, fields) {
    this.#visits = new Map();
    this.collect(node, '', fields);
    this.#visits = undefined;
  }

  /**
   * The top-level fields that a value may have. This visits each expression once. `collect` also finds which fields
   * occur together, and that takes exponential time for objects that are spread into each other.
   */
  fieldNamesOf(node, seen = new Set()) {
    if (seen.has(node)) return [];
    seen.add(node);
    if (ts.isObjectLiteralExpression(node)) {
      const isPrinted = (value) => membersOf(this.#typeOf(value)).some((type) => this.#kindOf(type) !== undefined);
      return node.properties.flatMap((member) => {
        if (ts.isSpreadAssignment(member)) return this.fieldNamesOf(member.expression, seen);
        return this.#declared(member).some(isPrinted) ? [member.name.text ?? '*'] : [];
      });
    }
    const type = this.#typeOf(node);
    const origins = this.#isPrecise(type) ? [] : this.originsOf(node).filter((origin) => origin !== node);
    if (origins.length === 0) return this.#collectType(type, '', new Map()).flatMap((names) => [...names]);
    return origins.flatMap((origin) => this.fieldNamesOf(origin, seen));
  }

  #collectOrigin(node, path, fields, stack) {
    if (ts.isObjectLiteralExpression(node)) {
      note(fields, path, 'object');
      let variants = [new Set()];
      for (const member of node.properties) {
        const added = this.#collectMember(member, path, fields, stack);
        if (added.length > 0)
          variants = maximal(variants.flatMap((keys) => added.map((more) => new Set([...keys, ...more]))));
      }
      return variants;
    }
    const items = this.#itemsOf(node);
    if (items === undefined) return this.#collectType(this.#typeOf(node), path, fields);
    note(fields, path, 'array');
    for (const item of items) {
      if (ts.isSpreadElement(item)) this.collect(item.expression, path, fields, stack);
      else this.collect(item, `${path}[]`, fields, stack);
    }
    return [];
  }

  #collectMember(member, path, fields, stack) {
    if (ts.isSpreadAssignment(member)) {
      const spread = new Map();
      this.#spreadPaths.set(spread, path);
      const variants = this.collect(member.expression, path, spread, stack);
      // Spreading `false` or `null` adds nothing.
      spread.delete(path);
      for (const [inner, kinds] of spread) for (const kind of kinds) note(fields, inner, kind);
      return variants;
    }
    const name = member.name.text ?? '*';
    for (const value of this.#declared(member)) this.collect(value, joined(path, name), fields, stack);
    return [new Set(fields.has(joined(path, name)) ? [name] : [])];
  }

  /** The items of an array literal, or of the result of `map`. */
  #itemsOf(node) {
    if (ts.isArrayLiteralExpression(node)) return node.elements;
    const isMap =
      ts.isCallExpression(node) &&
      node.expression.name?.text === 'map' &&
      this.#checker.isArrayType(this.#typeOf(node));
    return isMap ? this.resultsOf(node.arguments[0]) : undefined;
  }

  #collectType(whole, path, fields, stack = []) {
    const checker = this.#checker;
    if (stack.includes(whole) || stack.length > 8) return [];
    const deeper = [...stack, whole];
    return maximal(
      membersOf(checker.getBaseConstraintOfType(whole) ?? whole).flatMap((type) => {
        const kind = this.#kindOf(type);
        if (kind !== undefined) note(fields, path, kind);
        if (kind === 'array') this.#collectType(type.getNumberIndexType(), `${path}[]`, fields, deeper);
        if (kind !== 'object' || !isPlain(type)) return [];
        const members = this.#membersOf(type);
        for (const [name, member] of members) this.#collectType(member, joined(path, name), fields, deeper);
        return [new Set(members.map(([name]) => name).filter((name) => fields.has(joined(path, name))))];
      }),
    );
  }

  #membersOf = memoized((type) => {
    const named = this.#checker.getPropertiesOfType(type).map((one) => [one.name, this.#checker.getTypeOfSymbol(one)]);
    const rest = type.getStringIndexType();
    return rest === undefined ? named : [...named, ['*', rest]];
  });

  /** The kind of JSON that a type becomes; undefined if `JSON.stringify` leaves it out. */
  #kindOf = memoized((type) => {
    if (type.flags & TypeFlags.VoidLike || type.getCallSignatures().length > 0) return undefined;
    const primitive = (type.isIntersection() ? type.types : [type]).map(primitiveKindOf).find(Boolean);
    if (primitive !== undefined) return primitive;
    if (this.#checker.isArrayType(type) || this.#checker.isTupleType(type)) return 'array';
    return type.flags & (TypeFlags.Object | TypeFlags.Intersection) ? 'object' : 'unknown';
  });

  #isPrecise = memoized((type) => {
    const fields = new Map();
    this.#collectType(type, '', fields);
    return ![...fields].some(([path, kinds]) => kinds.has('unknown') || path.endsWith('*'));
  });

  /** The checker does not cache the answers to its public queries, and may check a whole expression again for each. */
  #contextOf = memoized((node) => this.#checker.getContextualType(node) ?? this.#checker.getNeverType());

  #typeOf = memoized((node) => {
    const type = this.#checker.getTypeAtLocation(node);
    return this.#checker.getAwaitedType(type) ?? type;
  });

  /** The expressions whose value this one passes on; undefined if it makes its value itself. */
  #before(node) {
    if (isWrapper(node)) return [node.expression];
    if (ts.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse];
    if (ts.isBinaryExpression(node) && joiningOperators.includes(node.operatorToken.kind))
      return [node.left, node.right];
    if (ts.isBinaryExpression(node) && node.operatorToken.kind === SyntaxKind.AmpersandAmpersandToken)
      return [node.right];
    const found = this.#sourcesOf(node);
    return found.length > 0 ? found : undefined;
  }

  #sourcesOf(node) {
    if (ts.isCallExpression(node)) return this.resultsOf(node.expression);
    if (ts.isElementAccessExpression(node))
      return this.originsOf(node.expression).flatMap((origin) =>
        ts.isObjectLiteralExpression(origin)
          ? origin.properties.flatMap((member) => this.#declared(member))
          : (this.#itemsOf(origin) ?? []),
      );
    if (!ts.isIdentifier(node) && !ts.isPropertyAccessExpression(node)) return [];
    return this.#valuesOf(this.#symbolOf(node));
  }

  #symbolOf = memoized((node) => {
    const isShorthand = ts.isShorthandPropertyAssignment(node.parent) && node.parent.name === node;
    return isShorthand
      ? this.#checker.getShorthandAssignmentValueSymbol(node.parent)
      : this.#checker.getSymbolAtLocation(node);
  });

  #valuesOf(symbol) {
    return (resolved(this.#checker, symbol)?.declarations ?? []).filter(isOwn).flatMap((node) => this.#declared(node));
  }

  /** The expressions that a declaration may hold. */
  #declared(node) {
    if (ts.isShorthandPropertyAssignment(node)) return [node.name];
    if (ts.isFunctionDeclaration(node) || ts.isMethodDeclaration(node)) return [node];
    if (ts.isGetAccessor(node)) return node.body ? returnsOf(node) : [];
    if (ts.isPropertySignature(node) || ts.isMethodSignature(node)) return this.#implementationsOf(node);
    if (ts.isParameter(node)) return this.#argumentsFor(node);
    if (ts.isBindingElement(node) && ts.isObjectBindingPattern(node.parent) && !node.dotDotDotToken) {
      const { initializer } = node.parent.parent;
      const isOfCall = ts.isVariableDeclaration(node.parent.parent) && initializer && ts.isCallExpression(initializer);
      const exact = isOfCall && this.memberOf(initializer, (node.propertyName ?? node.name).text);
      if (exact) return exact;
      const owner = this.#checker.getNonNullableType(this.#checker.getTypeAtLocation(node.parent));
      return this.#valuesOf(this.#checker.getPropertyOfType(owner, (node.propertyName ?? node.name).text));
    }
    if (ts.isBindingElement(node)) return [];
    const assigned = (this.#assignments.get(node.name?.text) ?? []).filter(
      ({ left }) => this.#symbolOf(left)?.valueDeclaration === node,
    );
    return [...(node.initializer ? [node.initializer] : []), ...assigned.map(({ right }) => right)];
  }

  /** What the object literals and the imported modules that are used as a type give to one of its members. */
  #implementationsOf = memoized((signature) => {
    const checker = this.#checker;
    const name = signature.name.text;
    const isUsedAsOwner = (node) =>
      membersOf(this.#contextOf(node)).some((type) =>
        checker.getPropertyOfType(checker.getAwaitedType(type) ?? type, name)?.declarations?.includes(signature),
      );
    const literals = (this.#members.get(name) ?? []).filter((member) => isUsedAsOwner(member.parent));
    const exported = this.#imports.filter(isUsedAsOwner).map((call) => this.#typeOf(call).getProperty(name));
    return [...literals.flatMap((member) => this.#declared(member)), ...exported.flatMap((one) => this.#valuesOf(one))];
  });

  /** The values of a member of one of the project's interfaces. */
  valuesOfMember(owner, name) {
    const members = this.#interfaces.filter((node) => node.name.text === owner).flatMap(({ members }) => members);
    return members.filter((member) => member.name?.text === name).flatMap((member) => this.#declared(member));
  }

  /** What direct calls of a named function pass for one of its parameters. */
  #argumentsFor = memoized((parameter) => {
    const fn = parameter.parent;
    const name = (fn.name ?? fn.parent.name)?.text;
    const calls = this.calls.filter(
      ({ expression }) => name !== undefined && (expression.name ?? expression).text === name,
    );
    return calls
      .filter((call) => this.#checker.getResolvedSignature(call)?.declaration === fn)
      .flatMap((call) => call.arguments[fn.parameters.indexOf(parameter)] ?? []);
  });
}

/** Like `flatMap`, but undefined if any part is. */
const concatenated = (items, partOf) => {
  const parts = items.map(partOf);
  return parts.includes(undefined) ? undefined : parts.flat();
};

const append = (lists, key, item) => (lists.has(key) ? lists.get(key).push(item) : lists.set(key, [item]));

const joined = (path, name) => (path === '' ? name : `${path}.${name}`);

const note = (fields, path, kind) => fields.set(path, (fields.get(path) ?? new Set()).add(kind));

/** False for a class or an interface of a library, such as `Map`, whose members are not its JSON fields. */
const isPlain = (type) =>
  !(type.symbol?.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface)) || isOwn(type.symbol.declarations[0]);
