/** The Paxos acceptor of a server, written from README.md, "Paxos". */
import { compact, type EndPoint, equalBytes } from '../../../src/host/index.js';
import { addressOf, ownerKeyOf, segmentMax, segmentOfKey, segmentSize } from '../shared/addresses.js';
import type { Message, paxosRequests } from '../shared/messages.js';
import type { Context } from './context.js';
import type { RegisterStore } from './store.js';

export class Acceptor {
  readonly #context: Context;
  readonly #store: RegisterStore;

  constructor(context: Context, store: RegisterStore) {
    this.#context = context;
    this.#store = store;
  }

  /** Returns false if this node does not serve the request. */
  handle(source: EndPoint, message: Message<(typeof paxosRequests)[number]>): boolean {
    const context = this.#context;
    const segment = segmentOfKey(message.key);
    const isConfiguration = segment > segmentMax;
    if (context.index < 0 || message.servers !== context.servers.length) return false;
    if (context.usesChain !== isConfiguration) return false;
    if (context.usesChain && (message.tag === 'prepareSegment' || !context.servers.includes(source))) return false;
    if (message.tag === 'drop') this.#store.trim(segment);
    if (message.tag === 'drop' || this.#store.watermarks.covers(segment))
      context.send(source, { tag: 'gone', nonce: message.nonce });
    else if (message.tag === 'query') this.#query(source, message);
    else if (message.tag === 'prepareSegment') this.#prepareSegment(source, message, segment);
    else this.#ballot(source, message, segment);
    return true;
  }

  #query(source: EndPoint, { nonce, key, watch }: Message<'query'>): void {
    if (watch) this.#store.watch(key, source, nonce);
    const cell = this.#store.cells.get(key);
    this.#context.send(source, { tag: 'report', nonce, voted: cell?.voted ?? 0, value: cell?.value ?? null });
  }

  #prepareSegment(source: EndPoint, { nonce, ballot }: Message<'prepareSegment'>, segment: number): void {
    const store = this.#store;
    const promised = store.segments.get(segment) ?? 0;
    if (promised > ballot) {
      this.#context.send(source, { tag: 'nack', nonce, ballot, promised });
      return;
    }
    store.promiseSegment(segment, ballot);
    let used = 0;
    for (let offset = 1; offset <= segmentSize; offset++)
      if (store.cells.get(ownerKeyOf(segment) + offset)?.value) used = offset;
    this.#context.send(source, { tag: 'promiseSegment', nonce, ballot, free: addressOf(segment, used) });
  }

  #ballot(source: EndPoint, message: Message<'prepare' | 'accept'>, segment: number): void {
    const context = this.#context;
    const { nonce, key, ballot } = message;
    const earlier = this.#store.cells.get(key);
    let promised = earlier?.promised ?? 0;
    if (key !== ownerKeyOf(segment)) promised = Math.max(promised, this.#store.segments.get(segment) ?? 0);
    const isSecondValue =
      message.tag === 'accept' &&
      earlier?.value &&
      earlier.voted === ballot &&
      !equalBytes(earlier.value, message.value);
    if (promised > ballot || isSecondValue) {
      context.send(source, { tag: 'nack', nonce, ballot, promised });
      return;
    }
    const cell = this.#store.edit(key);
    cell.promised = ballot;
    if (message.tag === 'prepare') {
      context.send(source, { tag: 'promise', nonce, ballot, voted: cell.voted, value: cell.value });
      return;
    }
    cell.voted = ballot;
    cell.value = compact(message.value);
    context.send(source, { tag: 'accepted', nonce, ballot });
    for (const watcher of cell.watchers)
      context.send(watcher.library, { tag: 'report', nonce: watcher.nonce, voted: ballot, value: cell.value });
  }
}
