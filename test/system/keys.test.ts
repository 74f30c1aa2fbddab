/** The keys in a cluster's file. */
import { describe, expect, it } from 'vitest';
import { parseConfig, type SystemShape } from '../../src/operations/config/cluster-file.js';
import { E } from '../../src/spec/prelude.js';
import { keyPair } from '../network/encryption/keys.js';

const shapes: readonly SystemShape[] = [{ name: 'ring', applications: [], parameters: {}, administrators: true }];
const [a, b, web, ops] = ['a', 'b', 'web', 'ops'].map((name) => keyPair(name).publicKey.toString('base64')) as [
  string,
  string,
  string,
  string,
];

const good = `cluster: one
system: ring
administrators: ["127.0.0.1:7009"]
nodes:
  - { id: a, address: 127.0.0.1:7001, key: ${a} }
  - { id: b, address: 127.0.0.1:7002, key: ${b} }
keys:
  administrators: { ops: ${ops} }
  clients: { web: ${web} }
`;

describe('the keys in a cluster configuration', () => {
  it('are those of its nodes, clients and administrators', () => {
    const parsed = parseConfig(good, 'c.yaml', shapes);
    expect(E.isRight(parsed) && parsed.right).toMatchObject({
      nodes: [
        { id: 'a', address: '127.0.0.1:7001' },
        { id: 'b', address: '127.0.0.1:7002' },
      ],
      keys: {
        members: new Map([
          ['127.0.0.1:7001', a],
          ['127.0.0.1:7002', b],
        ]),
        administrators: { from: new Set(['127.0.0.1:7009']), keys: new Set([ops]) },
        clients: new Set([web]),
      },
    });
  });

  it.each([
    ['a malformed key', `key: ${a}`, 'key: abc', 'c.yaml:5: nodes[0].key must be a public key from ironkeel keys new'],
    ['a node without a key', `, key: ${b}`, '', 'c.yaml:6: nodes[1] has no "key", but nodes[0] has one: give a key to'],
    [
      'a placeholder of zeros',
      `key: ${b}`,
      `key: ${'A'.repeat(43)}=`,
      'c.yaml:6: nodes[1].key is not a valid public key',
    ],
    ['two nodes with one key', `key: ${b}`, `key: ${a}`, 'c.yaml:6: nodes[1].key is also used by nodes[0]; give each'],
    [
      'a missing administrator key',
      `  administrators: { ops: ${ops} }\n`,
      '',
      'c.yaml:3: "administrators" lists addresses, but no key',
    ],
    [
      'a "clients" value that is not a map',
      `{ web: ${web} }`,
      'web',
      'c.yaml:9: keys.clients must be a map from names to public',
    ],
  ])('%s is an error, reported in one sentence', (_what, from, to, sentence) => {
    expect(good).toContain(from);
    const parsed = parseConfig(good.replace(from, to), 'c.yaml', shapes);
    expect(E.isLeft(parsed) && parsed.left).toEqual([expect.stringContaining(sentence)]);
  });

  it('are refused if the nodes have no keys', () => {
    const parsed = parseConfig(good.replace(/, key: \S+ /g, ' '), 'c.yaml', shapes);
    expect(E.isLeft(parsed) && parsed.left).toEqual([expect.stringContaining('c.yaml:7: "keys" requires a "key"')]);
  });
});
