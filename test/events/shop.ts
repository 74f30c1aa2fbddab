/** A service with events, and its client on one node's evaluator. */
import { S } from '../../src/network/codec/fields.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { ServiceClient } from '../../src/replication/client/service-client.js';
import { joined } from '../../src/replication/shared/messages.js';
import { definitionOf } from '../../src/services/definition.js';
import { service } from '../../src/services/service.js';
import { E } from '../../src/spec/prelude.js';
import { EvaluatingNode } from '../service/evaluating-node.js';

const text = S.text(1 << 16);

export const requests = {
  buy: {
    args: { count: S.int(1, 5000) },
    returns: S.nat,
    errors: { short: { left: S.nat } },
    apply: (s, { count }, { emit }) => {
      emit('sold', { order: s.orders + 1, count });
      if (count === 13) throw new Error('unlucky');
      if (count > s.stock) return { error: 'too few are left', code: 'short', details: { left: s.stock } };
      return [{ ...s, stock: s.stock - count, orders: s.orders + 1 }, s.orders + 1];
    },
  },
  restock: { apply: (s) => [{ ...s, stock: s.stock + 5000 }, 'ok'] },
  announce: { args: { text }, apply: (s, { text }, { emit }) => [s, emit('said', text) ?? 'ok'] },
  later: { timed: true, apply: (s, _, { schedule }) => [s, schedule('t', 50, { tag: 'buy', count: 1 }) ?? 'ok'] },
  put: { args: { key: text }, apply: (s, { key }) => [{ ...s, notes: s.notes.set(key, 1) }, 'ok'] },
  remove: {
    args: { key: text },
    apply: (s, { key }, { emit }) => [{ ...s, notes: s.notes.delete(key) }, emit('said', key) ?? 'ok'],
  },
  me: { returns: S.nullable(text), read: (_s, _args, { caller }) => caller },
};

export const shopWith = (more = {}) =>
  service({
    name: 'shop',
    init: { stock: 1000, orders: 0, notes: PersistentMap.empty() },
    events: { sold: S.struct({ order: S.nat, count: S.nat }), said: text },
    consumers: ['mail'],
    requests,
    ...more,
  });

export class Shop {
  node: EvaluatingNode;
  api;
  readonly requester = {
    request: async (operation: Uint8Array) => {
      const seqno = this.node.submit(joined([operation]));
      return E.right(Buffer.from(JSON.stringify(this.node.advance().replyTo(seqno))));
    },
  };
  readonly client = new ServiceClient(this.requester);
  #builds = 1;

  constructor(more = {}, limitBytes: number | null = null) {
    this.api = shopWith(more);
    this.node = new EvaluatingNode(this.api).change((store) => ({ ...store, limitBytes })).advance(100);
  }

  /** Another node takes over, with other code. */
  deploy(api = this.api): void {
    const id = ++this.#builds;
    this.api = api;
    this.node = new EvaluatingNode(api, { from: this.node, build: { id, sinceMs: id } }).advance(300);
  }

  /** The result or the error. */
  async call(tag: string, args = {}, options = {}) {
    return E.toUnion(await this.client.call(definitionOf(this.api), { tag, ...args }, options));
  }

  async events(after: number | null = null) {
    const page = await this.client.events(after);
    return E.isLeft(page) ? page.left.tag : page.right.events;
  }

  async move(id: number, name = 'mail') {
    return E.toUnion(await this.client.moveCursor(name, id));
  }

  /** Repeats a call until it fails, and returns the number of successes and the error. */
  async fill(call: (i: number) => Promise<unknown>) {
    for (let count = 0; ; count++) {
      const result = await call(count);
      if (typeof result === 'object') return { count, error: result };
    }
  }
}
