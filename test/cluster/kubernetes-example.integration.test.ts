/** The pods of the manifests in examples/deploy, under the names that Kubernetes gives. */
import { rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { end } from './durable-clusters.js';
import { deploy, kubernetes } from './example-deployment.js';
import { hasNamespaces } from './private-network.js';

it.skipIf(!hasNamespaces())(
  'the pods form a cluster over IPv6, and take backups and admin commands (needs network namespaces)',
  async () => {
    const example = kubernetes();
    const { at, run, serveAll } = await deploy(example);
    await serveAll();
    expect(await run(3, 'snapshot', 'save', at('backup'))).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('this machine is not listed'),
    });
    expect(await run(1, 'snapshot', 'save', at('backup'))).toMatchObject({ code: 0, stderr: '' });
    expect(await run(1, 'member', 'remove', example.id(0))).toMatchObject({ code: 0, stderr: '' });
  },
  240_000,
);

it.runIf(isCampaign && hasNamespaces())(
  'a pod of the etcd variant returns without its volume (needs network namespaces)',
  async () => {
    const example = kubernetes('kubernetes-etcd.yaml');
    const { at, machines, serve, serveAll } = await deploy(example);
    const post = (i: number, method: string, fields: string) => () => {
      const request = `fetch('http://[fd77::${i + 1}]:2379/v3/kv/${method}', { method: 'POST', body: JSON.stringify({ ${fields} }) })`;
      return machines[3]?.sh(`'${process.execPath}' -e "${request}.then((r) => r.text()).then(console.log)"`);
    };
    const patiently = { timeout: 60_000, interval: 500 };
    const pods = await serveAll();
    await expect.poll(post(0, 'put', "key: 'a2V5', value: 'a2VwdA=='"), patiently).toContain('"revision"');
    await end(pods.slice(2), 'SIGKILL');
    rmSync(at(example.id(2)), { recursive: true });
    await serve(2).printed('"event":"ready"');
    await expect.poll(post(2, 'range', "key: 'a2V5'"), patiently).toContain('"value":"a2VwdA=="');
  },
  240_000,
);
