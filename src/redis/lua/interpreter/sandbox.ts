/** The globals that a script sees. The libraries `io`, `os`, `package` and `debug` are never opened. */
import { bitLibrary } from './bit.js';
import { ByteSink } from './byte-sink.js';
import { textField } from './conversions.js';
import { decodeJson } from './json-decoder.js';
import { encodeJson } from './json-encoder.js';
import { globals, type Lua, type LuaFunction, LuaType, registry } from './lua.js';
import type { CFunction } from './machine.js';
import { msgpackLibrary } from './msgpack.js';
import { formatField, wideFormat, wideToNumber } from './numbers.js';
import type { LuaRandom } from './random.js';
import { makeReadOnly, wrapRawAccess } from './read-only.js';
import { type Run, redisLibrary } from './redis-library.js';

const removedGlobals = ['dofile', 'loadfile', 'print', 'getfenv', 'setfenv', 'newproxy'];

const loaded = (lua: Lua, source: string | Uint8Array, name: string): number => {
  if (lua.load(source, name)) return 1;
  lua.push(null);
  lua.c.lua_insert(lua.state, -2);
  return 2;
};

/** Replaces Lua's `loadstring`, which accepts bytecode. */
const loadstring: LuaFunction = (lua) => {
  const source = lua.checkText(1);
  return loaded(lua, source, lua.type(2) > LuaType.nil ? lua.checkText(2) : source);
};

/** Replaces Lua's `load`, which accepts bytecode. */
const load: LuaFunction = (lua) => {
  const name = lua.type(2) > LuaType.nil ? lua.checkText(2) : '=(load)';
  lua.c.luaL_checktype(lua.state, 1, LuaType.function);
  const source = new ByteSink((length) => lua.limitBytes(length));
  for (;;) {
    lua.pushCopy(1);
    lua.c.lua_call(lua.state, 0, 1);
    if (lua.type(-1) !== LuaType.nil && !lua.isTextual(-1)) lua.fail('reader function must return a string');
    const piece = lua.view(-1);
    if (piece.length === 0) return loaded(lua, source.bytes, name);
    source.write(piece);
    lua.pop();
  }
};

/** As in Redis 7, `pcall` returns the error of `redis.call` as a string, although it is raised as a table. */
const unwrappingPcall =
  (pcall: CFunction): LuaFunction =>
  (lua) => {
    const count = pcall(lua.state);
    const message = lua.boolean(1) ? undefined : textField(lua, 2, 'err');
    if (message !== undefined) {
      lua.push(message);
      lua.replace(2);
    }
    return count;
  };

const refuseRead: LuaFunction = (lua) =>
  lua.fail(
    lua.isTextual(2)
      ? `Script attempted to access nonexistent global variable '${lua.text(2)}'`
      : 'Second argument to luaProtectedTableError must be a string or number',
  );

/** Creates the globals in a new state. */
export const openSandbox = (lua: Lua, random: LuaRandom, current: () => Run): void => {
  const { c } = lua;
  for (const open of [c.luaopen_base, c.luaopen_table, c.luaopen_string, c.luaopen_math]) {
    lua.pushFunction(({ state }) => open(state));
    c.lua_call(lua.state, 0, 0);
  }
  lua.setFields(globals, Object.fromEntries(removedGlobals.map((name) => [name, null])));
  lua.setFields(globals, {
    load,
    loadstring,
    pcall: unwrappingPcall(lua.cFunctionIn(globals, 'pcall')),
    tonumber: wideToNumber(lua.cFunctionIn(globals, 'tonumber')),
  });

  lua.getField(globals, 'string');
  const format = lua.cFunctionIn(1, 'format');
  lua.getField(1, 'format');
  lua.setField(registry, formatField);
  lua.pop();

  wrapRawAccess(lua);
  const libraries = {
    string: { format: wideFormat(format) },
    math: { random: random.random, randomseed: random.randomseed },
    table: {},
    coroutine: {},
    bit: bitLibrary,
    cjson: { encode: encodeJson, decode: decodeJson },
    cmsgpack: msgpackLibrary,
    redis: redisLibrary(current),
  };
  for (const [name, fields] of Object.entries(libraries)) {
    if (lua.getField(globals, name) === LuaType.nil) {
      lua.pop();
      lua.pushTable();
    }
    lua.setFields(1, fields);
    if (name === 'cjson') {
      c.lua_pushlightuserdata(lua.state, 0);
      lua.setField(1, 'null');
    }
    makeReadOnly(lua, 1);
    lua.setField(globals, name);
  }
  lua.pushTable();
  lua.setFields(1, { __index: refuseRead });
  c.lua_setmetatable(lua.state, globals);
  makeReadOnly(lua, globals);
};
