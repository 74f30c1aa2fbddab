import { describe, expect, it } from 'vitest';
import { bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import {
  type AgreedVersions,
  advertisementCodec,
  VersionAgreement,
} from '../../src/node/bootstrap/version-agreement.js';
import { Random } from '../../src/platform/random.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

const [a, b, c, d] = [1, 2, 3, 4].map((i) => endPoint(`10.0.0.${i}:1`)) as [EndPoint, EndPoint, EndPoint, EndPoint];

/** Nodes whose data directories outlive them, on a network that the test controls. */
class Cluster {
  readonly stored = new Map<EndPoint, AgreedVersions>();
  readonly nodes = new Map<EndPoint, VersionAgreement>();
  readonly events: unknown[] = [];
  readonly inFlight: (readonly [EndPoint, EndPoint, Uint8Array])[] = [];
  membersAt: (node: EndPoint) => readonly EndPoint[] = () => [a, b, c];
  diskWorks = true;

  versionsOf(node: EndPoint): AgreedVersions {
    return this.stored.get(node) ?? { pinned: 1, agreed: 1 };
  }

  start(me: EndPoint, current: number, birth = 7, versionMin = 1): void {
    const agreement = new VersionAgreement({
      me,
      current,
      proposed: current,
      versionMin,
      stored: this.versionsOf(me),
      contacts: [a, b, c],
      members: () => this.membersAt(me),
      send: (target, bytes) => this.inFlight.push([me, target, bytes]),
      store: (versions) => this.diskWorks && this.stored.set(me, versions).has(me),
      onAgreed: () => undefined,
      onTooOld: (version) => this.events.push([me, 'tooOld', version]),
      onOutdatedPeer: (peer) => this.events.push([me, 'outdated', peer]),
    });
    this.nodes.set(me, agreement);
    agreement.start(birth);
  }

  deliver(index: number): void {
    for (const [source, target, bytes] of this.inFlight.splice(index, 1))
      this.nodes.get(target)?.receive(source, bytes);
  }

  /** Ticks and delivers everything, a few times; the agreed version at a, b and c. */
  settle(): readonly number[] {
    for (let round = 0; round < 3; round++) {
      for (const node of this.nodes.values()) node.tick();
      while (this.inFlight.length > 0) this.deliver(0);
    }
    return [a, b, c].map((node) => this.versionsOf(node).agreed);
  }
}

const clusterOf = (...versions: readonly number[]): Cluster => {
  const cluster = new Cluster();
  for (const [i, version] of versions.entries()) cluster.start([a, b, c, d][i] as EndPoint, version);
  return cluster;
};

describe('the agreement on protocol versions', () => {
  it('sends and stores nothing at version 1', () => {
    const cluster = clusterOf(1, 1, 1);
    for (const node of cluster.nodes.values()) node.tick();
    expect([cluster.inFlight, cluster.stored.size]).toEqual([[], 0]);
  });

  it('reaches a version that all are known to support without waiting for them', () => {
    const cluster = new Cluster();
    for (const node of [a, b]) cluster.start(node, 4, 7, 3);
    expect(cluster.settle()).toEqual([3, 3, 1]);
  });

  it('waits for a silent member, and then reaches the lowest version of all', () => {
    const cluster = clusterOf(3, 3, 1);
    expect([cluster.settle(), cluster.stored.size]).toEqual([[1, 1, 1], 0]);
    expect(cluster.nodes.get(a)?.waitingFor).toEqual([c]);
    cluster.start(c, 2);
    expect(cluster.settle()).toEqual([2, 2, 2]);
    cluster.start(c, 3);
    expect(cluster.settle()).toEqual([3, 3, 3]);
  });

  it('waits for a member that joined, even at a node that does not know of it yet', () => {
    const cluster = new Cluster();
    cluster.membersAt = (node) => (node === a ? [a, b, c] : [a, b, c, d]);
    for (const node of [a, b, c, d]) cluster.start(node, node === d ? 1 : 2);
    expect([cluster.settle(), cluster.stored.size]).toEqual([[1, 1, 1], 0]);
    cluster.membersAt = () => [a, b, c];
    expect(cluster.settle()).toEqual([2, 2, 2]);
  });

  it('does not count a node of another cluster', () => {
    const cluster = clusterOf(2, 2);
    cluster.start(c, 2, 8);
    expect(cluster.settle()).toEqual([1, 1, 1]);
  });

  it('does not agree on what it could not store', () => {
    const cluster = new Cluster();
    cluster.diskWorks = false;
    for (const node of [a, b, c]) cluster.start(node, 2);
    cluster.settle();
    expect(cluster.nodes.get(a)?.versions).toEqual({ pinned: 1, agreed: 1 });
  });

  it.each([
    [2, [], { pinned: 2, agreed: 2 }],
    [1, [[d, 'tooOld', 2]], { pinned: 1, agreed: 1 }],
  ])('tells a joining node of version %i what was agreed', (version, events, stored) => {
    const cluster = clusterOf(2, 2, 2);
    cluster.settle();
    cluster.start(d, version);
    cluster.nodes.get(a)?.lags(d, 1);
    cluster.settle();
    expect([cluster.events, cluster.versionsOf(d)]).toEqual([events, stored]);
  });

  it('reports a node once that keeps sending under an old version', () => {
    const cluster = clusterOf(2, 2, 2);
    for (let round = 0; round < 5; round++) {
      cluster.settle();
      cluster.nodes.get(a)?.lags(d, 1);
    }
    expect(cluster.events).toEqual([[a, 'outdated', d]]);
  });

  it('never agrees while a member can still be rolled back, under any order of events', () => {
    let agreements = 0;
    for (let seed = 1; seed <= 200; seed++) {
      const random = new Random(seed);
      const cluster = clusterOf(1, 1, 1);
      for (let step = 0; step < 150; step++) {
        const node = random.pick([a, b, c]);
        const before = cluster.versionsOf(node);
        const event = random.int(1, 10);
        if (event === 1) cluster.start(node, random.int(before.pinned, 3));
        else if (event === 2) cluster.nodes.get(node)?.tick();
        else if (event === 3) cluster.inFlight.shift();
        else cluster.deliver(random.int(0, cluster.inFlight.length));
        const all = [a, b, c].map((member) => cluster.versionsOf(member));
        const isSafe = all.every(({ agreed }) => all.every(({ pinned }) => pinned >= agreed));
        if (!isSafe || cluster.versionsOf(node).agreed < before.agreed) throw new Error(`seed ${seed}, step ${step}`);
      }
      if (cluster.versionsOf(a).agreed > 1) agreements++;
    }
    expect(agreements).toBeGreaterThan(50);
  });

  it('has a message whose bytes never change, and that the bootstrap drops', () => {
    const bytes = advertisementCodec.encode({
      magic: 'versions',
      birth: 7,
      supported: 3,
      pinned: 2,
      agreed: 1,
      members: 'm',
    });
    expect(Buffer.from(bytes).toString('hex')).toMatchInlineSnapshot(`"96c40876657273696f6e7307030201c4016d"`);
    expect(E.isLeft(bootstrapCodec.decode(bytes))).toBe(true);
  });
});
