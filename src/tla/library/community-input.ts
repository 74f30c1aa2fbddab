/** The Community Modules for input. Their operators that write files or run programs are refused. */

import type { Runtime } from '../runtime/runtime.js';
import { asFunction, asInteger, asSequence, asText, elementsOf, isString, mismatch } from '../values/expect.js';
import { entriesOf, recordOf, sequenceOf } from '../values/functions.js';
import { Atom, reserveValue, SetValue, type Value, ValueError } from '../values/value.js';
import { exact } from './core.js';
import { type BuiltInModule, dependent, type Native, natives, refused, withRuntime } from './native.js';
import { textOf } from './text.js';

const onlyReads = 'a spec cannot write files or run programs';

const arrayJson = (value: Value): string =>
  `[${(value instanceof SetValue ? elementsOf(value) : asSequence(value)).map(jsonOf).join(',')}]`;

/** As in TLC, the keys of a sequence count from 0. */
const objectJson = (value: Value): string => {
  const f = asFunction(value);
  const nameOf = (key: Value, i: number): string => (isString(key) ? key.text : textOf(f.isSequence ? i : key));
  return `{${entriesOf(f)
    .map(([key, item], i) => `${JSON.stringify(nameOf(key, i))}:${jsonOf(item)}`)
    .join(',')}}`;
};

const jsonOf = (value: Value): string => {
  reserveValue(0);
  if (typeof value !== 'object') return String(value);
  if (value instanceof Atom) return JSON.stringify(value.text);
  return value instanceof SetValue || asFunction(value).isSequence ? arrayJson(value) : objectJson(value);
};

const asString = (format: (value: Value) => string): Native =>
  withRuntime(({ atoms }, value) => atoms.string(format(value)), false);

const readCsv = ({ atoms, inputs }: Runtime, columns: Value, delimiter: Value, file: Value): Value => {
  const names = asSequence(columns).map(asText);
  const rows = asSequence(inputs.read(asText(file), 'lines')).map((line, i) => {
    const cells = asText(line).split(asText(delimiter));
    if (cells.length < names.length)
      throw new ValueError(`${asText(file)}:${i + 1}: found ${cells.length} columns; expected ${names.length}`);
    return recordOf(atoms, Object.fromEntries(names.map((name, column) => [name, cells[column] as string])));
  });
  return sequenceOf(rows);
};

export const inputModules: Readonly<Record<string, BuiltInModule>> = {
  IOUtils: {
    natives: {
      ...dependent('environment', { IOEnv: ({ atoms, inputs }) => recordOf(atoms, inputs.env) }),
      ...natives({
        atoi: (text) =>
          /^[+-]?\d+$/.test(asText(text)) ? exact(Number(asText(text))) : mismatch(text, 'a string of digits'),
      }),
      zeroPadN: withRuntime(({ atoms }, n, width) => atoms.string(textOf(n).padStart(asInteger(width), '0')), false),
      ...refused(onlyReads, {
        IOExec: 1,
        IOEnvExec: 2,
        IOExecTemplate: 2,
        IOEnvExecTemplate: 3,
        IOSerialize: 3,
        Serialize: 3,
      }),
      ...refused('use JsonDeserialize, ndJsonDeserialize or CSVRead', { IODeserialize: 2, Deserialize: 2 }),
    },
  },
  Json: {
    natives: {
      ToJson: asString(jsonOf),
      ToJsonArray: asString(arrayJson),
      ToJsonObject: asString(objectJson),
      ...dependent('files', {
        JsonDeserialize: ({ inputs }, file) => inputs.read(asText(file), 'json'),
        ndJsonDeserialize: ({ inputs }, file) => inputs.read(asText(file), 'ndjson'),
      }),
      ...refused(onlyReads, { JsonSerialize: 2, ndJsonSerialize: 2 }),
    },
  },
  CSV: {
    natives: {
      ...dependent('files', {
        CSVRead: readCsv,
        CSVRecords: ({ inputs }, file) => asSequence(inputs.read(asText(file), 'lines')).length,
      }),
      ...refused(onlyReads, { CSVWrite: 3, CSVWriteRecord: 4 }),
    },
  },
};
