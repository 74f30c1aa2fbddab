/** Typed access to the stack of a Lua state. Text is latin1, one character for each byte of a Lua string. */
import { Abort, outOfMemory } from '../jobs.js';
import type { CFunction, Exports, Machine } from './machine.js';

/** The results of `lua_type`. */
export const LuaType = {
  none: -1,
  nil: 0,
  boolean: 1,
  lightUserdata: 2,
  number: 3,
  string: 4,
  table: 5,
  function: 6,
} as const;

/** The pseudo-index of the table of globals. */
export const globals = -10_002;

/** The pseudo-index of the registry, a table that scripts cannot reach. */
export const registry = -10_000;

/** A function for scripts. Its arguments are on the stack; it pushes its results and returns their number. */
export type LuaFunction = (lua: Lua) => number;

/** The size of the buffer through which short strings enter Lua. */
const scratchBytes = 4096;

/** One Lua thread: the main one, or a coroutine. Positions on the stack are as in Lua's C API. */
export class Lua {
  readonly machine: Machine;
  readonly c: Exports;
  /** The `lua_State` pointer. */
  readonly state: number;
  readonly #scratch: number;

  private constructor(machine: Machine, state: number, scratch: number) {
    this.machine = machine;
    this.c = machine.c;
    this.state = state;
    this.#scratch = scratch;
  }

  /** A new state without libraries. */
  static open(machine: Machine): Lua {
    return new Lua(machine, machine.c.luaL_newstate(), machine.c.malloc(scratchBytes));
  }

  /** The number of values on the stack, which is also the position of the last. */
  get top(): number {
    return this.c.lua_gettop(this.state);
  }

  set top(top: number) {
    this.c.lua_settop(this.state, top);
  }

  pop(count = 1): void {
    this.c.lua_settop(this.state, -count - 1);
  }

  /** Makes room for more values, and returns whether that was possible. */
  reserve(count: number): boolean {
    return this.c.lua_checkstack(this.state, count) !== 0;
  }

  type(at: number): number {
    return this.c.lua_type(this.state, at);
  }

  typeName(at: number): string {
    return this.#cText(this.c.lua_typename(this.state, this.type(at)));
  }

  boolean(at: number): boolean {
    return this.c.lua_toboolean(this.state, at) !== 0;
  }

  /** Whether the value is a number, or a string that converts to one. */
  isNumeric(at: number): boolean {
    return this.c.lua_isnumber(this.state, at) !== 0;
  }

  /** Whether the value is a string, or a number, which converts to one. */
  isTextual(at: number): boolean {
    const type = this.type(at);
    return type === LuaType.string || type === LuaType.number;
  }

  number(at: number): number {
    return this.c.lua_tonumber(this.state, at);
  }

  /** A string's bytes, valid until the next call into Lua. A number is converted in place; other values are empty. */
  view(at: number): Buffer {
    const address = this.c.lua_tolstring(this.state, at, this.#scratch);
    const { heap } = this.machine;
    return heap.subarray(address, address + heap.readUInt32LE(this.#scratch));
  }

  text(at: number): string {
    return this.view(at).toString('latin1');
  }

  /** An argument that must be a number. Like the other checks, it raises Lua's usual error. */
  checkNumber(at: number): number {
    return this.c.luaL_checknumber(this.state, at);
  }

  checkInteger(at: number): number {
    return this.c.luaL_checkinteger(this.state, at);
  }

  checkText(at: number): string {
    this.c.luaL_checklstring(this.state, at, 0);
    return this.text(at);
  }

  /** Pushes a value. `null` is nil. */
  push(value: string | Uint8Array | number | boolean | null): void {
    if (value === null) this.c.lua_pushnil(this.state);
    else if (typeof value === 'number') this.c.lua_pushnumber(this.state, value);
    else if (typeof value === 'boolean') this.c.lua_pushboolean(this.state, Number(value));
    else this.#withBytes(value, (address) => this.c.lua_pushlstring(this.state, address, value.length));
  }

  /** Pushes a value and returns 1, to end a `LuaFunction`. */
  returns(value: Parameters<Lua['push']>[0]): number {
    this.push(value);
    return 1;
  }

  pushCopy(at: number): void {
    this.c.lua_pushvalue(this.state, at);
  }

  pushTable(): void {
    this.c.lua_createtable(this.state, 0, 0);
  }

  /** Pushes a function. Each call takes a slot in the function table for good, so use it only during setup. */
  pushFunction(call: LuaFunction): void {
    const pointer = this.machine.pointerTo((state) => call(new Lua(this.machine, state, this.#scratch)));
    this.c.lua_pushcclosure(this.state, pointer, 0);
  }

  /** Pops a value and stores it at a position of the stack. */
  replace(at: number): void {
    this.c.lua_replace(this.state, at);
  }

  /** Pushes a field of the table at the absolute position `table`, ignoring metatables. Returns its type. */
  getField(table: number, name: string | number): number {
    this.push(name);
    this.c.lua_rawget(this.state, table);
    return this.type(-1);
  }

  /** Pops a value into a field of the table at the absolute position `table`, ignoring metatables. */
  setField(table: number, name: string | number): void {
    this.push(name);
    this.c.lua_insert(this.state, -2);
    this.c.lua_rawset(this.state, table);
  }

  /** Sets fields of the table at the absolute position `table`. Functions are allowed only during setup. */
  setFields(table: number, fields: Readonly<Record<string, LuaFunction | string | number | boolean | null>>): void {
    for (const [name, value] of Object.entries(fields)) {
      if (typeof value === 'function') this.pushFunction(value);
      else this.push(value);
      this.setField(table, name);
    }
  }

  /** Calls `visit` for each pair of a table, with the key at -2 and the value at -1. It must leave both unchanged. */
  forEachPair(table: number, visit: () => void): void {
    this.push(null);
    while (this.c.lua_next(this.state, table) !== 0) {
      visit();
      this.pop();
    }
  }

  /** The C function in a field of a table. Called directly, it works on the caller's own arguments. */
  cFunctionIn(table: number, name: string): CFunction {
    this.getField(table, name);
    const pointer = this.c.lua_tocfunction(this.state, -1);
    this.pop();
    return this.c.__indirect_function_table.get(pointer);
  }

  /** Compiles source text and pushes the function, or pushes the error and returns false. Never loads bytecode. */
  load(source: string | Uint8Array, name: string): boolean {
    const bytes = typeof source === 'string' ? Buffer.from(source, 'latin1') : source;
    // Lua treats a chunk that starts with ESC as bytecode, which it does not verify. A space prevents that.
    const text = bytes[0] === 0x1b ? Buffer.concat([Buffer.from(' '), bytes]) : bytes;
    const terminatedName = Buffer.from(`${name}\0`, 'latin1');
    const status = this.#withBytes(Buffer.concat([terminatedName, text]), (address) =>
      this.c.luaL_loadbuffer(this.state, address + terminatedName.length, text.length, address),
    );
    return status === 0;
  }

  /** The function `level` frames up the call stack; `undefined` if there is none. A C function has the line -1. */
  frame(level: number): { readonly source: string; readonly line: number } | undefined {
    return this.#withBytes('Sl\0', (what) => {
      // A `lua_Debug` in the rest of the scratch buffer. It has `source` at offset 16 and `currentline` at offset 20.
      const debug = what + 8;
      if (this.c.lua_getstack(this.state, level, debug) === 0) return undefined;
      this.c.lua_getinfo(this.state, what, debug);
      const { heap } = this.machine;
      return { source: this.#cText(heap.readUInt32LE(debug + 16)), line: heap.readInt32LE(debug + 20) };
    });
  }

  /** Raises the value on top of the stack as a Lua error. */
  raise(): never {
    this.c.lua_error(this.state);
    throw new Error('lua_error returned');
  }

  /** Raises a message, prefixed with the position in the script. */
  fail(message: string): never {
    this.c.luaL_where(this.state, 1);
    this.push(message);
    this.c.lua_concat(this.state, 2);
    return this.raise();
  }

  /** Raises "bad argument #N to 'f' (message)". */
  failArgument(at: number, message: string): never {
    this.#withBytes(`${message}\0`, (address) => this.c.luaL_argerror(this.state, at, address));
    throw new Error('luaL_argerror returned');
  }

  /** Stops the script if it made the worker hold too many bytes outside the interpreter's memory. */
  limitBytes(bytes: number): void {
    const { memoryBytesMax } = this.machine;
    if (bytes > memoryBytesMax / 2) throw new Abort(outOfMemory(memoryBytesMax));
  }

  /** Copies bytes into the interpreter's memory for the duration of `use`. */
  #withBytes<T>(bytes: string | Uint8Array, use: (address: number) => T): T {
    const isShort = bytes.length <= scratchBytes;
    const address = isShort ? this.#scratch : this.c.malloc(bytes.length);
    if (typeof bytes === 'string') this.machine.heap.write(bytes, address, 'latin1');
    else this.machine.heap.set(bytes, address);
    const result = use(address);
    if (!isShort) this.c.free(address);
    return result;
  }

  #cText(address: number): string {
    const { heap } = this.machine;
    return heap.toString('latin1', address, heap.indexOf(0, address));
  }
}
