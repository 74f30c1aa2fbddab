/**
 * Lua 5.1 as a bare WebAssembly instance. Only the binary of wasmoon-lua5.1 is used. Its JavaScript would give
 * Lua a file system, `system()` and a bridge to JavaScript objects, and would decode Lua's byte strings as UTF-8.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { Abort, outOfMemory } from '../jobs.js';

type Imports = Record<string, Record<string, (...args: number[]) => unknown>>;

/** The part of the global that is used here. Its types come only with the DOM library. */
declare const WebAssembly: {
  readonly Module: {
    new (bytes: Uint8Array): object;
    imports(module: object): readonly { readonly module: string; readonly name: string }[];
  };
  readonly Instance: new (module: object, imports: Imports) => { readonly exports: unknown };
};

/** An exported C function. Pointers, integers and doubles are all numbers. */
export type CFunction = (...args: number[]) => number;

type LuaName =
  | `lua_${'call' | 'checkstack' | 'concat' | 'createtable' | 'error' | 'gc' | 'getinfo' | 'getstack' | 'gettop'}`
  | `lua_${'insert' | 'isnumber' | 'next' | 'pcall' | 'rawget' | 'rawgeti' | 'rawset' | 'rawseti' | 'replace'}`
  | `lua_${'getmetatable' | 'setmetatable' | 'settop' | 'type' | 'typename'}`
  | `lua_push${'boolean' | 'cclosure' | 'lightuserdata' | 'lstring' | 'nil' | 'number' | 'value'}`
  | `lua_to${'boolean' | 'cfunction' | 'lstring' | 'number'}`
  | `luaL_${'argerror' | 'checkinteger' | 'checklstring' | 'checknumber' | 'checkstack' | 'checktype'}`
  | `luaL_${'loadbuffer' | 'newstate' | 'where'}`
  | `luaopen_${'base' | 'math' | 'string' | 'table'}`;

type RuntimeName =
  | 'malloc'
  | 'free'
  | 'setThrew'
  | 'emscripten_stack_get_current'
  | '_emscripten_stack_restore'
  | 'emscripten_stack_init'
  | 'emscripten_stack_get_base'
  | 'emscripten_stack_get_end'
  | '__wasm_call_ctors';

/** Lua's C API, and the exports of Emscripten's runtime. */
export interface Exports extends Readonly<Record<LuaName | RuntimeName, CFunction>> {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number };
  readonly __indirect_function_table: {
    get(index: number): CFunction;
    set(index: number, value: CFunction): void;
    grow(entries: number): number;
  };
}

const pageBytes = 65_536;

/** Thrown to unwind the WebAssembly stack for C's `longjmp`, with which Lua raises errors. */
const longjmp = Symbol('longjmp');

/**
 * A function table accepts only WebAssembly functions. This module turns a JavaScript function into one:
 * `(module (import "e" "f" (func (param i32) (result i32))) (export "f" (func 0)))`.
 */
const adapterBytes = Buffer.from(
  '0061736d01000000' + '01060160017f017f' + '020701016501660000' + '07050101660000',
  'hex',
);

/** One instance, whose memory can be saved and restored. */
export class Machine {
  readonly c: Exports;
  /** The instance's memory. Growth replaces the buffer, so do not keep it across a call into Lua. */
  heap: Buffer;
  memoryBytesMax: number;
  readonly #adapter = new WebAssembly.Module(adapterBytes);
  #saved: readonly { readonly address: number; readonly bytes: Uint8Array }[] = [];

  constructor(memoryBytesMax: number) {
    this.memoryBytesMax = memoryBytesMax;
    const path = createRequire(import.meta.url).resolve('wasmoon-lua5.1/dist/liblua5.1.wasm');
    const module = new WebAssembly.Module(readFileSync(path));
    this.c = new WebAssembly.Instance(module, this.#importsOf(module)).exports as Exports;
    this.heap = Buffer.from(this.c.memory.buffer);
    this.c.emscripten_stack_init();
    this.c.__wasm_call_ctors();
  }

  /** A C function pointer to `call`, which takes a `lua_State` and returns the number of its results. */
  pointerTo(call: CFunction): number {
    const { f } = new WebAssembly.Instance(this.#adapter, { e: { f: call } }).exports as { f: CFunction };
    const table = this.c.__indirect_function_table;
    const pointer = table.grow(1);
    table.set(pointer, f);
    return pointer;
  }

  /** Saves the state for `restore`. The memory holds the static data, then the C stack, then the heap. */
  save(): void {
    // The allocator marks the end of its heap, and the memory behind that mark has never been written.
    const words = new Int32Array(this.c.memory.buffer);
    let count = words.length;
    while (words[count - 1] === 0) count--;
    const end = count * words.BYTES_PER_ELEMENT;
    const part = (from: number, to: number) => ({ address: from, bytes: new Uint8Array(this.heap.subarray(from, to)) });
    this.#saved = [part(0, this.c.emscripten_stack_get_end()), part(this.c.emscripten_stack_get_base(), end)];
  }

  /** Returns to the saved state, including that of `malloc`. It works even after an exception interrupted Lua. */
  restore(): void {
    for (const { address, bytes } of this.#saved) this.heap.set(bytes, address);
    this.c._emscripten_stack_restore(this.c.emscripten_stack_get_base());
  }

  /** Memory management and error handling. Every other import, such as those for files and processes, throws. */
  #importsOf(module: object): Imports {
    const provided: Imports[string] = {
      emscripten_resize_heap: (bytes) => this.#grow(bytes >>> 0),
      _emscripten_throw_longjmp: () => {
        throw longjmp;
      },
      invoke_vii: (pointer, first, second) => this.#invoke(pointer, first, second),
      // The C runtime reads the environment at startup, and finds it empty.
      environ_sizes_get: (count, bytes) => {
        this.heap.writeUInt32LE(0, count);
        this.heap.writeUInt32LE(0, bytes);
        return 0;
      },
      environ_get: () => 0,
    };
    const imports: Imports = {};
    for (const { module: group, name } of WebAssembly.Module.imports(module)) {
      const denied = (): never => {
        throw new Error(`${name} is not available to scripts`);
      };
      imports[group] = { ...imports[group], [name]: provided[name] ?? denied };
    }
    return imports;
  }

  /** Emscripten's side of `setjmp`. Other exceptions pass through, so Lua cannot catch them. */
  #invoke(pointer: number, first: number, second: number): void {
    const stackPointer = this.c.emscripten_stack_get_current();
    try {
      this.c.__indirect_function_table.get(pointer)(first, second);
    } catch (thrown) {
      if (thrown !== longjmp) throw thrown;
      this.c._emscripten_stack_restore(stackPointer);
      this.c.setThrew(1, 0);
    }
  }

  #grow(neededBytes: number): number {
    if (neededBytes > this.memoryBytesMax) throw new Abort(outOfMemory(this.memoryBytesMax));
    const bytes = Math.min(Math.max(neededBytes, 1.5 * this.heap.length), this.memoryBytesMax);
    this.c.memory.grow(Math.ceil((bytes - this.heap.length) / pageBytes));
    this.heap = Buffer.from(this.c.memory.buffer);
    return 1;
  }
}
