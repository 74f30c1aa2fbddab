/** Histories whose events are maps: Jepsen's, in EDN or JSON, and Porcupine's, whose maps have a `:key`. */
import type { Scanner } from '../../platform/text/scanner.js';
import { TextError } from '../../platform/text/text-error.js';
import { type Edn, ednText } from './edn.js';
import { EdnReader } from './edn-reader.js';
import { type Event, EventHistory, eventTypes } from './events.js';
import type { RecordedHistory } from './history.js';
import { askingOps } from './value.js';

/** JSON has no keywords, so a string stands for one. */
const nameIn = (form: Edn): string | undefined => {
  if (form.tag === 'keyword') return form.name;
  return form.tag === 'string' ? form.value : undefined;
};

const fieldsOf = (form: Edn): ReadonlyMap<string, Edn> => {
  if (form.tag !== 'map') throw new TextError(form.line, `found a ${form.tag}; expected an event, which is a map`);
  const fields = new Map<string, Edn>();
  for (const [key, value] of form.entries) {
    const name = nameIn(key);
    if (name === undefined) continue;
    if (fields.has(name)) throw new TextError(key.line, `found :${name} twice in one map; remove one`);
    fields.set(name, value);
  }
  return fields;
};

const isType = (name: string | undefined): name is Event['type'] =>
  (eventTypes as readonly (string | undefined)[]).includes(name);

/** The fields that Jepsen and its usual clients put into an event. */
const knownFields = new Set(['process', 'type', 'f', 'key', 'time', 'index', 'node', 'error', 'exception', 'final?']);

/** A missing `:value` means nil. If the event needs one and has an unknown field, that field probably holds it. */
const missingValue = (fields: ReadonlyMap<string, Edn>, type: Event['type'], f: string, line: number): Edn => {
  const isNeeded = type === 'ok' ? askingOps.has(f) : type === 'invoke' && f === 'write';
  const unknown = [...fields.keys()].find((name) => !knownFields.has(name));
  if (!isNeeded || unknown === undefined) return { tag: 'nil', line };
  throw new TextError(line, `found the unknown field :${unknown} and no :value; rename the field, or add :value nil`);
};

/** Adds the event in a map to `history`, unless it belongs to the nemesis. Throws a `TextError`. */
export const addEventMap = (history: EventHistory, form: Edn): void => {
  const fields = fieldsOf(form);
  const { line } = form;
  const field = (name: string): Edn => {
    const value = fields.get(name);
    if (value === undefined) throw new TextError(line, `the map has no :${name}`);
    return value;
  };
  const processForm = field('process');
  const process = processForm.tag === 'number' ? String(processForm.value) : nameIn(processForm);
  if (process === 'nemesis') return;
  if (process === undefined) throw new TextError(line, `:process must be a number, not ${ednText(processForm)}`);
  const type = nameIn(field('type'));
  if (!isType(type))
    throw new TextError(line, `:type must be :invoke, :ok, :fail or :info, not ${ednText(field('type'))}`);
  const f = nameIn(field('f'));
  if (f === undefined) throw new TextError(line, `:f must be a keyword, not ${ednText(field('f'))}`);
  const key = fields.get('key');
  const value = fields.get('value') ?? missingValue(fields, type, f, line);
  history.add({ process, type, f, key, value, line });
};

/** Reads maps in EDN, one after the other or in a vector. Throws a `TextError`. */
export const readEdnHistory = (scanner: Scanner, keyed: boolean | undefined): RecordedHistory => {
  const reader = new EdnReader(scanner);
  const history = new EventHistory(keyed);
  const add = (form: Edn): void => addEventMap(history, form);
  for (let char = reader.peek(); char !== ''; char = reader.peek()) {
    if (char === '[' || char === '(') reader.forEachItem(add);
    else {
      // This form is one event, or a collection behind an EDN tag, which is read whole instead of item by item.
      const form = reader.form();
      for (const event of form.tag === 'vector' || form.tag === 'list' ? form.items : [form]) add(event);
    }
  }
  return history.end();
};
