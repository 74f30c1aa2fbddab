/** The `bit` library: operations on 32-bit integers, with the interface of LuaBitOp. */
import type { Lua, LuaFunction } from './lua.js';

/** Adding this number rounds to the nearest integer, with ties to even. */
const rounder = 2 ** 52 + 2 ** 51;

const double = new DataView(new ArrayBuffer(8));

/** LuaBitOp takes the low word of the sum's representation. Beyond 2^51 that is not the number modulo 2^32. */
const bitsAt = (lua: Lua, at: number): number => {
  double.setFloat64(0, lua.checkNumber(at) + rounder);
  return double.getInt32(4);
};

const unary =
  (operate: (bits: number) => number): LuaFunction =>
  (lua) =>
    lua.returns(operate(bitsAt(lua, 1)));

const folding =
  (operate: (left: number, right: number) => number): LuaFunction =>
  (lua) => {
    let bits = bitsAt(lua, 1);
    for (let at = lua.top; at > 1; at--) bits = operate(bits, bitsAt(lua, at));
    return lua.returns(bits);
  };

const shifting =
  (operate: (bits: number, count: number) => number): LuaFunction =>
  (lua) =>
    lua.returns(operate(bitsAt(lua, 1), bitsAt(lua, 2) & 31) | 0);

const tohex: LuaFunction = (lua) => {
  const all = (bitsAt(lua, 1) >>> 0).toString(16).padStart(8, '0');
  const count = lua.top < 2 ? 8 : bitsAt(lua, 2);
  const digits = all.slice(8 - Math.min(8, Math.abs(count)));
  return lua.returns(count < 0 ? digits.toUpperCase() : digits);
};

/** The fields of `bit`. */
export const bitLibrary: Readonly<Record<string, LuaFunction>> = {
  tobit: unary((bits) => bits),
  bnot: unary((bits) => ~bits),
  bswap: unary((bits) => (bits >>> 24) | ((bits >>> 8) & 0xff00) | ((bits & 0xff00) << 8) | (bits << 24)),
  band: folding((left, right) => left & right),
  bor: folding((left, right) => left | right),
  bxor: folding((left, right) => left ^ right),
  lshift: shifting((bits, count) => bits << count),
  rshift: shifting((bits, count) => bits >>> count),
  arshift: shifting((bits, count) => bits >> count),
  rol: shifting((bits, count) => (bits << count) | (bits >>> (32 - count))),
  ror: shifting((bits, count) => (bits >>> count) | (bits << (32 - count))),
  tohex,
};
