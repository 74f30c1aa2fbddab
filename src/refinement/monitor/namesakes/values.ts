/** Converts a protocol's values to those of a monitor, as the module's types direct. This file is trusted. */
import { MapValue } from '../../../protocol/maps/map-value.js';
import type { CompiledModule } from '../monitor.js';
import type { Form, Placeholder, Shape } from '../outline.js';
import { Sequence } from '../sequence.js';
import { type Row, Table } from '../table.js';

/** The default value of a constant such as `None`. It is a record, so it equals no string, integer or Boolean. */
export const placeholderNamed = (name: string): Row => ({ placeholder: name });

export const isPlaceholder = (value: unknown): boolean =>
  isFields(value) && typeof value.placeholder === 'string' && Object.keys(value).length === 1;

const isMap = (value: unknown): value is Iterable<readonly [unknown, unknown]> =>
  value instanceof Map || value instanceof MapValue;

/** Whether `value` is an object with fields, and no collection. */
export const isFields = (value: unknown): value is Row =>
  typeof value === 'object' && value !== null && !(Symbol.iterator in value);

const mismatch = (place: string, expected: string, value: unknown): never => {
  throw new Error(`the link needs ${expected} for ${place}, but got ${JSON.stringify(value) ?? String(value)}`);
};

const itemsIn = (value: unknown, place: string): readonly unknown[] =>
  Array.isArray(value) || value instanceof Set ? [...value] : mismatch(place, 'an array or a Set', value);

const entriesIn = (value: unknown, from: Shape, place: string): readonly (readonly [unknown, unknown])[] => {
  if (isMap(value)) return [...value];
  if (!isFields(value)) return mismatch(place, 'a map or an object', value);
  const entries = Object.entries(value).filter(([, part]) => part !== undefined);
  return from.kind === 'integer' ? entries.map(([key, part]) => [Number(key), part]) : entries;
};

/** The fields of `form` that `given` lacks. */
export const lackedBy = (given: Row, form: Form): readonly string[] =>
  Object.keys(form).filter((field) => !Object.hasOwn(given, field));

/** Of several forms, the one with the most fields among those whose fields and literal values `given` has. */
export const formFor = (given: Row, forms: readonly Form[]): Form | undefined => {
  if (forms.length === 1) return forms[0];
  const fits = ([field, shape]: readonly [string, Shape]): boolean =>
    shape.kind === 'literals' ? shape.values.some((value) => value === given[field]) : Object.hasOwn(given, field);
  const fitting = forms.filter((form) => Object.entries(form).every(fits));
  return fitting.toSorted((a, b) => Object.keys(b).length - Object.keys(a).length)[0];
};

/** The conversions for one cluster's constants. Each `place` names the value in an error. */
export class ModuleValues {
  readonly #module: CompiledModule;
  readonly #constants: Row;
  /** What `null` stands for where the module gives no type. */
  readonly #untypedNull: unknown;

  constructor(module: CompiledModule, constants: Row) {
    this.#module = module;
    this.#constants = constants;
    const [only, other] = Object.values(constants).filter(isPlaceholder);
    this.#untypedNull = other === undefined ? only : undefined;
  }

  convert(value: unknown, shape: Shape, place: string): unknown {
    if (shape.kind === 'nullable')
      return value === null || value === undefined
        ? this.#placeholder(shape.placeholder)
        : this.convert(value, shape.of, place);
    if (value === undefined) return mismatch(place, 'a value', value);
    // No set of the module has this value. A packet with it is refused by its sender, and ignored by its receiver.
    if (value === null) return (shape.kind === 'unknown' ? this.#untypedNull : undefined) ?? placeholderNamed('null');
    switch (shape.kind) {
      case 'set':
        return this.#set(itemsIn(value, place), shape.of, place);
      case 'sequence':
        return this.#sequence(itemsIn(value, place).map((item) => this.convert(item, shape.of, place)));
      case 'tuple':
        return this.#sequence(
          itemsIn(value, place).map((item, i) => this.convert(item, shape.parts[i] ?? { kind: 'opaque' }, place)),
        );
      case 'function':
        return this.#function(value, shape.from, shape.to, place);
      case 'record':
        return this.#record(value, shape.forms, place);
      default:
        return typeof value === 'object' ? this.#untyped(value, shape, place) : value;
    }
  }

  /** The set of the packets in `held`: an array or a `Set` of them, or a map whose values are either. */
  packets(held: unknown, element: Shape, place: string): Table {
    const holdsArrays = element.kind === 'record' || element.kind === 'integer';
    const within = (value: unknown): readonly unknown[] => {
      if (isMap(value)) return [...value].flatMap(([, part]) => within(part));
      return holdsArrays && (Array.isArray(value) || value instanceof Set) ? [...value] : [value];
    };
    return this.#set(isMap(held) ? within(held) : itemsIn(held, place), element, place);
  }

  #placeholder(placeholder: Placeholder): unknown {
    if ('literal' in placeholder) return placeholder.literal;
    return this.#constants[placeholder.constant] ?? placeholderNamed(placeholder.constant);
  }

  #set(elements: readonly unknown[], of: Shape, place: string): Table {
    return new Table(
      this.#module.keys,
      elements.map((element) => this.convert(element, of, place)),
    );
  }

  /** The code of a module without sequences knows them only as functions. */
  #sequence(items: readonly unknown[]): unknown {
    const sequence = Sequence.of(items);
    return this.#module.sequences === undefined ? sequence.toRow() : sequence;
  }

  #function(value: unknown, from: Shape, to: Shape, place: string): Row {
    const fieldOf = (key: unknown): string => Table.fieldOf(this.convert(key, from, place));
    return Object.fromEntries(
      entriesIn(value, from, place).map(([key, part]) => [fieldOf(key), this.convert(part, to, place)]),
    );
  }

  #record(value: unknown, forms: readonly Form[], place: string): Row {
    if (!isFields(value)) return mismatch(place, 'an object', value);
    const form = formFor(value, forms) ?? mismatch(place, "one of the module's kinds of record", value);
    const fields = Object.entries(form);
    return Object.fromEntries(
      fields.map(([name, shape]) => [name, this.convert(value[name], shape, `${place}.${name}`)]),
    );
  }

  /** Different opaque values must stay different, so their arrays keep their order. Any other array is a set. */
  #untyped(value: object, shape: Shape, place: string): unknown {
    if (value instanceof Table || value instanceof Sequence) return value;
    if (value instanceof Uint8Array) return { bytes: Buffer.from(value).toString('base64') };
    if (value instanceof Set) return this.convert(value, { kind: 'set', of: shape }, place);
    if (!Array.isArray(value)) return this.#function(value, { kind: 'opaque' }, shape, place);
    return this.convert(value, { kind: shape.kind === 'opaque' ? 'sequence' : 'set', of: shape }, place);
  }
}
