/** The simulator's commands and state transfers on one copy of the key-value application. */
import { afterEach, expect, it, vi } from 'vitest';
import { Random } from '../../src/checks/simulator/random.js';
import { KvModelCheck } from '../../src/replication/checks/simulation/kv-model.js';
import { commitOnExpiringKeys, runLocalKv } from '../../src/replication/checks/simulation/local-kv.js';
import { kv, stateKey } from '../../src/replication/shared/applications/kv.js';
import { operationCodec } from '../../src/replication/shared/applications/kv-commands.js';
import { E } from '../../src/spec/prelude.js';

afterEach(() => void vi.restoreAllMocks());

const brokenRule = (): string | undefined => {
  const model = new KvModelCheck();
  for (const seed of [1, 2, 3]) runLocalKv(new Random(seed), model);
  commitOnExpiringKeys(model);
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

it('the model reports a transaction that commits on a watched key which has expired but is still stored', () => {
  const { apply } = kv;
  vi.spyOn(kv, 'apply').mockImplementation((state, bytes, timeMs) => {
    const command = operationCodec.decode(bytes);
    const correct = apply(state, bytes, timeMs);
    if (E.isLeft(command) || command.right.tag !== 'allIf') return correct;
    const versions = command.right.versions.filter(({ key }) => !correct.state.values.has(stateKey(key)));
    return apply(state, operationCodec.encode({ ...command.right, versions }), timeMs);
  });
  const model = new KvModelCheck();
  commitOnExpiringKeys(model);
  expect(model.judge()?.rule).toContain('the key-value model');
});
