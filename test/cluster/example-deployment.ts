/** The containers that `config new` describes, as processes in network namespaces with their names and arguments. */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { Bench, type Running } from '../cli/command-line.js';
import { type Machine, PrivateNetwork } from './private-network.js';

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly data: { readonly 'cluster.yaml': string };
  readonly stringData: Readonly<Record<string, string>>;
  readonly spec: {
    readonly serviceName: string;
    readonly template: { readonly spec: { readonly containers: readonly [{ readonly args: readonly string[] }] } };
  };
}

/** What a platform makes of the generated files. Containers are numbered from 0. */
interface Containers {
  readonly isIpv6: boolean;
  /** The mounted secrets of all containers, by file name. */
  readonly secrets: Readonly<Record<string, string>>;
  id(i: number): string;
  host(i: number): string;
  args(i: number): readonly string[];
}

const kubernetes = (read: (name: string) => string): Containers => {
  const text = `${read('kubernetes.yaml')}---\n${read('kubernetes-secrets.yaml')}`;
  const manifests = parseAllDocuments(text).map((document) => document.toJS() as Manifest);
  const ofKind = (wanted: string): Manifest => manifests.find(({ kind }) => kind === wanted) as Manifest;
  const { metadata, spec } = ofKind('StatefulSet');
  const service = manifests.find((one) => one.kind === 'Service' && one.metadata.name === spec.serviceName);
  expect(service?.spec).toMatchObject({ clusterIP: 'None', publishNotReadyAddresses: true });
  expect(spec).toMatchObject({ replicas: 3 });
  expect(ofKind('ConfigMap').data['cluster.yaml']).toBe(read('cluster.yaml'));
  const id = (i: number): string => `${metadata.name}-${i}`;
  return {
    isIpv6: true,
    secrets: ofKind('Secret').stringData,
    id,
    host: (i) => `${id(i)}.${spec.serviceName}.${metadata.namespace}.svc.cluster.local`,
    args: (i) =>
      spec.template.spec.containers[0].args.map((arg) => arg.replace('$(POD_NAME)', id(i)).replace('0.0.0.0', '[::]')),
  };
};

const compose = (read: (name: string) => string): Containers => {
  const { services } = parse(read('compose.yaml')) as {
    services: Record<string, { command: string; volumes: string[] }>;
  };
  const mounted = Object.values(services).flatMap(({ volumes }) => volumes.filter((one) => one.includes('/secrets/')));
  const secrets = mounted.map((one) => one.split(':')).map(([from = '', to = '']) => [basename(to), read(from)]);
  const id = (i: number): string => 'abcd'.charAt(i);
  const command = (i: number) => services[id(i)]?.command ?? services.a?.command.replaceAll(/\ba\b/g, id(i));
  return {
    isIpv6: false,
    secrets: Object.fromEntries(secrets),
    id,
    host: id,
    args: (i) => command(i)?.split(' ') ?? [],
  };
};

/** Four machines, of which the configuration lists the first three. They end with the test. */
export const deploy = async (platform: 'kubernetes' | 'compose', ...flags: readonly string[]) => {
  const bench = new Bench();
  const network = new PrivateNetwork(bench.folder);
  onTestFinished(async () => {
    await bench.clean();
    await network.close();
  });
  const at = (name: string): string => join(bench.folder, name);
  const generated = await bench.run('config', 'new', 'shop', `--${platform}`, '--dir', bench.folder, ...flags);
  expect(generated).toMatchObject({ code: 0, stderr: '' });
  const containers = { kubernetes, compose }[platform]((name) => readFileSync(at(name), 'utf8'));
  const { id, host, isIpv6 } = containers;
  mkdirSync(at('secrets'));
  for (const [name, text] of Object.entries(containers.secrets))
    writeFileSync(at(`secrets/${name}`), text, { mode: 0o440 });
  const addresses = [1, 2, 3, 4].map((n) => (isIpv6 ? `fd77::${n}` : `10.77.0.${n}`));
  network.publish(Object.fromEntries(addresses.map((address, i) => [host(i), address])));
  const machines: Machine[] = [];
  for (const address of addresses) machines.push(await network.machine(address + (isIpv6 ? '/64 nodad' : '/24')));
  const config = at('cluster.yaml');
  const start = (i: number, args: readonly string[]): Running =>
    bench.startWith({ under: (machines[i] as Machine).under, env: { IRONKEEL_BOOTSTRAP: '' } }, args);
  const serve = (i: number): Running => {
    const local = (arg: string): string =>
      arg
        .replace('/data/node', at(id(i)))
        .replace('/etc/ironkeel', bench.folder)
        .replace('/run/secrets/ironkeel', at('secrets'));
    return start(i, [...containers.args(i).map(local), '--trace-dir', bench.folder]);
  };
  const serveAll = async (): Promise<Running[]> => {
    const nodes = [0, 1, 2].map(serve);
    await expect.poll(() => nodes[0]?.stderr, { timeout: 60_000 }).toMatch(/ironkeel init|"event":"access"/);
    await start(0, ['init', '--config', config, '--data-dir', at(id(0))]).ended;
    await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
    return nodes;
  };
  const run = (i: number, ...words: readonly string[]) =>
    start(i, [...words, '--config', config, '--key', at('secrets/admin.key')]).ended;
  const addFourth = async (): Promise<void> => {
    expect(await bench.run('config', 'add', `${id(3)}=${host(3)}`, '--config', config)).toMatchObject({ code: 0 });
    for (const end of ['.key', '-cert.pem', '-key.pem']) copyFileSync(at(id(3) + end), at(`secrets/${id(3)}${end}`));
  };
  return { id, host, addFourth, bench, config, machines, at, serve, serveAll, run };
};
