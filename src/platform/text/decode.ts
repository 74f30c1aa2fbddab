/** Turns the bytes of a text file into text with `\n` line endings, whichever way an editor or a shell saved it. */
import { TextError } from './text-error.js';

/** The encodings that are read. */
export type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be';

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

/** The encoding is never guessed, because a wrong guess would change the file's values. */
const encodingOf = ([first, second]: Uint8Array): Encoding => {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
};

/** `text` with `\n` line endings. `\r\r\n` counts as one: it is what a second conversion to CRLF leaves. */
export const withLineFeeds = (text: string): string => text.replace(/\r\r\n|\r\n?/g, '\n');

const lineFeedsIn = (text: string): number => {
  let count = 0;
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count++;
  return count;
};

const notText = (line: number, found: string): TextError =>
  new TextError(line, `found ${found}; save the file as UTF-8, or as UTF-16 with a byte order mark`);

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
    // UTF-16 without a BOM can be valid UTF-8. Its first character, which is ASCII in all our formats, has a zero byte.
    if (decoder === undefined && bytes.subarray(0, 2).includes(0)) throw notText(1, 'a zero byte');
    decoder ??= new TextDecoder(encodingOf(bytes), { fatal: true });
    let text: string;
    try {
      text = heldBack + decoder.decode(bytes, { stream: !isLast });
    } catch {
      const valid = withLineFeeds(heldBack + validStart(bytes, decoder.encoding as Encoding));
      throw notText(line + lineFeedsIn(valid), `bytes that are not valid ${decoder.encoding.toUpperCase()}`);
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
export const decodeText = (bytes: Uint8Array): DecodedText => {
  const encoding = encodingOf(bytes);
  const text = [...decodeChunks([bytes])].join('');
  const zeroAt = text.indexOf('\0');
  if (zeroAt >= 0) throw notText(1 + lineFeedsIn(text.slice(0, zeroAt)), 'a zero byte');
  const start = new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes.subarray(0, 65_536));
  return { text, style: { encoding, hasBom: start.startsWith(bom), lineEnding: /\r\n?|\n/.exec(start)?.[0] ?? '\n' } };
};

/** The bytes of `text` saved in `style`. */
export const encodeText = (text: string, { encoding, hasBom, lineEnding }: TextStyle): Uint8Array => {
  const saved = (hasBom ? bom : '') + text.replaceAll('\n', lineEnding);
  return encoding === 'utf-16be' ? Buffer.from(saved, 'utf16le').swap16() : Buffer.from(saved, encoding);
};
