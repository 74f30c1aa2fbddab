/** The state machine of VarD, Verdi's key-value store (README.md). Requests and replies are JSON. */

import type { StateMachine } from '../../src/define/transformers/index.js';
import { PersistentMap } from '../../src/protocol/index.js';

/** The arguments of each request. */
export const vardArguments: Readonly<Record<string, readonly string[]>> = {
  get: ['KEY'],
  put: ['KEY', 'VALUE'],
  del: ['KEY'],
  cas: ['KEY', 'OLD', 'NEW'],
  cad: ['KEY', 'OLD'],
};

/** The keys and their values. */
export type VardState = PersistentMap<string, string>;

export const encodeJson = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));

/** The name and the arguments of a request; `undefined` if it is malformed. */
export const wordsIn = (request: Uint8Array): readonly string[] | undefined => {
  try {
    const words: unknown = JSON.parse(new TextDecoder().decode(request));
    if (!Array.isArray(words) || !words.every((word) => typeof word === 'string')) return undefined;
    const [name = ''] = words;
    return Object.hasOwn(vardArguments, name) && vardArguments[name]?.length === words.length - 1 ? words : undefined;
  } catch {
    return undefined;
  }
};

const executed = (
  table: VardState,
  [name, key = '', first = '', second = '']: readonly string[],
): [VardState, unknown] => {
  const old = table.get(key) ?? null;
  if (name === 'get') return [table, old];
  if (name === 'put') return [table.set(key, first), null];
  if (name === 'del') return [table.delete(key), old !== null];
  if (old !== first) return [table, false];
  return [name === 'cas' ? table.set(key, second) : table.delete(key), true];
};

/** Gets, puts, deletes, compares and sets, and compares and deletes. */
export const vardMachine: StateMachine<VardState> = {
  name: 'vard',
  initial: PersistentMap.empty(),
  apply: (table, request) => {
    const words = wordsIn(request);
    const [state, result] = words === undefined ? [table, { error: 'MALFORMED' }] : executed(table, words);
    return { state, reply: encodeJson(result) };
  },
};
