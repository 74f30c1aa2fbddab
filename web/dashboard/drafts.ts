/** What a user has entered into the call form, and the words of `ironkeel client` that it stands for. */
import type { RequestForm } from '../../src/cli/dev/model.js';
import type { Shape } from '../../src/services/shape-type.js';

/** Every draft fits every type, so it outlasts an edit of the type. The empty one is the default. */
export interface Draft {
  readonly text?: string;
  /** The index of an option. */
  readonly choice?: number;
  /** The value of that option. */
  readonly chosen?: Draft;
  readonly items?: readonly Draft[];
  readonly fields?: Readonly<Record<string, Draft>>;
}

/** One entry of a select. It stands for a `value`, or for a `shape` that needs a control of its own. */
export type Option = { readonly label: string } & ({ readonly value: unknown } | { readonly shape: Shape });

const kindLabels = { int: 'whole number', bigint: 'large number', float: 'number', endPoint: 'address' } as const;

/** The members of a sum differ in a literal field. */
const labelOf = (shape: Shape): string => {
  if (shape.kind !== 'struct') return Reflect.get(kindLabels, shape.kind) ?? shape.kind;
  const [tag] = Object.values(shape.fields).flatMap((field) => (isFixed(field) ? field.values : []));
  return tag === undefined ? `{ ${Object.keys(shape.fields).join(', ')} }` : String(tag);
};

/** Whether the type has only one value, and needs no control. */
export const isFixed = (shape: Shape): shape is Shape & { readonly kind: 'literal' } =>
  shape.kind === 'literal' && shape.values.length === 1;

/** Whether a text box holds the type. An empty one then omits an optional value. */
export const isTyped = ({ kind }: Shape): boolean =>
  ['int', 'bigint', 'float', 'text', 'bytes', 'endPoint'].includes(kind);

export const isBoolean = (shape: Shape): boolean =>
  shape.kind === 'literal' && shape.values.length === 2 && shape.values.every((value) => typeof value === 'boolean');

/** What an omitted value means. */
export const omissionOf = (shape: Shape): string =>
  'fallback' in shape ? `default: ${JSON.stringify(shape.fallback)}` : 'optional';

export const optionsOf = (shape: Shape): readonly Option[] => {
  if (shape.kind === 'literal') return shape.values.map((value) => ({ label: String(value), value }));
  if (shape.kind === 'union') return shape.members.flatMap(optionsOf);
  if (shape.kind !== 'optional') return [{ label: labelOf(shape), shape }];
  return [{ label: `(${omissionOf(shape)})`, value: undefined }, ...optionsOf(shape.present)];
};

/** The index of the chosen option. */
export const choiceIn = (options: readonly Option[], { choice = 0 }: Draft): number =>
  choice < options.length ? choice : 0;

/** The value in its JSON form; `undefined` if it is omitted. */
const plainOf = (shape: Shape, draft: Draft): unknown => {
  const { text = '', items = [], fields = {} } = draft;
  if (isBoolean(shape)) return draft.choice === 1;
  if (shape.kind === 'optional' && isTyped(shape.present))
    return text === '' ? undefined : plainOf(shape.present, draft);
  switch (shape.kind) {
    case 'int':
    case 'float':
      return Number(text);
    case 'bigint':
      return { '#bigint': text };
    case 'text':
    case 'endPoint':
      return text;
    case 'bytes':
      return { '#bytes': btoa(String.fromCharCode(...new TextEncoder().encode(text))) };
    case 'list':
      return items.map((item) => plainOf(shape.item, item));
    case 'struct':
      return Object.fromEntries(
        Object.entries(shape.fields).map(([name, field]) => [name, plainOf(field, fields[name] ?? {})]),
      );
    default: {
      const options = optionsOf(shape);
      const option = options[choiceIn(options, draft)] as Option;
      return 'shape' in option ? plainOf(option.shape, draft.chosen ?? {}) : option.value;
    }
  }
};

const isOptional = (name: string): boolean => name.startsWith('[');
const isVariadic = (name: string): boolean => /\.\.\.\]?$/.test(name);

export interface FieldForm {
  readonly name: string;
  readonly shape: Shape;
  readonly hint?: string | undefined;
}

/** The arguments of a request. Without declared types, each is text. */
export const fieldsOf = ({ args, declared }: RequestForm): readonly FieldForm[] =>
  declared ??
  args.map((arg) => ({
    name: arg.replace(/[[\].]/g, '').toLowerCase(),
    shape: { kind: 'text', lengthMax: Infinity },
    hint: isVariadic(arg) ? 'separated by spaces' : isOptional(arg) ? 'optional' : undefined,
  }));

const wordFor = (shape: Shape, draft: Draft): string | undefined =>
  shape.kind === 'text' ? (draft.text ?? '') : JSON.stringify(plainOf(shape, draft));

/** The words of `ironkeel client`, in which `_` skips an optional argument. */
export const wordsOf = ({ args, declared }: RequestForm, drafts: readonly Draft[]): readonly string[] => {
  const words =
    declared?.map(({ shape }, i) => wordFor(shape, drafts[i] ?? {})) ??
    args.flatMap((name, i) => {
      const { text = '' } = drafts[i] ?? {};
      if (text === '' && isOptional(name)) return undefined;
      return isVariadic(name) ? text.split(/\s+/).filter(Boolean) : text;
    });
  return words.slice(0, words.findLastIndex((word) => word !== undefined) + 1).map((word) => word ?? '_');
};
