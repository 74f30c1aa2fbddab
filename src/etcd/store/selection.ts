/** The versions that a range has found. A range may cover the whole store, so they must not be unpacked copies. */
import { storedEntries } from '../../protocol/maps/shared-ordered-map.js';
import type { KeyValue } from '../api/messages.js';
import type { StoredVersion } from '../api/slices.js';
import { valueIn } from './packing.js';
import { type EtcdState, pastPrefix, position } from './state.js';

/** So many versions stay records, which spares a short range the second lookup. */
export const copiesMax = 64;

const asBytes = (value: string | Uint8Array): Uint8Array =>
  typeof value === 'string' ? Buffer.from(value, 'latin1') : value;

/** Parallel lists that refer to the store's own keys and versions. */
export class Selection {
  readonly keys: string[] = [];
  readonly versions: StoredVersion[] = [];
  readonly #state: EtcdState;
  readonly #revision: number;

  constructor(state: EtcdState, revision: number) {
    this.#state = state;
    this.#revision = revision;
  }

  /** `kv` is its key's version at the selection's revision. */
  add(kv: KeyValue): void {
    this.versions.push(this.keys.push(kv.key) > copiesMax ? this.#storedAt(kv.key) : kv);
  }

  /** The value at an index, as bytes or as a latin1 string. */
  value(index: number): string | Uint8Array {
    return valueIn(this.versions[index] as StoredVersion);
  }

  compareValues(first: number, second: number): number {
    const a = this.value(first);
    const b = this.value(second);
    if (typeof a !== 'string' || typeof b !== 'string') return Buffer.compare(asBytes(a), asBytes(b));
    return a < b ? -1 : Number(a > b);
  }

  #storedAt(key: string): StoredVersion {
    const { live, past, revision } = this.#state;
    if (this.#revision < revision) {
      const prefix = pastPrefix(key);
      const from = prefix + position(this.#revision + 1);
      const replaced = storedEntries(past).entriesFrom(from).next().value;
      if (replaced?.[0].startsWith(prefix)) return replaced[1];
    }
    return storedEntries(live).get(key) as StoredVersion;
  }
}
