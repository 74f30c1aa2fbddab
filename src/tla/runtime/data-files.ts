/** Reads JSON, NDJSON and text files as TLA+ values. */

import { decodeChunks } from '../../platform/text/decode.js';
import { fileChunks } from '../../platform/text/file.js';
import { JsonReader } from '../../platform/text/json.js';
import { fileKinds } from '../../platform/text/limits.js';
import { Scanner } from '../../platform/text/scanner.js';
import { TextError } from '../../platform/text/text-error.js';
import type { Atoms } from '../values/atoms.js';
import { recordOf, sequenceOf } from '../values/functions.js';
import { reserveValue, type Value, ValueError } from '../values/value.js';

/** `lines` is a text file as a sequence of strings. */
export type DataFormat = 'json' | 'ndjson' | 'lines';

interface Data {
  readonly value: Value;
  /** If the file is a list of JSON values, the line on which each starts. */
  readonly lines?: readonly number[];
}

const readValue = (reader: JsonReader, atoms: Atoms): Value => {
  const { line } = reader;
  if (reader.peek() === '{')
    return recordOf(atoms, reader.object(() => readValue(reader, atoms)) as Record<string, Value>);
  if (reader.peek() === '[') {
    const items: Value[] = [];
    reader.list(() => items.push(readValue(reader, atoms)));
    return sequenceOf(items);
  }
  const scalar = reader.value() as string | number | boolean | null;
  if (scalar === null) throw new TextError(line, 'found null, which has no TLA+ value; leave it out or replace it');
  return typeof scalar === 'string' ? atoms.string(scalar) : scalar;
};

/**
 * As in TLC, a fraction is cut off. A number beyond the range of integers, such as a time in nanoseconds, stays text.
 */
const numberOf = (text: string): number | string => {
  const whole = Math.trunc(Number(text)) + 0;
  return Number.isSafeInteger(whole) ? whole : text;
};

const readJson = (scanner: Scanner, format: DataFormat, atoms: Atoms): Data => {
  const reader = new JsonReader(scanner, numberOf);
  const items: Value[] = [];
  const lines: number[] = [];
  const readItem = (): void => {
    lines.push(reader.line);
    items.push(readValue(reader, atoms));
  };
  const isList = format === 'ndjson' || reader.peek() === '[';
  if (format === 'ndjson') while (reader.peek() !== '') readItem();
  else if (isList) reader.list(readItem);
  else readItem();
  reader.end();
  return isList ? { value: sequenceOf(items), lines } : { value: items[0] as Value };
};

const readLines = (scanner: Scanner, atoms: Atoms): Data => {
  const items: Value[] = [];
  for (; scanner.peek() !== ''; scanner.accept('\n')) items.push(atoms.string(scanner.take(/[^\n]*/y)));
  return { value: sequenceOf(items) };
};

/** Keeps room for a list that grows with the file, which V8 enlarges in one piece. */
function* watched(chunks: Iterable<Uint8Array>): Generator<Uint8Array, undefined> {
  let bytes = 0;
  for (const chunk of chunks) {
    bytes += chunk.length;
    reserveValue(bytes >>> 1);
    yield chunk;
  }
}

/** Throws a `ValueError` that names the line of a mistake. */
export const readData = (path: string, format: DataFormat, atoms: Atoms): Data => {
  const chunks = decodeChunks(watched(fileChunks(path, fileKinds.json)));
  try {
    const scanner = new Scanner(chunks);
    return format === 'lines' ? readLines(scanner, atoms) : readJson(scanner, format, atoms);
  } catch (error) {
    throw error instanceof TextError ? new ValueError(error.in(path)) : error;
  } finally {
    chunks.return(undefined);
  }
};
