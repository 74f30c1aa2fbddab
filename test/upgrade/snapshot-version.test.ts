import { expect, it } from 'vitest';
import { headWith } from '../../src/operations/backup/snapshot-file.js';

it.each([
  [{}, 1],
  [{ roles: ['server'] }, 2],
  [{ group: 'g1' }, 2],
])('writes the snapshot of a node with %j as version %i', (fields, version) => {
  const head = headWith({
    system: 'ironkv',
    cluster: 'shop',
    node: 'a',
    application: null,
    nodes: [{ id: 'a', address: '127.0.0.1:7001', ...fields }],
    parameters: {},
    terms: [],
    birth: 1,
    holds: '0 keys',
    savedAt: '2026-01-01T00:00:00.000Z',
  });
  expect(head).toMatchObject({ version });
});
