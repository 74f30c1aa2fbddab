/** A durable cluster whose nodes run different releases of one service. */
import { expect, onTestFailed, vi } from 'vitest';
import { openClientSocket } from '../../src/client/session-port.js';
import { bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import { CodeQuery } from '../../src/operations/builds/guard/exchange.js';
import { serviceWireName } from '../../src/replication/shared/messages.js';
import { type Bench, lastJson, type Running, type RunOptions } from '../cli/command-line.js';

export const eventually = <A>(check: () => A | Promise<A>) => vi.waitFor(check, { timeout: 240_000, interval: 100 });

export const serviceCluster = async (
  bench: Bench,
  engine: string,
  name = 'test',
  ids = 'abc',
  run: RunOptions = {},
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
    nodes[id] = bench.startWith(run, ['serve', ...place(id, module), '--trace-dir', bench.folder, ...flags]);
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
  /** The number of switches that the node has executed. */
  const switches = async (id: string) => {
    const { right: socket } = await openClientSocket(serviceWireName, bootstrapCodec, { cluster: name });
    const answer = Promise.withResolvers();
    const query = new CodeQuery(socket, [`127.0.0.1:${ports[ids.indexOf(id)]}`], 'record', answer.resolve);
    socket.onAside((source, bytes) => query.receive(source, bytes));
    const description = await Promise.race([answer.promise, nodes[id].ended]);
    query.stop();
    await socket.close();
    return description?.active?.switches;
  };
  /**
   * Replicas drop their log at a switch, so one that stops before the first needs a copy of the state. The event
   * `serviceVersion` does not show that switch, because a new cluster runs its first build before it.
   */
  const passesFirstSwitch = (some: string) =>
    Promise.all([...some].map((id) => eventually(async () => expect(await switches(id)).toBeGreaterThan(0))));
  return { nodes, config, data, place, start, serve, stop, restart, status, rows, leader, reaches, passesFirstSwitch };
};
