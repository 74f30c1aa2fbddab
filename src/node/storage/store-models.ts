/** Finds the copies of a built-in store in a state file, so that they are loaded as compactly as the store itself. */
import { BytesMap } from '../../protocol/maps/bytes-map.js';
import { MapValue } from '../../protocol/maps/map-value.js';
import { SharedOrderedMap } from '../../protocol/maps/shared-ordered-map.js';
import { isPlainObject, type PlainObject } from '../../protocol/values/kind.js';

/** The part of a state file's structure that matters here. */
type Outline = { readonly fields: Readonly<Record<string, Outline>> } | { readonly map: number } | { plain: unknown };

const hasFields = (value: unknown): value is PlainObject =>
  typeof value === 'object' && value !== null && isPlainObject(value);

const storesIn = (model: unknown): readonly PlainObject[] => {
  if (!hasFields(model)) return [];
  const fields = Object.values(model);
  const isStore = fields.some((field) => field instanceof BytesMap || field instanceof SharedOrderedMap);
  return isStore ? [model] : fields.flatMap(storesIn);
};

/**
 * `model`, with one of its stores wherever only the file has an object with that store's maps. An initial state has no
 * transfer in progress, and thus no model for the store that is being sent or received.
 */
export const withStoreCopies = (shape: Outline, model: unknown, stores = storesIn(model)): unknown => {
  if (!('fields' in shape) || stores.length === 0) return model;
  const isCopyOf = (store: PlainObject): boolean =>
    Object.entries(store).every(([name, field]) => !(field instanceof MapValue) || 'map' in (shape.fields[name] ?? {}));
  const own = hasFields(model) ? model : (stores.find(isCopyOf) ?? {});
  return Object.fromEntries(
    Object.entries(shape.fields).map(([name, part]) => [name, withStoreCopies(part, own[name], stores)]),
  );
};
