/** Clients that outlive their cluster: all its nodes forget, and it begins anew. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { KvStoreClient } from '../../systems/ironkv/index.js';
import { KvClient, RsmClient } from '../../systems/ironrsm/index.js';
import { isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const patient = { timeoutMs: 15_000 };
const key = Buffer.from('n');

/** Starts the only node, and again after it was killed; `incremented` is asked before, and until it answers after. */
const beginsAnew = async (
  config: string,
  clientOf: (node: string) => Promise<{
    readonly incremented: () => Promise<E.Either<{ readonly known: string }, number>>;
    readonly close: () => Promise<void>;
  }>,
): Promise<void> => {
  const first = await bench.serve(config, 'a');
  const client = await clientOf(/127\.0\.0\.1:\d+/.exec(first.stderr)?.[0] ?? '');
  for (const n of [1, 2, 3]) expect(await client.incremented()).toEqual(E.right(n));
  first.child.kill('SIGKILL');
  await first.ended;
  await bench.serve(config, 'a', '--forget');
  // The first request still belongs to the old cluster: whether it was executed there nobody knows any more.
  expect(await client.incremented()).toMatchObject({ _tag: 'Left', left: { known: 'unknown' } });
  for (const n of [1, 2]) expect(await client.incremented()).toEqual(E.right(n));
  await client.close();
};

describe('a client of a cluster that was bootstrapped again', () => {
  it('continues with IronRSM', async () => {
    const config = await bench.cluster(1);
    await beginsAnew(config, async (node) => {
      const opened = await RsmClient.open({ cluster: 'test', replicas: [endPoint(node)] });
      if (E.isLeft(opened)) throw new Error(opened.left);
      const kv = new KvClient(opened.right);
      return {
        incremented: () => kv.incr(key, patient) as Promise<E.Either<{ readonly known: string }, number>>,
        close: () => opened.right.close(),
      };
    });
  });

  it.runIf(isCampaign)('continues with IronKV', async () => {
    const config = await bench.cluster(1, 'system: ironkv\n');
    await beginsAnew(config, async (node) => {
      const opened = await KvStoreClient.open({ cluster: 'test', hosts: [endPoint(node)] });
      if (E.isLeft(opened)) throw new Error(opened.left);
      return {
        incremented: () =>
          opened.right.increment(key, 1, patient) as Promise<E.Either<{ readonly known: string }, number>>,
        close: async () => void (await opened.right.close()),
      };
    });
  });
});
