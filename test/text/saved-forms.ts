/** The ways in which editors and shells save the same text. Written apart from the product's encoder. */
import * as fc from 'fast-check';

const encodings = {
  'utf-8': (text: string) => Buffer.from(text, 'utf8'),
  'utf-16le': (text: string) => Buffer.from(text, 'utf16le'),
  'utf-16be': (text: string) => Buffer.from(text, 'utf16le').swap16(),
};

/** The bytes of `text` with any encoding, BOM, mix of line endings, trailing blanks and number of final newlines. */
export const savedForms = (text: string): fc.Arbitrary<Buffer> => {
  const lines = text.trimEnd().split('\n');
  const perLine = <A>(one: fc.Arbitrary<A>) => fc.array(one, { minLength: lines.length, maxLength: lines.length });
  // A lone CR before an empty line that ends with LF would be one CRLF, so lone CRs are not mixed with the others.
  const endings = fc.oneof(perLine(fc.constantFrom('\n', '\r\n', '\r\r\n')), perLine(fc.constant('\r')));
  return fc
    .record({
      encoding: fc.constantFrom('utf-8', 'utf-16le', 'utf-16be'),
      bom: fc.constantFrom('', '\ufeff'),
      endings,
      blanks: perLine(fc.constantFrom('', '', ' ', ' \t ')),
      finalNewlines: fc.constantFrom(0, 1, 3),
    })
    .map(({ encoding, bom, endings, blanks, finalNewlines }) => {
      const saved = lines.map(
        (line, i) => line + blanks[i] + endings[i].repeat(i < lines.length - 1 ? 1 : finalNewlines),
      );
      return encodings[encoding]((encoding === 'utf-8' ? bom : '\ufeff') + saved.join(''));
    });
};
