/** The simulator's commands and state transfers on one copy of the key-value application. */
import { expect, it } from 'vitest';
import { Random } from '../../src/platform/random.js';
import { KvModelCheck } from '../../src/replication/checks/simulation/kv-model.js';
import { commitOnExpiringKeys, runLocalKv } from '../../src/replication/checks/simulation/local-kv.js';
import { kv, stateKey } from '../../src/replication/shared/applications/kv.js';
import { operationCodec } from '../../src/replication/shared/applications/kv-commands.js';
import { E } from '../../src/spec/prelude.js';

const brokenRule = (application = kv): string | undefined => {
  const model = new KvModelCheck();
  for (const seed of [1, 2, 3]) runLocalKv(new Random(seed), model, application);
  commitOnExpiringKeys(model, application);
  return model.judge()?.rule;
};

it('the application agrees with its model across state transfers', () => {
  expect(brokenRule()).toBeUndefined();
});

it('the model reports a transfer that loses all key versions but the first', () => {
  const join: typeof kv.join = (state, bytes) => {
    const joined = kv.join(state, bytes);
    return E.isRight(joined) && (joined.right.watched?.versions.size ?? 0) > 1 ? E.right(state) : joined;
  };
  expect(brokenRule({ ...kv, join })).toContain('the key-value model');
});

it('the model reports a transaction that commits on a watched key which has expired but is still stored', () => {
  const apply: typeof kv.apply = (state, bytes, timeMs) => {
    const command = operationCodec.decode(bytes);
    const correct = kv.apply(state, bytes, timeMs);
    if (E.isLeft(command) || command.right.tag !== 'allIf') return correct;
    const versions = command.right.versions.filter(({ key }) => !correct.state.values.has(stateKey(key)));
    return kv.apply(state, operationCodec.encode({ ...command.right, versions }), timeMs);
  };
  const model = new KvModelCheck();
  commitOnExpiringKeys(model, { ...kv, apply });
  expect(model.judge()?.rule).toContain('the key-value model');
});
