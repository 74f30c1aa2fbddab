/** Numbers as a 64-bit Redis converts them. In WebAssembly, C's `long` has only 32 bits. */
import { finiteText } from './grisu.js';
import { type Lua, type LuaFunction, LuaType, registry } from './lua.js';
import type { CFunction } from './machine.js';

/** C's cast to a 64-bit integer on x86-64, which gives the smallest integer for anything out of range. */
export const toInt64 = (number: number): bigint =>
  Math.abs(number) < 2 ** 63 ? BigInt(Math.trunc(number)) : -(2n ** 63n);

/** The field of the registry that holds `string.format`, where a script cannot replace it. */
export const formatField = 'format';

/** C's `%.{digits}g`. */
export const formatDouble = (lua: Lua, number: number, digits: number): string => {
  if (Number.isSafeInteger(number) && Math.abs(number) < 10 ** digits && !Object.is(number, -0)) return String(number);
  lua.reserve(3);
  lua.getField(registry, formatField);
  lua.push(`%.${digits}g`);
  lua.push(number);
  lua.c.lua_call(lua.state, 2, 1);
  const text = lua.text(-1);
  lua.pop();
  return text;
};

/** A number as an argument of `redis.call`. Lua's own conversion keeps only 14 digits. */
export const argumentText = (lua: Lua, number: number): string =>
  Number.isFinite(number) ? finiteText(number) : formatDouble(lua, number, 1);

/** A number in a reply of type double. */
export const doubleText = (lua: Lua, number: number): string => {
  if (Number.isNaN(number)) return 'nan';
  return Object.is(number, -0) ? '-0' : argumentText(lua, number);
};

const radixes: Readonly<Record<string, number>> = { d: 10, i: 10, u: 10, o: 8, x: 16, X: 16 };

/** An integer conversion of `printf`. */
const formatInteger = (number: number, flags: string, width: number, precision: number, letter: string): string => {
  const isSigned = letter === 'd' || letter === 'i';
  const isAboveInt64 = !isSigned && number >= 2 ** 63 && number < 2 ** 64;
  const whole = isAboveInt64 ? BigInt(number) : toInt64(number);
  const magnitude = isSigned && whole < 0n ? -whole : BigInt.asUintN(64, whole);
  let digits = magnitude.toString(radixes[letter]).padStart(precision, '0');
  let prefix = '';
  if (isSigned) prefix = whole < 0n ? '-' : (['+', ' '].find((sign) => flags.includes(sign)) ?? '');
  else if (flags.includes('#') && letter === 'o' && !digits.startsWith('0')) digits = `0${digits}`;
  else if (flags.includes('#') && radixes[letter] === 16) prefix = '0x';
  const isZeroPadded = flags.includes('0') && !flags.includes('-') && precision < 0;
  const text = prefix + (isZeroPadded ? digits.padStart(width - prefix.length, '0') : digits);
  const padded = flags.includes('-') ? text.padEnd(width) : text.padStart(width);
  return letter === 'X' ? padded.toUpperCase() : padded;
};

const conversion = /%(?:%|([-+ #0]{0,5})(\d{0,2})(?:\.(\d{0,2}))?([a-zA-Z]))/g;

/** `string.format`, with integers beyond 32 bits. Scripts commonly format times in milliseconds with `%d`. */
export const wideFormat =
  (format: CFunction): LuaFunction =>
  (lua) => {
    const template = lua.checkText(1);
    let rewritten = '';
    let copied = 0;
    let at = 1;
    for (const match of template.matchAll(conversion)) {
      const [whole, flags = '', width, precision = -1, letter] = match;
      if (letter === undefined) continue;
      if (++at > lua.top) break;
      if (radixes[letter] === undefined || !lua.isNumeric(at)) continue;
      const number = lua.number(at);
      if (number > -1 && number < 2 ** 31) continue;
      lua.push(formatInteger(number, flags, Number(width), Number(precision), letter));
      lua.replace(at);
      rewritten += `${template.slice(copied, match.index)}%s`;
      copied = match.index + whole.length;
    }
    if (copied > 0) {
      lua.push(rewritten + template.slice(copied));
      lua.replace(1);
    }
    return format(lua.state);
  };

/** `tonumber`, with 64 bits for bases other than 10. */
export const wideToNumber =
  (toNumber: CFunction): LuaFunction =>
  (lua) => {
    const base = lua.type(2) > LuaType.nil ? lua.checkInteger(2) : 10;
    const count = toNumber(lua.state);
    if (base === 10 || lua.type(-1) !== LuaType.number) return count;
    // Lua has accepted the syntax, so only the value needs to be computed again.
    const [, sign, digits = ''] = (base === 16 ? /([-+]?)(?:0x)?(\w+)/i : /([-+]?)(\w+)/).exec(lua.text(1)) ?? [];
    let value = 0n;
    for (const digit of digits) {
      value = value * BigInt(base) + BigInt(Number.parseInt(digit, 36));
      if (value >= 2n ** 64n) return lua.returns(2 ** 64);
    }
    return lua.returns(Number(sign === '-' ? BigInt.asUintN(64, -value) : value));
  };
