/** Reads the JSON of `textOf`. It comes from the network, so nothing about it is trusted. */
import { type Data, type Entry, isFieldName, modelValue, smallSizeMax } from './data.js';
import { functionOf } from './functions.js';
import { sequenceOf } from './sequences.js';
import { cardinality, setOf } from './sets.js';

/** Deeper values would overflow the stack, or the limits of checkpoints and traces. */
const depthMax = 40;

class Malformed extends Error {}

const malformed = (): never => {
  throw new Malformed();
};

const listIn = (json: unknown, depth: number): Data[] => {
  if (!Array.isArray(json)) return malformed();
  for (let i = 0; i < json.length; i++) json[i] = valueIn(json[i], depth + 1);
  return json;
};

const functionIn = (json: unknown, depth: number): Data => {
  const entries = listIn(json, depth - 1).map((pair) =>
    Array.isArray(pair) && pair.length === 2 ? (pair as unknown as Entry) : malformed(),
  );
  return cardinality(setOf(entries.map(([key]) => key))) === entries.length ? functionOf(entries) : malformed();
};

const valueIn = (json: unknown, depth: number): Data => {
  if (typeof json === 'string' || typeof json === 'boolean') return json;
  if (typeof json === 'number') return Number.isSafeInteger(json) ? json + 0 : malformed();
  if (json === null || depth > depthMax) return malformed();
  if (Array.isArray(json)) return sequenceOf(listIn(json, depth));
  const object = json as Record<string, unknown>;
  const fields = Object.keys(object);
  if (fields.length === 1) {
    if (fields[0] === '$set') return setOf(listIn(object.$set, depth));
    if (fields[0] === '$function') return functionIn(object.$function, depth + 1);
    if (fields[0] === '$model') return typeof object.$model === 'string' ? modelValue(object.$model) : malformed();
  }
  if (fields.length === 0 || fields.length > smallSizeMax) return malformed();
  let previous = '';
  for (const name of fields) {
    if (name <= previous || !isFieldName(name)) return malformed();
    previous = name;
    if (typeof object[name] !== 'string') object[name] = valueIn(object[name], depth + 1);
  }
  return object as Data;
};

/** The value whose JSON is `text`; `undefined` if it is not the JSON of a value. */
export const dataIn = (text: string): Data | undefined => {
  try {
    return valueIn(JSON.parse(text), 0);
  } catch (error) {
    if (error instanceof Malformed || error instanceof SyntaxError) return undefined;
    throw error;
  }
};
