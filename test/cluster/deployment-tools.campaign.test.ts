/** The generated files under Kubernetes's API server and Docker Compose. Neither starts a container. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { Bench } from '../cli/command-line.js';
import { startApiServer } from '../etcd/api-server.js';
import { startEtcd } from '../etcd/processes.js';

const has = (...programs: readonly string[]): boolean =>
  programs.every((program) => spawnSync(program, ['--help']).error === undefined);

const generated = async (bench: Bench, name: string, ...flags: readonly string[]): Promise<string> => {
  const directory = join(bench.folder, name);
  expect((await bench.run('config', 'new', name, '--dir', directory, ...flags)).code).toBe(0);
  return directory;
};

it.runIf(has('kube-apiserver', 'kubectl', 'etcd'))(
  'Kubernetes admits every pod under the profile "restricted"',
  { timeout: 200_000 },
  async () => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const kubectl = await startApiServer(bench, await startEtcd());
    const accepted = { status: 0, stderr: '' };
    for (const name of ['kv', 'etcd']) {
      const directory = await generated(bench, name, '--kubernetes', '--application', name);
      const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
      kubectl('create -f -', JSON.stringify({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } }));
      kubectl(`-n ${name} create serviceaccount default`);
      const files = `-f ${name}/kubernetes-secrets.yaml -f ${name}/kubernetes.yaml`;
      expect(kubectl(`apply ${files}`)).toMatchObject(accepted);
      const objects = parseAllDocuments(readFileSync(join(directory, 'kubernetes.yaml'), 'utf8')).map((one) =>
        one.toJS(),
      );
      const owners = objects.map(({ spec }) => spec?.jobTemplate?.spec ?? spec).filter((spec) => spec?.template);
      expect(owners).toHaveLength(3);
      for (const { template, volumeClaimTemplates = [] } of owners) {
        for (const { metadata } of volumeClaimTemplates)
          template.spec.volumes.push({ name: metadata.name, persistentVolumeClaim: { claimName: metadata.name } });
        const create = (spec: object) =>
          kubectl(
            `-n ${name} create --dry-run=server -f -`,
            JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }),
          );
        expect(create(template.spec)).toMatchObject(accepted);
        expect(create({ ...template.spec, securityContext: {} }).stderr).toContain('violates PodSecurity');
      }
      await bench.run('config', 'add', 'ironkeel-3', '--config', join(directory, 'cluster.yaml'));
      expect(kubectl(`apply ${files}`)).toMatchObject(accepted);
      expect(kubectl(`delete --wait=false ${files}`)).toMatchObject(accepted);
      expect(kubectl(`get namespace ${name} -o jsonpath={.status.phase}`).stdout).toBe('Active');
    }
  },
);

it.runIf(has('docker-compose')).each(['kv', 'etcd'])('Docker Compose validates the file for %s', async (name) => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const cwd = await generated(bench, name, '--compose', '--application', name);
  await bench.run('config', 'add', 'd', '--config', join(cwd, 'config', 'cluster.yaml'));
  const { status, stdout, stderr } = spawnSync('docker-compose', ['config', '--services'], { cwd, encoding: 'utf8' });
  expect([status, stderr, stdout.trim().split('\n').sort()]).toEqual([0, '', ['a', 'admin', 'b', 'backup', 'c', 'd']]);
});
