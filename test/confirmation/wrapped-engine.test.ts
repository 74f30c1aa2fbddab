/** An engine inside a transformer cannot confirm results, so a new node needs the operator's consent. */
import { expect, it } from 'vitest';
import { assertFitForNewNode } from '../../src/cluster/server/unsafe-systems.js';
import { seqNum } from '../../src/define/transformers/index.js';
import { raftSystem } from '../../systems/raft/system.js';

const starting =
  (system: object, application: string, parameters = {}) =>
  () =>
    assertFitForNewNode(
      { system, config: { application, parameters, nodes: [] } } as never,
      { inMemory: true } as never,
    );

it("a wrapped engine runs a user's application only with confirmResults: false", () => {
  const wrapped = seqNum(raftSystem);
  expect(starting(wrapped, './shop.js')).toThrow('confirmResults: false');
  expect(starting(wrapped, './shop.js', { confirmResults: 0 })).not.toThrow();
  expect(starting(wrapped, 'kv')).not.toThrow();
  expect(starting(raftSystem, './shop.js')).not.toThrow();
});
