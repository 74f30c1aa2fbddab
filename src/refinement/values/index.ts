/**
 * Values of protocols and abstractions: primitives, bytes, arrays, plain readonly objects, and the maps of
 * src/protocol/maps, nested. How they are compared, shown to people and written to files. Anything else (a native Map,
 * a Set, a class) throws `UnsupportedValue`: the checks would not see what it holds.
 */

export { UnsupportedValue } from '../../protocol/values/kind.js';
export { fromPlain, toPlain } from '../../protocol/values/plain.js';
export { copied } from './copy.js';
export { changedEqual, type Difference, equalChanges, firstDifference } from './difference.js';
export { equalValues } from './equality.js';
export { itfNone, itfSome, toItf } from './itf.js';
export { showValue } from './show.js';
