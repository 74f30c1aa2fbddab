/**
 * Read-only tables, for which Redis patches Lua. Here such a table is empty, and its metatable leads to its contents.
 * The functions that bypass metatables are wrapped. Isolation does not depend on this, because each run starts afresh.
 */
import { globals, type Lua, type LuaFunction, LuaType, registry } from './lua.js';
import type { CFunction } from './machine.js';

const refusal = 'Attempt to modify a readonly table';

/** Returns whether the value at `at` is a read-only table. Pushes its contents if so, and otherwise nil. */
export const pushContents = (lua: Lua, at: number): boolean => {
  if (lua.type(at) !== LuaType.table) lua.push(null);
  else {
    lua.pushCopy(at);
    lua.c.lua_rawget(lua.state, registry);
  }
  return lua.type(-1) === LuaType.table;
};

/** Makes the table at the absolute position `table` read-only. Its metatable moves to its contents. For setup only. */
export const makeReadOnly = (lua: Lua, table: number): void => {
  const { c, state } = lua;
  lua.pushTable();
  const contents = lua.top;
  lua.forEachPair(table, () => {
    lua.pushCopy(-2);
    lua.pushCopy(-2);
    c.lua_rawset(state, contents);
    lua.pushCopy(-2);
    lua.push(null);
    c.lua_rawset(state, table);
  });
  if (c.lua_getmetatable(state, table) !== 0) c.lua_setmetatable(state, contents);
  lua.pushTable();
  lua.setFields(contents + 1, { __newindex: (caller) => caller.fail(refusal) });
  lua.pushCopy(contents);
  lua.setField(contents + 1, '__index');
  c.lua_setmetatable(state, table);
  lua.pushCopy(table);
  c.lua_insert(state, -2);
  c.lua_rawset(state, registry);
};

const reading =
  (call: CFunction): LuaFunction =>
  (lua) => {
    if (pushContents(lua, 1)) lua.replace(1);
    else lua.pop();
    return call(lua.state);
  };

const writing =
  (call: CFunction): LuaFunction =>
  (lua) => {
    if (pushContents(lua, 1)) {
      lua.push(refusal);
      lua.raise();
    }
    lua.pop();
    return call(lua.state);
  };

/** Loops over ordinary tables keep Lua's own `next`, which does not leave WebAssembly. */
const pairs: LuaFunction = (lua) => {
  lua.c.luaL_checktype(lua.state, 1, LuaType.table);
  lua.getField(registry, pushContents(lua, 1) ? 'wrappedNext' : 'next');
  lua.pushCopy(1);
  lua.push(null);
  return 3;
};

/** Wraps the functions that bypass metatables. Call it before any table is made read-only. */
export const wrapRawAccess = (lua: Lua): void => {
  const wrap = (table: number, name: string, wrapper: typeof reading): void =>
    lua.setFields(table, { [name]: wrapper(lua.cFunctionIn(table, name)) });
  lua.getField(globals, 'next');
  lua.setField(registry, 'next');
  for (const name of ['next', 'rawget', 'getmetatable']) wrap(globals, name, reading);
  for (const name of ['rawset', 'setmetatable']) wrap(globals, name, writing);
  lua.setFields(globals, { pairs });
  lua.getField(globals, 'next');
  lua.setField(registry, 'wrappedNext');
  lua.getField(globals, 'table');
  wrap(lua.top, 'foreach', reading);
  wrap(lua.top, 'insert', writing);
  lua.pop();
};
