/** Puts the inferred lemmas at the end of a module, between two comments that let a later run replace them. */

import { readFileSync } from 'node:fs';
import { decodeText, encodeText } from '../../../platform/text/decode.js';
import { replaceFile } from '../../../platform/text/replace-file.js';
import { parseModule } from '../../syntax/module.js';
import type { Source } from '../../syntax/source.js';

const opening = '\\* BEGIN INFERRED LEMMAS. "ironkeel prove --infer --write" replaces them.';
const closing = '\\* END INFERRED LEMMAS';

/** Replaces the text from `start` up to `end`. */
export interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

const lineStartOf = (text: string, at: number): number => text.lastIndexOf('\n', at - 1) + 1;

/** The edit that removes the last block of inferred lemmas, if there is one. */
export const removalIn = (text: string): Edit | undefined => {
  const start = text.lastIndexOf(`\n${opening}\n`);
  const end = start < 0 ? -1 : text.indexOf(`\n${closing}\n`, start);
  return end < 0 ? undefined : { start: start + 1, end: end + closing.length + 2, text: '' };
};

/** The lines between their two comments. */
export const blockOf = (lines: readonly string[]): string => `${[opening, ...lines, closing].join('\n')}\n`;

/** The edit that adds the lines before the `====` that ends the module. */
export const insertionIn = (source: Source, lines: readonly string[]): Edit => {
  const { text } = source;
  const last = parseModule(source).end.start;
  const isAlone = text.slice(lineStartOf(text, last), last).trim() === '';
  const start = isAlone ? lineStartOf(text, last) : last;
  return { start, end: start, text: `${isAlone ? '' : '\n'}${blockOf(lines)}` };
};

export const edited = (text: string, edit: Edit): string =>
  text.slice(0, edit.start) + edit.text + text.slice(edit.end);

/** The offset in `raw` of an offset in its text with plain line feeds. */
const rawOffsetOf = (raw: string, offset: number): number => {
  let shift = 0;
  for (const { index, 0: ending } of raw.matchAll(/\r\r\n|\r\n/g))
    if (index - shift < offset) shift += ending.length - 1;
  return offset + shift;
};

/**
 * Applies edits, one after the other, to a file whose text is `original`. Every other byte stays, whatever the encoding
 * and the line endings. Returns false, and writes nothing, if the file has changed.
 */
export const editFile = (path: string, original: string, edits: readonly Edit[]): boolean => {
  const bytes = readFileSync(path);
  const { text, style } = decodeText(bytes);
  if (text !== original) return false;
  const raw = new TextDecoder(style.encoding).decode(bytes);
  const result = edits.reduce(
    (current, edit) =>
      edited(current, {
        start: rawOffsetOf(current, edit.start),
        end: rawOffsetOf(current, edit.end),
        text: edit.text.replaceAll('\n', style.lineEnding),
      }),
    raw,
  );
  replaceFile(path, encodeText(result, { ...style, lineEnding: '\n' }));
  return true;
};
