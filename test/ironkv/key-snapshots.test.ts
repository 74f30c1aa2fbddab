/** The pauses and listings of an IronKV host, each step compared with the protocol. */
import { describe, expect, it } from 'vitest';
import { O } from '../../src/spec/prelude.js';
import { versionSource } from '../../src/spec/version-source.js';
import { type HostState, initHost, ironkvProtocol, snapshotsIn } from '../../systems/ironkv/protocol/protocol.js';
import type { Command } from '../../systems/ironkv/shared/commands.js';
import { keySnapshotVersion, type SnapshotStep, snapshotLimits } from '../../systems/ironkv/shared/key-snapshots.js';
import type { Message } from '../../systems/ironkv/shared/messages.js';
import { bytes, get, HostCluster, hostAt, type RecordingIo, set, short, textOf } from './host-cluster.js';

const keyBytes = 4096;

const del = (key: string): Command => ({ tag: 'delete', key: bytes(key) });

/** Two hosts, of which the first owns all keys and is followed by the protocol. */
class Hosts extends HostCluster {
  #state: HostState;
  #seqno = 0;

  constructor(version = keySnapshotVersion) {
    super(2, { keyBytesMax: keyBytes });
    this.#state = initHost(this.configuration, hostAt(0));
    for (const host of [0, 1]) this.ask({ tag: 'upgrade', version }, { host, source: versionSource });
  }

  override step(index = 0): RecordingIo {
    const packets = [...(this.inboxes[index] ?? [])];
    const io = super.step(index);
    if (index !== 0) return io;
    const sends = io.actions.flatMap(({ action, index: at, witness }) => {
      const step = ironkvProtocol.stepOf(action, packets[at ?? -1], this.nowMs, witness);
      const effect = O.toUndefined(ironkvProtocol.step(this.#state, step));
      expect(effect, action).toBeDefined();
      this.#state = effect.state;
      return effect.sends.map(({ message }) => message);
    });
    expect(sends.map((m) => m.snapshot?.verdict ?? m.reason)).toEqual(
      io.sent.map(({ message: m }) => m.snapshot?.verdict ?? m.reason),
    );
    const { entries, flipped, flippedBytes } = this.host().keySnapshots;
    const expected = snapshotsIn(this.#state);
    expect([entries, flipped.size, flippedBytes]).toEqual([
      expected.entries,
      expected.flipped.size,
      expected.flippedBytes,
    ]);
    return io;
  }

  run(command: Command): string {
    return short(this.request(command, { seqno: this.#seqno++ }));
  }

  report(step: SnapshotStep, id = 1, until = this.nowMs + 500): Message<'status'> {
    const snapshot = { id, serial: 0, step, hi: null, until };
    return this.ask({ tag: 'statusRequest', nonce: 0, from: bytes(''), snapshot })[0] as Message<'status'>;
  }

  take(step: SnapshotStep, id?: number, until?: number): string | undefined {
    return this.report(step, id, until)?.snapshot?.verdict;
  }

  list(id = 1): string | undefined {
    this.take('pause', id);
    return this.take('list', id);
  }

  page(id = 1): string[] | undefined {
    return this.report('page', id).snapshot?.listed.map(textOf);
  }

  /** Lets time pass, and takes a step only if the host has asked for one. */
  wait(ms: number): void {
    this.nowMs += ms;
    if (this.host().wakeAtMs() <= this.nowMs) this.step();
  }
}

describe('a pause', () => {
  it('holds back writes and pieces, but not reads, until it is resumed', () => {
    const hosts = new Hosts();
    hosts.run(set('a', '1'));
    hosts.take('pause');
    hosts.shard(1, '', 'b', 1);
    hosts.settle();
    expect([set('a', '2'), del('a'), get('a')].map((one) => hosts.run(one))).toEqual([
      'refused PAUSED',
      'refused PAUSED',
      'value 1',
    ]);
    expect(hosts.take('resume')).toBe('done');
    hosts.settle();
    expect([hosts.run(set('c', '1')), hosts.host(1).table.size]).toEqual(['done true', 1]);
  });

  it.each(['pause', 'drain'] as const)('of the kind %s lets a gateway confirm the values that it has read', (step) => {
    const hosts = new Hosts();
    hosts.run(set('a', '1'));
    hosts.take(step);
    const confirm = (value: string): Command => {
      const key = bytes('a');
      return { tag: 'together', key, expected: [{ key, value: bytes(value) }], commands: [] };
    };
    expect(['1', '2'].map((value) => hosts.run(confirm(value)))).toEqual(['done true', 'done false']);
  });

  it('ends by itself if its client dies, and a late copy does not renew it', () => {
    const hosts = new Hosts();
    const until = hosts.nowMs + 500;
    hosts.take('pause', 1, until);
    hosts.wait(500);
    expect(hosts.take('pause', 1, until)).toBe('LAPSED');
    expect(hosts.run(set('a', '1'))).toBe('done true');
    expect([hosts.take('list'), hosts.take('resume')]).toEqual(['LAPSED', 'LAPSED']);
  });

  it('is refused beyond the longest duration, and ignored before the version switch', () => {
    const hosts = new Hosts();
    expect(hosts.take('pause', 1, hosts.nowMs + snapshotLimits.pauseMs + 1)).toBe('LAPSED');
    const earlier = new Hosts(keySnapshotVersion - 1);
    expect(earlier.take('pause')).toBeUndefined();
    for (const one of [hosts, earlier]) expect(one.run(set('a', '1'))).toBe('done true');
  });

  it('lets only deletes through if it is a drain', () => {
    const hosts = new Hosts();
    for (const key of 'ab') hosts.run(set(key, '1'));
    hosts.take('drain');
    const together = (...commands: Command[]): Command => ({
      tag: 'together',
      key: bytes('b'),
      expected: [],
      commands,
    });
    expect([del('a'), together(del('b'), set('c', '1')), together(del('b'))].map((one) => hosts.run(one))).toEqual([
      'done true',
      'refused PAUSED',
      'done true',
    ]);
  });

  it('is refused while all entries are in use', () => {
    const hosts = new Hosts();
    for (let id = 0; id < snapshotLimits.entries; id++) hosts.take('pause', id);
    expect(hosts.take('pause', 100)).toBe('TOO_MANY_SNAPSHOTS');
    hosts.take('resume', 3);
    expect(hosts.take('pause', 100)).toBe('done');
  });
});

describe('a listing', () => {
  it('keeps its keys through writes, expiry and a move, also beside another listing', () => {
    const hosts = new Hosts();
    for (const key of 'abc') hosts.run(set(key, '1'));
    hosts.run({ tag: 'setWithTtl', key: bytes('t'), value: bytes('1'), when: 'always', ttlMs: 10 });
    hosts.list(1);
    for (const command of [del('a'), set('z', '1'), del('b'), set('b', '2')]) hosts.run(command);
    hosts.wait(20);
    hosts.list(2);
    hosts.shard(1, '', null, 1);
    hosts.settle();
    expect([hosts.host().table.size, hosts.page(1)]).toEqual([0, ['a', 'b', 'c', 't']]);
    hosts.take('resume', 1);
    expect([hosts.take('page', 1), hosts.page(2)]).toEqual(['LAPSED', ['b', 'c', 'z']]);
  });

  it('lapses unless it is renewed', () => {
    const hosts = new Hosts();
    hosts.list();
    hosts.run(set('a', '1'));
    hosts.wait(snapshotLimits.listingMs - 1);
    hosts.take('list');
    hosts.wait(snapshotLimits.listingMs - 1);
    expect(hosts.page()).toEqual([]);
    hosts.wait(1);
    expect([hosts.take('page'), hosts.host().keySnapshots.flipped.size]).toEqual(['LAPSED', 0]);
  });

  it('is refused beyond the limit of listings, and ends once too many keys have changed', () => {
    const hosts = new Hosts();
    const { listings, flippedBytes } = snapshotLimits;
    for (let id = 0; id < listings; id++) expect(hosts.list(id)).toBe('done');
    expect(hosts.list(100)).toBe('TOO_MANY_SNAPSHOTS');
    hosts.take('resume', 100);
    for (const half of 'ab') {
      expect(hosts.take('list')).toBe('done');
      const length = flippedBytes / keyBytes / listings / 2;
      const commands = Array.from({ length }, (_, i) => set(`${half}${i}`.padEnd(keyBytes), '1'));
      expect(hosts.run({ tag: 'together', key: commands[0].key, expected: [], commands })).toBe('done true');
    }
    expect([hosts.take('page'), hosts.host().keySnapshots.flippedBytes]).toEqual(['TOO_MANY_CHANGES', 0]);
    expect(hosts.list(101)).toBe('done');
  });
});
