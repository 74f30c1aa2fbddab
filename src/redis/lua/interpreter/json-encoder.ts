/** `cjson.encode`, with the default settings of Lua CJSON 2.1. */
import { ByteSink } from './byte-sink.js';
import { type Lua, type LuaFunction, LuaType } from './lua.js';
import { formatDouble } from './numbers.js';

/** The deepest nesting that is encoded or decoded. */
export const jsonDepthMax = 1000;

const shortEscapes: Readonly<Record<string, string>> = {
  '"': '\\"',
  '\\': '\\\\',
  '/': '\\/',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
};

/** For each byte, its escape sequence if it needs one. */
const escapes = Array.from({ length: 256 }, (_, byte): string | undefined => {
  const isControl = byte < 0x20 || byte === 0x7f;
  return (
    shortEscapes[String.fromCharCode(byte)] ?? (isControl ? `\\u${byte.toString(16).padStart(4, '0')}` : undefined)
  );
});

class JsonEncoder {
  readonly #lua: Lua;
  readonly out: ByteSink;

  constructor(lua: Lua) {
    this.#lua = lua;
    this.out = new ByteSink((length) => lua.limitBytes(length));
  }

  /** Encodes the value on top of the stack, and leaves it there. */
  value(depth: number): void {
    const lua = this.#lua;
    const type = lua.type(-1);
    if (type === LuaType.string) this.#string(-1);
    else if (type === LuaType.number) this.#number(-1);
    else if (type === LuaType.boolean) this.out.write(String(lua.boolean(-1)));
    else if (type === LuaType.table) this.#table(lua.top, depth + 1);
    // `cjson.null` is the only light userdata that a script can obtain.
    else if (type === LuaType.nil || type === LuaType.lightUserdata) this.out.write('null');
    else this.#refuse(-1, 'type not supported');
  }

  #refuse(at: number, reason: string): never {
    return this.#lua.fail(`Cannot serialise ${this.#lua.typeName(at)}: ${reason}`);
  }

  #string(at: number): void {
    const bytes = this.#lua.view(at);
    let copied = 0;
    this.out.write('"');
    for (let i = 0; i < bytes.length; i++) {
      const escaped = escapes[bytes[i] as number];
      if (escaped === undefined) continue;
      if (i > copied) this.out.write(bytes.subarray(copied, i));
      this.out.write(escaped);
      copied = i + 1;
    }
    this.out.write(bytes.subarray(copied));
    this.out.write('"');
  }

  #number(at: number): void {
    const number = this.#lua.number(at);
    if (!Number.isFinite(number)) this.#refuse(at, 'must not be NaN or Inf');
    this.out.write(formatDouble(this.#lua, number, 14));
  }

  /** The largest key if all keys are positive integers, and otherwise 0. */
  #arrayLength(table: number): number {
    const lua = this.#lua;
    let length = 0;
    let count = 0;
    let isArray = true;
    lua.forEachPair(table, () => {
      const key = lua.type(-2) === LuaType.number ? lua.number(-2) : 0;
      isArray &&= Number.isInteger(key) && key >= 1;
      // CJSON keeps the length in a 32-bit int. A larger key overflows it, which makes the table an object.
      if (key > length) length = key < 2 ** 31 ? key : -1;
      count++;
    });
    if (isArray && length > 10 && length > 2 * count) this.#refuse(table, 'excessively sparse array');
    return isArray ? Math.max(length, 0) : 0;
  }

  #table(table: number, depth: number): void {
    const lua = this.#lua;
    if (depth > jsonDepthMax || !lua.reserve(4)) lua.fail(`Cannot serialise, excessive nesting (${depth})`);
    const length = this.#arrayLength(table);
    if (length === 0) {
      this.#object(table, depth);
      return;
    }
    for (let index = 1; index <= length; index++) {
      this.out.write(index === 1 ? '[' : ',');
      lua.getField(table, index);
      this.value(depth);
      lua.pop();
    }
    this.out.write(']');
  }

  #object(table: number, depth: number): void {
    const lua = this.#lua;
    let separator = '';
    this.out.write('{');
    lua.forEachPair(table, () => {
      this.out.write(separator);
      separator = ',';
      if (lua.type(-2) === LuaType.string) this.#string(-2);
      else if (lua.type(-2) === LuaType.number) {
        this.out.write('"');
        this.#number(-2);
        this.out.write('"');
      } else this.#refuse(-2, 'table key must be a number or string');
      this.out.write(':');
      this.value(depth);
    });
    this.out.write('}');
  }
}

/** `cjson.encode(value)`. */
export const encodeJson: LuaFunction = (lua) => {
  if (lua.top !== 1) lua.failArgument(1, 'expected 1 argument');
  const encoder = new JsonEncoder(lua);
  encoder.value(0);
  return lua.returns(encoder.out.bytes);
};
