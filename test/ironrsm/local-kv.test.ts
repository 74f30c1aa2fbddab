/** The simulator's commands and state transfers on one copy of the key-value application. */
import { afterEach, expect, it, vi } from 'vitest';
import { Random } from '../../src/checks/simulator/random.js';
import { KvModelCheck } from '../../src/replication/checks/simulation/kv-model.js';
import { runLocalKv } from '../../src/replication/checks/simulation/local-kv.js';
import { kv } from '../../src/replication/shared/applications/kv.js';
import { E } from '../../src/spec/prelude.js';

afterEach(() => void vi.restoreAllMocks());

const brokenRule = (): string | undefined => {
  const model = new KvModelCheck();
  for (const seed of [1, 2, 3]) runLocalKv(new Random(seed), model);
  return model.judge()?.rule;
};

it('the application agrees with its model across state transfers', () => {
  expect(brokenRule()).toBeUndefined();
});

it('the model reports a transfer that loses all key versions but the first', () => {
  const { join } = kv;
  vi.spyOn(kv, 'join').mockImplementation((state, bytes) => {
    const joined = join(state, bytes);
    return E.isRight(joined) && (joined.right.watched?.versions.size ?? 0) > 1 ? E.right(state) : joined;
  });
  expect(brokenRule()).toContain('the key-value model');
});
