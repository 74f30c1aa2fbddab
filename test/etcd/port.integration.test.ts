/** TLS on the etcd port, its flags, and a full store. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadCluster } from '../../src/cluster/registry/cluster-config.js';
import { checkEtcdFlags } from '../../src/cluster/server/etcd-port.js';
import { trustedNetwork } from '../../src/cluster/server/trust.js';
import { type Issued, issue } from '../redis/certificates.js';
import { patiently } from './client.js';
import { connect, etcdctl, gatewaysForTest, ironkeel, isInstalled, portOf, scratch } from './processes.js';

const saved = (text: string): string => {
  const path = join(scratch(), 'file');
  writeFileSync(path, text);
  return path;
};

test.skipIf(!isInstalled('etcdctl'))(
  'with --etcd-ca, only clients with a certificate of that authority are served',
  async () => {
    const authority = issue('authority');
    const [server, client, ca] = [issue('server', authority), issue('client', authority), saved(authority.cert)];
    const flags = ['--etcd', '0', '--etcd-cert', saved(server.cert), '--etcd-key', saved(server.key), '--etcd-ca', ca];
    const port = portOf(
      (await gatewaysForTest({ nodes: 1, serveFlags: () => [...flags, '--trust-network=nodes'] })).node('r1'),
    );
    const url = `https://127.0.0.1:${port}`;
    const statusOf = async (own?: Issued, path = '/health', body?: string) => {
      const options = {
        ca: authority.cert,
        cert: own?.cert,
        key: own?.key,
        agent: false,
        method: body ? 'POST' : 'GET',
        ALPNProtocols: ['h2', 'http/1.1'],
      };
      return (await once(request(url + path, options).end(body), 'response'))[0].resume().statusCode;
    };
    await expect.poll(() => statusOf(client), patiently).toBe(200);
    const put = JSON.stringify({ key: 'YQ==', value: 'A'.repeat(400_000) });
    expect(await statusOf(client, '/v3/kv/put', put)).toBe(200);
    await expect(statusOf(undefined, '/v3/kv/put', '{}')).rejects.toThrow();
    await expect(statusOf()).rejects.toThrow();
    await expect(statusOf(issue('client', issue('other')))).rejects.toThrow();
    await expect(fetch(`http://127.0.0.1:${port}/health`)).rejects.toThrow();
    expect(
      await etcdctl(url, `--cacert ${ca} --cert ${saved(client.cert)} --key ${saved(client.key)} put a 1`).ended,
    ).toBe('OK\n');
  },
);

test('flags that are unsafe or do not fit are refused', async () => {
  const file = saved('{ cluster: c, system: ironrsm, application: kv, nodes: [{ id: a, address: "127.0.0.1:7001" }] }');
  const { config } = await loadCluster(file);
  const open = { config: file, node: 'a', etcd: '0.0.0.0:2379' };
  expect(() => trustedNetwork(config, open)).toThrow(/--etcd-ca, or pass --trust-network/);
  expect(() => checkEtcdFlags({ etcd: 'x' })).toThrow('--etcd takes PORT');
  expect(() => checkEtcdFlags({ etcd: '0', etcdCa: 'ca.pem' })).toThrow('--etcd-ca requires --etcd-cert');
  await expect(
    ironkeel('serve', '--config', file, '--node', 'a', '--data-dir', scratch(), '--etcd', '0'),
  ).rejects.toThrow('--etcd requires "application: etcd"');
});

test('a full store raises NOSPACE, and takes writes again after a deletion', async () => {
  const port = portOf((await gatewaysForTest({ nodes: 1, memoryBytesMax: 2 ** 20 })).node('r1'));
  const client = await connect(port);
  const value = Buffer.alloc(300_000);
  for (let n = 0; n < 12; n++) expect(await client.call('KV/Put', { key: 'k', value })).not.toHaveProperty('error');
  let keys = 0;
  const put = () => client.call('KV/Put', { key: `k${keys++}`, value });
  await expect.poll(put, patiently).toEqual({ error: '8 etcdserver: mvcc: database space exceeded' });
  expect(await client.call('Maintenance/Alarm')).toMatchObject({ alarms: [{ alarm: 1 }] });
  expect(await (await fetch(`http://127.0.0.1:${port}/health`)).json()).toEqual({
    health: 'false',
    reason: 'ALARM NOSPACE',
  });
  await client.call('KV/DeleteRange', { key: 'k', rangeEnd: 'l' });
  expect(await put()).not.toHaveProperty('error');
  expect(await client.call('Maintenance/Alarm')).not.toHaveProperty('alarms');
  await client.call('Maintenance/Alarm', { action: 1, alarm: 1 });
  expect(await put()).toHaveProperty('error');
  await client.call('Maintenance/Alarm', { action: 2, alarm: 1 });
  expect(await put()).not.toHaveProperty('error');
});
