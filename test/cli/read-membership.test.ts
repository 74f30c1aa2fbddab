/** How admin commands read the membership from nodes that answer late. */
import { expect, it, vi } from 'vitest';
import { type Membership, readMembership } from '../../src/cli/commands/admin.js';
import { UsageError } from '../../src/platform/outcome.js';
import { E } from '../../src/spec/prelude.js';

const view = { members: [] };

/** Reads from nodes that miss the first `misses` requests. Returns the view or error, and each request's timeout. */
const read = async (misses: number, timeout: number): Promise<readonly [unknown, readonly number[]]> => {
  let asked = 0;
  const ask = vi.fn(async (_config: unknown, _ms: number) => (++asked > misses ? E.right(view) : E.left('silent')));
  const cluster = { config: {}, office: { ask } } as unknown as Membership;
  const result = await readMembership(cluster, { config: 'cluster.yaml', timeout }, (why) => new UsageError(why)).then(
    ({ told }) => told,
    ({ message }: UsageError) => message,
  );
  return [result, ask.mock.calls.map(([, ms]) => ms)];
};

it('retries with twice the time while no node answers', async () => {
  expect(await read(0, 60_000)).toEqual([view, [1000]]);
  expect(await read(4, 60_000)).toEqual([view, [1000, 2000, 4000, 8000, 8000]]);
});

it('gives up once --timeout has passed', async () => {
  expect(await read(9, 4500)).toEqual(['silent', [1000, 2000, 1500]]);
});
