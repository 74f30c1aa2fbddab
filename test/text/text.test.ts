import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { compareNumbers, Decimal, exactNumber } from '../../src/platform/text/decimal.js';
import { decodeChunks, decodeText, encodeText } from '../../src/platform/text/decode.js';
import { JsonReader } from '../../src/platform/text/json.js';
import { printable, printableLines } from '../../src/platform/text/printable.js';
import { Scanner } from '../../src/platform/text/scanner.js';
import type { TextError } from '../../src/platform/text/text-error.js';
import { parseYaml } from '../../src/platform/text/yaml.js';
import { savedForms } from './saved-forms.js';

const refusal = (read: () => unknown): string => {
  try {
    return `accepted: ${JSON.stringify(read())}`;
  } catch (error) {
    return (error as TextError).in('f');
  }
};

const pieces = <T extends string | Uint8Array>(whole: T, size: number): T[] =>
  Array.from({ length: Math.ceil(whole.length / size) }, (_, i) => whole.slice(i * size, (i + 1) * size) as T);

describe('decoding', () => {
  it('gives the same text wherever the chunks of a stream end', async () => {
    await fc.assert(
      fc.property(savedForms('a é\n\n𝄞 €\nb'), fc.integer({ min: 2, max: 7 }), (bytes, size) => {
        const text = [...decodeChunks(pieces(bytes, size))].join('');
        expect(text.replace(/[ \t]+$/gm, '').trimEnd()).toBe('a é\n\n𝄞 €\nb');
      }),
    );
  });

  it.each([
    Buffer.from('\ufeffa é\r\nb\r\n', 'utf16le'),
    Buffer.from('\ufeffa é\nb\n', 'utf16le').swap16(),
    Buffer.from('\ufeffa é\rb\r'),
    Buffer.from('a é\r\nb\r\n'),
  ])('remembers how a file was saved, so that it is written back the same way (%#)', (bytes) => {
    const { text, style } = decodeText(bytes);
    expect(text).toBe('a é\nb\n');
    expect(bytes.equals(encodeText(text, style))).toBe(true);
  });

  it('refuses binary data', () => {
    expect(refusal(() => decodeText(Buffer.from('ab\ncd\0')))).toMatch(/^f:2: found a zero byte/);
  });
});

describe('JSON', () => {
  const read = (text: string, size = text.length): unknown => {
    const reader = new JsonReader(new Scanner(pieces(text, size)));
    const value = reader.value();
    reader.end();
    return value;
  };

  it('is read as JSON.parse reads it, in chunks of any size', async () => {
    await fc.assert(
      fc.property(fc.jsonValue({ stringUnit: 'binary' }), fc.integer({ min: 1, max: 9 }), (value, size) => {
        const text = JSON.stringify(value, null, size % 2);
        expect(read(text, size)).toEqual(JSON.parse(text));
      }),
    );
    expect(Object.keys(read('{"__proto__":{"a":1}}') as object)).toEqual(['__proto__']);
  });

  it.each([
    ['[1,\n2,]', 'f:2: found "]"; expected a JSON value'],
    ['{"a":1,\n"a":2}', 'f:2: found the field "a" twice in one object; remove one'],
    ['{\n"a":01}', 'f:2: found "01"; expected a JSON value'],
    ['["a\nb"]', 'f:1: found a line break; expected the closing quote of a string'],
    ['["\\q"]', 'f:1: the string "\\q" has an invalid escape or a control character'],
    ['{"a":\ntru', 'f:2: found the end of the file; expected a JSON value. The file may be truncated'],
    ['{}\n{}', 'f:2: found "{}"; expected the end of the file'],
    ['['.repeat(1000), 'f:1: lists and maps are nested more than 256 deep'],
  ])('is refused with the line, what was found and what was expected (%#)', (text, message) => {
    expect(refusal(() => read(text))).toBe(message);
  });
});

describe('YAML', () => {
  const bomb = Array.from({ length: 5 }, (_, i) => `a${i + 1}: &a${i + 1} [${Array(9).fill(`*a${i}`)}]`).join('\n');

  it('may have empty documents around its own, and aliases', () => {
    expect(parseYaml('---\na: &x 1\nb: *x\n---\n# end\n').value).toEqual({ a: 1, b: 1 });
  });

  it.each([
    ['a: 1\n---\nb: 2', /^f:2: found a second YAML document/],
    ['a: 1\nb: *typo', /^f:2: the alias "\*typo" has no anchor/],
    [`a0: &a0 [x]\n${bomb}`, /^f:2: the aliases expand to too many values/],
    [`a: 1\nb: ${'['.repeat(1000)}${']'.repeat(1000)}`, /^f:2: lists and maps are nested more than 256 deep/],
    [`[${'a,'.repeat(100_000)}]`, /^f:1: found more than 200000 YAML tokens/],
    [`${'- '.repeat(1000)}x`, /^f:1: lists and maps are nested more than 256 deep/],
  ])('is refused with its line (%#)', (text, message) => {
    expect(refusal(() => parseYaml(text).value)).toMatch(message);
  });
});

describe('numbers', () => {
  it('keep all digits of integers, and are ordered as integers are', async () => {
    const integer = fc.oneof(fc.bigInt(), fc.bigInt(2n ** 53n - 3n, 2n ** 53n + 3n), fc.bigInt(-3n, 3n));
    await fc.assert(
      fc.property(integer, integer, (a, b) => {
        expect(String(exactNumber(String(a)))).toBe(String(a));
        const order = compareNumbers(exactNumber(String(a)), exactNumber(`${b}.00`));
        expect([order < 0, order > 0]).toEqual([a < b, a > b]);
      }),
    );
  });

  it('are JavaScript numbers only if no digit is lost', () => {
    expect(['1e3', '-0', '0.1', '9007199254740991'].map(exactNumber)).toEqual([1000, 0, 0.1, 2 ** 53 - 1]);
    for (const text of ['9007199254740992', '1767000000.123456789', '1e400', '1e-400'])
      expect(exactNumber(text)).toBeInstanceOf(Decimal);
  });
});

it('printable text has no control characters, and keeps all others', () => {
  expect(printable('é\n\x1b[8m\x9b\u202e𝄞')).toBe('é\\n\\u001b[8m\\u009b\\u202e𝄞');
  expect(printableLines('a\r\nb')).toBe('a\\r\nb');
});
