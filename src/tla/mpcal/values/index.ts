/** TLA+ values on nodes, for resources. */
export { asBoolean, asInteger, brief, elementsOf, entriesOf, itemsOf, mismatch, show } from './contents.js';
export {
  type Data,
  DataError,
  type DataRecord,
  defaultInitValue,
  type Entry,
  isFunction,
  isModelValue,
  isRecord,
  isSequence,
  isSet,
  isShortSequence,
  modelValue,
} from './data.js';
export {
  apply,
  assign,
  domainOf,
  field,
  functionOf,
  hasKey,
  lookUp,
  put,
  putAt,
  recordOf,
  sizeOf,
  tabulate,
  without,
} from './functions.js';
export { compare, same } from './order.js';
export { dataIn } from './parse.js';
export { append, concat, lengthOf, sequenceOf, subSeq } from './sequences.js';
export { cardinality, difference, emptySet, has, intersection, setOf, union } from './sets.js';
export { keyOf, textOf } from './text.js';
