/** A durable cluster whose nodes run different releases of one service. */
import { expect, onTestFailed, vi } from 'vitest';
import { type Bench, lastJson, type Running, type RunOptions } from '../cli/command-line.js';

export const eventually = <A>(check: () => A | Promise<A>) => vi.waitFor(check, { timeout: 240_000, interval: 100 });

/** Until protocol version 10, each replica runs a service's requests, and the replicas confirm their results. */
export const beforeEffects = ['--hold-version', '9'];

export const serviceCluster = async (
  bench: Bench,
  engine: string,
  name = 'test',
  ids = 'abc',
  run: RunOptions = {},
  usualFlags: readonly string[] = [],
) => {
  const ports = await bench.ports(ids.length);
  const members = ports.map((port, i) => `  - { id: ${ids[i]}, address: "127.0.0.1:${port}" }\n`).join('');
  const nodes: Record<string, Running> = {};
  onTestFailed(() => {
    for (const { stderr } of Object.values(nodes)) console.error(stderr.slice(-3000));
  });
  const configs = new Map<string, string>();
  const config = (module: string) => {
    const text = `cluster: ${name}\nsystem: ${engine}\napplication: ${module}\nnodes:\n${members}`;
    if (!configs.has(module)) configs.set(module, bench.file(`${name}-${configs.size}.yaml`, text));
    return configs.get(module) as string;
  };
  const data = (id: string) => `${bench.folder}/${name}-${id}`;
  const place = (id: string, module: string) => ['--config', config(module), '--node', id, '--data-dir', data(id)];
  const start = (id: string, module: string, ...flags: string[]) => {
    nodes[id] = bench.startWith(run, [
      'serve',
      ...place(id, module),
      '--trace-dir',
      bench.folder,
      ...usualFlags,
      ...flags,
    ]);
    return nodes[id];
  };
  const serve = (some: string, module: string, ...flags: string[]) =>
    Promise.all([...some].map((id) => start(id, module, ...flags).printed('"event":"ready"')));
  const stop = async (some: string, signal: NodeJS.Signals = 'SIGKILL') => {
    for (const id of some) {
      expect(nodes[id].child.exitCode, id).toBeNull();
      nodes[id].child.kill(signal);
    }
    for (const id of some) expect((await nodes[id].ended).stderr).not.toContain('"event":"violation"');
  };
  const restart = async (some: string, module: string, signal?: NodeJS.Signals) => {
    for (const id of some) {
      await stop(id, signal);
      await serve(id, module);
    }
  };
  const status = async (...flags: string[]) =>
    (await bench.run('status', '--config', [...configs.values()][0], ...flags)).stdout;
  const rows = async () => lastJson(await status('--json')).rows;
  const leader = () => eventually(async () => (await rows()).find(({ role }) => role === 'leader').id);
  const reaches = (version: number) =>
    eventually(async () =>
      expect((await rows()).map(({ service }) => service?.active)).toEqual([...ids].map(() => version)),
    );
  return { nodes, config, data, place, start, serve, stop, restart, status, rows, leader, reaches };
};
