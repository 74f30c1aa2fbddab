/** A node's monitor refuses the consensus bugs that host and protocol share, before any other check sees harm. */
import { expect, it } from 'vitest';
import { locatedPlants } from '../../src/cli/plants/plants.js';
import type { LocatedPlant } from '../../src/tools/campaign/plants/located-plant.js';
import { tryInChild } from '../../src/tools/campaign/plants/trial.js';
import { campaignOnly } from '../campaign-size.js';

const views = { nodes: 3, mixed: true, parameters: { viewTimeoutMs: { from: 15, to: 30 }, viewTimeoutMsMax: 60 } };
const changes = { systemOptions: { changes: true }, faults: ['loss', 'delay', 'reorder', 'partition'] };
const losses = { nodes: 3, faults: ['forget', 'loss', 'delay', 'reorder'], strengths: { forget: 1 } };
const pipelined = {
  ...changes,
  mixed: true,
  parameters: { pipelineMax: 4, batchRequestsMax: 1, logLengthMax: 32 },
  // Naming any invariant turns off the decision rules, which report a leftover vote before it counts for anything.
  withoutInvariants: ['any two quorums intersect'],
};

it.each([
  ['R21', views],
  ...campaignOnly<readonly [string, object]>(
    ['EA1', { nodes: 3, faults: ['restart'], strengths: { restart: 1 } }],
    ['M1', losses],
    ['R15', { ...views, nodes: 4, withoutInvariants: ['any two quorums intersect'] }],
    ['EA4', { nodes: 3, faults: ['power'], slowSyncMsMax: 50 }],
    ['R22', views],
    ['R39', views],
    ['R49', views],
    ['M2', changes],
    ['M4', changes],
    ['M5', changes],
    ['R10', losses],
    ['R18', pipelined],
    ['R38', { ...views, systemOptions: { app: 'kv', workload: 'readers and writers', changes: false } }],
  ),
])('refuses the plant %s', async (id, steering) => {
  const located = (await locatedPlants('ironrsm'))?.find(({ plant }) => plant.id === id) as LocatedPlant;
  const { registry, system, patches } = located;
  const hunt = { runs: 500, steps: 1000, ...steering };
  const run = { runs: hunt.runs, drawChecks: true, expected: ['REF'], selfTests: 'never' } as const;
  const foundFrom = async (seed) =>
    (await tryInChild({ registry, system, patches, hunt, steering: hunt, seed, ...run })).found;
  let found = await foundFrom(1);
  // The node's judge runs before its monitor. If it stops a run, a later seed must reach the monitor.
  while (found?.rule === "a replica's promise and position never go back" && found.seed < 20)
    found = await foundFrom(found.seed + 1);
  expect(found).toMatchObject({ rule: 'every step of a node is a step of the proved module' });
});

/** These decision rules also forbid harmless steps, such as a pre-vote. A later seed must then reach the monitor. */
const stricterRules = [
  'a server votes only for a log that is at least as up to date as its own',
  'a server that is free to vote grants its vote to an up-to-date candidate',
  "a follower acknowledges only the entries and the round of its leader's message",
];

it.each([
  ['ironkv', 'K2'],
  ['vard', 'V8'],
  ...campaignOnly<readonly [string, string]>(
    ...['K1', 'K10', 'K22', 'K23', 'KV1', 'KV5', 'KV6'].map((id) => ['ironkv', id] as const),
    ...['V1', 'V6', 'V16'].map((id) => ['vard', id] as const),
    ...['VE1', 'VE2', 'VE3', 'VE4', 'VE5', 'VE6', 'VE7', 'VE8', 'VE9'].map((id) => ['raft', id] as const),
    ...['EA2', 'EA5', 'EA6', 'EA7'].map((id) => ['ironrsm', id] as const),
    ['ironkv-replicated', 'G1'],
  ),
])('the monitor of %s refuses the plant %s', async (name, id) => {
  const located = (await locatedPlants(name))?.find(({ plant }) => plant.id === id) as LocatedPlant;
  const { registry, system, patches, plant } = located;
  const hunt = { ...plant.hunt, runs: 500, monitored: true };
  const run = { runs: hunt.runs, drawChecks: true, expected: ['REF'], selfTests: 'never' } as const;
  const foundFrom = async (seed) =>
    (await tryInChild({ registry, system, patches, hunt, steering: hunt, seed, ...run })).found;
  let found = await foundFrom(1);
  while (stricterRules.includes(found?.rule) && found.seed < 200) found = await foundFrom(found.seed + 1);
  expect(found).toMatchObject({ rule: 'every step of a node is a step of the proved module' });
});
