/** The containers of examples/deploy as processes in network namespaces, with the examples' names and arguments. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { Bench, type Running } from '../cli/command-line.js';
import { type Machine, PrivateNetwork } from './private-network.js';

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly data: { readonly 'cluster.yaml': string };
  readonly spec: {
    readonly serviceName: string;
    readonly template: { readonly spec: { readonly containers: readonly [{ readonly args: readonly string[] }] } };
  };
}

/** What a platform makes of an example. Containers are numbered from 0. */
export interface Example {
  readonly config: string;
  readonly isIpv6: boolean;
  id(i: number): string;
  host(i: number): string;
  args(i: number): readonly string[];
}

const read = (name: string): string => readFileSync(new URL(`../../examples/deploy/${name}`, import.meta.url), 'utf8');

export const kubernetes = (file = 'kubernetes.yaml'): Example => {
  const manifests = parseAllDocuments(read(file)).map((document) => document.toJS() as Manifest);
  const ofKind = (wanted: string): Manifest => manifests.find(({ kind }) => kind === wanted) as Manifest;
  const { metadata, spec } = ofKind('StatefulSet');
  const service = manifests.find((one) => one.kind === 'Service' && one.metadata.name === spec.serviceName);
  expect(service?.spec).toMatchObject({ clusterIP: 'None', publishNotReadyAddresses: true });
  expect(spec).toMatchObject({ replicas: 3 });
  const id = (i: number): string => `${metadata.name}-${i}`;
  return {
    config: ofKind('ConfigMap').data['cluster.yaml'],
    isIpv6: true,
    id,
    host: (i) => `${id(i)}.${spec.serviceName}.${metadata.namespace}.svc.cluster.local`,
    args: (i) =>
      spec.template.spec.containers[0].args.map((arg) => arg.replace('$(POD_NAME)', id(i)).replace('0.0.0.0', '[::]')),
  };
};

export const compose = (): Example => {
  const { command } = (parse(read('compose.yaml')) as { services: { a: { command: string } } }).services.a;
  const id = (i: number): string => 'abcd'.charAt(i);
  const args = (i: number): readonly string[] => command.replace('--node a', `--node ${id(i)}`).split(' ');
  return { config: read('cluster.yaml'), isIpv6: false, id, host: id, args };
};

/** Four machines, of which the configuration lists the first three. They end with the test. */
export const deploy = async (example: Example) => {
  const bench = new Bench();
  const network = new PrivateNetwork(bench.folder);
  onTestFinished(async () => {
    await bench.clean();
    await network.close();
  });
  const addresses = [1, 2, 3, 4].map((n) => (example.isIpv6 ? `fd77::${n}` : `10.77.0.${n}`));
  network.publish(Object.fromEntries(addresses.map((address, i) => [example.host(i), address])));
  const machines: Machine[] = [];
  for (const address of addresses)
    machines.push(await network.machine(address + (example.isIpv6 ? '/64 nodad' : '/24')));
  const config = bench.file('cluster.yaml', example.config);
  const at = (name: string): string => join(bench.folder, name);
  const start = (i: number, args: readonly string[]): Running =>
    bench.startWith({ under: (machines[i] as Machine).under, env: { IRONKEEL_BOOTSTRAP: '' } }, args);
  const serve = (i: number, ...flags: readonly string[]): Running => {
    const args = example
      .args(i)
      .map((arg) => arg.replace(/\/data\/\w+/, at(example.id(i))).replace(/\/.*cluster\.yaml/, config));
    return start(i, [...args, '--trace-dir', bench.folder, ...flags]);
  };
  const serveAll = async (): Promise<Running[]> => {
    const nodes = [0, 1, 2].map((i) => serve(i));
    await nodes[0]?.printed('ironkeel init');
    await run(0, 'init', '--data-dir', at(example.id(0)));
    await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
    return nodes;
  };
  const run = (i: number, ...words: readonly string[]) => start(i, [...words, '--config', config]).ended;
  return { bench, machines, at, serve, serveAll, run };
};
