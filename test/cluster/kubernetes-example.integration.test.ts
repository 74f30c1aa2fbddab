/** The pods of examples/deploy/kubernetes.yaml, under the names that Kubernetes gives. */
import { expect, it } from 'vitest';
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
