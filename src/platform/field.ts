/** Reads fields in a way that V8 can optimize. */

/**
 * `object[key]`, for the key of a `for...in` loop. Within the loop, V8's interpreter takes a shortcut that records no
 * type feedback. After a single miss, the compiler takes that one object and key for the only ones. V8 then
 * deoptimizes and recompiles the function and its callers for as long as the process runs.
 */
export const fieldAt = <T extends object, K extends keyof T>(object: T, key: K): T[K] => object[key];
