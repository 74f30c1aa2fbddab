/** Cluster configurations as people type them. */
import { createHash, createPublicKey, generateKeyPairSync } from 'node:crypto';
import { expect, it } from 'vitest';
import { locateMistake, parseConfig, type SystemShape } from '../../src/operations/config/cluster-file.js';
import { mayBePublicKey } from '../../src/operations/config/pasted-secrets.js';
import { E } from '../../src/spec/prelude.js';

const shape: SystemShape = {
  name: 'ring',
  applications: [],
  joins: true,
  administrators: true,
  parameters: {
    holdMs: [1, 1, 1e9, 'a time'],
    holdMsMax: [9, 1, 1e9, 'a time'],
    valueBytesMax: [1, 1, 1e9, 'a size'],
    batches: [1, 1, 1e9, 'a count'],
  },
};

const file = (rest: string, node = 'id: a', cluster = 'c'): string =>
  `cluster: ${cluster}\nsystem: ring\nnodes:\n  - { address: 127.0.0.1:7001, ${node} }\n${rest}\n`;

const read = (text: string) => {
  const config = parseConfig(text, 'c.yaml', [shape]);
  return E.isLeft(config) ? config.left : config.right;
};

const publicKey = (): string => {
  const { x = '' } = createPublicKey(generateKeyPairSync('x25519').privateKey).export({ format: 'jwk' });
  return Buffer.from(x, 'base64url').toString('base64');
};

it('empty sections, joined: false and a trailing --- change nothing', () => {
  const typed = file('parameters:\n#  holdMs: 5\nnetwork:\nkeys:\nadministrators:\n---', 'id: a, joined: false');
  expect(read(typed)).toEqual({ ...read(file('')), administrators: [] });
  expect(read(typed)).toMatchObject({ nodes: [{ id: 'a' }] });
});

it('an empty list of users or client keys admits no client, rather than all', () => {
  expect(read(file('users:\n#  app: 1234'))).toMatchObject({ users: new Map() });
  expect(read(file('keys:\n  clients:', `id: a, key: "${publicKey()}"`))).toMatchObject({
    keys: { clients: new Set() },
  });
});

it.each(['1', '007', '1.10', '0x1F', '1e3', 'true', '12345678901234567890'])('the name %s stays as typed', (name) => {
  expect(read(file('', `id: ${name}`, name))).toMatchObject({ cluster: name, nodes: [{ id: name }] });
});

it('password hashes may be in upper case, or consist of digits', () => {
  const users = new Map([
    ['app', { passwords: ['ab'.repeat(32)], isReadOnly: false }],
    ['007', { passwords: ['01'.repeat(32)], isReadOnly: false }],
  ]);
  expect(read(file(`users: { app: ${'AB'.repeat(32)}, 007: ${'01'.repeat(32)} }`))).toMatchObject({ users });
});

it.each([
  ['holdMs', '500ms', 500],
  ['holdMs', '1.1 s', 1100],
  ['holdMsMax', '2m', 120_000],
  ['valueBytesMax', '64KiB', 65_536],
  ['batches', '"1_000"', 1000],
])('%s: %s is %i', (name, typed, value) => {
  expect(read(file(`parameters: { ${name}: ${typed} }`))).toMatchObject({ parameters: { [name]: value } });
});

it.each(['holdMs: 0.0015s', 'holdMs: 1.000ms', 'holdMs: 1KiB', 'batches: 5s', 'valueBytesMax: 1MB'])(
  '%s is refused',
  (setting) => {
    expect(read(file(`parameters: { ${setting} }`))).toEqual([expect.stringMatching(/^c.yaml:5: parameters\./)]);
  },
);

it('a conflict between parameters has the line of the one that is set, and names the default', () => {
  const mistake = 'holdMs (20) must not be above holdMsMax (9)';
  expect(locateMistake(mistake, file('parameters:\n  holdMs: 20'), 'c.yaml', shape)).toBe(
    `c.yaml:6: ${mistake}; holdMsMax is not set and has its default, 9`,
  );
});

it('every public key passes for one, and about one random key in 32 does', () => {
  expect(Array.from({ length: 30 }, publicKey).filter((key) => !mayBePublicKey(key))).toEqual([]);
  const random = Array.from({ length: 320 }, (_, i) => createHash('sha256').update(String(i)).digest('base64'));
  expect(random.filter(mayBePublicKey).length).toBeLessThan(20);
});
