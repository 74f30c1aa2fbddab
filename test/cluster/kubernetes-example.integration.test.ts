/** The pods of the manifests in examples/deploy, under the names that Kubernetes gives. */
import { readFileSync, rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { end } from './durable-clusters.js';
import { deploy } from './example-deployment.js';
import { hasNamespaces } from './private-network.js';

const patiently = { timeout: 60_000, interval: 500 };

it.runIf(isCampaign).skipIf(!hasNamespaces())(
  'the pods form a cluster over IPv6, and take backups and admin commands (needs network namespaces)',
  async () => {
    const { id, host, machines, at, admin, backUp, serveAll } = await deploy('kubernetes');
    await serveAll();
    const redis = (password: string) => () => {
      const socket = `tls.connect({ host: '${host(1)}', port: 6379, ca: fs.readFileSync('${at('ca.pem')}') })`;
      const request = `s.write('AUTH ${password}\\r\\nSET k v\\r\\nQUIT\\r\\n')`;
      return machines[3]?.sh(`'${process.execPath}' -e "const s = ${socket}; ${request}; s.pipe(process.stdout)"`);
    };
    await expect.poll(redis(readFileSync(at('redis.password'), 'utf8')), patiently).toBe('+OK\r\n'.repeat(3));
    expect(redis('wrong')()).toMatch(/WRONGPASS.*NOAUTH/s);
    expect(await backUp()).toMatchObject({ code: 0, stderr: '', stdout: expect.stringContaining('has every write') });
    expect(await admin('member', 'remove', id(0))).toMatchObject({ code: 0, stderr: '' });
  },
  240_000,
);

it.runIf(isCampaign && hasNamespaces())(
  'a pod of the etcd variant returns without its volume (needs network namespaces)',
  async () => {
    const { id, host, at, machines, serve, serveAll } = await deploy('kubernetes', '--application', 'etcd');
    const tls = `--cacert ${at('ca.pem')} --cert ${at('client-cert.pem')} --key ${at('client-key.pem')}`;
    const post = (i: number, method: string, body: object) => () =>
      machines[3]?.sh(
        `curl -s --noproxy '*' ${tls} https://${host(i)}:2379/v3/kv/${method} -d '${JSON.stringify(body)}'`,
      );
    const pods = await serveAll();
    await expect.poll(post(0, 'put', { key: 'a2V5', value: 'a2VwdA==' }), patiently).toContain('"revision"');
    await end(pods.slice(2), 'SIGKILL');
    rmSync(at(id(2)), { recursive: true });
    await serve(2).printed('"event":"ready"');
    await expect.poll(post(2, 'range', { key: 'a2V5' }), patiently).toContain('"value":"a2VwdA=="');
  },
  240_000,
);
