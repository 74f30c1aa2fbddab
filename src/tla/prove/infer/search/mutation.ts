/** Makes states that are near reachable ones, and probably not reachable. */
import type { Random } from '../../../../platform/random.js';
import type { State } from '../../../compiler/emitter.js';
import { isSame } from '../../../values/compare.js';
import { functionOfEntries, replaced, sequenceOf } from '../../../values/functions.js';
import { keyAt, settled } from '../../../values/hash.js';
import { has, setOf } from '../../../values/sets.js';
import { Atom, emptySet, FunctionValue, functionFrom, itemsOf, SetValue, type Value } from '../../../values/value.js';
import { keyOf } from '../language/print.js';
import type { Scalar, Type } from '../language/tree.js';
import { isTuple, membersOf } from '../language/types.js';
import { integersIn } from '../model/bounds.js';
import type { World } from '../model/world.js';

const smallNumbers = [0, 1, 2, 3];

export class Mutator {
  readonly #world: World;
  readonly #types: readonly Type[];
  readonly #random: Random;
  #state: State = [];
  readonly #scalars = new Map<Scalar, readonly Value[]>();

  constructor(world: World, types: readonly Type[], random: Random) {
    this.#world = world;
    this.#types = types;
    this.#random = random;
  }

  /** Changes a few parts of `state`, often to what `donor` has there. */
  mutated(state: State, donor: State): State {
    const random = this.#random;
    // Two behaviors at once give two leaders or two decisions.
    if (random.chance(0.08))
      return state.map((value, slot) =>
        random.chance(0.8) ? settled(this.#merged(value, donor[slot] as Value)) : value,
      );
    this.#state = state;
    const changed = [...state];
    do {
      const slot = random.int(0, state.length - 1);
      const gift = donor[slot] as Value;
      const old = changed[slot] as Value;
      const choice = random.next();
      if (choice < 0.15) changed[slot] = choice < 0.08 ? gift : settled(this.#merged(old, gift));
      else changed[slot] = settled(this.#changed(old, gift, this.#types[slot] as Type));
    } while (random.chance(0.4));
    return changed;
  }

  #valuesOf(type: Scalar): readonly Value[] {
    let values = this.#scalars.get(type);
    if (values !== undefined) return values;
    const set = type.sort && this.#world.constant(keyOf(type.sort.set));
    const isSmall = set instanceof SetValue && (set.rule?.sizeMax ?? 0) < 10_000;
    values = [
      ...(isSmall ? itemsOf(set) : smallNumbers.filter((n) => set instanceof SetValue && has(set, n))),
      ...type.values.flatMap((value) => [this.#world.constant(keyOf(value))].filter((one) => one !== undefined)),
    ];
    this.#scalars.set(type, values);
    return values;
  }

  /** A random value, if the type describes one. */
  #arbitrary(type: Type): Value | undefined {
    const random = this.#random;
    if (type.kind === 'scalar' && type.sort?.isInteger && random.chance(0.5)) {
      // Faults come from equal or adjacent numbers, however large they have grown.
      const near = integersIn(random.pick(this.#state));
      const number = near.length === 0 ? -1 : random.pick(near) + random.pick([0, 0, 0, 1, -1]);
      if (number >= 0) return number;
    }
    if (type.kind === 'scalar')
      return this.#valuesOf(type).length === 0 ? undefined : random.pick(this.#valuesOf(type));
    if (type.kind === 'union') return this.#arbitrary(random.pick(type.members));
    if (type.kind === 'set' || type.kind === 'sequence') {
      const item = random.chance(0.5) ? this.#arbitrary(type.kind === 'set' ? type.element : type.value) : undefined;
      const items = item === undefined ? [] : [item];
      return type.kind === 'set' ? setOf(items) : sequenceOf(items);
    }
    if (type.kind !== 'structure') return undefined;
    const values = Array.from(type.fields.values(), (field) => this.#arbitrary(field)).filter(
      (value) => value !== undefined,
    );
    if (values.length < type.fields.size) return undefined;
    const { atoms } = this.#world.claim.modules;
    return isTuple(type)
      ? sequenceOf(values)
      : functionOfEntries([...type.fields.keys()].map((field, i) => [atoms.literal(field), values[i] as Value]));
  }

  #changed(value: Value, donor: Value | undefined, type: Type): Value {
    const random = this.#random;
    if (type.kind === 'set' && value instanceof SetValue)
      return setOf(
        this.#changedItems(itemsOf(value), itemsOf(donor instanceof SetValue ? donor : emptySet), type.element),
      );
    if (type.kind === 'sequence' && value instanceof FunctionValue)
      return sequenceOf(
        this.#changedItems(value.values, donor instanceof FunctionValue ? donor.values : [], type.value),
      );
    if (value instanceof FunctionValue && value.values.length > 0 && (type.kind === 'function' || random.chance(0.7))) {
      const at = random.int(0, value.values.length - 1);
      const key = keyAt(value, at);
      const inner = membersOf(type).flatMap((member) => {
        if (member.kind === 'function') return [member.value];
        const isFitting = member.kind === 'structure' && member.fields.size === value.values.length;
        return (isFitting && member.fields.get(key instanceof Atom ? key.text : String(key))) || [];
      });
      const gift = donor instanceof FunctionValue && isSame(donor.domain, value.domain) ? donor.values[at] : undefined;
      if (inner.length > 0)
        return replaced(value, at, this.#changed(value.values[at] as Value, gift, random.pick(inner)));
    }
    return (random.chance(0.4) ? donor : undefined) ?? this.#arbitrary(type) ?? donor ?? value;
  }

  #changedItems(items: readonly Value[], gifts: readonly Value[], type: Type): Value[] {
    const random = this.#random;
    const at = random.int(0, Math.max(0, items.length - 1));
    const old = items[at];
    const choice = random.next();
    if (old !== undefined && choice < 0.4) return items.toSpliced(at, 1);
    if (old !== undefined && choice < 0.6)
      return items.toSpliced(at, random.int(0, 1), this.#changed(old, undefined, type));
    const item = gifts.length > 0 && random.chance(0.6) ? random.pick(gifts) : this.#arbitrary(type);
    return item === undefined ? [...items] : [...items, item];
  }

  #merged(value: Value, donor: Value): Value {
    if (value instanceof SetValue && donor instanceof SetValue) return setOf([...itemsOf(value), ...itemsOf(donor)]);
    if (value instanceof FunctionValue && donor instanceof FunctionValue && isSame(value.domain, donor.domain))
      return functionFrom(
        value.domain,
        value.values.map((inner, i) => this.#merged(inner, donor.values[i] as Value)),
      );
    if (typeof value === 'boolean') return value || donor;
    return this.#random.chance(0.5) ? value : donor;
  }
}
