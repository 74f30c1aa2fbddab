/** The `cmsgpack` library. A general package cannot serve: strings are bytes, and scripts see the errors. */
import { ByteSink } from './byte-sink.js';
import { type Lua, type LuaFunction, LuaType } from './lua.js';

/** A table at this depth is packed as nil, which also ends a cycle. */
const depthMax = 16;

const widths = [1, 2, 4, 8];

class Packer {
  readonly #lua: Lua;
  readonly #scratch = Buffer.alloc(8);
  readonly out: ByteSink;

  constructor(lua: Lua) {
    this.#lua = lua;
    this.out = new ByteSink((length) => lua.limitBytes(length));
  }

  /** Packs the value at the absolute position `at`. */
  value(at: number, depth: number): void {
    const lua = this.#lua;
    const type = lua.type(at);
    if (type === LuaType.string) this.#string(lua.view(at));
    else if (type === LuaType.number) this.#number(lua.number(at));
    else if (type === LuaType.boolean) this.#head(lua.boolean(at) ? 0xc3 : 0xc2);
    else if (type === LuaType.table && depth < depthMax) this.#table(at, depth + 1);
    else this.#head(0xc0);
  }

  /** Writes a tag, and then the low `width` bytes of an integer. */
  #head(tag: number, width = 0, integer = 0): void {
    this.out.write(String.fromCharCode(tag));
    if (width === 0) return;
    this.#scratch.writeBigInt64BE(BigInt(integer));
    this.out.write(this.#scratch.subarray(8 - width));
  }

  /** `tag` stands for a length of two bytes, and the next tag for one of four. */
  #length(tag: number, length: number): void {
    if (length < 2 ** 16) this.#head(tag, 2, length);
    else this.#head(tag + 1, 4, length);
  }

  #string(bytes: Uint8Array): void {
    if (bytes.length < 32) this.#head(0xa0 + bytes.length);
    else if (bytes.length < 256) this.#head(0xd9, 1, bytes.length);
    else this.#length(0xda, bytes.length);
    this.out.write(bytes);
  }

  #number(n: number): void {
    if (!Number.isInteger(n) || n < -(2 ** 63) || n >= 2 ** 63) {
      const isSingle = Math.fround(n) === n;
      this.#head(isSingle ? 0xca : 0xcb);
      this.out.write(
        this.#scratch.subarray(0, isSingle ? this.#scratch.writeFloatBE(n) : this.#scratch.writeDoubleBE(n)),
      );
    } else if (n >= -32 && n < 128) this.#head(n & 0xff);
    else {
      const size = widths.findIndex((width) => (n < 0 ? -2 * n <= 256 ** width : n < 256 ** width));
      this.#head((n < 0 ? 0xd0 : 0xcc) + size, widths[size], n);
    }
  }

  #table(table: number, depth: number): void {
    const lua = this.#lua;
    if (!lua.reserve(4)) lua.fail('stack overflow');
    let [count, keyMax] = [0, 0];
    lua.forEachPair(table, () => {
      const key = lua.type(-2) === LuaType.number ? lua.number(-2) : 0;
      keyMax = Math.max(keyMax, Number.isInteger(key) && key > 0 ? key : Infinity);
      count++;
    });
    const isArray = keyMax === count;
    if (count < 16) this.#head((isArray ? 0x90 : 0x80) + count);
    else this.#length(isArray ? 0xdc : 0xde, count);
    if (isArray)
      for (let index = 1; index <= count; index++) {
        lua.getField(table, index);
        this.value(lua.top, depth);
        lua.pop();
      }
    else
      lua.forEachPair(table, () => {
        this.value(lua.top - 1, depth);
        this.value(lua.top, depth);
      });
  }
}

class Unpacker {
  readonly #lua: Lua;
  readonly #bytes: Buffer;
  offset: number;

  constructor(lua: Lua, bytes: Buffer, offset: number) {
    this.#lua = lua;
    this.#bytes = bytes;
    this.offset = offset;
  }

  /** Pushes the next value. */
  value(): void {
    const lua = this.#lua;
    if (!lua.reserve(4))
      lua.fail('stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)');
    const tag = this.#unsigned(1);
    if (tag >= 0x80 && tag < 0xa0) this.#table(tag & 0xf, tag >= 0x90);
    else if (tag >= 0xdc && tag < 0xe0) this.#table(this.#unsigned(tag & 1 ? 4 : 2), tag < 0xde);
    else lua.push(this.#scalar(tag));
  }

  #scalar(tag: number): Buffer | number | boolean | null {
    if (tag < 0x80 || tag >= 0xe0) return (tag << 24) >> 24;
    if (tag < 0xc0) return this.#take(tag & 0x1f);
    if (tag >= 0xd9) return this.#take(this.#unsigned(2 ** (tag - 0xd9)));
    if (tag === 0xc0) return null;
    if (tag === 0xc2 || tag === 0xc3) return tag === 0xc3;
    if (tag < 0xca || tag > 0xd3) return this.#lua.fail('Bad data format in input.');
    const width = 2 ** (tag & 3);
    const bytes = this.#take(width);
    if (tag < 0xcc) return width === 4 ? bytes.readFloatBE() : bytes.readDoubleBE();
    // Redis reads an unsigned 64-bit integer as a signed one.
    if (width === 8) return Number(bytes.readBigInt64BE());
    return tag < 0xd0 ? bytes.readUIntBE(0, width) : bytes.readIntBE(0, width);
  }

  #table(count: number, isArray: boolean): void {
    const lua = this.#lua;
    lua.pushTable();
    for (let index = 1; index <= count; index++) {
      if (isArray) lua.push(index);
      else this.value();
      this.value();
      lua.c.lua_rawset(lua.state, -3);
    }
  }

  #unsigned(width: number): number {
    return this.#take(width).readUIntBE(0, width);
  }

  #take(length: number): Buffer {
    this.offset += length;
    if (this.offset > this.#bytes.length) this.#lua.fail('Missing bytes in input.');
    return this.#bytes.subarray(this.offset - length, this.offset);
  }
}

/** With a limit or an offset, the first result is the next offset, or -1 at the end. */
const unpack = (lua: Lua, limit: number, offset: number): number => {
  const bytes = Buffer.from(lua.checkText(1), 'latin1');
  const { length } = bytes;
  if (offset < 0 || limit < 0) lua.fail(`Invalid request to unpack with offset of ${offset} and limit of ${length}.`);
  if (offset > length) lua.fail(`Start offset ${offset} greater than input length ${length}.`);
  const takesAll = limit === 0 && offset === 0;
  const unpacker = new Unpacker(lua, bytes, offset);
  let count = 0;
  for (; unpacker.offset < length && (takesAll || count < limit); count++) unpacker.value();
  if (takesAll) return count;
  lua.push(unpacker.offset === length ? -1 : unpacker.offset);
  lua.c.lua_insert(lua.state, -count - 1);
  return count + 1;
};

const offsetAt = (lua: Lua, at: number): number => (lua.type(at) > LuaType.nil ? lua.checkInteger(at) : 0);

/** The fields of `cmsgpack`. */
export const msgpackLibrary: Readonly<Record<string, LuaFunction>> = {
  pack: (lua) => {
    if (lua.top === 0) lua.failArgument(0, 'MessagePack pack needs input.');
    const packer = new Packer(lua);
    for (let at = 1; at <= lua.top; at++) packer.value(at, 0);
    return lua.returns(packer.out.bytes);
  },
  unpack: (lua) => unpack(lua, 0, 0),
  unpack_one: (lua) => unpack(lua, 1, offsetAt(lua, 2)),
  unpack_limit: (lua) => unpack(lua, lua.checkInteger(2), offsetAt(lua, 3)),
};
