/**
 * The pods of examples/deploy/kubernetes.yaml as processes in network namespaces, under the names that Kubernetes
 * gives.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { Bench } from './command-line.js';
import { hasNamespaces, PrivateNetwork } from './private-network.js';

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly data: { readonly 'cluster.yaml': string };
  readonly spec: {
    readonly serviceName: string;
    readonly replicas: number;
    readonly template: { readonly spec: { readonly containers: readonly [{ readonly args: readonly string[] }] } };
  };
}

const text = readFileSync(new URL('../../examples/deploy/kubernetes.yaml', import.meta.url), 'utf8');
const manifests = parseAllDocuments(text).map((document) => document.toJS() as Manifest);
const ofKind = (wanted: string): Manifest => manifests.find(({ kind }) => kind === wanted) as Manifest;

it.skipIf(!hasNamespaces())(
  'the pods form a cluster over IPv6 and take admin commands (needs network namespaces)',
  async () => {
    const bench = new Bench();
    const network = new PrivateNetwork(bench.folder);
    onTestFinished(async () => {
      await bench.clean();
      await network.close();
    });
    const { metadata, spec } = ofKind('StatefulSet');
    const service = manifests.find((one) => one.kind === 'Service' && one.metadata.name === spec.serviceName);
    expect(service?.spec).toMatchObject({ clusterIP: 'None', publishNotReadyAddresses: true });
    const pods = Array.from({ length: spec.replicas }, (_, i) => `${metadata.name}-${i}`);
    const domain = `${spec.serviceName}.${metadata.namespace}.svc.cluster.local`;
    network.publish(Object.fromEntries(pods.map((pod, i) => [`${pod}.${domain}`, `fd77::${i + 1}`])));
    const config = bench.file('cluster.yaml', ofKind('ConfigMap').data['cluster.yaml']);
    const started = [];
    for (const [i, pod] of pods.entries()) {
      const { under } = await network.machine(`fd77::${i + 1}/64 nodad`);
      const args = spec.template.spec.containers[0].args.map((arg) =>
        arg
          .replace('$(POD_NAME)', pod)
          .replace('=/data/node', `=${join(bench.folder, pod)}`)
          .replace('/etc/ironkeel/cluster.yaml', config)
          .replace('0.0.0.0', '[::]'),
      );
      started.push({ under, node: bench.startWith({ under }, [...args, '--trace-dir', bench.folder]) });
    }
    await Promise.all(started.map(({ node }) => node.printed('"event":"ready"')));
    const remove = ['member', 'remove', pods[0] ?? '', '--config', config];
    expect(await bench.startWith({ under: started[1]?.under ?? [] }, remove).ended).toMatchObject({
      code: 0,
      stderr: '',
    });
  },
  240_000,
);
