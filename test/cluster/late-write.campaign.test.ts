/** A write that its client gave up, held by a paused leader: real nodes, real time. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { KvClient, RsmClient } from '../../systems/ironrsm/index.js';
import { Bench, lastJson, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

interface Row {
  readonly id: string;
  readonly leading: boolean;
}

const patient = { timeoutMs: 30_000 };

describe('a cluster whose leader was paused while a write timed out', () => {
  it("never executes that write after another client's later write", async () => {
    const config = await bench.cluster(3);
    const ids = ['a', 'b', 'c'];
    const nodes = await bench.serveAll(config, ids);
    const replicas = nodes.map((node) => endPoint(/127\.0\.0\.1:\d+/.exec(node.stderr)?.[0] ?? ''));
    const nodeOf = (id: string): Running => nodes[ids.indexOf(id)] as Running;
    const leader = async (): Promise<string | undefined> => {
      const { rows } = lastJson((await bench.run('status', '--config', config, '--json')).stdout);
      return (rows as readonly Row[]).find(({ leading }) => leading)?.id;
    };
    const client = async (): Promise<RsmClient> => {
      const opened = await RsmClient.open({ cluster: 'test', replicas });
      if (E.isLeft(opened)) throw new Error(opened.left);
      return opened.right;
    };
    const [impatient, other] = [await client(), await client()];
    const [first, second] = [new KvClient(impatient), new KvClient(other)];
    const key = Buffer.from('x');
    expect(await first.set(key, Buffer.from('first'), patient)).toEqual(E.right(undefined));

    const paused = (await leader()) as string;
    nodeOf(paused).child.kill('SIGSTOP');
    expect(await first.set(key, Buffer.from('old'), { timeoutMs: 100 })).toMatchObject({ left: { tag: 'Timeout' } });
    expect(await second.set(key, Buffer.from('new'), patient)).toEqual(E.right(undefined));
    nodeOf(paused).child.kill('SIGCONT');

    // Leaders are paused until the one that holds the old write leads again, and would propose it.
    for (let i = 0; i < 20; i++) {
      const now = await leader();
      if (now === paused) break;
      if (now !== undefined) nodeOf(now).child.kill('SIGSTOP');
      await second.get(Buffer.from('y'), patient);
      if (now !== undefined) nodeOf(now).child.kill('SIGCONT');
    }
    expect(await leader()).toBe(paused);
    expect(await second.get(key, patient)).toEqual(E.right(new TextEncoder().encode('new')));
    await Promise.all([impatient.close(), other.close()]);
  });
});
