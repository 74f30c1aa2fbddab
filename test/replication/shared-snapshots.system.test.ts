/** A sender keeps one snapshot of a store that fills more than half of its quota, however many replicas lag. */
import { describe, expect, it } from 'vitest';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { versionSource } from '../../src/spec/version-source.js';
import { judgedCluster, replicas } from './judged-cluster.js';

/** The other replicas are up to date, and ignore the pieces. The test sends a lagging replica's requests for them. */
const sending = async (quotaBytes = 30_000, version?: number) => {
  const { nodes, ask, run, toAll, deliver, sent, stopped } = await judgedCluster(
    'ironrsm',
    { pieceBytesMax: 1024, retainBytesMax: 4096 },
    version,
  );
  const [sender, a, b] = replicas;
  const write = (count: number): void => {
    stopped.clear();
    for (let i = 0; i < count; i++)
      ask({ tag: 'set', key: Buffer.from(`k${i}`), value: new Uint8Array(1000), when: 'always' });
    run(500);
  };
  const outbound = () => nodes[0].host.transfer.outbound;
  const send = (source: EndPoint, message: { tag: string }): void => {
    deliver({ source, target: sender, message });
    run();
  };
  /** Asks for the state, and acknowledges its first piece. */
  const request = (source: EndPoint, opn = 0): void => {
    // Their heartbeats would end a transfer that is not acknowledged yet.
    stopped.add(a).add(b);
    run();
    const from = sent.length;
    send(source, { tag: 'catchUpRequest', opn });
    const piece = sent.slice(from).find(({ message }) => message.tag === 'statePiece')?.message;
    if (piece) send(source, { tag: 'stateRequest', opn: piece.opn, at: piece.next, offset: piece.bytes.length });
  };
  toAll(versionSource, { tag: 'upgrade', version: 3, quotaBytes });
  write(20);
  request(a);
  write(1);
  request(b);
  return { a, b, write, request, positions: () => [a, b].map((to) => outbound().get(to)?.opn) };
};

describe('an IronRSM replica', () => {
  it('shares a snapshot, and takes the next one when both receivers are done with it', async () => {
    const { a, b, write, request, positions } = await sending();
    const [first] = positions();
    expect(positions()).toEqual([first, first]);
    write(20);
    request(a, first);
    expect(positions()).toEqual([undefined, first]);
    request(b, first);
    request(a, first);
    const [second] = positions();
    expect(second).toBeGreaterThan(first);
    expect(positions()).toEqual([second, second]);
  });

  it.each([
    [1e6, 6],
    [30_000, 5],
  ])('takes two snapshots under a quota of %i at version %i', async (quotaBytes, version) => {
    const [first, second] = (await sending(quotaBytes, version)).positions();
    expect(second).toBeGreaterThan(first);
  });
});
