/** The host side of a replicated counter or add-wins set. */
import type { Access, HostResource, ResourceIo } from '../../shared/resource.js';
import {
  assign,
  type Data,
  difference,
  emptySet,
  entriesOf,
  itemsOf,
  lookUp,
  sequenceOf,
  setOf,
  union,
} from '../../values/index.js';
import {
  batchSizeMax,
  type Counts,
  type CrdtSettings,
  type CrdtState,
  commandOf,
  counterKey,
  decode,
  encode,
  incrementOf,
  type Row,
  writerOf,
} from './settings.js';

interface Replica {
  readonly rows: Data;
  readonly version: number;
  /** What a read yields. It is kept up to date, so that a read does not visit every row. */
  readonly value: Data;
}

export class CrdtHost implements HostResource<CrdtState> {
  readonly #settings: CrdtSettings;
  readonly #io: ResourceIo;
  #replica: Replica;
  /** The replica before the current attempt. */
  #committed: Replica;
  #acked: number[];
  #gossipAtMs = 0;

  constructor(settings: CrdtSettings, io: ResourceIo) {
    this.#settings = settings;
    this.#io = io;
    this.#replica = { rows: [], version: 0, value: settings.isSet ? emptySet : 0 };
    this.#committed = this.#replica;
    this.#acked = settings.peers.map(() => 0);
  }

  read(access: Access): Data {
    writerOf(this.#settings, access);
    return this.#replica.value;
  }

  write(access: Access, value: Data): boolean {
    const writer = writerOf(this.#settings, access);
    const { isSet, writers } = this.#settings;
    const command = isSet ? commandOf(this.#settings, value) : undefined;
    const key = command?.element ?? counterKey;
    const counts = this.#countsOf(key);
    if (command === undefined) counts[writer] = (counts[writer] as number) + incrementOf(value);
    else if (command.isAdd) counts[writer] = (counts[writer] as number) + 1;
    else counts.copyWithin(writers.length, 0, writers.length);
    this.#raise(key, counts);
    return true;
  }

  commit(): boolean {
    const hasChanged = this.#replica !== this.#committed;
    this.#committed = this.#replica;
    return hasChanged;
  }

  abort(): void {
    this.#replica = this.#committed;
  }

  receive(node: number, payload: Data): boolean {
    const peer = this.#settings.peers.indexOf(node);
    const message = decode(this.#settings, payload);
    if (peer < 0 || message === undefined) return false;
    const { version, rows } = message;
    if (rows.length === 0) {
      if (version > this.#replica.version) return false;
      if (version > (this.#acked[peer] as number)) this.#acked[peer] = version;
      return true;
    }
    for (const [key, counts] of rows) this.#raise(key, counts);
    this.commit();
    this.#io.send(node, encode({ version, rows: [] }));
    return true;
  }

  dueAtMs(): number {
    return this.#acked.some((acked) => acked < this.#replica.version) ? this.#gossipAtMs : Number.POSITIVE_INFINITY;
  }

  tick(): void {
    this.#gossipAtMs = this.#io.nowMs + this.#settings.gossipMs;
    const oldest = Math.min(...this.#acked);
    const changes: { readonly version: number; readonly row: Row }[] = [];
    for (const [key, stored] of entriesOf(this.#replica.rows)) {
      const numbers = itemsOf(stored) as Counts;
      const version = numbers[0] as number;
      if (version > oldest) changes.push({ version, row: [key, numbers.slice(1)] });
    }
    changes.sort((a, b) => a.version - b.version);
    for (const [peer, node] of this.#settings.peers.entries()) {
      const batch = changes.filter(({ version }) => version > (this.#acked[peer] as number)).slice(0, batchSizeMax);
      const last = batch.at(-1);
      if (last !== undefined) this.#io.send(node, encode({ version: last.version, rows: batch.map(({ row }) => row) }));
    }
  }

  state(): CrdtState {
    const { rows, version } = this.#replica;
    return { rows, version, acked: [...this.#acked], gossipAtMs: this.#gossipAtMs };
  }

  restore({ rows, version, acked, gossipAtMs }: CrdtState): void {
    let value = this.#settings.isSet ? emptySet : 0;
    for (const [key, stored] of entriesOf(rows))
      value = this.#valueWith(value, key, itemsOf(stored).slice(1) as Counts);
    this.#replica = { rows, version, value };
    this.#committed = this.#replica;
    this.#acked = [...acked];
    this.#gossipAtMs = gossipAtMs;
  }

  #countsOf(key: Data): number[] {
    const stored = lookUp(this.#replica.rows, key);
    return stored === undefined ? [...this.#settings.zeros] : (itemsOf(stored).slice(1) as number[]);
  }

  #valueWith(value: Data, key: Data, counts: Counts): Data {
    const { isSet, writers } = this.#settings;
    if (!isSet) return counts.reduce((sum, count) => sum + count, 0);
    const isMember = writers.some((_, i) => (counts[i] as number) > (counts[writers.length + i] as number));
    return isMember ? union(value, setOf([key])) : difference(value, setOf([key]));
  }

  /** Raises each count of the row to at least that in `least`. */
  #raise(key: Data, least: Counts): void {
    const counts = this.#countsOf(key);
    let hasGrown = false;
    for (const [i, count] of least.entries()) {
      if (count <= (counts[i] as number)) continue;
      counts[i] = count;
      hasGrown = true;
    }
    if (!hasGrown) return;
    const { rows, value } = this.#replica;
    const version = this.#replica.version + 1;
    this.#replica = {
      rows: assign(rows, key, sequenceOf([version, ...counts])),
      version,
      value: this.#valueWith(value, key, counts),
    };
  }
}
