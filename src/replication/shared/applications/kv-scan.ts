/** The keys that one `keys` command of the key-value application visits. */
import { BytesMap } from '../../../protocol/maps/bytes-map.js';
import type { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import type { KvOperation } from './kv-commands.js';

/** A map's parts shrink by this factor from one size to the next, so one may have far fewer keys than requested. */
const partsMax = 32;

/**
 * The keys from the command's cursor on, and the next cursor. Without a prefix it visits one part of the map, as the
 * logs of earlier versions require. With one, even an empty one, it goes on while another part is likely to fit.
 */
export const scanOf = (
  values: PersistentMap<string, Uint8Array>,
  { from, count, prefix }: KvOperation & { tag: 'keys' },
): { readonly keys: readonly string[]; readonly next: number | null } => {
  const stored: PersistentMap<string, unknown> = values instanceof BytesMap ? values.asStored() : values;
  const keys: string[] = [];
  for (let parts = 1, position = from; ; parts++) {
    const { entries, next } = stored.partFrom(position, count);
    for (const [key] of entries) keys.push(key);
    const isFull = parts === partsMax || keys.length + keys.length / parts > count;
    if (next === null || prefix === undefined || isFull) return { keys, next };
    position = next;
  }
};
