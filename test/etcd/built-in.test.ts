/** The etcd store is part of Ironkeel, so the checks for edits of a user's code do not apply to it. */
import { expect, test } from 'vitest';
import { etcd } from '../../src/etcd/store/application.js';
import type { StepRecord } from '../../src/host/step/step-io.js';
import type { Replay } from '../../src/node/storage/replay.js';
import { editIn } from '../../src/node/storage/state-digests.js';
import type { SystemDefinition } from '../../src/refinement/definition.js';
import type { HostTypes } from '../../src/refinement/system-types.js';
import { isBuiltIn } from '../../src/replication/applications.js';
import { counter } from '../../src/replication/shared/applications/counter.js';
import { heldToContract } from '../../src/replication/shared/contract.js';
import { serviceParts } from '../../src/replication/system.js';
import type { EndPoint } from '../../src/spec/endpoint.js';

test("a user's module is not built in, whatever it calls itself", () => {
  const modules = ['etcd', etcd.name].map((name) => ({ ...counter, name, isBuiltIn: true }));
  expect(modules.map((module) => isBuiltIn(heldToContract(module)))).toEqual([false, false]);
  expect([etcd, counter].map(isBuiltIn)).toEqual([true, true]);
});

test('replay ignores the digests that release 0.4.0 wrote for the etcd store', () => {
  const definition = { userCode: serviceParts().userCode } as SystemDefinition<HostTypes>;
  const replay = { constants: { app: etcd } } as Replay;
  const record = { stateDigest: { whole: 1 } } as StepRecord<unknown>;
  const state = { executor: { machine: { app: etcd.initial } } };
  expect(editIn(definition, replay, '127.0.0.1:1' as EndPoint, record, state, state)).toBeUndefined();
});
