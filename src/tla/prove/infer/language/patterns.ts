/** Patterns are the atoms of lemmas, with typed holes in place of bound variables. */
import {
  allOf,
  anyOf,
  applies,
  binder,
  boundTo,
  builtin,
  choicesOf,
  freeIn,
  indexed,
  keyOfField,
  literal,
  negated,
  partOf,
  partsOf,
  readBy,
  substituted,
} from './formula.js';
import { keyOf } from './print.js';
import type { Bound, Formula, Sort, Structure, Type } from './tree.js';
import { elementOf, isBoolean, isTuple, membersOf, overlaps, scalarOf, tagOf } from './types.js';

/** A formula that a lemma may use. A lemma with less weight is tried first. */
export interface Pattern {
  readonly formula: Formula;
  readonly holes: readonly Bound[];
  /** Without a weight, the pattern only serves under a quantifier. */
  readonly weight: number | undefined;
  /** What is added to the weight where a lemma concludes that the atom is false. */
  readonly denialWeight: number;
}

/** A part of the state, such as `log[n][i].term`. It has a value only where all its `needs` are true. */
export interface Place {
  readonly formula: Formula;
  readonly type: Type;
  readonly holes: readonly Bound[];
  readonly needs: readonly Formula[];
}

/** A new hole, or for a tuple one hole for each position. */
const holeFor = (type: Type): Formula =>
  type.kind === 'structure' && isTuple(type)
    ? builtin('<<>>', ...Array.from(type.fields.values(), holeFor))
    : boundTo({ type });

/** The tests that tell a structure from the other members of a union. */
export const testsFor = (subject: Formula, variant: Structure, union: Type): Formula[] => {
  const others = membersOf(union).filter((member) => member !== variant);
  const tests = others.flatMap((other) =>
    other.kind === 'scalar' ? other.values.map((value) => builtin('#', subject, value)) : [],
  );
  const rivals = others.filter((other) => other.kind === 'structure');
  if (rivals.length === 0) return tests;
  for (const [field, type] of variant.fields) {
    const tag = tagOf(type);
    if (tag !== undefined && rivals.every(({ fields }) => fields.has(field)))
      return [...tests, builtin('=', indexed(subject, keyOfField(field)), tag)];
  }
  return variant.set === undefined ? tests : [builtin('\\in', subject, variant.set)];
};

/** The place and all places within it. With `isFlat`, only fields count, and no function is applied to a hole. */
export const placesIn = (place: Place, isFlat = false): Place[] => {
  const { formula, type, needs } = place;
  const at = (key: Formula, inner: Type, ...more: Formula[]): Place[] => {
    const holes = [...place.holes, ...freeIn(key).filter((hole) => !freeIn(formula).includes(hole))];
    return placesIn({ formula: indexed(formula, key), type: inner, holes, needs: [...needs, ...more] }, isFlat);
  };
  const within = membersOf(type).flatMap((member): Place[] => {
    if (member.kind === 'structure') {
      const tests = testsFor(formula, member, type);
      return [...member.fields].flatMap(([field, inner]) =>
        tagOf(inner) === undefined ? at(keyOfField(field), inner, ...tests) : [],
      );
    }
    if (!('key' in member)) return [];
    const key = holeFor(member.key);
    if (member.kind === 'function') return isFlat ? [] : at(key, member.value);
    const length = builtin('Len', formula);
    const isFilled = builtin('#', formula, builtin('<<>>'));
    return [
      { ...place, formula: length, type: member.key },
      ...(isFlat ? [] : at(key, member.value, builtin('\\in', key, builtin('DOMAIN', formula)))),
      ...[literal('1'), length].flatMap((end) => at(end, member.value, isFilled)),
    ];
  });
  return [place, ...within];
};

const sortOf = ({ type }: Bound): Sort | undefined => (type.kind === 'scalar' ? type.sort : undefined);

const exists = (hole: Bound, body: Formula): Formula => binder('\\E', hole, (sortOf(hole) as Sort).set, body);

const quorumOf = (quorums: Sort, member: Bound, body: Formula): Formula => {
  const quorum: Bound = { type: scalarOf(quorums) };
  return exists(quorum, binder('\\A', member, boundTo(quorum), body));
};

export class Patterns {
  readonly places: Place[] = [];
  /** The variables that an action adds to or subtracts from, by the text of the amount. */
  readonly counters = new Map<string, readonly string[]>();
  /** The numbers that a sum of counters may amount to. */
  readonly totals = new Set(['1']);
  readonly #all = new Map<string, Pattern>();
  readonly #families: unknown[] = [];

  get all(): Pattern[] {
    return [...this.#all.values()].filter(({ weight }) => weight !== undefined);
  }

  add(formula: Formula, weight: number | undefined, denialWeight = 0): void {
    const holes = freeIn(formula);
    const key = `${keyOf(formula, holes)} ${holes.map((hole) => this.#familyOf(hole))}`;
    const known = this.#all.get(key);
    if (known === undefined || (weight ?? Number.POSITIVE_INFINITY) < (known.weight ?? Number.POSITIVE_INFINITY))
      this.#all.set(key, { formula, holes, weight, denialWeight });
  }

  /** Adds a variable, or a definition that yields a value, with the relations that its type suggests. */
  addTerm(term: Place): void {
    for (const place of placesIn(term)) {
      const { formula, type, needs } = place;
      const add = (atom: Formula, weight = 0): void => this.add(allOf([...needs, atom]), weight);
      this.places.push(place);
      if (isBoolean(type)) add(formula);
      else if (type.kind === 'scalar') {
        if (type.sort !== undefined) add(builtin('=', formula, holeFor(scalarOf(type.sort))));
        if (place.holes.length > 0) for (const value of type.values) add(builtin('=', formula, value));
      } else if (type.kind === 'set') {
        for (const member of membersOf(type.element)) this.#addMembership(formula, member, type.element, add);
      }
    }
  }

  /** Adds the existential and quorum forms of the patterns so far. */
  addQuantified(quorumSorts: readonly Sort[]): void {
    const plain = [...this.#all.values()].filter(
      ({ formula, holes }) => readBy(formula).length > 0 && holes.length < 5,
    );
    const quorumsOf = (hole: Bound): Sort[] =>
      quorumSorts.filter(({ members }) => members !== undefined && overlaps(members, hole.type));
    for (const { formula, holes, weight } of plain) {
      const hidden = holes.filter((hole) => sortOf(hole) !== undefined);
      const isSimple = weight !== undefined && weight <= 0.6;
      for (const hole of hidden) {
        // That no quorum agrees is mostly an accident of the small model.
        if (sortOf(hole)?.members !== undefined) this.add(exists(hole, formula), 1.2, 4);
        else if (weight !== undefined)
          for (const quorums of quorumsOf(hole)) this.add(quorumOf(quorums, hole, formula), 1.4, 4);
        if (isSimple && holes.length === 1) this.#addWitnessForms(hole, formula);
      }
      if (weight !== undefined && !isSimple) continue;
      for (const choice of choicesOf(hidden.map((hole) => [[], [hole]]))) {
        const chosen = choice.flat();
        const isTrivial = applies(formula, '=') && chosen.includes(partOf(formula, 1).bound as Bound);
        const isInteger = chosen.some(
          (hole) => sortOf(hole)?.isInteger && applies((sortOf(hole) as Sort).set, 'Nat', 'Int'),
        );
        if (chosen.length > 0 && !isTrivial && !isInteger && !hasChannelForm(formula))
          this.add(
            chosen.reduceRight((body, hole) => exists(hole, body), formula),
            weight === undefined ? 2.5 : 2,
          );
      }
    }
    for (const pattern of [...this.#all.values()]) this.#addPossibleQuorums(pattern);
  }

  /** Some element lacks the property, or some element of a range has it on one side of a given number. */
  #addWitnessForms(hole: Bound, formula: Formula): void {
    const sort = sortOf(hole) as Sort;
    if (applies(sort.set, 'Nat', 'Int')) return;
    this.add(exists(hole, negated(formula)), 2.2);
    if (!sort.isInteger) return;
    const limit = holeFor(hole.type);
    for (const name of ['<=', '>']) this.add(exists(hole, allOf([builtin(name, boundTo(hole), limit), formula])), 2.1);
  }

  #familyOf(hole: Bound): number {
    const { type } = hole;
    const family = sortOf(hole)?.family ?? (type.kind === 'scalar' ? type.values.map((v) => keyOf(v)).join() : type);
    if (!this.#families.includes(family)) this.#families.push(family);
    return this.#families.indexOf(family);
  }

  /** A record may be in a set, or some record that agrees with it on several fields. */
  #addMembership(set: Formula, member: Type, union: Type, add: (atom: Formula, weight?: number) => void): void {
    add(builtin('\\in', holeFor(member), set));
    if (member.kind !== 'structure' || isTuple(member)) return;
    const fields = [...member.fields.keys()];
    const parts = Array.from(member.fields.values(), (type) => tagOf(type) ?? boundTo({ type }));
    add(builtin('\\in', { ...builtin('|->', ...parts), fields }, set), 0.1);
    const open = [...parts.keys()].filter((i) => parts[i]?.kind === 'bound');
    const element: Bound = { type: member };
    for (const given of choicesOf(open.map((i) => [[], [i]])).map((choice) => choice.flat())) {
      const tests = testsFor(boundTo(element), member, union);
      for (const i of given)
        tests.push(builtin('=', indexed(boundTo(element), keyOfField(fields[i] as string)), parts[i] as Formula));
      if (tests.length > 0 && given.length < Math.min(open.length, 4))
        add(binder('\\E', element, set, allOf(tests)), 1.5);
    }
  }

  /**
   * A consensus protocol must remember what can no longer be chosen: each member of some quorum has voted, or may still
   * vote because its counter has not passed the ballot. That is "choosable" in Padon et al., Paxos Made EPR.
   */
  #addPossibleQuorums({ formula, holes }: Pattern): void {
    const all = partOf(formula, 1);
    if (!applies(formula, '\\E') || !applies(all, '\\A') || partOf(all, 0).bound !== formula.bound) return;
    const member = all.bound as Bound;
    if (!applies(partOf(all, 1), '\\in') || readBy(partOf(partOf(all, 1), 0)).length > 0) return;
    for (const counter of this.places) {
      const [node, other] = counter.holes;
      if (node === undefined || other !== undefined || !overlaps(node.type, member.type)) continue;
      for (const hole of holes.filter((one) => sortOf(one)?.isInteger && overlaps(one.type, counter.type))) {
        const value = substituted(counter.formula, new Map([[node, boundTo(member)]]));
        const body = anyOf([partOf(all, 1), builtin('<=', value, boundTo(hole))]);
        this.add({ ...formula, args: [partOf(formula, 0), { ...all, args: [partOf(all, 0), body] }] }, 1.6, -0.4);
      }
    }
  }
}

/** Whether the formula builds a record. Its existential forms range over the set that holds the record. */
const hasChannelForm = (formula: Formula): boolean => partsOf(formula).some((part) => applies(part, '|->'));

/** The sorts of a type's scalars. */
export const sortsIn = (type: Type): Sort[] => {
  if (type.kind === 'scalar') return type.sort === undefined ? [] : [type.sort, ...sortsIn(elementOf(type))];
  if (type.kind === 'structure') return [...type.fields.values()].flatMap(sortsIn);
  if (type.kind === 'union') return type.members.flatMap(sortsIn);
  if (type.kind === 'set') return sortsIn(type.element);
  return type.kind === 'unknown' ? [] : [...sortsIn(type.key), ...sortsIn(type.value)];
};
