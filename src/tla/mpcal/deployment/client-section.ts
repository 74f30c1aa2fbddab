/** Reads the `clients` part of a deployment section. */
import type { ClientSettings, RequestForm } from '../shared/resource.js';
import { mismatch } from '../values/contents.js';
import { type Data, DataError, isFieldName } from '../values/data.js';
import type { Entry } from './entry.js';
import type { Formulas } from './formulas.js';

const reservedFields = ['op', 'client', 'seqno'];

const argumentsMax = 24;

/** The names of each request's arguments. Throws a `TlaError`. */
export const requestArgumentsIn = (clients: Entry): ReadonlyMap<string, readonly string[]> => {
  clients.entries(['requests', 'sessions', 'result', 'model']);
  const argumentsOf = (entry: Entry): string[] => {
    if (entry.isMap) entry.entries(['arguments', 'types', 'value']);
    const items = (entry.isMap ? entry.at('arguments') : entry).items();
    if (items.length > argumentsMax) entry.refuse(`found ${items.length} arguments; expected at most ${argumentsMax}`);
    const names = items.map((item) => item.text());
    for (const [i, name] of names.entries())
      if (!isFieldName(name) || reservedFields.includes(name) || names.indexOf(name) < i)
        entry.refuse(
          `"${name}" cannot name an argument; use distinct identifiers other than ${reservedFields.join(', ')}`,
        );
    return names;
  };
  return new Map(
    clients
      .at('requests')
      .entries()
      .map(([name, entry]) => {
        if (!/^[A-Za-z][\w-]{0,63}$/.test(name))
          entry.refuse('expected a name of at most 64 letters, digits, "-" and "_"');
        return [name, argumentsOf(entry)];
      }),
  );
};

/** The values that a client may mean by a word. */
const readingsOf = (word: string): readonly Data[] => {
  if (/^[-+]?\d+$/.test(word) && Number.isSafeInteger(Number(word))) return [word, Number(word) + 0];
  return /^(true|false)$/i.test(word) ? [word, word.toLowerCase() === 'true'] : [word];
};

const converterOf = (name: string, type: Entry, formulas: Formulas): ((word: string) => Data) => {
  if (!type.isGiven) return (word) => word;
  const contains = formulas.membership(type);
  const fits = (value: Data): boolean => {
    try {
      return contains(value) === true;
    } catch (error) {
      if (error instanceof DataError) return false;
      throw error;
    }
  };
  return (word) => readingsOf(word).find(fits) ?? mismatch(word, `${name} \\in ${type.source()}`);
};

const conversionIn = (types: Entry, names: readonly string[], formulas: Formulas): RequestForm['convert'] => {
  if (types.entries(names).length === 0) return undefined;
  const converters = names.map((name) => converterOf(name, types.at(name), formulas));
  return (args) => converters.map((convert, i) => convert(args[i] as string));
};

/** Throws a `TlaError`. */
export const clientSettingsIn = (clients: Entry, formulas: Formulas): ClientSettings => {
  const formulaIn = (entry: Entry, parameters: readonly string[]) =>
    entry.isGiven ? formulas.formula(entry, parameters) : undefined;
  const requests = [...requestArgumentsIn(clients)].map(([name, names]) => {
    const value = formulaIn(clients.at('requests').at(name).at('value'), [...names, 'client', 'seqno']);
    const convert = conversionIn(clients.at('requests').at(name).at('types'), names, formulas);
    return [name, { arguments: names, value, convert }] as const;
  });
  return {
    requests: new Map(requests),
    sessions: clients.at('sessions').choice(['spec', 'node']),
    result: formulaIn(clients.at('result'), ['output']),
  };
};
