/** Replicas whose stored copy of a build differs from the build itself (src/replication/README.md). */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { E, PersistentMap } from '../../src/index.js';
import { copiedFile } from '../../src/operations/builds/copied-file.js';
import { turnsToCover } from '../../src/protocol/values/sample.js';
import { Cluster } from '../../src/replication/host/cluster.js';
import { Comparison, StateDiffers } from '../../src/replication/host/comparison.js';
import type { CopiedBatches } from '../../src/spec/copied-batches.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import { replicaAt } from '../ironrsm/recorder.js';

/** Only `shown` is in its digests. A test changes that to let a difference be sampled. */
class Replica {
  isCopy = false;
  shown = 0;
  record: CopiedBatches | undefined;
  stop: string | undefined;
  comparison: Comparison;
  readonly cluster: Cluster;

  constructor(cluster: Cluster) {
    this.cluster = cluster;
    this.comparison = this.#started();
  }

  restart(opn: number): void {
    this.comparison = this.#started();
    this.comparison.installed(100 * opn, opn);
  }

  run(step: (comparison: Comparison) => void): void {
    try {
      if (this.stop === undefined) step(this.comparison);
    } catch (error) {
      if (!(error instanceof StateDiffers)) throw error;
      this.stop = error.message;
    }
  }

  #started(): Comparison {
    return new Comparison(this.cluster, (app) => app.shown, {
      executesIn: () => this.isCopy,
      recall: () => this.record,
      remember: (copied) => {
        this.record = copied;
      },
    });
  }
}

const large = Array.from({ length: 1000 }, () => 0);

const replicasOf = (size: number, ballast: readonly number[] = []) => {
  const addresses = Array.from({ length: size }, (_, i) => replicaAt(i));
  const all = addresses.map(
    (me) => new Replica(new Cluster({ replicas: addresses, parameters: defaultParameters }, me)),
  );
  const self = {
    all,
    opn: 0,
    /** Each batch starts a comparison. `edit` stands for the network. */
    batches: (count = 1, silent: readonly Replica[] = [], edit = (digest) => digest) => {
      for (let i = 0; i < count; i++) {
        const opsComplete = ++self.opn;
        const active = all.filter((replica) => !silent.includes(replica));
        for (const replica of active) {
          const app = { shown: replica.shown, ballast };
          const state = { opsComplete, time: 100 * opsComplete, app, sessions: { uses: 0, nextId: 0 } };
          replica.run((comparison) => comparison.executed(state));
        }
        for (const from of active)
          for (const digest of from.comparison.untold.splice(0))
            for (const to of active)
              if (to !== from) to.run((comparison) => comparison.told(from.cluster.me, edit(digest)));
      }
    },
    /** Moves the replicas to a stored copy, one after the other. */
    deploy: (...some: readonly Replica[]) => {
      for (const replica of some) {
        replica.isCopy = true;
        replica.restart(self.opn);
        self.batches(2);
      }
    },
    switch: () => {
      for (const replica of all) replica.isCopy = false;
      self.batches();
    },
    stopped: () => all.map(({ stop }) => stop !== undefined),
  };
  return self;
};

const differ = (...some: readonly Replica[]): void => {
  for (const replica of some) replica.shown++;
};

describe('a replica that runs the build itself', () => {
  it.each([3, 5])('is right against all other replicas of %i', (size) => {
    const cluster = replicasOf(size);
    const copies = cluster.all.slice(0, -1);
    cluster.deploy(...copies);
    differ(...copies);
    cluster.batches();
    expect(cluster.stopped()).toEqual([...copies.map(() => true), false]);
    expect(copies[0].stop).toContain(`that of ${replicaAt(size - 1)}, which ran the build itself`);
  });

  it('is outvoted if the copies do not mark their digests', () => {
    const cluster = replicasOf(3);
    const [a, b] = cluster.all;
    cluster.deploy(a, b);
    differ(a, b);
    cluster.batches(1, [], ({ opn, digest }) => ({ opn, digest }));
    expect(cluster.stopped()[2]).toBe(true);
  });

  it('is outvoted by another such replica and a copy, and the copy waits for that digest', () => {
    const cluster = replicasOf(3);
    const [a, b] = cluster.all;
    cluster.deploy(a);
    differ(b);
    cluster.batches();
    expect(cluster.stopped()).toEqual([false, true, false]);
  });

  it('stops a copy although the third member stays silent', () => {
    const cluster = replicasOf(3);
    const [a, , c] = cluster.all;
    cluster.deploy(a);
    differ(a);
    cluster.batches(1, [c]);
    expect(cluster.stopped()).toEqual([false, false, false]);
    for (let i = 0; i < 10; i++) a.run((comparison) => comparison.heartbeat());
    expect(cluster.stopped()).toEqual([true, false, false]);
  });

  it('is right against a replica that received its state from a copy', () => {
    const cluster = replicasOf(3, large);
    const [a, b] = cluster.all;
    cluster.deploy(a);
    b.comparison.installed(100 * cluster.opn);
    differ(a, b);
    cluster.batches(2);
    expect(cluster.stopped()).toEqual([true, true, false]);
  });
});

describe('a difference that is sampled late', () => {
  it('is decided for the replica that was restarted last, also after the switch and further restarts', () => {
    const cluster = replicasOf(3, large);
    const [a, b, c] = cluster.all;
    cluster.deploy(a, b, c);
    cluster.switch();
    for (const replica of cluster.all) replica.restart(cluster.opn);
    differ(a, b);
    cluster.batches(2);
    expect(cluster.stopped()).toEqual([true, true, false]);
  });

  it('is decided alike if a crash erased the step in which a replica switched', () => {
    const cluster = replicasOf(3, large);
    const [a, b, c] = cluster.all;
    cluster.deploy(a, b, c);
    a.record = { since: a.record.since, until: cluster.opn + 1 };
    a.restart(cluster.opn);
    cluster.batches(2);
    a.restart(cluster.opn);
    cluster.batches();
    cluster.switch();
    differ(a, b);
    cluster.batches(2);
    expect(cluster.stopped()).toEqual([true, true, false]);
  });

  it('is decided by the latest deployment', () => {
    const cluster = replicasOf(3, large);
    const [a, b, c] = cluster.all;
    cluster.deploy(a, b, c);
    cluster.switch();
    cluster.deploy(c, b);
    differ(b, c);
    cluster.batches();
    expect(cluster.stopped()).toEqual([false, true, true]);
  });

  it.each([
    ['small', [], 1],
    ['large', large, 70],
  ])('is left to the majority once all members have verified a %s state', (_, ballast, batches) => {
    const cluster = replicasOf(3, ballast);
    const [a, b, c] = cluster.all;
    cluster.deploy(a, b);
    cluster.switch();
    cluster.batches(batches);
    expect(cluster.all.map(({ record }) => record)).toEqual([undefined, undefined, undefined]);
    differ(c);
    cluster.batches();
    expect(cluster.stopped()).toEqual([false, false, true]);
  });

  it('stays possible while a member is silent', () => {
    const cluster = replicasOf(3);
    const [a, b, c] = cluster.all;
    cluster.deploy(a, b);
    a.isCopy = false;
    cluster.batches(50, [c]);
    expect(a.record).toBeDefined();
  });
});

it('a state needs one turn only if one sample holds all of it', () => {
  const map = PersistentMap.of(new Map(large.map((_, i) => [i, i])));
  const states = [{ n: [1, 2] }, { large }, { map }, { text: 'x'.repeat(257) }];
  expect(states.map((state) => turnsToCover(state, 0))).toEqual([1, 4, 32, 2]);
});

describe('copied.json', () => {
  const newDirectory = (): string => {
    const directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    return directory;
  };
  const opened = (directory: string, warnings: string[] = []) =>
    E.toUnion(copiedFile(directory, (message) => warnings.push(message)));

  it('keeps a range until it is withdrawn', () => {
    const directory = newDirectory();
    opened(directory).remember({ since: 3, until: null });
    expect(opened(directory).recall()).toEqual({ since: 3, until: null });
    opened(directory).remember(undefined);
    expect(opened(directory).recall()).toBeUndefined();
  });

  it.each([
    ['{"format":"ironkeel-copied","version":1,"since":3,"until":9}\n', { since: 3, until: 9 }],
    ['{"format":"ironk', { since: 0, until: null }],
  ])('reads %j', (text, copied) => {
    const directory = newDirectory();
    writeFileSync(join(directory, 'copied.json'), text);
    expect(opened(directory).recall()).toEqual(copied);
  });

  it('of a later version is refused, and a failed write is reported', () => {
    const directory = newDirectory();
    const warnings: string[] = [];
    opened(join(directory, 'missing'), warnings).remember({ since: 3, until: null });
    expect(warnings).toEqual([expect.stringContaining('cannot be written')]);
    writeFileSync(join(directory, 'copied.json'), '{"version":2}');
    expect(opened(directory)).toContain('version 2');
  });
});
