/** A server's place in the chain, and the requests that pass through it. Written from README.md, "Chain". */
import { compact, type EndPoint } from '../../../src/host/index.js';
import { ownerKeyOf, segmentMax, segmentOfKey } from '../shared/addresses.js';
import { pageBytesMax } from '../shared/configuration.js';
import type { Chain, Message } from '../shared/messages.js';
import type { Context } from './context.js';
import { noWatchers, type RegisterStore } from './store.js';

export interface LinkState {
  chain: Chain;
  synced: number;
  cursor: number;
  sealedMs: number | null;
  seals: (number | null)[] | null;
  joining: boolean;
  heardMs: number[];
  heartbeatAtMs: number;
}

export class ChainLink {
  state: LinkState;
  readonly #context: Context;
  readonly #store: RegisterStore;

  constructor(context: Context, store: RegisterStore) {
    this.#context = context;
    this.#store = store;
    this.state = {
      chain: { epoch: 1, members: [...context.servers.keys()], base: 1 },
      synced: 1,
      cursor: 0,
      sealedMs: null,
      seals: null,
      joining: false,
      heardMs: context.servers.map(() => 0),
      heartbeatAtMs: 0,
    };
  }

  /** 0 for the head; -1 for a node outside the chain. */
  get position(): number {
    return this.#context.usesChain ? this.state.chain.members.indexOf(this.#context.index) : -1;
  }

  get isCopying(): boolean {
    const { chain, synced, sealedMs } = this.state;
    return this.position >= 1 && synced !== chain.epoch && sealedMs === null;
  }

  /** This and the other handlers return false if they ignore the message. */
  order(library: EndPoint, request: Message<'request'>): boolean {
    const { chain, synced, sealedMs } = this.state;
    if (this.position !== 0 || sealedMs !== null) return false;
    // Only a faulty peer can name a head that is out of sync. That head may lack committed values.
    if (synced !== chain.epoch) return false;
    const { nonce, key } = request;
    const { epoch } = chain;
    const askers = [{ library, nonce }];
    if (request.trimmed || this.#store.watermarks.covers(segmentOfKey(key))) {
      this.#pass({ tag: 'pass', epoch, key, askers, value: null, trimmed: true });
      return true;
    }
    const cell = this.#store.cells.get(key);
    const value = cell?.value ?? request.value;
    if (value !== null && cell !== undefined) askers.push(...cell.watchers);
    if (value === null && request.watch) this.#store.watch(key, library, nonce);
    else this.#pass({ tag: 'pass', epoch, key, askers, value, trimmed: false });
    return true;
  }

  forward(from: number, pass: Message<'pass'>): boolean {
    const { chain, synced, sealedMs } = this.state;
    const { position } = this;
    if (pass.epoch !== chain.epoch || sealedMs !== null) return false;
    if (position <= 0 || chain.members[position - 1] !== from) return false;
    if (synced !== chain.epoch && position < this.#context.quorum) return false;
    this.#pass(pass);
    return true;
  }

  fetch(): void {
    const { chain, cursor } = this.state;
    if (this.isCopying)
      this.#context.sendToServer(chain.members[0] as number, { tag: 'fetch', epoch: chain.epoch, from: cursor });
  }

  supply(to: number, { epoch, from }: Message<'fetch'>): boolean {
    if (epoch !== this.state.chain.epoch || this.position !== 0) return false;
    const { cells, segments, watermarks } = this.#store;
    let segment = Infinity;
    for (const used of segments.keys()) if (used >= segmentOfKey(from) && used < segment) segment = used;
    const entries: { key: number; value: Uint8Array }[] = [];
    let next: number | null = null;
    if (segment <= segmentMax) {
      let bytes = 0;
      for (next = Math.max(from, ownerKeyOf(segment)); next < ownerKeyOf(segment + 1); next++) {
        if (entries.length === this.#context.parameters.registerPageMax || bytes >= pageBytesMax) break;
        const value = cells.get(next)?.value;
        if (!value) continue;
        entries.push({ key: next, value });
        bytes += value.length;
      }
    }
    const trimmed = watermarks.segments.filter((watermark) => watermark <= segmentMax);
    this.#context.sendToServer(to, { tag: 'page', epoch, from, next, entries, watermarks: trimmed });
    return true;
  }

  copy(from: number, page: Message<'page'>): boolean {
    const { state } = this;
    const isExpected = page.epoch === state.chain.epoch && page.from === state.cursor;
    if (!isExpected || from !== state.chain.members[0] || !this.isCopying) return false;
    for (const watermark of page.watermarks) this.#store.trim(watermark);
    for (const { key, value } of page.entries) this.#put(key, value);
    if (page.next === null) state.synced = page.epoch;
    else state.cursor = page.next;
    this.#context.io.touch('link');
    this.fetch();
    return true;
  }

  #put(key: number, value: Uint8Array): void {
    if (this.#store.watermarks.covers(segmentOfKey(key))) return;
    const cell = this.#store.edit(key);
    cell.value = compact(value);
    cell.watchers = noWatchers;
  }

  #pass(pass: Message<'pass'>): void {
    const { key, value, trimmed } = pass;
    if (value !== null) this.#put(key, value);
    if (trimmed) this.#store.trim(segmentOfKey(key));
    const { members } = this.state.chain;
    const next = this.position + 1;
    if (next < members.length) this.#context.sendToServer(members[next] as number, pass);
    else
      for (const { library, nonce } of pass.askers)
        this.#context.send(library, { tag: 'reply', nonce, head: members[0] as number, value, trimmed });
  }
}
