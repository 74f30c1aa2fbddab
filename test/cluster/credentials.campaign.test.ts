/** Every credential of three secured machines changes as in docs/secure.md, while clients write. */
import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { Bench, lastJson } from '../cli/command-line.js';
import { hasNamespaces, PrivateNetwork } from './private-network.js';

const ids = ['a', 'b', 'c'];
const patiently = { timeout: 60_000, interval: 20 };
const all = [true, true, true];
const none = [false, false, false];

/** Starts the nodes and the clients. Each machine has only the files that were copied to it. */
const deploy = async (flags: readonly string[], writers: readonly string[]) => {
  const bench = new Bench();
  const network = new PrivateNetwork(bench.folder);
  onTestFinished(async () => {
    await bench.clean();
    await network.close();
  });
  const at = (...path: readonly string[]): string => join(bench.folder, ...path);
  const copy = (machine: string, ...names: readonly string[]): void => {
    for (const name of names) fs.cpSync(at('site', name), at(machine, name), { recursive: true });
  };
  network.publish({ db1: '10.0.0.1', db2: '10.0.0.2', db3: '10.0.0.3' });
  const words = ['config', 'new', 'shop', 'a=db1', 'b=db2', 'c=db3', '--dir', at('site'), '--json', ...flags];
  const commands = lastJson((await bench.run(...words)).stdout).commands as readonly string[];
  const printed = (start: string) => commands.filter((line) => line.startsWith(start)).map((line) => line.split(' '));
  const nodes = [];
  for (const [i, id] of ids.entries()) {
    const { under } = await network.machine(`10.0.0.${i + 1}/24`);
    copy(id, ...(printed('scp')[i]?.slice(2, -1) ?? []));
    // Entering a mount namespace resets the directory.
    const options = { under: [...under, 'env', '-C', at(id)], env: { IRONKEEL_BOOTSTRAP: 'true' } };
    nodes.push(bench.startWith(options, printed('ironkeel serve')[i]?.slice(1) ?? []));
  }
  await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));

  const ofGateway = writers.includes('etcd') ? ['client-cert.pem', 'client-key.pem'] : ['redis.password'];
  copy('app', 'cluster.yaml', 'client.key', 'ca.pem', ...ofGateway);
  const [program = '', ...enter] = (await network.machine('10.0.0.9/24')).under;
  const script = fileURLToPath(new URL('credential-clients.mjs', import.meta.url));
  const app = spawn(program, [...enter, 'env', '-C', at('app'), process.execPath, script, ...writers], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  onTestFinished(() => void app.kill('SIGKILL'));
  const ask = async (command: string, options?: object): Promise<unknown> => {
    app.send([command, options ?? {}]);
    return (await once(app, 'message'))[0];
  };
  return { bench, nodes, at, copy, ask };
};

it.runIf(hasNamespaces()).each([
  ['ironrsm', [], ['ioredis', 'library']],
  ['raft', ['--application', 'etcd'], ['etcd']],
  ['ironkv', [], ['ioredis', 'library']],
])(
  'no write to %s %j fails, and every node then refuses each old credential',
  { timeout: 300_000 },
  async (system, flags, writers) => {
    const { bench, nodes, at, copy, ask } = await deploy(['--system', system, ...flags], writers);
    const expectWrites = async (command: string, when: string): Promise<void> =>
      expect(await ask(command), when).toMatchObject(
        Object.fromEntries(writers.map((name) => [name, { failures: [] }])),
      );
    let reloads = 0;
    /** The nodes reload one after another, and the clients write in between. */
    const step = async (words: string, ...forClients: readonly string[]): Promise<void> => {
      const ended = await bench.run('credential', ...words.split(' '), '--config', at('site', 'cluster.yaml'));
      expect(ended, words).toMatchObject({ code: 0 });
      reloads++;
      for (const [i, node] of nodes.entries()) {
        const id = ids[i] as string;
        const own = new RegExp(`Copy (.*) to the machine of node ${id}`).exec(ended.stdout)?.[1]?.split(' and ') ?? [];
        copy(id, ...own, ...(ended.stdout.includes('Copy cluster.yaml') ? ['cluster.yaml'] : []));
        node.child.kill('SIGHUP');
        await expect.poll(() => node.stderr.match(/"event":"reloaded"/g)?.length, patiently).toBe(reloads);
        await expectWrites('progress', `${words}, after node ${id}`);
      }
      copy('app', 'previous', ...forClients);
      if (forClients.length > 0) await expectWrites('reconnect', `${words}, with the new files`);
    };
    const isEtcd = writers.includes('etcd');
    const gateway = isEtcd ? 'etcd' : 'resp';
    const ofClient = isEtcd ? ['client-cert.pem', 'client-key.pem'] : ['redis.password'];
    const oldClient = isEtcd ? { name: 'previous/client' } : { password: 'previous/redis.password' };
    const acceptedBy = (command: string, options: readonly object[]) =>
      Array.fromAsync(options, (one) => ask(command, one));
    await expectWrites('progress', 'at the start');

    const subject = isEtcd ? 'certificate client' : 'password default';
    await step(`renew ${subject}`, ...ofClient);
    expect(await ask(gateway, oldClient)).toEqual(all);
    await step(`retire ${subject}`);
    expect(await acceptedBy(gateway, [oldClient, {}])).toEqual([none, all]);

    const keys = ['client.key', 'admin.key', 'backup.key'];
    await step('renew key client admin backup', ...keys);
    await step('retire key client admin backup');
    for (const key of keys) expect(await acceptedBy('udp', [{ key: `previous/${key}` }, { key }])).toEqual([none, all]);

    await step('renew certificate a b c');
    expect(await ask('serials', { port: isEtcd ? 2379 : 6379 })).toEqual(
      ids.map((id) => new X509Certificate(fs.readFileSync(at('site', `${id}-cert.pem`))).serialNumber),
    );

    fs.cpSync(at('app', 'cluster.yaml'), at('app', 'old.yaml'));
    await step('renew key a b c');
    await step('switch key a b c', 'cluster.yaml');
    const oldNodeKeys = [{ config: 'old.yaml' }, ...ids.map((id) => ({ key: `previous/${id}.key` }))];
    expect(await acceptedBy('udp', oldNodeKeys)).toEqual([all, all, all, all]);
    await step('retire key a b c');
    expect(await acceptedBy('udp', oldNodeKeys)).toEqual([none, none, none, none]);

    await step('renew authority', 'ca.pem');
    await step('switch authority', ...ofClient);
    await step('retire authority', 'ca.pem');
    expect(await acceptedBy(gateway, [{ ca: 'previous/ca.pem' }, oldClient, {}])).toEqual([none, none, all]);
    await expectWrites('reconnect', 'at the end');
  },
);
