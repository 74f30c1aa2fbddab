/** Values as JSON, which is their form in messages. Equal values have the same text. */
import { fieldAt } from '../../../platform/field.js';
import type { MapKey } from '../../../protocol/maps/persistent-map.js';
import { elementsOf, entriesOf, itemsOf } from './contents.js';
import { type Data, isModelValue, isRecord, isSequence, isSet } from './data.js';

/** Returns `items` itself if no element has another form, which is the usual case. */
const plainList = (items: readonly Data[]): readonly unknown[] => {
  let copy: unknown[] | undefined;
  for (let i = 0; i < items.length; i++) {
    const plain = plainOf(items[i] as Data);
    if (plain === items[i]) continue;
    copy ??= items.slice();
    copy[i] = plain;
  }
  return copy ?? items;
};

const plainOf = (value: Data): unknown => {
  if (typeof value !== 'object') return value;
  if (isRecord(value)) {
    let copy: Record<string, unknown> | undefined;
    for (const field in value) {
      const plain = plainOf(fieldAt(value, field) as Data);
      if (plain === fieldAt(value, field)) continue;
      copy ??= { ...value };
      copy[field] = plain;
    }
    return copy ?? value;
  }
  if (isSequence(value)) return plainList(itemsOf(value));
  if (isModelValue(value)) return value;
  return isSet(value) ? { $set: plainList(elementsOf(value)) } : { $function: plainList(entriesOf(value)) };
};

/** `value` as JSON. `dataIn` is the inverse. */
export const textOf = (value: Data): string => JSON.stringify(plainOf(value));

/** A key that identifies `value` in a `PersistentMap` or a `Map`. */
export const keyOf = (value: Data): MapKey => {
  if (typeof value === 'string') return value.startsWith('#') ? `#${value}` : value;
  return typeof value === 'number' && value >= 0 ? value : `#${textOf(value)}`;
};
