/** What a node logs when its start takes more than a second. */
import { afterEach, expect, it, vi } from 'vitest';
import { JoinProgress } from '../../src/cluster/server/join-progress.js';
import type { ClusterConfig } from '../../src/operations/config/cluster-file.js';

afterEach(() => {
  vi.useRealTimers();
});

const waitingMessage = (id: string, hasData: boolean, isRestart?: boolean): unknown => {
  vi.useFakeTimers();
  const logged: unknown[] = [];
  const config = { cluster: 'test', nodes: [{ id: 'a' }, { id: 'b' }, { id: 'd', joined: true }] };
  const name = {
    config: config as unknown as ClusterConfig,
    file: '/none/cluster.yaml',
    id,
    inMemory: false,
    system: {},
  };
  const takingPart = new JoinProgress(name, (_level, _event, fields) => logged.push(fields), hasData);
  takingPart.objection(false);
  if (isRestart !== undefined) takingPart.recovered(isRestart);
  vi.runAllTimers();
  return logged[0];
};

it.each([
  ['an initial member that replays its WAL', 'a', true, undefined, /^this node is reading its data directory$/],
  ['a later member that replays its WAL', 'd', true, undefined, /^this node is reading its data directory$/],
  ['a restarted initial member', 'a', true, true, /^this node has restarted/],
  ['a restarted later member', 'd', true, true, /^this node has restarted/],
  ['an initial member whose first start was interrupted', 'a', true, false, /^the cluster bootstraps/],
  ['a new node', 'd', false, false, /^this node is new/],
])('%s says what it waits for', (_, id, hasData, isRestart, message) => {
  expect(waitingMessage(id, hasData, isRestart)).toMatchObject({ message: expect.stringMatching(message) });
});
