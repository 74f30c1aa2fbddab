/**
 * The form of a node's state in checkpoints and traces. A checkpoint is written between steps, one map entry at a
 * time, but it writes an array in one piece. A large store or log within an array would stall the node, so such arrays
 * become objects, and long sequences become maps.
 */
import { MapValue } from '../../protocol/maps/map-value.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { NodeState } from './protocol/state.js';
import { type Data, isLongSequence, smallSizeMax } from './values/data.js';
import { itemsBetween, longSequenceOf } from './values/pages.js';

const isComposite = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !(value instanceof Uint8Array);

/** `undefined` if `value` has no large part, and can be stored as it is. */
const spread = (value: unknown): unknown => {
  if (!isComposite(value)) return undefined;
  if (value instanceof MapValue) return value;
  const data = value as Data;
  if (isLongSequence(data)) {
    const chunks = Array.from({ length: Math.ceil(data.$length / smallSizeMax) }, (_, i) => {
      const items = itemsBetween(data, i * smallSizeMax, Math.min((i + 1) * smallSizeMax, data.$length));
      return [i, items] as const;
    });
    return { $chunks: PersistentMap.of(chunks) };
  }
  const parts = Object.entries(value).map(([key, part]) => [key, part, spread(part)] as const);
  if (parts.every(([, , large]) => large === undefined)) return undefined;
  const fields = Object.fromEntries(parts.map(([key, part, large]) => [key, large ?? part]));
  return Array.isArray(value) ? { $items: fields } : fields;
};

const gathered = (value: unknown): unknown => {
  if (!isComposite(value) || value instanceof MapValue || Array.isArray(value)) return value;
  const { $chunks, $items } = value as { $chunks?: PersistentMap<number, readonly Data[]>; $items?: object };
  if ($chunks !== undefined)
    return longSequenceOf(Array.from({ length: $chunks.size }, (_, i) => $chunks.get(i) ?? []).flat() as Data[]);
  if ($items !== undefined) return Object.values($items).map(gathered);
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, gathered(part)]));
};

export const storedForm = {
  strip: ({ place: _, ...rest }: NodeState): unknown => spread(rest) ?? rest,
  restore: ({ place }: NodeState, stored: unknown): NodeState => ({
    place,
    ...(gathered(stored) as Omit<NodeState, 'place'>),
  }),
};
