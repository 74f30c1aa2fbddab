/** Who acts in a node that comes back. */
import { describe, expect, it } from 'vitest';
import { type CheckLevel, constantsOf, NodeJudge } from '../../src/node/node-judge.js';
import type { SystemDefinition } from '../../src/refinement/definition.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import type { ClusterConfig } from '../../src/system/cluster-file/cluster-file.js';
import { type LockTypes, lockSystem } from '../lock/lock.js';

const nodes = [1, 2].map((i) => ({ id: `n${i}`, address: endPoint(`127.0.0.1:700${i}`) }));
const me = nodes[1]?.address as (typeof nodes)[number]['address'];
const config: ClusterConfig = {
  ...{ cluster: 'test', system: 'lock', application: undefined, nodes, parameters: {} },
  network: { datagramBytesMax: 1200, inboxMessagesMax: 64 },
};

/** A node of the lock that was in its third epoch when it ended. */
const comeBack = async (definition: SystemDefinition<LockTypes>, check: CheckLevel) => {
  const constants = await constantsOf(definition, config, 'judge');
  const host = definition.createHost(constants, me);
  const judge = await NodeJudge.of(definition, config, me, host, check, constants);
  const state = lockSystem.refinement.protocol.init(constants, me);
  judge.resume({ ...state, epoch: 3, role: { tag: 'holding', grantAtMs: 70 } });
  return { judge, host };
};

describe.each(['inline', 'off'] as const)('a node that comes back, judged %s', (check) => {
  it('runs its host, from the state in which it ended', async () => {
    const { judge, host } = await comeBack(lockSystem, check);
    expect([judge.hostActs, judge.actor === host]).toEqual([true, true]);
    expect(host).toMatchObject({ holds: true, epoch: 3, dueMs: 70 });
    expect(judge.compareAll()).toEqual(E.right(undefined));
  });

  it.each([
    ['cannot be restored', undefined],
    ['is restored wrongly', () => undefined],
    [
      'throws at that',
      () => {
        throw new Error('a bug');
      },
    ],
  ])('runs its protocol where host code %s', async (_, restore) => {
    const { judge, host } = await comeBack({ ...lockSystem, restore }, check);
    expect([judge.hostActs, judge.actor === host, judge.actor.wakeAtMs()]).toEqual([false, false, 70]);
  });
});
