/** A client keeps a pace with each host (systems/ironkv/client/backlogs.ts); in virtual time. */
import { describe, expect, it } from 'vitest';
import { ClientCore } from '../../systems/ironkv/client/client.js';
import type { KvMessage } from '../../systems/ironkv/shared/messages.js';
import { get, hostAt } from './host-cluster.js';

const hosts = [hostAt(0), hostAt(1)];
const keys = ['a', 'b'] as const;

/** Two hosts, and ten clients that ask for each of two keys once a millisecond together. */
class World {
  /** By key. */
  readonly owners = [0, 1];
  /** By host, what a message takes it; `Infinity`: it is gone. */
  readonly messageMs = [0.5, 0.5];
  timeoutMs = 1000;
  /** Whether the keys are on their way: each host sends to the other. */
  isMoving = false;
  /** By client and id, the key of what has no outcome yet. */
  readonly open = new Map<string, string>();
  readonly cores = Array.from({ length: 10 }, (_, number) => this.#core(number));
  readonly #queues: (() => void)[][] = [[], []];
  #nowMs = 0;
  #ends: Record<string, number> = {};

  /** How requests ended within so many seconds, by key. */
  run(seconds: number): Readonly<Record<string, number>> {
    this.#ends = {};
    for (const endMs = this.#nowMs + 1000 * seconds; this.#nowMs < endMs; this.#nowMs++) {
      const [nowMs, number] = [this.#nowMs, this.#nowMs % this.cores.length];
      for (const key of keys)
        this.open.set(`${number} ${this.cores[number]?.request(nowMs, get(key), this.timeoutMs)}`, key);
      for (const [host, ms] of this.messageMs.entries())
        for (const serve of this.#queues[host]?.splice(0, nowMs % ms === 0 ? Math.ceil(1 / ms) : 0) ?? []) serve();
      for (const core of this.cores) if (core.wakeAtMs <= nowMs) core.onTime(nowMs);
    }
    return this.#ends;
  }

  #core(number: number): ClientCore {
    const retries = { retryMs: 100, retryMsMax: 1000, paced: true, random: () => number / 10 };
    const core: ClientCore = new ClientCore(
      { hosts, ordered: false, window: 1024, renewMs: 3000, nonce: () => number, ...retries },
      {
        send: (targets, m) => {
          for (const target of targets) {
            const host = hosts.indexOf(target);
            if (this.messageMs[host] === Infinity) continue;
            this.#queues[host]?.push(() => core.onPacket(target, this.#answer(host, m), this.#nowMs));
          }
          return true;
        },
        settled: (id, end) => {
          const how = `${this.open.get(`${number} ${id}`)} ${end.tag === 'outcome' ? 'answered' : end.error.known}`;
          if (!this.open.delete(`${number} ${id}`)) throw new Error('a request ended twice');
          this.#ends[how] = (this.#ends[how] ?? 0) + 1;
        },
      },
    );
    return core;
  }

  #status(nonce: number): KvMessage {
    const ranges = this.owners.map((host, i) => ({ lo: Uint8Array.of(97 + i), hi: Uint8Array.of(98 + i), host }));
    const members = hosts.map((address) => ({ address, key: '', standing: 'member' }));
    return { tag: 'status', nonce, ranges, next: null, hosts: members };
  }

  #answer(host: number, m: KvMessage): KvMessage {
    const time = this.#nowMs;
    if (m.tag === 'open') return { tag: 'opened', session: { number: time, nonce: m.nonce }, time };
    if (m.tag === 'statusRequest') return this.#status(m.nonce);
    if (m.tag !== 'request') throw new Error(`a client sent ${m.tag}`);
    const { session, seqno } = m;
    const [byte = 0] = m.command.key;
    const owner = this.isMoving ? 1 - host : (this.owners[byte - 'a'.charCodeAt(0)] ?? 0);
    if (owner === host) return { tag: 'reply', session, seqno, time, outcome: { tag: 'value', value: null } };
    const [lo, hi] = [Uint8Array.of(byte), Uint8Array.of(byte + 1)];
    return { tag: 'redirect', session, seqno, time, lo, hi, host: owner, address: hostAt(owner), key: '' };
  }
}

describe('a client of several hosts', () => {
  it('gets 90 percent of the capacity of a host under tenfold overload, and all replies from the other', () => {
    const world = new World();
    world.messageMs[0] = 10;
    world.run(4);
    const ends = world.run(4);
    expect(ends['a answered']).toBeGreaterThan(360);
    expect(ends['b answered']).toBeGreaterThan(3900);
    expect(Object.keys(ends).sort()).toEqual(['a answered', 'a not executed', 'b answered']);
    for (const core of world.cores) core.close();
    expect(world.open.size).toBe(0);
  });

  it('gets replies from one host while the other is down', () => {
    const world = new World();
    world.run(1);
    world.messageMs[0] = Infinity;
    expect(world.run(1)['b answered']).toBeGreaterThan(990);
  });

  it('is answered by a host that is back, from its next probe on', () => {
    const world = new World();
    world.run(1);
    world.messageMs[0] = Infinity;
    world.run(3);
    world.messageMs[0] = 0.125;
    expect(world.run(0.25)['a answered']).toBeGreaterThan(0);
    const ends = world.run(1);
    expect(ends['a answered']).toBeGreaterThan(990);
    expect(ends['a not executed']).toBeUndefined();
  });

  it('also tries other hosts for requests queued behind the keys of a dead host', () => {
    const world = new World();
    world.timeoutMs = 10_000;
    world.owners[1] = 0;
    world.run(1);
    world.messageMs[0] = Infinity;
    world.owners[1] = 1;
    expect(world.run(4)['b answered']).toBeGreaterThan(3900);
  });

  it('abandons no request while its keys move repeatedly', () => {
    const world = new World();
    world.timeoutMs = 30_000;
    world.messageMs.fill(0.125);
    const ends = [world.run(1)];
    for (let moves = 0; moves < 2; moves++) {
      world.isMoving = true;
      ends.push(world.run(8));
      world.isMoving = false;
      // Until each client has one answer.
      for (let left = 1000; left > 0 && Object.keys(ends.at(-1) ?? {}).length === 0; left--)
        ends.push(world.run(0.002));
    }
    ends.push(world.run(5));
    expect(new Set(ends.flatMap(Object.keys))).toEqual(new Set(['a answered', 'b answered']));
  });

  it('finds the keys of a host that transferred them and exited', () => {
    const world = new World();
    world.timeoutMs = 10_000;
    world.messageMs[1] = 0.125;
    world.run(1);
    world.messageMs[0] = Infinity;
    world.owners[0] = 1;
    expect(world.run(2)).toEqual({ 'a answered': 2000, 'b answered': 2000 });
  });
});
