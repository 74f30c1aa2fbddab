/**
 * Reads histories in JSON (docs/lincheck.md): Ironkeel's own format, or bare operations or Jepsen events, one
 * after the other or in one list.
 */
import { exactNumber } from '../../platform/text/decimal.js';
import { JsonReader } from '../../platform/text/json.js';
import type { Scanner } from '../../platform/text/scanner.js';
import { TextError } from '../../platform/text/text-error.js';
import { ednOfJson } from './edn.js';
import { EventHistory } from './events.js';
import type { RecordedHistory } from './history.js';
import { addEventMap } from './jepsen.js';
import { format, version } from './json.js';
import { type Fields, isFields, OperationHistory } from './json-operations.js';

interface Builder {
  add(item: unknown, line: number): void;
  end(): RecordedHistory;
}

/** The first item decides whether the file holds operations or events. */
const builderFor = (first: unknown, line: number, keyed: boolean | undefined): Builder => {
  if (isFields(first) && 'op' in first) return new OperationHistory();
  if (!isFields(first) || !('f' in first))
    throw new TextError(line, `the file is JSON, but is neither in the "${format}" format nor a list of operations`);
  const events = new EventHistory(keyed);
  return { add: (item, itemLine) => addEventMap(events, ednOfJson(item, itemLine)), end: () => events.end() };
};

const checkVersion = (found: unknown, line: number): void => {
  if (found !== version)
    throw new TextError(
      line,
      `the file has format version ${JSON.stringify(found)}, but this release reads version ${version}`,
    );
};

/** Reads the first object of a file. If it has a list of `operations`, they are collected as they arrive. */
const readFirstObject = (reader: JsonReader): Fields =>
  reader.object((name, earlier) => {
    if (name !== 'operations' || reader.peek() !== '[') return reader.value();
    // Operations of another version would fail with a misleading message.
    if ('version' in earlier) checkVersion(earlier.version, 1);
    const history = new OperationHistory();
    reader.list(() => {
      const { line } = reader;
      history.add(reader.value(), line);
    });
    return history;
  });

const historyInFormat = (file: Fields): RecordedHistory => {
  const { model, operations, valueBytesMax } = file;
  checkVersion(file.version, 1);
  if (model !== undefined && typeof model !== 'string') throw new TextError(1, '"model" must be the name of a model');
  if (valueBytesMax !== undefined && typeof valueBytesMax !== 'number')
    throw new TextError(1, '"valueBytesMax" must be a number of bytes');
  if (!(operations instanceof OperationHistory)) throw new TextError(1, '"operations" must be a list');
  return { ...operations.end(), model, ...(valueBytesMax === undefined ? {} : { valueBytesMax }) };
};

/** `keyed` applies to Jepsen events, as in `EventHistory`. Throws a `TextError`. */
export const readJsonHistory = (scanner: Scanner, keyed: boolean | undefined): RecordedHistory => {
  const reader = new JsonReader(scanner, exactNumber);
  let builder: Builder | undefined;
  const add = (line: number, item: unknown): void => {
    builder ??= builderFor(item, line, keyed);
    builder.add(item, line);
  };
  if (reader.peek() === '[') reader.list(() => add(reader.line, reader.value()));
  else {
    const { line } = reader;
    const first = readFirstObject(reader);
    if (first.format === format) {
      reader.end();
      return historyInFormat(first);
    }
    add(line, first);
    while (reader.peek() !== '') add(reader.line, reader.value());
  }
  reader.end();
  return (builder ?? new OperationHistory()).end();
};
