/** Kubernetes's API server on a store whose history yields to writes. */
import { expect, it, onTestFinished } from 'vitest';
import { Bench } from '../cli/command-line.js';
import { startApiServer } from './api-server.js';
import { patiently } from './client.js';
import { gatewaysForTest, isInstalled, portOf } from './processes.js';

const quotaBytes = 8 * 2 ** 20;
const valueBytes = 500_000;

it.runIf(isInstalled('kube-apiserver') && isInstalled('kubectl'))(
  'takes overwrites of twice the quota, and treats the evicted revisions as compacted',
  { timeout: 300_000 },
  async () => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const cluster = await gatewaysForTest({ nodes: 1, memoryBytesMax: quotaBytes });
    // Secrets bypass the watch cache, so that their requests reach the store. Only the gateway compacts.
    const flags = '--etcd-compaction-interval=0 --watch-cache-sizes=secrets#0';
    const kubectl = await startApiServer(bench, portOf(cluster.node('r1')), flags);
    const path = (resource: string): string => `/api/v1/namespaces/default/${resource}`;
    const call = (command: string, body?: object) => {
      const { stdout, stderr } = kubectl(command, JSON.stringify(body));
      expect(stderr).toBe('');
      return JSON.parse(stdout);
    };
    const versionOf = (command: string, body?: object): string => call(command, body).metadata.resourceVersion;
    const create = (resource: string, name: string): string =>
      versionOf(`create --raw ${path(resource)} -f -`, { metadata: { name } });
    /** The types of the events, or the code of the error, in a watch of one second. */
    const watched = (resource: string, version: string): readonly unknown[] =>
      kubectl(`get --raw ${path(resource)}?watch=1&timeoutSeconds=1&resourceVersion=${version}`)
        .stdout.split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line))
        .map(({ type, object }) => (type === 'ERROR' ? object.code : type));

    const early = create('secrets', 'a');
    create('secrets', 'b');
    const page = call(`get --raw ${path('secrets')}?limit=1`).metadata.continue;
    const exactList = `get --raw ${path('secrets')}?resourceVersionMatch=Exact&resourceVersion=${early}`;
    expect(call(exactList).items).toHaveLength(1);
    expect(watched('secrets', early)).toEqual(['ADDED']);

    const versions = [create('configmaps', 'large')];
    while (versions.length * valueBytes < 2 * quotaBytes) {
      const data = { value: String(versions.length).padEnd(valueBytes, 'x') };
      versions.push(versionOf(`replace --raw ${path('configmaps/large')} -f -`, { metadata: { name: 'large' }, data }));
    }

    expect(kubectl(exactList).stderr).toContain('Expired');
    expect(kubectl(`get --raw ${path('secrets')}?limit=1&continue=${page}`).stderr).toContain('Expired');
    expect(watched('secrets', early)).toEqual([410]);
    // An informer then lists again, and watches from there.
    const listed = versionOf(`get --raw ${path('secrets')}`);
    create('secrets', 'c');
    expect(watched('secrets', listed)).toEqual(['ADDED']);
    // The server's own watch has missed nothing.
    await expect
      .poll(() => watched('configmaps', versions.at(-3) as string), patiently)
      .toEqual(['MODIFIED', 'MODIFIED']);
    expect(kubectl('get --raw /readyz').stdout).toBe('ok');
  },
);
