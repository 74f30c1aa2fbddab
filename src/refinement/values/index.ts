/**
 * Compares, prints and serializes protocol values: nested primitives, bytes, arrays, plain objects, and the maps of
 * src/protocol/maps. Comparing or serializing anything else, such as a native Map or a class instance, throws
 * `UnsupportedValue`, because the checks could not see its content.
 */

export { UnsupportedValue } from '../../protocol/values/kind.js';
export { fromPlain, toPlain } from '../../protocol/values/plain.js';
export { copied } from './copy.js';
export { changedEqual, type Difference, equalChanges, firstDifference } from './difference.js';
export { equalValues } from './equality.js';
export { itfNone, itfSome, toItf } from './itf.js';
export { showValue } from './show.js';
