/** The containers that `config new` describes, as processes in network namespaces with their names and arguments. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { Bench, lastJson, type Running } from '../cli/command-line.js';
import { type Machine, PrivateNetwork } from './private-network.js';

interface Pod {
  readonly containers: readonly [
    {
      readonly args: readonly string[];
      readonly volumeMounts: readonly { name: string; mountPath: string; subPathExpr?: string }[];
    },
  ];
  readonly volumes: readonly { readonly name: string; readonly secret?: { readonly secretName: string } }[];
}

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly data: Readonly<Record<string, string>>;
  readonly stringData: Readonly<Record<string, string>>;
  readonly spec: {
    readonly serviceName: string;
    readonly template: { readonly spec: Pod };
    readonly jobTemplate: Manifest;
  };
}

/** What a platform makes of the generated files. `name` is a node's ID, `admin` or `backup`. */
interface Containers {
  readonly isIpv6: boolean;
  id(i: number): string;
  host(name: string): string;
  args(name: string): readonly string[];
  /** The directory that the container sees as /run/secrets/ironkeel. */
  secrets(name: string): string;
}

const secretsMount = '/run/secrets/ironkeel';

/** The pods of the manifests in `directory`. */
export const kubernetes = (directory: string): Containers => {
  const read = (name: string): string => readFileSync(join(directory, name), 'utf8');
  const find = (kind: string, name: string): Manifest =>
    parseAllDocuments(`${read('kubernetes.yaml')}---\n${read('kubernetes-secrets.yaml')}`)
      .map((document) => document.toJS() as Manifest)
      .find((one) => one.kind === kind && one.metadata.name === name) as Manifest;
  const ownerOf = (name: string): Manifest =>
    name === 'backup' ? find('CronJob', name).spec.jobTemplate : find('StatefulSet', name.replace(/-\d+$/, ''));
  expect(find('ConfigMap', 'ironkeel').data['cluster.yaml']).toBe(read('cluster.yaml'));
  return {
    isIpv6: true,
    id: (i) => `ironkeel-${i}`,
    host: (name) => {
      const { metadata, spec } = ownerOf(name);
      expect(find('Service', spec.serviceName).spec).toMatchObject({
        clusterIP: 'None',
        publishNotReadyAddresses: true,
      });
      return `${name === 'admin' ? 'admin-0' : name}.${spec.serviceName}.${metadata.namespace}.svc.cluster.local`;
    },
    args: (name) =>
      ownerOf(name).spec.template.spec.containers[0].args.map((arg) =>
        arg.replace('$(POD_NAME)', name).replace('0.0.0.0', '[::]'),
      ),
    secrets: (name) => {
      const { containers, volumes } = ownerOf(name).spec.template.spec;
      const mounted = join(directory, 'mounted', name);
      mkdirSync(mounted, { recursive: true });
      for (const mount of containers[0].volumeMounts) {
        const secret = volumes.find((volume) => volume.name === mount.name)?.secret;
        const files = Object.entries(secret === undefined ? {} : find('Secret', secret.secretName).stringData);
        const only = mount.subPathExpr?.replace('$(POD_NAME)', name);
        const target = mount.mountPath.replace(secretsMount, mounted);
        for (const [file, text] of files.filter(([file]) => only === undefined || file === only))
          writeFileSync(only === undefined ? join(target, file) : target, text, { mode: 0o640 });
      }
      return mounted;
    },
  };
};

/** The services of the `compose.yaml` in `directory`. */
export const compose = (directory: string): Containers => {
  const service = (name: string): Record<'command' | 'entrypoint' | 'volumes', string[] | undefined> =>
    parse(readFileSync(join(directory, 'compose.yaml'), 'utf8')).services[name];
  return {
    isIpv6: false,
    id: (i) => 'abcd'.charAt(i),
    host: (name) => name,
    args: (name) =>
      service(name).command ?? /ironkeel (snapshot .*?);/.exec(String(service(name).entrypoint))?.[1]?.split(' ') ?? [],
    secrets: (name) => {
      const volume = service(name).volumes?.find((one) => one.includes(`:${secretsMount}:`));
      return join(directory, String(volume?.split(':')[0]));
    },
  };
};

/** Four machines for nodes, of which the configuration lists three, and one for `admin`. They end with the test. */
export const deploy = async (platform: 'kubernetes' | 'compose', ...flags: readonly string[]) => {
  const bench = new Bench();
  const network = new PrivateNetwork(bench.folder);
  onTestFinished(async () => {
    await bench.clean();
    await network.close();
  });
  const at = (name: string): string => join(bench.folder, name);
  const generated = await bench.run(
    'config',
    'new',
    'shop',
    `--${platform}`,
    '--dir',
    bench.folder,
    '--json',
    ...flags,
  );
  expect(generated).toMatchObject({ code: 0, stderr: '' });
  const config = lastJson(generated.stdout).config as string;
  const containers = { kubernetes, compose }[platform](bench.folder);
  const { id, isIpv6 } = containers;
  const hosts = [...[0, 1, 2, 3].map(id), 'admin'].map(containers.host);
  const host = (i: number): string => hosts[i] as string;
  const addresses = hosts.map((_, i) => (isIpv6 ? `fd77::${i + 1}` : `10.77.0.${i + 1}`));
  network.publish(Object.fromEntries(addresses.map((address, i) => [host(i), address])));
  const machines: Machine[] = [];
  for (const address of addresses) machines.push(await network.machine(address + (isIpv6 ? '/64 nodad' : '/24')));
  const start = (i: number, args: readonly string[]): Running =>
    bench.startWith({ under: (machines[i] as Machine).under, env: { IRONKEEL_BOOTSTRAP: '' } }, args);
  const argsOf = (name: string): readonly string[] => {
    const secrets = containers.secrets(name);
    return containers.args(name).map((arg) =>
      arg
        .replace('/data/node', at(name))
        .replace(/^\/backups/, at('backups'))
        .replace('/etc/ironkeel', dirname(config))
        .replace(secretsMount, secrets),
    );
  };
  const serve = (i: number): Running => start(i, [...argsOf(id(i)), '--trace-dir', bench.folder]);
  const serveAll = async (): Promise<Running[]> => {
    const nodes = [0, 1, 2].map(serve);
    await expect.poll(() => nodes[0]?.stderr, { timeout: 60_000 }).toMatch(/ironkeel init|"event":"access"/);
    await start(0, ['init', '--config', config, '--data-dir', at(id(0))]).ended;
    await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
    return nodes;
  };
  const run = (i: number, ...words: readonly string[]) =>
    start(i, [...words, '--config', config, '--key', join(containers.secrets('admin'), 'admin.key')]).ended;
  const admin = (...words: readonly string[]) => run(4, ...words);
  /** One run of the scheduled backup, on a machine that the configuration does not list. */
  const backUp = (...words: readonly string[]) => start(3, [...argsOf('backup'), ...words]).ended;
  const addFourth = async (): Promise<void> => {
    expect(await bench.run('config', 'add', id(3), '--config', config)).toMatchObject({ code: 0, stderr: '' });
  };
  return { id, host, addFourth, admin, backUp, bench, config, machines, at, serve, serveAll, run };
};
