/** `TLCGet`, `TLCSet` and their relatives. */

import type { Runtime } from '../runtime/runtime.js';
import { asBoolean, asInteger, asText, isString } from '../values/expect.js';
import { functionOfEntries, recordOf, sequenceOf } from '../values/functions.js';
import { settled } from '../values/hash.js';
import { brief } from '../values/show.js';
import { type Value, ValueError } from '../values/value.js';
import { type Dependency, dependent, type Natives } from './native.js';

/** What `TLCGet(key)` depends on; `undefined` if it is a constant. */
export const dependencyOfKey = (key: Value): Dependency | undefined => {
  const text = isString(key) ? key.text : '';
  if (text === 'config' || text.startsWith('-D')) return undefined;
  return text === 'level' ? 'level' : 'search';
};

const isRegister = (key: Value): boolean => (isString(key) ? key.text.startsWith('s:') : asInteger(key) >= 0);

const currentValue = ({ atoms, registers }: Runtime, key: Value): Value => {
  const stored = registers.values.get(key);
  if (stored !== undefined) return stored;
  if (isRegister(key))
    throw new ValueError(`the register ${brief(key)} has no value; add ASSUME TLCSet(${brief(key)}, ...)`);
  const [text, statistics] = [isString(key) ? key.text : '', registers.statistics()];
  if (text === 'stats') return recordOf(atoms, statistics);
  if (Object.hasOwn(statistics, text)) return statistics[text] as number;
  if (text === 'all' || text === 'all:named') {
    const entries = [...registers.values].filter(([name]) => isString(name) === (text === 'all:named'));
    return functionOfEntries(entries.map(([name, value]) => [name, sequenceOf([value])]));
  }
  throw new ValueError(
    `TLCGet(${brief(key)}) is not supported; expected a register, or one of level, config, stats, all, ${Object.keys(statistics).join(', ')}`,
  );
};

const get = (runtime: Runtime, key: Value, level: Value = 0): Value => {
  const { atoms, registers } = runtime;
  const dependency = dependencyOfKey(key);
  if (dependency === 'level') return level;
  if (dependency === 'search') return registers.access(() => currentValue(runtime, key));
  if (asText(key) === 'config') return recordOf(atoms, registers.config);
  // Specs that use `\cdot` assume this Java property, because TLC needs it. TLC returns the key of one that is not set.
  return asText(key) === '-Dtlc2.tool.impl.Tool.cdot' ? atoms.string('true') : key;
};

const set = ({ registers }: Runtime, key: Value, lazy: Value): Value => {
  const value = settled(lazy);
  return registers.access(() => {
    if (isRegister(key)) registers.values.set(key, value);
    else if (isString(key) && key.text === 'exit') registers.wantsExit ||= asBoolean(value);
    else throw new ValueError(`TLCSet(${brief(key)}, ...) is not supported; expected a register or "exit"`);
    return true;
  });
};

/** The operators of the module TLC. */
export const registerOperators: Natives = dependent('search', {
  TLCGet: get,
  TLCSet: set,
  JavaTime: ({ registers }) => registers.access(() => Math.floor(Date.now() / 1_000)),
});

/** The operator of the module TLCExt. */
export const getOrDefault: Natives = dependent('search', {
  TLCGetOrDefault: (runtime, key, fallback, level = 0) =>
    isRegister(key)
      ? runtime.registers.access(() => runtime.registers.values.get(key) ?? fallback)
      : get(runtime, key, level),
});
