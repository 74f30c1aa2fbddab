/** How often replicas compare their states under a given load (README.md, "Replicas compare themselves"). */
import { expect, it } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import type { Cluster } from '../../src/replication/host/cluster.js';
import { Comparison, StateDiffers } from '../../src/replication/host/comparison.js';
import { ComparisonSchedule } from '../../src/replication/host/comparison-schedule.js';
import { endPoint } from '../../src/spec/endpoint.js';

const replicas = [1, 2, 3].map((i) => endPoint(`10.0.0.${i}:1`));

/** Three replicas, of which the last may differ. */
class Replicas {
  /** The digests that the first replica has sent. */
  digests = 0;
  apps: readonly unknown[] = [0, 0, 0];
  readonly all: readonly Comparison[];
  readonly #version: number;
  nowMs = 5000;
  #opn = 0;
  #uses = 0;

  constructor({ version = 7, isBuiltIn = true, isConfirmed = false } = {}) {
    this.#version = version;
    const historyOf = () => (isConfirmed ? ({} as never) : undefined);
    this.all = replicas.map((me) => {
      const sizes = { digestEntriesMax: Infinity, comparisonsMax: 64 };
      const cluster = { me, replicas, others: replicas.filter((other) => other !== me), quorum: 2, sizes };
      const quiet = { isBuiltIn, nowMs: () => this.nowMs };
      return new Comparison(cluster as unknown as Cluster, undefined, historyOf, quiet);
    });
  }

  /** Executes a batch after `gapMs`. The last replica's reply is `reply`, and the others' is 0. */
  execute(gapMs: number, requests = 1, reply = 0): void {
    this.wait(gapMs);
    this.#uses += requests;
    const sessions = { uses: this.#uses, nextId: 1 };
    const common = { opsComplete: ++this.#opn, time: this.nowMs, members: { version: this.#version }, sessions };
    for (const [i, comparison] of this.all.entries()) {
      comparison.replied(Uint8Array.of(i === 2 ? reply : 0));
      comparison.executed({ ...common, app: this.apps[i] });
    }
    this.#exchange();
  }

  wait(ms: number): void {
    this.nowMs += ms;
    for (const comparison of this.all) comparison.heartbeat();
    this.#exchange();
  }

  #exchange(): void {
    this.digests += this.all[0]?.untold.length ?? 0;
    for (const [i, from] of this.all.entries())
      for (const digest of from.untold.splice(0))
        for (const to of this.all) if (to !== from) to.told(replicas[i] as never, digest);
  }
}

it.each([
  ['a quiet store', {}, 1, 11],
  ['a quiet service with confirmed results', { isBuiltIn: false, isConfirmed: true }, 1, 11],
  ['a busy store', {}, 16, 100],
  ['a quiet store under version 6', { version: 6 }, 1, 100],
  ['a quiet service without confirmed results', { isBuiltIn: false }, 1, 100],
])('%s (%j) with %i requests every 100 ms compares %i times in ten seconds', (_, options, requests, digests) => {
  const cluster = new Replicas(options);
  for (let i = 0; i < 100; i++) cluster.execute(100, requests);
  expect(cluster.digests).toBe(digests);
});

it('a wrong reply is found in the next second, whether or not more batches follow', () => {
  for (const goesOn of [true, false]) {
    const cluster = new Replicas();
    cluster.execute(100);
    cluster.execute(100, 1, 1);
    expect(() => {
      for (let i = 0; i < 10; i++) goesOn ? cluster.execute(100) : cluster.wait(100);
    }).toThrow(StateDiffers);
  }
});

it('an idle replica compares its last batches once, and agrees with a peer that did not', () => {
  const cluster = new Replicas();
  cluster.execute(100);
  cluster.execute(100);
  for (let i = 0; i < 50; i++) cluster.wait(100);
  expect(cluster.digests).toBe(2);
  cluster.execute(100);
  cluster.execute(100);
  (cluster.all[2] as Comparison).heartbeat = () => undefined;
  cluster.execute(3000);
  expect(cluster.digests).toBe(5);
});

it('a quiet store finds a wrong entry in any part of a large map within one rotation', () => {
  const map = PersistentMap.of(Array.from({ length: 1100 }, (_, i) => [`k${i}`, 0] as const));
  for (let i = 0; i < 8; i++) {
    const cluster = new Replicas();
    cluster.apps = [map, map, map.set(`k${i}`, 1)];
    expect(() => {
      for (let batch = 0; batch < 320; batch++) cluster.execute(100);
    }).toThrow(StateDiffers);
  }
});

it('the turns of a busy store skip no part either', () => {
  const schedule = new ComparisonSchedule();
  const turns = Array.from({ length: 29 }, (_, i) => schedule.turnAfter(100 * (i + 1), 16 * (i + 1), true));
  expect(new Set(turns)).toEqual(new Set(Array.from({ length: 27 }, (_, i) => i + 1)));
});

it.each([1, 16])('a replica that installs a state at any batch rejoins the comparisons (%i requests)', (requests) => {
  for (let at = 1; at < 25; at++) {
    const cluster = new Replicas();
    for (let i = 0; i < at; i++) cluster.execute(50, requests);
    cluster.all[2]?.installed(cluster.nowMs);
    for (let i = 0; i < 25; i++) cluster.execute(50, requests);
    expect(() => {
      cluster.execute(50, requests, 1);
      cluster.execute(1000);
    }).toThrow(StateDiffers);
  }
});
