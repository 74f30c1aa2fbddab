/** A node comes back under its name at a new IP address, in network namespaces that have no way to any DNS server. */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Bench, logLines, type Running } from '../cli/command-line.js';
import { hasNamespaces, type Machine, PrivateNetwork } from './private-network.js';

const ready = '"event":"ready"';
const nameOf = (id: string): string => `${id}.ironkeel-headless.a-rather-long-namespace.svc.cluster.local`;

/** A library client, as in the README. It increments a counter for each SIGUSR2, and prints the result. */
const clientProgram = `
  import { E, endPoint } from '${new URL('../../dist/src/index.js', import.meta.url)}';
  import { KvClient, RsmClient } from '${new URL('../../dist/systems/ironrsm/index.js', import.meta.url)}';
  const client = await RsmClient.open({ cluster: 'test', replicas: process.argv.slice(2).map(endPoint) });
  process.on('SIGUSR2', async () => {
    const count = await new KvClient(client.right).incr(Buffer.from('n'), { timeoutMs: 60_000 });
    if (E.isLeft(count)) throw new Error(count.left.message);
    console.log('count', count.right);
  });
  console.log('opened');
`;

it.skipIf(!hasNamespaces())(
  'a replica keeps its identity and data at a new address (needs network namespaces)',
  async () => {
    const bench = new Bench();
    const network = new PrivateNetwork(bench.folder);
    onTestFinished(async () => {
      await bench.clean();
      await network.close();
    });
    const addresses = [...'abc'].map((id) => `${nameOf(id)}:7001`);
    const nodes = [...'abc'].map((id, i) => `  - { id: ${id}, address: "${addresses[i]}" }\n`).join('');
    const config = bench.file('cluster.yaml', `cluster: test\nsystem: ironrsm\napplication: kv\nnodes:\n${nodes}`);
    const publish = (last: Readonly<Record<string, number>>): void =>
      network.publish(Object.fromEntries(Object.entries(last).map(([id, n]) => [nameOf(id), `10.77.0.${n}`])));
    const start = (id: string, { under }: Machine, env = {}): Running => {
      const place = ['--data-dir', join(bench.folder, id), '--trace-dir', bench.folder];
      return bench.startWith({ under, env }, ['serve', '--config', config, '--node', id, ...place, '--trust-network']);
    };
    const kill = async ({ child, ended }: Running): Promise<void> => {
      child.kill('SIGKILL');
      await ended;
    };

    // The name of c is published late, as an orchestrator may do.
    publish({ a: 1, b: 2 });
    const machineOfB = await network.machine('10.77.0.2/24');
    const a = start('a', await network.machine('10.77.0.1/24'));
    const b = start('b', machineOfB, { IRONKEEL_SOCKET: 'node' });
    const c = start('c', await network.machine('10.77.0.3/24'));
    await Promise.all([a, c].map((node) => node.printed(`the host name ${nameOf('c')} does not resolve`)));
    publish({ a: 1, b: 2, c: 3 });
    await Promise.all([a, b, c].map((node) => node.printed(ready)));
    const { under } = await network.machine('10.77.0.9/24');
    const client = bench.startWith({ under, program: bench.file('client.mjs', clientProgram) }, addresses);
    await client.printed('opened');
    const increments = (count: number): Promise<void> => {
      client.child.kill('SIGUSR2');
      return client.printed(`count ${count}\n`);
    };
    await increments(1);

    // Node b is cut off, so only a and c have the second increment. After a has died, it survives only in c's data.
    machineOfB.sh('ip link set e0 down');
    await increments(2);
    await Promise.all([a, c].map(kill));
    machineOfB.sh('ip link set e0 up');
    publish({ b: 2, c: 30 });
    const cAgain = start('c', await network.machine('10.77.0.30/24'));
    await increments(3);
    const readyOf = ({ stderr }: Running) => logLines(stderr).find(({ event }) => event === 'ready');
    await cAgain.printed(ready);
    expect(readyOf(cAgain)).toMatchObject({ life: readyOf(c)?.life, birth: readyOf(c)?.birth, address: addresses[2] });

    // The address of b changes while it runs. Every quorum needs b now, so c and the client must follow it.
    machineOfB.sh('ip addr flush dev e0 && ip addr add 10.77.0.20/24 dev e0');
    publish({ b: 20, c: 30 });
    await increments(4);
    expect(b.stderr).toContain(`the host name ${nameOf('c')} resolves to 10.77.0.30`);
    expect(cAgain.stderr).toContain(`the host name ${nameOf('b')} resolves to 10.77.0.20`);
    expect(b.stderr).toContain(`listening as ${addresses[1]} on 10.77.0.20:7001`);
    expect(`${b.stderr}${cAgain.stderr}`).not.toMatch(/"event":"(violation|returning)"/);
  },
  240_000,
);
