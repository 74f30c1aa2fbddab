/**
 * `cjson.decode`, with the default settings of Lua CJSON 2.1. `JSON.parse` cannot serve: strings are bytes, CJSON
 * accepts more forms of numbers, and scripts see its error messages.
 */
import { ByteSink } from './byte-sink.js';
import { jsonDepthMax } from './json-encoder.js';
import type { Lua, LuaFunction } from './lua.js';

/** `kind` is CJSON's name of the token, or its description of a lexical error. */
interface Token {
  readonly kind: string;
  readonly at: number;
  readonly value?: Uint8Array | number | boolean;
}

const punctuation: Readonly<Record<string, string>> = {
  '{': 'T_OBJ_BEGIN',
  '}': 'T_OBJ_END',
  '[': 'T_ARR_BEGIN',
  ']': 'T_ARR_END',
  ':': 'T_COLON',
  ',': 'T_COMMA',
  '\0': 'T_END',
};

const escaped: Readonly<Record<string, string>> = {
  '"': '"',
  '\\': '\\',
  '/': '/',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
};

const space = /[ \t\r\n]*/y;
const word = /true|false|null/y;
const numeral = /[-+]?(?:inf(?:inity)?|nan|0x[\da-f]+|(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?)/iy;
const plainText = /[^"\\\0]*/y;
/** A surrogate pair, or a code unit that is no surrogate. */
const unicodeEscape = /\\u[dD][89abAB][\da-fA-F]{2}\\u[dD][c-fC-F][\da-fA-F]{2}|\\u(?![dD][89a-fA-F])[\da-fA-F]{4}/y;

const numberOf = (text: string): number => {
  const digits = text.replace(/^[-+]/, '');
  const magnitude = /^i/i.test(digits) ? Infinity : Number(digits);
  return text.startsWith('-') ? -magnitude : magnitude;
};

class JsonDecoder {
  readonly #lua: Lua;
  readonly #text: string;
  #at = 0;

  constructor(lua: Lua, text: string) {
    this.#lua = lua;
    this.#text = text;
  }

  /** Pushes the value of the whole text. */
  document(): void {
    this.#value(this.#next(), 0);
    this.#expect(this.#next(), 'T_END', 'the end');
  }

  /** Consumes a match of a sticky pattern. */
  #take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    return found;
  }

  #next(): Token {
    this.#take(space);
    const at = this.#at;
    const first = this.#text[at] ?? '\0';
    const kind = punctuation[first];
    if (kind !== undefined || first === '"') this.#at++;
    if (kind !== undefined) return { kind, at };
    if (first === '"') return this.#string(at);
    const name = this.#take(word);
    if (name !== undefined)
      return name === 'null' ? { kind: 'T_NULL', at } : { kind: 'T_BOOLEAN', at, value: name === 'true' };
    const number = first === '.' ? undefined : this.#take(numeral);
    if (number !== undefined) return { kind: 'T_NUMBER', at, value: numberOf(number) };
    return { kind: first === '-' || first === '+' ? 'invalid number' : 'invalid token', at };
  }

  #string(start: number): Token {
    const out = new ByteSink((length) => this.#lua.limitBytes(length));
    for (;;) {
      out.write(this.#take(plainText) ?? '');
      const at = this.#at;
      if (this.#text[at] === '"') break;
      if (this.#text[at] !== '\\') return { kind: 'unexpected end of string', at };
      const letter = this.#text[at + 1] ?? '';
      if (letter === 'u') {
        const units = this.#take(unicodeEscape);
        if (units === undefined) return { kind: 'invalid unicode escape code', at };
        out.write(Buffer.from(JSON.parse(`"${units}"`) as string));
      } else {
        const character = escaped[letter];
        if (character === undefined) return { kind: 'invalid escape code', at };
        out.write(character);
        this.#at += 2;
      }
    }
    this.#at++;
    return { kind: 'T_STRING', at: start, value: out.bytes };
  }

  #unexpected({ kind, at }: Token, expected: string): never {
    return this.#lua.fail(`Expected ${expected} but found ${kind} at character ${at + 1}`);
  }

  #expect(token: Token, kind: string, expected: string): void {
    if (token.kind !== kind) this.#unexpected(token, expected);
  }

  #value(token: Token, depth: number): void {
    const lua = this.#lua;
    if (token.value !== undefined) lua.push(token.value);
    else if (token.kind === 'T_NULL') lua.c.lua_pushlightuserdata(lua.state, 0);
    else if (token.kind === 'T_ARR_BEGIN') this.#table('array', depth + 1);
    else if (token.kind === 'T_OBJ_BEGIN') this.#table('object', depth + 1);
    else this.#unexpected(token, 'value');
  }

  #table(shape: 'array' | 'object', depth: number): void {
    const lua = this.#lua;
    if (depth > jsonDepthMax || !lua.reserve(4))
      lua.fail(`Found too many nested data structures (${depth}) at character ${this.#at}`);
    const end = shape === 'array' ? 'T_ARR_END' : 'T_OBJ_END';
    lua.pushTable();
    let token = this.#next();
    if (token.kind === end) return;
    for (let index = 1; ; index++) {
      if (shape === 'array') lua.push(index);
      else {
        this.#expect(token, 'T_STRING', 'object key string');
        this.#value(token, depth);
        this.#expect(this.#next(), 'T_COLON', 'colon');
        token = this.#next();
      }
      this.#value(token, depth);
      lua.c.lua_rawset(lua.state, -3);
      token = this.#next();
      if (token.kind === end) return;
      this.#expect(token, 'T_COMMA', `comma or ${shape} end`);
      token = this.#next();
    }
  }
}

/** `cjson.decode(text)`. */
export const decodeJson: LuaFunction = (lua) => {
  if (lua.top !== 1) lua.failArgument(1, 'expected 1 argument');
  const text = lua.checkText(1);
  if (text.length >= 2 && text.slice(0, 2).includes('\0')) lua.fail('JSON parser does not support UTF-16 or UTF-32');
  new JsonDecoder(lua, text).document();
  return 1;
};
