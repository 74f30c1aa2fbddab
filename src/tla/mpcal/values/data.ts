/**
 * TLA+ values on nodes. They are immutable plain data, so the judge, checkpoints and traces handle them like any other
 * protocol state. Equal values have the same representation, which depends only on their contents.
 */
import type { MapKey, PersistentMap } from '../../../protocol/maps/persistent-map.js';

/** A TLA+ value on a node. Short sequences are arrays, and records are objects whose fields are in ascending order. */
export type Data =
  | boolean
  | number
  | string
  | ModelValue
  | readonly Data[]
  | LongSequence
  | DataRecord
  | SmallFunction
  | LargeFunction
  | SmallSet
  | LargeSet;

/** A collection with more elements than this is a tree, so that an update does not copy all of it. */
export const smallSizeMax = 32;

/** A value that equals only itself. */
export interface ModelValue {
  readonly $model: string;
}

/** A node of a sequence's tree. Leaves hold the elements. */
export type Page = readonly (Page | Data)[];

/** A sequence of more than `smallSizeMax` elements. */
export interface LongSequence {
  readonly $length: number;
  readonly $pages: Page;
}

/** A small function, not empty, whose keys are all field names. */
export interface DataRecord {
  readonly [field: string]: Data;
}

/** A small function that is neither a sequence nor a record. The keys are sorted. */
export interface SmallFunction {
  readonly $keys: readonly Data[];
  readonly $values: readonly Data[];
}

export type Entry = readonly [key: Data, value: Data];

/** A large function that is not a sequence. Each entry is stored under `keyOf` its key. */
export interface LargeFunction {
  readonly $entries: PersistentMap<MapKey, Entry>;
}

/** A small set. The elements are sorted. */
export interface SmallSet {
  readonly $set: readonly Data[];
}

/** A large set. Each element is stored under `keyOf` itself. */
export interface LargeSet {
  readonly $members: PersistentMap<MapKey, Data>;
}

export type DataSet = SmallSet | LargeSet;

export type Sequence = readonly Data[] | LongSequence;

/** An expression has no value. The node adds the label and the line. */
export class DataError extends Error {
  override readonly name: string = 'DataError';
}

/** An operand has the wrong type, or is not in the domain of the function `indexed`. */
export class OperandError extends DataError {
  readonly operand: Data;
  readonly indexed: Data | undefined;

  constructor(message: string, operand: Data, indexed?: Data) {
    super(message);
    this.operand = operand;
    this.indexed = indexed;
  }
}

type Tags = Partial<ModelValue & LongSequence & SmallFunction & LargeFunction & SmallSet & LargeSet>;

const tagsOf = (value: Data): Tags => value as Tags;

export const isShortSequence = (value: Data): value is readonly Data[] => Array.isArray(value);

export const isLongSequence = (value: Data): value is LongSequence => tagsOf(value).$pages !== undefined;

export const isSequence = (value: Data): value is Sequence => Array.isArray(value) || isLongSequence(value);

export const isModelValue = (value: Data): value is ModelValue => tagsOf(value).$model !== undefined;

export const isSmallSet = (value: Data): value is SmallSet => tagsOf(value).$set !== undefined;

export const isLargeSet = (value: Data): value is LargeSet => tagsOf(value).$members !== undefined;

export const isSet = (value: Data): value is DataSet => isSmallSet(value) || isLargeSet(value);

export const isSmallFunction = (value: Data): value is SmallFunction => tagsOf(value).$keys !== undefined;

export const isLargeFunction = (value: Data): value is LargeFunction => tagsOf(value).$entries !== undefined;

const dollar = 36;

export const isRecord = (value: Data): value is DataRecord => {
  if (typeof value !== 'object' || Array.isArray(value)) return false;
  for (const field in value) return field.charCodeAt(0) !== dollar;
  return false;
};

export const isFunction = (value: Data): boolean => typeof value === 'object' && !isSet(value) && !isModelValue(value);

const fieldName = /^[A-Za-z]\w*$/;

/** Other keys stay out of objects: `__proto__` is special, `$` marks the other kinds, and digits would reorder them. */
export const isFieldName = (key: Data): key is string => typeof key === 'string' && fieldName.test(key);

/** The model value of this name. */
export const modelValue = (name: string): ModelValue => ({ $model: name });

/** The value of a variable that has no initial value. */
export const defaultInitValue: Data = modelValue('defaultInitValue');
