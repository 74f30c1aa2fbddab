/** Redis's conversions between replies and Lua values. */

import type { Reply, RespVersion } from '../../resp-reply.js';
import { Abort, mebibytes, stopped } from '../jobs.js';
import { ByteSink } from './byte-sink.js';
import { type Lua, LuaType } from './lua.js';
import { doubleText, toInt64 } from './numbers.js';

/** The longest error message. The gateway's main thread handles it as text. */
const messageBytesMax = 65_536;

/** A deeper table, such as one that contains itself, is cut off with an error element. */
const depthMax = 1000;

/** Text that is safe in a line of RESP. Redis treats it as a C string, which ends at a zero byte. */
export const oneLine = (text: string): string =>
  (text.slice(0, messageBytesMax).split('\0', 1)[0] as string).replace(/[\r\n]/g, ' ');

/** An error message as Redis sends it, without line breaks at its ends. */
export const errorLine = (text: string): string => {
  let start = 0;
  let end = text.length;
  while (start < end && '\r\n'.includes(text.charAt(start))) start++;
  while (start < end && '\r\n'.includes(text.charAt(end - 1))) end--;
  return oneLine(text.slice(start, end));
};

/** Pushes a table with one field, such as `{err = message}`. */
export const pushTagged = (lua: Lua, field: string, text: string): void => {
  lua.pushTable();
  lua.setFields(lua.top, { [field]: text });
};

/** The string in a field of the value at the absolute position `at`, if that is a table with such a field. */
export const textField = (lua: Lua, at: number, field: string): string | undefined => {
  if (lua.type(at) !== LuaType.table) return undefined;
  const text = lua.getField(at, field) === LuaType.string ? lua.text(-1) : undefined;
  lua.pop();
  return text;
};

/** Pushes a list. */
export const pushList = <T>(lua: Lua, items: readonly T[], push: (item: T) => void): void => {
  lua.reserve(4);
  lua.pushTable();
  for (const [index, item] of items.entries()) {
    push(item);
    lua.c.lua_rawseti(lua.state, -2, index + 1);
  }
};

/** Pushes the reply of a command. `version` is the one that the script chose with `redis.setresp`. */
export const pushReply = (lua: Lua, reply: Reply, version: RespVersion): void => {
  const absent = version === 2 ? false : null;
  if (reply.tag === 'simple') pushTagged(lua, 'ok', reply.text);
  else if (reply.tag === 'error') pushTagged(lua, 'err', reply.message);
  else if (reply.tag === 'integer') lua.push(Number(reply.value));
  else if (reply.tag === 'bulk')
    lua.push(typeof reply.value === 'string' ? Buffer.from(reply.value) : (reply.value ?? absent));
  else if (reply.tag !== 'array') throw new Error(`no command for scripts has a reply of the kind ${reply.tag}`);
  else if (reply.items === null) lua.push(absent);
  else pushList(lua, reply.items, (item) => pushReply(lua, item, version));
};

/** How a script's result is sent. */
export interface ResultFormat {
  /** The protocol version of the client's connection. */
  readonly clientVersion: RespVersion;
  /** The version that the script chose with `redis.setresp`. */
  readonly scriptVersion: RespVersion;
  readonly bytesMax: number;
}

class ResultEncoder {
  readonly #lua: Lua;
  readonly #format: ResultFormat;
  readonly #isResp3: boolean;
  readonly out: ByteSink;

  constructor(lua: Lua, format: ResultFormat) {
    this.#lua = lua;
    this.#format = format;
    this.#isResp3 = format.clientVersion === 3;
    this.out = new ByteSink((length) => {
      if (length > format.bytesMax) throw new Abort(stopped(`returned more than ${mebibytes(format.bytesMax)}`));
    });
  }

  /** Encodes the value on top of the stack, and pops it. */
  value(depth: number): void {
    const lua = this.#lua;
    const at = lua.top;
    const type = lua.type(at);
    if (depth > depthMax || !lua.reserve(6)) this.#line('-ERR reached lua stack limit');
    else if (type === LuaType.string) this.#bulk('$', lua.view(at));
    else if (type === LuaType.number) this.#line(`:${toInt64(lua.number(at))}`);
    else if (type === LuaType.boolean) this.#boolean(lua.boolean(at));
    else if (type !== LuaType.table) this.#nil();
    else if (!this.#scalarTable(at) && !this.#collection(at, depth + 1)) this.#list(at, depth + 1);
    lua.top = at - 1;
  }

  #line(text: string): void {
    this.out.write(`${text}\r\n`);
  }

  #nil(): void {
    this.#line(this.#isResp3 ? '_' : '$-1');
  }

  #bulk(marker: string, content: string | Uint8Array): void {
    this.#line(`${marker}${content.length}`);
    this.out.write(content);
    this.#line('');
  }

  /** A type that only RESP3 has, and that RESP2 sends as a string. */
  #typed(marker: string, text: string): void {
    if (this.#isResp3) this.#line(marker + text);
    else this.#bulk('$', text);
  }

  #boolean(value: boolean): void {
    if (this.#format.scriptVersion === 3 && this.#isResp3) this.#line(value ? '#t' : '#f');
    else if (this.#format.scriptVersion === 3 || value) this.#line(`:${Number(value)}`);
    else this.#nil();
  }

  /** Pushes a field if it has this type, and returns whether it did. */
  #has(table: number, field: string, type: number): boolean {
    if (this.#lua.getField(table, field) === type) return true;
    this.#lua.pop();
    return false;
  }

  /** Encodes a table such as `{ok = text}`. Returns false for any other. */
  #scalarTable(table: number): boolean {
    const lua = this.#lua;
    if (this.#has(table, 'err', LuaType.string)) this.#line(`-${errorLine(lua.text(-1))}`);
    else if (this.#has(table, 'ok', LuaType.string)) this.#line(`+${oneLine(lua.text(-1))}`);
    else if (this.#has(table, 'double', LuaType.number)) this.#typed(',', doubleText(lua, lua.number(-1)));
    else if (this.#has(table, 'big_number', LuaType.string)) this.#typed('(', oneLine(lua.text(-1)));
    else return this.#has(table, 'verbatim_string', LuaType.table) && this.#verbatim(lua.top);
    return true;
  }

  #verbatim(table: number): boolean {
    const format = textField(this.#lua, table, 'format');
    const text = textField(this.#lua, table, 'string');
    if (format === undefined || text === undefined) return false;
    if (this.#isResp3) this.#bulk('=', `${format.slice(0, 3).padEnd(3)}:${text}`);
    else this.#bulk('$', text);
    return true;
  }

  /** Encodes `{map = table}` or `{set = table}`. Returns false for any other table. */
  #collection(table: number, depth: number): boolean {
    const lua = this.#lua;
    const isMap = this.#has(table, 'map', LuaType.table);
    if (!isMap && !this.#has(table, 'set', LuaType.table)) return false;
    const members = lua.top;
    let count = 0;
    lua.forEachPair(members, () => count++);
    if (this.#isResp3) this.#line(`${isMap ? '%' : '~'}${count}`);
    else this.#line(`*${isMap ? 2 * count : count}`);
    lua.forEachPair(members, () => {
      for (const at of isMap ? [-2, -1] : [-2]) {
        lua.pushCopy(at);
        this.value(depth);
      }
    });
    return true;
  }

  /** Encodes the elements up to the first nil. */
  #list(table: number, depth: number): void {
    const lua = this.#lua;
    let count = 0;
    for (; lua.getField(table, count + 1) !== LuaType.nil; count++) lua.pop();
    this.#line(`*${count}`);
    for (let index = 1; index <= count; index++) {
      lua.getField(table, index);
      this.value(depth);
    }
  }
}

/**
 * Pops a script's result and returns it in RESP. Encoding it here keeps a result with millions of elements off the
 * thread that replicates.
 */
export const encodeResult = (lua: Lua, format: ResultFormat): Uint8Array => {
  const encoder = new ResultEncoder(lua, format);
  encoder.value(0);
  return encoder.out.bytes;
};
