/** `group` in the cluster configuration. */
import { expect, it } from 'vitest';
import { clusterSettingsOf } from '../../src/operations/admin/cluster-settings.js';
import { type ClusterConfig, parseConfig, type SystemShape } from '../../src/operations/config/cluster-file.js';
import { groupWarnings, hostsOf } from '../../src/operations/config/groups.js';
import { E } from '../../src/spec/prelude.js';

const plain = { applications: [], parameters: {}, joins: true };
const replicated: SystemShape = { name: 'store-replicated', ...plain, groups: true };
const shapes: readonly SystemShape[] = [{ name: 'store', ...plain }, replicated, { name: 'ring', ...plain }];

/** `more` has the further fields of the nodes a, b, c and so on. */
const parsed = (system: string, ...more: readonly string[]) => {
  const nodes = more.map((own, i) => `  - { id: ${'abcdef'[i]}, address: 127.0.0.1:${7001 + i}, ${own} }\n`);
  return parseConfig(`cluster: one\nsystem: ${system}\nnodes:\n${nodes.join('')}`, 'c.yaml', shapes);
};

const valid = (...more: readonly string[]): ClusterConfig => {
  const config = parsed('store', ...more);
  if (E.isLeft(config)) throw new Error(config.left.join('\n'));
  return config.right;
};

it('selects the replicated system only if the nodes have groups', () => {
  expect([valid('', '').system, valid('group: 1', 'group: 1').system]).toEqual(['store', 'store-replicated']);
  expect(hostsOf(valid('', '').nodes)).toEqual(valid('', '').nodes);
});

it('makes one host of each group, with the added groups last', () => {
  const { nodes } = valid('group: new, joined: true', 'group: g1', 'group: g2', 'group: g1, joined: true');
  expect(hostsOf(nodes)).toEqual([
    { id: 'g1', address: 'g1.group.invalid:1' },
    { id: 'g2', address: 'g2.group.invalid:1' },
    { id: 'new', address: 'new.group.invalid:1', joined: true },
  ]);
});

it.each([
  [
    'store',
    ['group: g1', ''],
    'c.yaml:5: node b has no "group", but node a has one; give a group to every node or to none',
  ],
  [
    'store-replicated',
    [''],
    'c.yaml:4: node a has no "group"; store-replicated needs one for every node, as in "group: g1"',
  ],
  ['store', ['group: East'], expect.stringMatching(/^c.yaml:4: nodes\[0\].group must be a name of 1 to 63 lowercase/)],
  ['ring', ['group: g1'], expect.stringContaining('unknown key "group"')],
])('refuses %s with the nodes %j in one sentence', (system, nodes, sentence) => {
  expect(parsed(system, ...nodes)).toEqual(E.left([sentence]));
});

it('warns of a group of two, unless one of them may have replaced the other', () => {
  const { nodes } = valid('group: g1', 'group: g1', 'group: g2', 'group: g2, joined: true', 'group: g3');
  expect(groupWarnings(nodes)).toEqual([
    'group g1 has two nodes, so it stops if either one fails; use three to tolerate a failure',
  ]);
});

it('does not let nodes bootstrap together that disagree on a group', () => {
  const termsWith = (group: string) => clusterSettingsOf(valid('group: g1', `group: ${group}`), replicated, {});
  expect(termsWith('g1')).not.toEqual(termsWith('g2'));
});
