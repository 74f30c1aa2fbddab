/** Turns the bytes of a text file into text with `\n` line endings, whichever way an editor or a shell saved it. */
import { TextError } from './text-error.js';

/** The encodings that are read. */
export type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be' | 'latin1';

/** How a file was saved, so that it can be written back the same way. */
export interface TextStyle {
  readonly encoding: Encoding;
  readonly hasBom: boolean;
  readonly lineEnding: string;
}

/** The contents of a file. `text` has no byte order mark (BOM), and its lines end with `\n`. */
export interface DecodedText {
  readonly text: string;
  readonly style: TextStyle;
}

const bom = '\ufeff';

/** UTF-16 without a BOM is recognized by the zero byte in its first character, which is ASCII in all our formats. */
const encodingOf = ([first, second]: Uint8Array): Encoding => {
  if (second === undefined) return 'utf-8';
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be';
  return 'utf-8';
};

/** `text` with `\n` line endings. `\r\r\n` counts as one: it is what a second conversion to CRLF leaves. */
export const withLineFeeds = (text: string): string => text.replace(/\r\r\n|\r\n?/g, '\n');

const lineFeedsIn = (text: string): number => {
  let count = 0;
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count++;
  return count;
};

const expected = 'expected text in UTF-8 or UTF-16';

/** The text of `bytes` up to the first invalid sequence. The chunk may start inside a UTF-8 character. */
const validStart = (bytes: Uint8Array, encoding: Encoding): string =>
  /^\ufffd{0,3}[^\ufffd]*/.exec(new TextDecoder(encoding).decode(bytes))?.[0] ?? '';

/**
 * Decodes a stream. The first chunk must hold at least two bytes unless it is the only one. Throws a `TextError` on
 * bytes that are not text.
 */
export function* decodeChunks(chunks: Iterable<Uint8Array>): Generator<string, undefined> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let line = 1;
  // Carriage returns at the end of a chunk may belong to a line ending that the next chunk completes.
  let heldBack = '';
  const decode = (bytes: Uint8Array, isLast: boolean): string => {
    decoder ??= new TextDecoder(encodingOf(bytes), { fatal: true });
    let text: string;
    try {
      text = heldBack + decoder.decode(bytes, { stream: !isLast });
    } catch {
      const valid = withLineFeeds(heldBack + validStart(bytes, decoder.encoding as Encoding));
      const found = `found bytes that are not valid ${decoder.encoding.toUpperCase()}`;
      throw new TextError(line + lineFeedsIn(valid), `${found}; ${expected}`);
    }
    heldBack = isLast ? '' : (/\r*$/.exec(text.slice(-2))?.[0] ?? '');
    const normal = withLineFeeds(text.slice(0, text.length - heldBack.length));
    line += lineFeedsIn(normal);
    return normal;
  };
  for (const bytes of chunks) yield decode(bytes, false);
  yield decode(new Uint8Array(), true);
  return undefined;
}

/** Decodes a whole file. Throws a `TextError` on bytes that are not text. */
export const decodeText = (bytes: Uint8Array, allowsLatin1 = false): DecodedText => {
  let encoding = encodingOf(bytes);
  let text: string;
  try {
    text = [...decodeChunks([bytes])].join('');
  } catch (error) {
    if (!allowsLatin1 || encoding !== 'utf-8') throw error;
    encoding = 'latin1';
    text = withLineFeeds(Buffer.from(bytes).toString('latin1'));
  }
  const zeroAt = text.indexOf('\0');
  if (zeroAt >= 0) throw new TextError(1 + lineFeedsIn(text.slice(0, zeroAt)), `found a zero byte; ${expected}`);
  const start = new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes.subarray(0, 65_536));
  return { text, style: { encoding, hasBom: start.startsWith(bom), lineEnding: /\r\n?|\n/.exec(start)?.[0] ?? '\n' } };
};

/** The bytes of `text` saved in `style`. Text that Latin-1 cannot hold is saved as UTF-8. */
export const encodeText = (text: string, { encoding, hasBom, lineEnding }: TextStyle): Uint8Array => {
  const saved = (hasBom ? bom : '') + text.replaceAll('\n', lineEnding);
  if (encoding === 'utf-16le') return Buffer.from(saved, 'utf16le');
  if (encoding === 'utf-16be') return Buffer.from(saved, 'utf16le').swap16();
  return Buffer.from(saved, encoding === 'latin1' && !/[\u0100-\uffff]/.test(saved) ? 'latin1' : 'utf8');
};
