/** KEYS on an engine lists one state of the gateway's replica. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { GatewaySession } from '../../src/client/gateway-sessions.js';
import { listKeys } from '../../src/redis/key-space.js';
import type { LocalReplica } from '../../src/replication/client/local-keys.js';
import type { Outcome } from '../../src/replication/client/outcome.js';
import { type Asked, operationIn } from '../../src/replication/client/pending.js';
import { rsmStoreOn } from '../../src/replication/client/resp-store.js';
import { type KvOperation, type KvState, kv, operationCodec } from '../../src/replication/shared/applications/kv.js';

const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `k${i}`);

/** The leader's state, and a gateway whose replica follows it unless `replica` says otherwise. */
class Engine {
  state: KvState;
  timeMs = 0;
  readonly requests: string[] = [];

  constructor(keys: readonly string[], initial: KvState = kv.upgraded(kv.initial)) {
    this.state = initial;
    for (const key of keys) this.set(key);
  }

  apply(operation: KvOperation): void {
    this.state = kv.apply(this.state, operationCodec.encode(operation), this.timeMs).state;
  }

  set(key: string): void {
    this.apply({ tag: 'set', key: Buffer.from(key), value: Buffer.from('v'), when: 'always' });
  }

  /** The sorted keys, or an error message. */
  async list(prefix: string, replica: Partial<LocalReplica> = {}, onPage = (): void => undefined) {
    const session: GatewaySession<Asked, Outcome> = {
      request: (asked, settled) => {
        const { state, reply } = kv.apply(this.state, operationIn(asked), this.timeMs);
        this.requests.push(operationCodec.decode(operationIn(asked)).right.tag);
        this.state = state;
        queueMicrotask(() => settled({ tag: 'reply', value: reply }));
      },
      close: () => undefined,
    };
    const store = rsmStoreOn(
      { session: () => session, close: async () => undefined },
      2 ** 20,
      () => 0,
      () => (this.state.watched === undefined ? 1 : Infinity),
      {
        executed: () => ({ app: this.state, timeMs: this.timeMs }),
        afterCommit: (callback) => callback(),
        timeoutMs: 60_000,
        ...replica,
      },
    );
    const listed: string[] = [];
    const why = await listKeys(store.session(), Buffer.from(prefix), (keys) => {
      listed.push(...keys.map((key) => Buffer.from(key).toString()));
      onPage();
      return true;
    });
    return why ?? listed.sort();
  }
}

describe('KEYS on an engine', () => {
  it('lists one state, whatever is written between its pages', async () => {
    const writes = fc.array(fc.tuple(fc.boolean(), fc.nat(6000)), { minLength: 100, maxLength: 200 });
    const property = fc.asyncProperty(fc.nat(4000), fc.constantFrom('', 'k1'), writes, async (count, prefix, each) => {
      const engine = new Engine(names(count));
      const write = (): void => {
        for (const [isSet, i] of each)
          if (isSet) engine.set(`k${i}`);
          else engine.apply({ tag: 'delete', key: Buffer.from(`k${i}`) });
      };
      const expected = names(count).filter((key) => key.startsWith(prefix));
      expect(await engine.list(prefix, {}, write)).toEqual(expected.sort());
    });
    await fc.assert(property, { seed: 1, numRuns: 12, examples: [[4000, '', names(200).map((_, i) => [false, i])]] });
  });

  it('reads a small store with one request, which needs no log entry', async () => {
    const engine = new Engine(names(100));
    expect(await engine.list('')).toHaveLength(100);
    expect(engine.requests).toEqual(['keys']);
  });

  it('leaves out an expired key', async () => {
    const engine = new Engine(names(2000));
    engine.apply({ tag: 'expire', key: Buffer.from('k1999'), ttlMs: 5, when: 'always' });
    expect(await engine.list('k1999')).toEqual(['k1999']);
    engine.timeMs = 10;
    expect(await engine.list('k1999')).toEqual([]);
  });

  it('waits until a lagging replica has every acknowledged write, and then for its commit', async () => {
    const engine = new Engine(names(2000));
    const stale = engine.state;
    engine.set('new');
    const events: string[] = [];
    let reads = 0;
    const replica: Partial<LocalReplica> = {
      executed: () => ({ app: ++reads < 4 ? stale : engine.state, timeMs: 0 }),
      afterCommit: (callback) =>
        setImmediate(() => {
          events.push('commit');
          callback();
        }),
    };
    expect(await engine.list('new', replica, () => events.push('page'))).toEqual(['new']);
    expect(events.slice(0, 2)).toEqual(['commit', 'page']);
  });

  it('names the timeout if the replica does not catch up', async () => {
    const engine = new Engine(names(2000));
    const stale = { app: engine.state, timeMs: 0 };
    expect(await engine.list('', { executed: () => stale, timeoutMs: 5 })).toMatch(/^TRYAGAIN .*--resp-timeout/);
  });

  it('scans page by page at protocol version 1', async () => {
    expect(await new Engine(names(2000), kv.initial).list('')).toEqual(names(2000).sort());
  });
});
