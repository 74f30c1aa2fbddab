/** The lines that `ironkeel inspect` prints. Long values are shortened; the export has them in full. */

import type { InspectedFile, InspectedRecord } from '../../../define/inspect/inspected-file.js';
import { fromPlain, showValue } from '../../../refinement/values/index.js';
import { E } from '../../../spec/prelude.js';

type Fields = Readonly<Record<string, unknown>>;

const charactersMax = 160;

const shown = (plain: unknown): string => {
  const value = fromPlain(plain);
  return showValue(E.isRight(value) ? value.right : plain, charactersMax);
};

const fieldsShown = (fields: Fields): readonly string[] =>
  Object.entries(fields).map(([name, value]) => `${name}: ${shown(value)}`);

/** One line per field of the header. */
export const headerLines = ({ header }: InspectedFile): readonly string[] => fieldsShown(header);

const eventLine = ({ tag, source, target, timeMs, message, bytes }: Fields): string => {
  const content = shown(message ?? bytes);
  switch (tag) {
    case 'receive':
      return `receive from ${source}: ${content}`;
    case 'send':
      return `send to ${target}: ${content}`;
    case 'self':
      return `send to itself: ${content}`;
    case 'clock':
      return `clock: ${timeMs} ms`;
    default:
      return String(tag);
  }
};

const stepLines = ({ step, node, timeMs, receives = [], events = [], actions = [] }: Fields): readonly string[] => [
  node === undefined ? `step ${step}` : `step ${step} of ${node} at ${timeMs} ms`,
  ...(receives as readonly Fields[]).map((receive) => `  ${eventLine({ tag: 'receive', bytes: null, ...receive })}`),
  ...(events as readonly Fields[]).map((event) => `  ${eventLine(event)}`),
  ...(actions as readonly unknown[]).map((action) => `  action: ${shown(action)}`),
];

/** A step takes one line per event and action; any other record takes one line. */
export const recordLines = ({ type, ...fields }: InspectedRecord): readonly string[] =>
  type === 'step' ? stepLines(fields) : [`${type}  ${fieldsShown(fields).join(', ')}`];
