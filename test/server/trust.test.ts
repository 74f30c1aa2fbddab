/** Which settings a node refuses to start with, and what `--trust-network` accepts. */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { type TrustFlags, trustedNetwork, trustedPortsIn } from '../../src/cluster/server/trust.js';
import type { ClusterConfig } from '../../src/operations/config/cluster-file.js';

const local = { nodes: [{ id: 'a', address: '127.0.0.1:7001' }] };
const remote = { nodes: [{ id: 'a', address: '192.0.2.1:7001' }] };
const keys = { keys: {} };
const users = { users: new Map() };
const open = '0.0.0.0:1';

/** The ports that the refusal names; empty if the node may start. */
const refusedPorts = (config: object, flags: Partial<TrustFlags>): readonly string[] => {
  try {
    trustedNetwork(config as ClusterConfig, { config: 'missing/cluster.yaml', node: 'a', ...flags });
    return [];
  } catch (error) {
    return [...(error as Error).message.matchAll(/--trust-network=(\w+)/g)].map(([, port]) => String(port));
  }
};

it.each<[string, object, Partial<TrustFlags>, string[]]>([
  ['loopback without credentials', local, { resp: '1', etcd: '2' }, []],
  ['a network without keys', remote, {}, ['nodes']],
  ['users without keys', { ...local, ...users }, { resp: '1' }, ['nodes']],
  ['users without keys, on a node without a gateway', { ...local, ...users }, {}, ['nodes']],
  ['Redis certificates without keys', local, { resp: '1', respCa: 'ca' }, ['nodes']],
  ['etcd certificates without keys', local, { etcd: '1', etcdCa: 'ca' }, ['nodes']],
  ['users on loopback without TLS', { ...local, ...keys, ...users }, { resp: '1' }, []],
  ['users on a network without TLS', { ...remote, ...keys, ...users }, { resp: open }, ['resp']],
  ['users with TLS', { ...remote, ...keys, ...users }, { resp: open, respCert: 'c' }, []],
  ['TLS alone', { ...remote, ...keys }, { resp: open, respCert: 'c', etcd: open }, ['resp', 'etcd']],
  ['client certificates', { ...remote, ...keys }, { resp: open, respCa: 'ca', etcd: open, etcdCa: 'ca' }, []],
  ['an open etcd port beside users', { ...local, ...keys, ...users }, { etcd: '1' }, ['etcd']],
  ['an open Redis port beside certificates', { ...local, ...keys }, { resp: '1', etcd: '2', etcdCa: 'ca' }, ['resp']],
  ['one trusted port', remote, { resp: open, etcd: open, trustNetwork: ['resp'] }, ['nodes', 'etcd']],
  ['a trusted network', remote, { resp: open, etcd: open, trustNetwork: true }, []],
])('%s', (_, config, flags, ports) => {
  expect(refusedPorts(config, flags)).toEqual(ports);
});

// Windows has no permission bits.
it.skipIf(process.platform === 'win32')(
  'a key that every user can read is refused, except in a private directory or a Secret volume',
  () => {
    const directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const key = join(directory, 'a.key');
    writeFileSync(key, '');
    const config = { ...local, ...keys } as unknown as Parameters<typeof trustedNetwork>[0];
    const start =
      (mode: number, acceptReadableKey = false) =>
      () => {
        chmodSync(key, mode);
        trustedNetwork(config, { config: 'cluster.yaml', node: 'a', key, acceptReadableKey });
      };
    expect(start(0o444)).not.toThrow();
    chmodSync(directory, 0o755);
    for (const accepted of [start(0o600), start(0o440), start(0o644, true)]) expect(accepted).not.toThrow();
    expect(start(0o644)).toThrow('pass --accept-readable-key');
    mkdirSync(join(directory, '..data'));
    expect(start(0o644)).not.toThrow();
  },
);

it('--trust-network=PORTS adds to the ports of an earlier flag, and refuses other names', () => {
  expect(trustedPortsIn('resp,etcd', ['nodes'])).toEqual(['nodes', 'resp', 'etcd']);
  expect(trustedPortsIn('resp', true)).toBe(true);
  expect(() => trustedPortsIn('redis', undefined)).toThrow('takes nodes, resp, etcd or http');
});
