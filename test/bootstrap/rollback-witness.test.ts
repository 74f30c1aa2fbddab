/** Witnesses on a network in memory, whose time passes by hand. */
import { describe, expect, it } from 'vitest';
import { bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import {
  type ProgressMark,
  type RollbackEvidence,
  type StrictCheck,
  type WalPosition,
  Witness,
} from '../../src/node/bootstrap/rollback-witness.js';
import { advertisementCodec } from '../../src/node/bootstrap/version-agreement.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

const [a, b, c] = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1'), endPoint('10.0.0.3:1')];
const contacts = [a, b, c];

interface Datagram {
  readonly source: EndPoint;
  readonly target: EndPoint;
  readonly bytes: Uint8Array;
}

class Network {
  readonly sent: Datagram[] = [];
  readonly #running = new Map<EndPoint, Witness>();
  readonly #memories = new Map(contacts.map((node) => [node, new Map<number, ProgressMark>()]));
  readonly #timers = new Set<() => void>();
  #delivered = 0;
  #runs = 0;

  /** Starts a process whose WAL ends at `recovered`. */
  start(
    me: EndPoint,
    recovered: WalPosition = { start: 0, step: 0 },
    life = contacts.indexOf(me) + 1,
    strict?: StrictCheck,
  ) {
    this.stop(me);
    const at = (_: number, callback: () => void) => {
      this.#timers.add(callback);
      return () => void this.#timers.delete(callback);
    };
    const sendAside = (target: EndPoint, bytes: Uint8Array): void => void this.sent.push({ source: me, target, bytes });
    const witness = new Witness({ transport: { me, sendAside }, contacts, time: { nowMs: () => 0, at } });
    const own = { life, run: ++this.#runs, recovered, reached: null as ProgressMark | null };
    const node = {
      verdict: 'checking' as 'checking' | 'passed' | RollbackEvidence,
      late: [] as RollbackEvidence[],
      reach: (step: number): void => {
        own.reached = { birth: 9, life, run: own.run, start: recovered.start + 1, step };
        this.pass(1);
      },
    };
    this.#running.set(me, witness);
    witness.onLateEvidence = (evidence) => node.late.push(evidence);
    witness.start(this.#memories.get(me) ?? new Map());
    witness.check(
      own,
      (evidence) => {
        node.verdict = evidence ?? 'passed';
      },
      strict,
    );
    this.#flush();
    return node;
  }

  stop(me: EndPoint): void {
    this.#running.get(me)?.stop();
    this.#running.delete(me);
  }

  pass(periods: number): void {
    for (let i = 0; i < periods; i++) {
      for (const timer of [...this.#timers]) if (this.#timers.delete(timer)) timer();
      this.#flush();
    }
  }

  deliver({ source, target, bytes }: Datagram): void {
    this.#running.get(target)?.receive(source, bytes);
  }

  #flush(): void {
    while (this.#delivered < this.sent.length) {
      expect(this.sent.length).toBeLessThan(5000);
      this.deliver(this.sent[this.#delivered++] as Datagram);
    }
  }
}

/** All three run, and b has reached step 100 of its first start. */
const cluster = () => {
  const network = new Network();
  network.start(a);
  network.start(c);
  const first = network.start(b);
  first.reach(50);
  first.reach(100);
  return { network, first };
};

describe('a node that restarts', () => {
  it.each([100, 120])('passes at once with a WAL that ends at step %i', (step) => {
    expect(cluster().network.start(b, { start: 1, step }).verdict).toBe('passed');
  });

  it('learns that its WAL ends too early, even from a witness that has restarted', () => {
    const { network } = cluster();
    network.stop(b);
    network.stop(c);
    network.start(a);
    expect(network.start(b, { start: 1, step: 99 }).verdict).toMatchObject({ witness: a, mark: { step: 100 } });
  });

  it('learns that its copy is from before its last rejoin', () => {
    const { network } = cluster();
    network.start(b, undefined, 77).reach(5);
    expect(network.start(b, { start: 1, step: 60 }).verdict).toMatchObject({ mark: { life: 2, step: 100 } });
  });

  it('waits a bounded time for a silent peer', () => {
    const { network } = cluster();
    network.stop(c);
    const node = network.start(b, { start: 1, step: 100 });
    network.pass(19);
    expect(node.verdict).toBe('checking');
    network.pass(1);
    expect(node.verdict).toBe('passed');
  });

  it('is not blamed when old messages arrive again, in reverse order', () => {
    const { network } = cluster();
    const node = network.start(b, { start: 1, step: 100 });
    node.reach(3);
    node.reach(7);
    for (const datagram of network.sent.toReversed()) network.deliver(datagram);
    network.pass(20);
    expect(node).toMatchObject({ verdict: 'passed', late: [] });
  });
});

describe('a rollback that no witness could report at the start', () => {
  it('is reported when a witness starts, although the node has passed the lost position since', () => {
    const { network } = cluster();
    network.stop(a);
    network.stop(c);
    const node = network.start(b, { start: 1, step: 60 });
    network.pass(20);
    node.reach(500);
    expect(node).toMatchObject({ verdict: 'passed', late: [] });
    network.start(a);
    expect(node.late).toMatchObject([{ witness: a, mark: { start: 1, step: 100 } }]);
  });

  it('is reported to a process that was itself restored, memory and all', () => {
    const { first } = cluster();
    first.reach(60);
    expect(first.late).toMatchObject([{ mark: { step: 100 } }]);
  });
});

it('sends nothing that an earlier build could take for another message', () => {
  for (const { bytes } of cluster().network.sent)
    expect(
      [bootstrapCodec.decode(bytes), advertisementCodec.decode(bytes)].some((read) => E.isRight<unknown>(read)),
    ).toBe(false);
});

describe('a node on copied files', () => {
  const restart = (needed: readonly EndPoint[]) => {
    const { network } = cluster();
    network.stop(a);
    network.stop(c);
    const silent: (readonly EndPoint[])[] = [];
    const strict: StrictCheck = { needs: (peer) => needed.includes(peer), onSilent: (peers) => silent.push(peers) };
    const node = network.start(b, { start: 1, step: 100 }, 2, strict);
    network.pass(200);
    return { network, node, silent };
  };

  it('waits for every peer, and names the silent ones', () => {
    const { network, node, silent } = restart([a, c]);
    network.start(c);
    network.pass(200);
    expect([node.verdict, silent]).toEqual(['checking', [[a, c], [a]]]);
    network.start(a);
    network.pass(1);
    expect(node.verdict).toBe('passed');
  });

  it('does not wait for a removed member', () => {
    const { network, node } = restart([c]);
    network.start(c);
    network.pass(2);
    expect(node.verdict).toBe('passed');
  });
});
