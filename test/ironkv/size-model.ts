/** A cluster's keys and their owners, measured by the host's own code, for tests of the planner. */
import { entryBytes } from '../../src/key-value/quota.js';
import { E } from '../../src/spec/prelude.js';
import { type Observation, spanOf } from '../../systems/ironkv/client/balance/by-load.js';
import type { Movers } from '../../systems/ironkv/client/balance/carry-out.js';
import type { Move, Owner, Span } from '../../systems/ironkv/client/balance/owners.js';
import { nextPageAt, partsIn } from '../../systems/ironkv/client/balance/sizes.js';
import type { Survey } from '../../systems/ironkv/client/balance/surveyor.js';
import { DelegationMap } from '../../systems/ironkv/host/delegation-map.js';
import { LoadSample } from '../../systems/ironkv/host/load-sample.js';
import { OrderedTable } from '../../systems/ironkv/host/ordered-table.js';
import { sizePage } from '../../systems/ironkv/host/size-page.js';
import type { Message } from '../../systems/ironkv/shared/messages.js';
import { defaultSizes } from '../../systems/ironkv/shared/sizes.js';
import { bytes, hostAt, textOf } from './host-cluster.js';

const zeros = new Uint8Array(1 << 20);

const boundsOf = ({ lo, hi }: Span) => ({ lo: bytes(lo), hi: hi === null ? null : bytes(hi) });

export class SizeModel {
  readonly limits: readonly number[];
  readonly tables: readonly OrderedTable[];
  readonly #map = new DelegationMap(0);
  leaver = -1;
  /** The highest fill that a move has given its recipient. */
  peakFill = 0;

  constructor(limits: readonly number[]) {
    this.limits = limits;
    this.tables = limits.map(() => new OrderedTable({ ...defaultSizes, chunkKeysMax: 4, chunkKeysMin: 2 }));
  }

  get fills(): readonly number[] {
    return this.tables.map(({ usedBytes }, host) => usedBytes / (this.limits[host] as number));
  }

  hostOf(key: string): number {
    return this.#map.hostAt(this.#map.positionOf(key));
  }

  set(key: string, valueBytes: number): void {
    this.tables[this.hostOf(key)]?.set(key, zeros.subarray(0, valueBytes));
  }

  /** Returns the bytes that moved. */
  apply(move: Move): number {
    return this.#move(move, move.from.host, move.to.host);
  }

  owners(): readonly Owner[] {
    return this.tables.map((table, host) => {
      const pages: Message<'status'>[] = [];
      for (let next: Uint8Array | null = bytes(''); next !== null;) {
        const from = textOf(next);
        const measure = sizePage(table, from);
        const spans = this.#spansOf(host).filter(({ hi }) => hi === null || hi > from);
        const ranges = spans.map((span) => ({ ...boundsOf(span), host, load: measure(span.lo, span.hi) }));
        const page = { ranges, next: null } as unknown as Message<'status'>;
        pages.push(page);
        next = nextPageAt(page);
      }
      const sizes = { usedBytes: table.usedBytes, limitBytes: this.limits[host] as number, parts: partsIn(pages) };
      const flags = { isLeaving: host === this.leaver, isMeasured: true, reportsSizes: true };
      return { host, address: hostAt(host), name: `h${host}`, ...flags, ...sizes };
    });
  }

  /** What the hosts report after a period with one request for each of `asked`. */
  observe(asked: readonly string[]): Observation {
    return this.tables.flatMap((_, host) => {
      const sample = new LoadSample(1);
      for (const key of asked) if (this.hostOf(key) === host) sample.count(key);
      sample.begin(1);
      return this.#spansOf(host).map((span) => {
        const { requests, cuts } = sample.of(span.lo, span.hi);
        return { ...boundsOf(span), host, requests, keys: 0, cuts: cuts.map((c) => ({ ...c, key: bytes(c.key) })) };
      });
    });
  }

  survey(): Survey {
    const layout = JSON.stringify(this.limits.map((_, host) => this.#spansOf(host)));
    return { owners: this.owners(), silent: [], load: [], layout };
  }

  /** Clients of this model. Each survey first awaits `delay`. */
  movers(delay: () => Promise<unknown>): Movers {
    const indexOf = (address: unknown): number => this.limits.findIndex((_, host) => hostAt(host) === address);
    return {
      timeoutMs: () => 1,
      surveyor: { survey: () => delay().then(() => E.right(this.survey())) },
      administrator: {
        shard: async (order) => {
          this.#move(spanOf(order), indexOf(order.owner), indexOf(order.recipient));
          return E.right({ orders: 1 });
        },
      },
    };
  }

  #spansOf(host: number): readonly Span[] {
    const map = this.#map;
    const positions = Array.from({ length: map.length }, (_, i) => i).filter((i) => map.hostAt(i) === host);
    return positions.map((i) => ({ lo: map.loAt(i), hi: map.hiAt(i) }));
  }

  #move({ lo, hi }: Span, from: number, to: number): number {
    if (!this.#map.ownsAll(from, lo, hi)) throw new Error(`host ${from} does not own the keys from ${lo} to ${hi}`);
    let moved = 0;
    for (const [key, value] of [...(this.tables[from]?.from(lo) ?? [])]) {
      if (hi !== null && key >= hi) break;
      this.tables[from]?.delete(key);
      this.tables[to]?.set(key, value);
      moved += entryBytes(key, value);
    }
    this.#map.assign(lo, hi, to);
    if (moved > 0) this.peakFill = Math.max(this.peakFill, this.fills[to] as number);
    return moved;
  }
}
