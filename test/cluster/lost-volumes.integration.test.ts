/** With the arguments of the Kubernetes manifest, readiness says what clients get, whichever volumes are lost. */
import { readFileSync, renameSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson, type Running } from '../cli/command-line.js';
import { tcpPorts } from '../etcd/processes.js';
import { end } from './durable-clusters.js';

const patiently = { timeout: 60_000, interval: 200 };
const all = [0, 1, 2];

const idOf = (i: number): string => `ironkeel-${i}`;

/** The arguments of pod `i`, without its keys and certificate. */
const argsOf = (i: number): readonly string[] => {
  const manifest = readFileSync(new URL('../../examples/deploy/kubernetes.yaml', import.meta.url), 'utf8');
  const set = parseAllDocuments(manifest).find((document) => document.get('kind') === 'StatefulSet');
  const args: readonly string[] = set?.toJS().spec.template.spec.containers[0].args;
  return args
    .filter((arg) => !/^--(key|resp-cert|resp-key)=/.test(arg))
    .map((arg) => arg.replace('$(POD_NAME)', idOf(i)));
};

const pods = async (settings: string, group = '') => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const ports = [...(await bench.ports(3)), ...(await tcpPorts(6))];
  const at = (name: string): string => join(bench.folder, name);
  const configure = (text: string): string => {
    const nodes = all.map((i) => `  - { id: ${idOf(i)}, address: "127.0.0.1:${ports[i]}"${group} }\n`);
    return bench.file('cluster.yaml', `${text}\n${settings}\nnodes:\n${nodes.join('')}`);
  };
  const config = configure('cluster: first');
  const running: Running[] = [];
  const start = (i: number): void => {
    const local = (arg: string): string =>
      arg
        .replace(/\/data\/\w+/, at(`data-${i}`))
        .replace(/\/.*cluster\.yaml/, config)
        .replace('0.0.0.0:6379', `127.0.0.1:${ports[3 + i]}`)
        .replace('0.0.0.0:9464', `127.0.0.1:${ports[6 + i]}`);
    running[i] = bench.start(...argsOf(i).map(local), '--trace-dir', bench.folder);
  };
  const stop = (some: readonly number[]) =>
    end(
      some.map((i) => running[i] as Running),
      'SIGTERM',
    );
  /** Restarts the pods together. Their volumes get the name `saved`, and those named `mounted` take their place. */
  const remount = async (some: readonly number[], saved: string, mounted?: string): Promise<void> => {
    await stop(some);
    for (const i of some) {
      renameSync(at(`data-${i}`), at(`${saved}-${i}`));
      if (mounted !== undefined) renameSync(at(`${mounted}-${i}`), at(`data-${i}`));
      start(i);
    }
  };
  const readyz = (i: number): Promise<string> =>
    fetch(`http://127.0.0.1:${ports[6 + i]}/readyz`).then(
      async (reply) => (await reply.text()).trim(),
      () => 'down',
    );
  const ask = (i: number, command: string): Promise<string> =>
    new Promise((resolve) => {
      const socket = connect(ports[3 + i] as number, '127.0.0.1').setTimeout(3000, () => socket.destroy());
      socket.once('data', (reply) => resolve(String(reply)) ?? socket.destroy());
      socket.on('error', () => undefined).on('close', () => resolve('no reply'));
      socket.write(`${command}\r\n`);
    });
  const serves = async (): Promise<void> => {
    for (const i of all) {
      await expect.poll(() => readyz(i), patiently).toBe('ready');
      await expect.poll(() => ask(i, 'GET key'), patiently).toContain('kept');
    }
  };
  const refuses = async (): Promise<void> => {
    for (const i of all) {
      await expect.poll(() => ask(i, 'GET key'), patiently).toMatch(/^-LOADING/);
      expect(await readyz(i)).not.toBe('ready');
    }
  };
  const status = () => bench.run('status', '--config', config, '--json');
  for (const i of all) start(i);
  await Promise.all(running.map((pod) => pod.printed('"event":"ready"')));
  await expect.poll(() => ask(0, 'SET key kept'), patiently).toBe('+OK\r\n');
  await serves();
  configure('cluster: first\nbootstrap: false');
  return { bench, at, config, configure, running, start, stop, remount, readyz, serves, refuses, status };
};

const systems = [
  ['IronRSM', 'system: ironrsm\napplication: kv', ''],
  ['Raft', 'system: raft\napplication: kv', ''],
  ['a group', 'system: ironkv', ', group: g'],
] as const;

for (const [name, settings, group] of systems) {
  it.runIf(isCampaign || name === 'IronRSM')(
    `${name} is ready after single losses, and is unready and names the nodes once outdated volumes return`,
    async () => {
      const { running, remount, readyz, serves, refuses, status } = await pods(settings, group);
      for (const i of [1, 2]) {
        await remount([i], 'old');
        await serves();
      }
      expect(running[0]?.stderr).not.toContain('quorumLost');
      await remount([1, 2], 'new', 'old');
      const states = async () => (lastJson((await status()).stdout).rows as { state: string }[]).map((r) => r.state);
      await expect.poll(states, patiently).toEqual(['up', 'outdated', 'outdated']);
      await expect.poll(() => readyz(0), patiently).toContain('ironkeel-1 and of ironkeel-2 is new or outdated');
      await refuses();
      const { code, stderr } = await status();
      expect(code).toBe(4);
      expect(stderr).toContain('the data directory of ironkeel-2 is outdated');
      expect(stderr).toContain('Restart ironkeel-1 or ironkeel-2 on the data directory with which it last voted');
      // One newer volume restores the quorum, which then readmits the other node.
      await remount([1], 'old', 'new');
      await serves();
    },
    240_000,
  );

  it.runIf(isCampaign)(
    `${name} serves again once one original volume returns after two empty starts`,
    async () => {
      const { remount, readyz, serves, refuses } = await pods(settings, group);
      await remount([1, 2], 'original');
      await expect.poll(() => readyz(0), patiently).toContain('is new or outdated');
      await refuses();
      await remount([1], 'empty', 'original');
      await serves();
    },
    240_000,
  );

  it.runIf(isCampaign)(
    `${name} is unready after it has lost two or three volumes, and is restored from the last one`,
    async () => {
      const cluster = await pods(settings, group);
      const { bench, at, config, configure, start, stop, remount, readyz, serves, refuses, status } = cluster;
      await remount([1, 2], 'lost');
      await expect.poll(() => readyz(0), patiently).toContain('is new or outdated');
      await refuses();
      const advice = expect.stringContaining('restore a new cluster from the data of ironkeel-0');
      expect(await status()).toMatchObject({ code: 4, stderr: advice });
      expect((await bench.run('snapshot', 'save', '--data-dir', at('data-0'), at('saved'))).code).toBe(0);
      await remount(all, 'gone');
      // A node also replies LOADING while it starts, which says nothing about what it does next.
      for (const pod of cluster.running) await pod.printed('is waiting for a member');
      await refuses();
      expect((await status()).code).toBe(4);
      await stop(all);
      configure('cluster: second');
      for (const i of all) {
        rmSync(at(`data-${i}`), { recursive: true, force: true });
        const node = ['--config', config, '--node', `ironkeel-${i}`, '--data-dir', at(`data-${i}`)];
        expect((await bench.run('snapshot', 'restore', ...node, '--accept-loss', at('saved'))).code).toBe(0);
        start(i);
      }
      await serves();
    },
    240_000,
  );
}
