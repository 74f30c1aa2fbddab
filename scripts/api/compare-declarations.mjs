/**
 * Finds what a program that compiled against one declaration report can no longer do against another.
 *
 * Plain assignability cannot answer that: classes with private members are nominal, method parameters are bivariant,
 * and a removed optional field still assigns. So both types are walked side by side, with the direction in which values
 * flow. An output (the package gives it to the program) must not widen. An input must not narrow. The direction flips
 * at each parameter, so the result of a callback is an input.
 */

import { join } from 'node:path';
import { isOwn, isValue, membersOf, programOf, resolved, sorted, ts } from './compiler.mjs';
import { unchangedBetween } from './unchanged.mjs';

const { ObjectFlags, SignatureKind, SymbolFlags, TypeFlags } = ts;

const isOptional = (symbol) => (symbol.flags & SymbolFlags.Optional) !== 0;
const isObject = (type) => (type.isIntersection() ? type.types.every(isObject) : (type.flags & TypeFlags.Object) !== 0);
const isGeneric = (type) => (type.flags & (TypeFlags.InstantiableNonPrimitive | TypeFlags.Index)) !== 0;
const isReference = (type) => type.flags & TypeFlags.Object && type.objectFlags & ObjectFlags.Reference;
const isInstance = (type) => isReference(type) && (type.target.objectFlags & ObjectFlags.Class) !== 0;
const isNominal = (type) =>
  isInstance(type) &&
  isOwn(type.symbol.valueDeclaration) &&
  type.symbol.valueDeclaration.members.some(({ name }) => name && ts.isPrivateIdentifier(name));
const modifiersOf = (symbol) => (symbol.valueDeclaration ? ts.getCombinedModifierFlags(symbol.valueDeclaration) : 0);
/** A report tells apart declarations of the same name by a suffix, which may differ between reports. */
const withoutSuffixes = (text) => text.replace(/\$\w+/g, '');
const flipped = (at) => ({ ...at, isInput: !at.isInput });
const inside = (at, step) => ({ ...at, path: at.path + step });

/** The members of a union. `Extract<A | B, T>` has one conditional member for each of `A` and `B`. */
const variantsOf = (type) =>
  membersOf(type).map((member) =>
    member.flags & TypeFlags.Conditional && isObject(member.checkType) ? member.checkType : member,
  );

/** Whether the standard library or a dependency declares this class or interface. */
const isForeign = (type) =>
  !type.isIntersection() &&
  !(type.objectFlags & (ObjectFlags.Mapped | ObjectFlags.Anonymous)) &&
  !isOwn(type.symbol?.declarations?.[0]);

/** The declared name of one of the project's types. */
const nameOf = (type) => {
  const symbol = type.aliasSymbol ?? type.symbol;
  const isNamed =
    symbol !== undefined && symbol.flags & (SymbolFlags.TypeAlias | SymbolFlags.Interface | SymbolFlags.Class);
  return isNamed && isOwn(symbol.declarations[0]) ? symbol.name : undefined;
};

const typeParametersOf = (symbol) => symbol.declarations.find((node) => node.typeParameters)?.typeParameters ?? [];

/** Whether every list of type arguments that `old` accepted still has a valid length. */
const keepsArity = (old, now) => {
  const required = (list) => list.filter((parameter) => parameter.default === undefined).length;
  return now.length >= old.length && required(now) <= required(old);
};

/** Type parameters correspond by position, because they may be renamed. */
const positionOf = (type) => {
  const declaration = type.symbol?.declarations?.[0];
  return declaration?.parent.typeParameters?.indexOf(declaration) ?? -1;
};

class Comparison {
  findings = new Set();
  #checker;
  #unchanged;
  #seen = new Set();
  /** The old declarations that some value's type reaches, so that their direction is known. */
  #reached = new Set();
  #ids = new Map();
  #keys = new Map();

  constructor(checker, unchanged) {
    this.#unchanged = unchanged;
    this.#checker = checker;
  }

  /** Compares the exports of two reports. */
  reports(old, now) {
    const types = [];
    const entries = this.#exportsOf(now);
    for (const [specifier, entry] of this.#exportsOf(old)) {
      if (entries.has(specifier)) this.#module(specifier, entry, entries.get(specifier), types);
      else this.findings.add(`${specifier}: entry point removed`);
    }
    const unreached = types.filter(([was]) => !this.#reached.has(was.name));
    for (const [was, is] of types) this.#declaredType(was, is, [undefined]);
    for (const [was, is] of unreached) this.#declaredType(was, is, [false, true]);
  }

  #exportsOf(module) {
    const exports = this.#checker.getExportsOfModule(resolved(this.#checker, module));
    return new Map(exports.map((symbol) => [symbol.name, symbol]));
  }

  #module(specifier, old, now, types) {
    const checker = this.#checker;
    const exports = this.#exportsOf(now);
    for (const [name, before] of this.#exportsOf(old)) {
      const after = exports.get(name);
      const [was, is] = [resolved(checker, before), resolved(checker, after)];
      const lostValue = after && isValue(checker, before) && !isValue(checker, after);
      if (after === undefined || lostValue || (was.flags & SymbolFlags.Type && !(is.flags & SymbolFlags.Type))) {
        this.findings.add(`${specifier}: export ${name} removed`);
      } else if (was !== is && was.flags & SymbolFlags.Module) {
        this.#module(`${specifier} ${name}`, was, is, types);
      } else if (!this.#isSameSymbol(was, is)) {
        if (was.flags & SymbolFlags.Type) types.push([was, is]);
        const at = { path: was.name, isInput: false };
        if (isValue(checker, before)) this.#types(checker.getTypeOfSymbol(was), checker.getTypeOfSymbol(is), at);
      }
    }
  }

  /** A program can name an exported type, whichever way its values flow. Without a direction, only removals count. */
  #declaredType(was, is, directions) {
    const [old, now] = [was, is].map((symbol) => this.#checker.getDeclaredTypeOfSymbol(symbol));
    const at = this.#typeParameters(typeParametersOf(was), typeParametersOf(is), { path: was.name });
    for (const isInput of directions) this.#types(old, now, { ...at, isInput, namesOnly: isInput === undefined });
  }

  /** Once a list of type parameters has changed, the parameters no longer correspond and are not compared further. */
  #typeParameters(old, now, at) {
    if (!keepsArity(old, now)) {
      this.findings.add(`${at.path}: type parameters changed from ${old.length} to ${now.length}`);
      return { ...at, isLoose: true };
    }
    old.forEach((parameter, i) => {
      const bounds = [parameter, now[i]].map(({ constraint }) =>
        constraint ? this.#checker.getTypeFromTypeNode(constraint) : this.#checker.getUnknownType(),
      );
      this.#types(...bounds, { ...inside(at, `<${parameter.name.text}>`), isInput: true, namesOnly: false });
    });
    return at;
  }

  #idOf(thing) {
    if (!this.#ids.has(thing)) this.#ids.set(thing, this.#ids.size);
    return this.#ids.get(thing);
  }

  #argumentsOf(type) {
    if (type.aliasTypeArguments) return type.aliasTypeArguments;
    return isReference(type)
      ? this.#checker.getTypeArguments(type).slice(0, type.target.typeParameters?.length ?? 0)
      : [];
  }

  /** Equal for all instantiations that differ only in whose `T` they use, and bounded for those that nest for ever. */
  #keyOf(type, depth = 0) {
    if (depth > 3) return '';
    if (type.isTypeParameter()) return type.symbol?.name ?? '';
    if (type.flags & TypeFlags.IndexedAccess)
      return `${this.#keyOf(type.objectType, depth)}[${this.#keyOf(type.indexType, depth)}]`;
    const parts = type.isUnionOrIntersection() && !type.aliasSymbol ? type.types : this.#argumentsOf(type);
    const head = parts.length === 0 ? type : (type.aliasSymbol ?? type.target ?? type.flags);
    return `${this.#idOf(head)}<${parts.map((part) => this.#keyOf(part, depth + 1))}>`;
  }

  #isSameSymbol(was, is) {
    const isUnchanged = (symbol) => this.#unchanged.has(symbol?.declarations?.[0]);
    return was === is || (isUnchanged(was) && isUnchanged(is) && was.name === is.name);
  }

  /** Whether both are one unchanged declaration with the same type arguments. False if in doubt. */
  #isSameType(old, now, depth = 0) {
    if (old === now) return true;
    if (old.flags !== now.flags || depth > 5) return false;
    const areSame = (before, after) =>
      before.length === after.length && before.every((type, i) => this.#isSameType(type, after[i], depth + 1));
    if (old.aliasSymbol || now.aliasSymbol)
      return (
        this.#isSameSymbol(old.aliasSymbol, now.aliasSymbol) &&
        areSame(old.aliasTypeArguments ?? [], now.aliasTypeArguments ?? [])
      );
    if (old.isTypeParameter()) return this.#isSameGeneric(old, now);
    if (old.flags & TypeFlags.IndexedAccess)
      return areSame([old.objectType, old.indexType], [now.objectType, now.indexType]);
    if (old.flags & TypeFlags.TemplateLiteral)
      return JSON.stringify(old.texts) === JSON.stringify(now.texts) && areSame(old.types, now.types);
    if (old.isUnionOrIntersection()) return areSame(old.types, now.types);
    const [was, is] = [old, now].map((type) => (isReference(type) ? type.target : type));
    const isSameTarget =
      was === is || (was.isClassOrInterface() && is.isClassOrInterface() && this.#isSameSymbol(was.symbol, is.symbol));
    return isSameTarget && areSame(this.#argumentsOf(old), this.#argumentsOf(now));
  }

  #shown(type) {
    const tag = nameOf(type) === undefined && isObject(type) && [...this.#tagsOf(type)][0];
    if (tag) return `{ ${tag[0]}: ${tag[1].map((value) => JSON.stringify(value)).join(' | ')} }`;
    return withoutSuffixes(nameOf(type) ?? this.#checker.typeToString(type));
  }

  #mismatch(type, at) {
    if (at.namesOnly) return;
    const what = at.isInput ? 'no longer accepts' : 'may now be';
    this.findings.add(`${at.sites?.get(type) ?? at.path}: ${what} ${this.#shown(type)}`);
  }

  #types(old, now, from) {
    if ((old.flags | now.flags) & TypeFlags.Any || this.#isSameType(old, now)) return;
    let at = from;
    const name = nameOf(old);
    if (name !== undefined && !at.namesOnly) this.#reached.add(name);
    // If another declaration has taken the place of this one, the change belongs to the place.
    if (name !== undefined && withoutSuffixes(nameOf(now) ?? name) === withoutSuffixes(name)) {
      // A program gets instances of a class from the package, even those that it passes back in.
      const isInput = at.isInput && !(isInstance(old) && isInstance(now));
      const [was, is] = [old, now].map((type) => type.aliasSymbol ?? type.symbol);
      const isLoose =
        at.isLoose || (nameOf(now) !== undefined && !keepsArity(typeParametersOf(was), typeParametersOf(is)));
      const sites = this.#sitesOf(old, now, at);
      at = { ...at, path: name, isInput, isLoose, sites };
    } else if (isObject(old) && at.sites?.has(old)) {
      at = { ...at, path: at.sites.get(old) + this.#tagSuffixOf(old), sites: undefined };
    }
    if (isObject(old) || name !== undefined) {
      const key = [this.#keyOf(old), this.#keyOf(now), at.isInput, at.namesOnly, at.isLoose].join();
      if (this.#seen.has(key) && (name !== undefined || this.#argumentsOf(old).length === 0)) return;
      this.#seen.add(key);
    }
    const [given, accepted] = at.isInput ? [old, now] : [now, old];
    if (accepted.flags & TypeFlags.Unknown || (accepted.flags & TypeFlags.Void && !at.namesOnly)) return;
    const candidates = variantsOf(accepted);
    const hasVariants = variantsOf(old).filter(isObject).length > 1;
    for (const member of variantsOf(given)) {
      if (at.isLoose && (isGeneric(member) || candidates.some(isGeneric))) continue;
      const match = this.#matchFor(member, candidates);
      if (match === undefined) {
        const bound = isGeneric(member) ? this.#checker.getBaseConstraintOfType(member) : member;
        if (!bound || !this.#checker.isTypeAssignableTo(bound, accepted)) this.#mismatch(member, at);
        continue;
      }
      const pair = at.isInput ? [member, match] : [match, member];
      if (old.isUnion() || now.isUnion())
        this.#types(...pair, inside(at, hasVariants ? this.#tagSuffixOf(pair[0]) : ''));
      else this.#structures(...pair, at);
    }
    if (!at.isInput) this.#lostVariants(old, now, at);
  }

  /**
   * Where to report a change in a type argument: at the argument's own name, or else where the argument is given. Each
   * member of the generic type that uses the argument would otherwise repeat it.
   */
  #sitesOf(old, now, at) {
    const [before, after] = [this.#argumentsOf(old), this.#argumentsOf(now)];
    const sitesIn = (given) =>
      given.flatMap((argument, i) => {
        const name = nameOf(given.length === before.length ? before[i] : argument);
        return membersOf(argument).map((member) => [member, at.sites?.get(member) ?? name ?? at.path]);
      });
    return new Map([...sitesIn(before), ...sitesIn(after)]);
  }

  /** What tells an unnamed variant of a union from the others in a path. */
  #tagSuffixOf(type) {
    const isInline = isObject(type) && nameOf(type) === undefined && isOwn(type.symbol?.declarations?.[0]);
    const [, values] = (isInline && [...this.#tagsOf(type)][0]) || [];
    return values === undefined ? '' : `[${values.join('|')}]`;
  }

  /** A `case` for a variant that no longer exists does not compile. */
  #lostVariants(old, now, at) {
    if (!old.isUnion() || at.isLoose) return;
    for (const member of old.types) {
      const isTagged = member.isStringLiteral() || (isObject(member) && this.#tagsOf(member).size > 0);
      if (isTagged && !this.#matchFor(member, membersOf(now)) && !this.#checker.isTypeAssignableTo(member, now))
        this.findings.add(`${at.sites?.get(member) ?? at.path}: variant ${this.#shown(member)} removed`);
    }
  }

  /** The required fields of an object type whose values are all literals, with those values. */
  #tagsOf(type) {
    if (!this.#keys.has(type)) {
      const tags = this.#checker.getPropertiesOfType(type).flatMap((property) => {
        if (
          isOptional(property) ||
          property.name.startsWith('__@') ||
          !property.declarations?.some(ts.isPropertySignature)
        )
          return [];
        const values = membersOf(this.#checker.getTypeOfSymbol(property));
        const isFlag = values.length === 1 && values[0].flags & TypeFlags.BooleanLiteral;
        if (isFlag) return [[property.name, [values[0].intrinsicName]]];
        return values.length > 0 && values.every((value) => value.isStringLiteral())
          ? [[property.name, sorted(values.map(({ value }) => value))]]
          : [];
      });
      this.#keys.set(type, new Map(tags));
    }
    return this.#keys.get(type);
  }

  /** The member of a union that corresponds to `type`, which comes from the other report. */
  #matchFor(type, candidates) {
    if (candidates.includes(type)) return type;
    if (isGeneric(type)) return candidates.find((other) => this.#isSameGeneric(type, other));
    if (type.flags & TypeFlags.UniqueESSymbol) return candidates.find(({ flags }) => flags === type.flags);
    if (type.isIntersection() && !isObject(type)) return candidates.find((other) => other.isIntersection());
    if (!isObject(type)) return undefined;
    const objects = candidates.filter(isObject);
    const isCallable = (one) => one.getCallSignatures().length > 0;
    if (objects.length === 1 && this.#tagsOf(type).size === 0) return objects[0];
    const names = new Set(this.#checker.getPropertiesOfType(type).map(({ name }) => name));
    const likeness = (other) => {
      const properties = this.#checker.getPropertiesOfType(other);
      const shared = properties.filter(({ name }) => names.has(name)).length;
      const isNamesake = nameOf(other) !== undefined && nameOf(other) === nameOf(type);
      const isSameKind =
        isCallable(other) === isCallable(type) &&
        (other.target ?? other).symbol?.name === (type.target ?? type).symbol?.name;
      return 2 * Number(isNamesake) + Number(isSameKind) + shared / (names.size + properties.length - shared || 1);
    };
    const agrees = (other) =>
      [...this.#tagsOf(type)].every(
        ([name, values]) =>
          this.#tagsOf(other)
            .get(name)
            ?.some((v) => values.includes(v)) ?? true,
      );
    const [best, ...others] = objects.filter(agrees).sort((a, b) => likeness(b) - likeness(a));
    const ties = others.filter((other) => likeness(other) === likeness(best));
    return ties.find((other) => this.#textOf(other) === this.#textOf(type)) ?? best;
  }

  #isSameGeneric(a, b) {
    if (a === b) return true;
    if (a.flags !== b.flags) return false;
    if (a.isTypeParameter())
      return a.symbol?.name === b.symbol?.name || (positionOf(a) >= 0 && positionOf(a) === positionOf(b));
    if (a.flags & TypeFlags.IndexedAccess)
      return this.#isSameGeneric(a.objectType, b.objectType) && this.#isSameGeneric(a.indexType, b.indexType);
    if (a.flags & TypeFlags.Index) return this.#isSameGeneric(a.type, b.type);
    return this.#textOf(a) === this.#textOf(b);
  }

  #textOf(type) {
    return withoutSuffixes(this.#checker.typeToString(type, undefined, ts.TypeFormatFlags.NoTruncation));
  }

  /** Compares two types that correspond and are not unions. */
  #structures(old, now, at) {
    const checker = this.#checker;
    if (old.flags & TypeFlags.Conditional) {
      for (const branch of ['trueType', 'falseType'])
        this.#types(...[old, now].map(({ root }) => checker.getTypeFromTypeNode(root.node[branch])), at);
    } else if (old.isIntersection() && !isObject(old)) {
      const [given, accepted] = at.isInput ? [old, now] : [now, old];
      for (const part of accepted.types) {
        const match = this.#matchFor(part, given.types);
        if (match === undefined) this.#mismatch(given, at);
        else this.#types(...(at.isInput ? [match, part] : [part, match]), at);
      }
    } else if (isObject(old)) {
      if (isForeign(old) && isForeign(now)) this.#containers(old, now, at);
      else if (!isForeign(old) && !isForeign(now)) this.#objects(old, now, at);
      else if (!checker.isTypeAssignableTo(...(at.isInput ? [old, now] : [now, old])))
        this.#mismatch(at.isInput ? old : now, at);
    }
  }

  /** Arrays, tuples, promises, maps and the types of dependencies: what they hold flows in the same direction. */
  #containers(old, now, at) {
    const checker = this.#checker;
    const [given, accepted] = at.isInput ? [old, now] : [now, old];
    const items = (type) =>
      isReference(type) ? checker.getTypeArguments(type).slice(0, type.target.typeParameters?.length ?? 0) : [];
    if ((old.target ?? old) !== (now.target ?? now)) {
      if (checker.isTypeAssignableTo(given, accepted)) return;
      const lacks = (property) =>
        !isOptional(property) && !property.name.startsWith('__@') && !checker.getPropertyOfType(given, property.name);
      if (checker.getPropertiesOfType(accepted).some(lacks)) return this.#mismatch(given, at);
    }
    const isLonger = checker.isTupleType(accepted) && items(given).length > items(accepted).length;
    if (isLonger && at.isInput) return this.#mismatch(given, at);
    if (isLonger || checker.isArrayType(accepted))
      return this.#types(
        ...[old, now].map((type) => type.getNumberIndexType() ?? checker.getAnyType()),
        inside(at, '[]'),
      );
    const others = items(now);
    items(old).forEach((item, i) => {
      if (i < others.length) this.#types(item, others[i], checker.isTupleType(old) ? inside(at, `[${i}]`) : at);
    });
  }

  #propertiesOf(type) {
    const properties = this.#checker.getPropertiesOfType(type).filter(({ name }) => !/^(#|__#|prototype$)/.test(name));
    // The checker numbers each symbol that is used as a key.
    return new Map(properties.map((property) => [property.name.replace(/^__@(.*)@\d+$/, '[$1]'), property]));
  }

  #objects(old, now, at) {
    const checker = this.#checker;
    if (at.isInput && isNominal(now) && !isInstance(old)) return this.#mismatch(old, at);
    const [before, after] = [this.#propertiesOf(old), this.#propertiesOf(now)];
    for (const [name, was] of before) {
      const [is, here] = [after.get(name), inside(at, `.${name}`)];
      if (is === undefined || modifiersOf(is) & ~modifiersOf(was) & ts.ModifierFlags.Protected)
        this.findings.add(`${here.path}: removed`);
      else if (at.isInput && isOptional(was) && !isOptional(is)) this.findings.add(`${here.path}: now required`);
      else this.#types(checker.getTypeOfSymbol(was), checker.getTypeOfSymbol(is), here);
    }
    for (const [name, is] of after) {
      const mustBeGiven = at.isInput ? !isOptional(is) : modifiersOf(is) & ts.ModifierFlags.Abstract;
      if (mustBeGiven && !before.has(name)) this.findings.add(`${at.path}.${name}: now required`);
    }
    for (const { keyType, type } of checker.getIndexInfosOfType(old)) {
      const other = checker.getIndexInfosOfType(now).find((info) => info.keyType === keyType);
      if (other !== undefined) this.#types(type, other.type, inside(at, '[]'));
      else this.findings.add(`${at.path}: index signature removed`);
    }
    const templates = [old, now].map((type) => type.objectFlags & ObjectFlags.Mapped && type.declaration.type);
    if (before.size === 0 && templates.every((node) => node && isOwn(node)))
      this.#types(...templates.map((node) => checker.getTypeFromTypeNode(node)), inside(at, '[]'));
    if (before.size === 0 && templates.every(Boolean) && old.aliasSymbol?.name === now.aliasSymbol?.name)
      old.aliasTypeArguments?.forEach((item, i) => void this.#types(item, now.aliasTypeArguments?.[i] ?? item, at));
    for (const kind of [SignatureKind.Call, SignatureKind.Construct]) this.#overloads(old, now, kind, at);
  }

  #overloads(old, now, kind, at) {
    const isPublic = ({ declaration }) =>
      !declaration || !(ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private);
    const [before, after] = [old, now].map((type) => this.#checker.getSignaturesOfType(type, kind).filter(isPublic));
    if (before.length > 0 && after.length === 0) this.findings.add(`${at.path}: can no longer be called`);
    else
      for (const was of before)
        this.#signatures(was, after.length === 1 ? after[0] : this.#overloadFor(was, after, at), at);
  }

  /** The overload that is spelled like `old`, or else the one that breaks the least. */
  #overloadFor(old, overloads, at) {
    const textOf = (signature) =>
      withoutSuffixes(this.#checker.signatureToString(signature, undefined, ts.TypeFormatFlags.NoTruncation));
    const same = overloads.find((signature) => textOf(signature) === textOf(old));
    if (same !== undefined) return same;
    const breaks = overloads.map((signature) => {
      const trial = new Comparison(this.#checker, this.#unchanged);
      trial.#seen = new Set(this.#seen);
      trial.#signatures(old, signature, at);
      return trial.findings.size;
    });
    return overloads[breaks.indexOf(Math.min(...breaks))];
  }

  #parametersOf(signature) {
    return signature.parameters.flatMap((symbol) => {
      const node = symbol.valueDeclaration;
      const type = this.#checker.getTypeOfSymbol(symbol);
      const name = symbol.name.replace(/^__(\d+)$/, (_, i) => `argument ${Number(i) + 1}`);
      if (!node?.dotDotDotToken) return [{ name, type, isRequired: !node?.questionToken }];
      if (!this.#checker.isTupleType(type)) return [{ name, type: type.getNumberIndexType() ?? type, isRest: true }];
      const items = this.#checker.getTypeArguments(type);
      return items.map((item, i) => ({ name, type: item, isRequired: i < type.target.minLength }));
    });
  }

  #signatures(old, now, from) {
    const [was, is] = [old, now].map((signature) => signature.declaration?.typeParameters ?? []);
    // Calls that leave their type arguments to inference survive a first type parameter.
    const at = was.length === 0 ? from : this.#typeParameters(was, is, from);
    const [before, after] = [this.#parametersOf(old), this.#parametersOf(now)];
    const nth = (list, i) => list[i] ?? (list.at(-1)?.isRest ? list.at(-1) : undefined);
    const bound = (type) =>
      was.length === 0 && is.some((node) => node.symbol === type.symbol)
        ? (type.getConstraint() ?? this.#checker.getUnknownType())
        : type;
    for (let i = 0; i < Math.max(before.length, after.length); i++) {
      const [a, b] = [nth(before, i), nth(after, i)];
      const here = inside(at, `(${(a ?? b).name})`);
      if (b === undefined) this.findings.add(`${here.path}: removed`);
      else if (at.isInput === false && b.isRequired && !a?.isRequired) this.findings.add(`${here.path}: now required`);
      else if (a !== undefined) this.#types(a.type, bound(b.type), at.namesOnly ? here : flipped(here));
    }
    this.#types(old.getReturnType(), now.getReturnType(), inside(at, '()'));
  }
}

const fileOf = (root, name) => join(root, `api-${name}.d.mts`);

/** The compiler's errors in a report, which mean that it is not self-contained. */
export const errorsIn = (root, text) => {
  const path = fileOf(root, 'now');
  const program = programOf(root, [path], new Map([[path, text]]));
  const file = program.getSourceFile(path);
  return [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)].map(
    ({ start, messageText }) =>
      `line ${file.getLineAndCharacterOfPosition(start).line + 1}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`,
  );
};

/**
 * @param {string} root the project, from which the reports' imports are resolved
 * @param {string} released the report of the last release
 * @param {string} current
 * @returns {string[]} the breaking changes
 */
export const declarationBreaks = (root, released, current) => {
  const texts = new Map([current, released].map((text, i) => [fileOf(root, i), text]));
  const program = programOf(root, [...texts.keys()], texts);
  const checker = program.getTypeChecker();
  const [now, old] = [...texts.keys()].map((path) => checker.getSymbolAtLocation(program.getSourceFile(path)));
  const comparison = new Comparison(checker, unchangedBetween(old.valueDeclaration, now.valueDeclaration));
  comparison.reports(old, now);
  const isRepeat = (finding) =>
    / variant /.test(finding) &&
    comparison.findings.has(finding.replace(/variant (.*) removed$/, 'no longer accepts $1'));
  return sorted(comparison.findings).filter((finding) => !isRepeat(finding));
};
