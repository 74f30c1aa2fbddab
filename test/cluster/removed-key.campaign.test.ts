/** The key of a node that has joined a group and left it, as a restarted node of another group sees it. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loadAsClient } from '../../src/cli/client-flags.js';
import { askAll } from '../../src/client/ask-all.js';
import { openClientSocket } from '../../src/client/session-port.js';
import { ControlChannel } from '../../src/node/bootstrap/control-channel.js';
import { bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import { clientSocketFor } from '../../src/operations/config/cluster-file.js';
import { Bench, type Running } from '../cli/command-line.js';

const patiently = { timeout: 60_000 };

it('stays revoked, from the data directory or else from the peers', { timeout: 240_000 }, async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const at = (name: string): string => join(bench.folder, name);
  const keyOf = async (name: string) =>
    /^key: (\S{44})$/m.exec((await bench.run('keys', 'new', at(`${name}.key`))).stdout)?.[1];
  const [administrator, ...ports] = await bench.ports(4);
  const lines = ['cluster: shop', 'system: ironkv', `administrators: ["127.0.0.1:${administrator}"]`];
  lines.push(`keys: { administrators: { ops: "${await keyOf('ops')}" } }`, 'nodes:');
  for (const [i, rest] of ['group: g1', 'group: g2', 'group: g2, joined: true'].entries())
    lines.push(`  - { id: ${'abc'[i]}, address: "127.0.0.1:${ports[i]}", key: "${await keyOf('abc'[i])}", ${rest} }`);
  const file = bench.file('cluster.yaml', lines.join('\n'));
  const start = (id: string, ...flags: readonly string[]): Running =>
    bench.start('serve', '--config', file, '--node', id, '--data-dir', at(id), '--trace-dir', bench.folder, ...flags);
  const ready = async (id: string): Promise<Running> => {
    const node = start(id);
    await node.printed('"event":"ready"');
    return node;
  };
  const stop = (node: Running) => node.child.kill('SIGTERM') && node.ended;
  const member = async (verb: string): Promise<void> =>
    expect(await bench.run('member', verb, 'c', '--config', file, '--key', at('ops.key'))).toMatchObject({ code: 0 });
  const { config } = await loadAsClient({ config: file, key: at('c.key') });
  /** Whether a answers the key of c, at the address of c. */
  const acceptsC = async (): Promise<boolean> => {
    const name = config.wireName ?? config.system;
    const socket = (await openClientSocket(name, bootstrapCodec, clientSocketFor(config), config.nodes[2].address))
      .right;
    const answers = await askAll(new ControlChannel(socket), bootstrapCodec, {
      targets: [config.nodes[0].address],
      message: { tag: 'inquire', question: 1 },
      answerIn: (message) => (message.tag === 'condition' ? message : undefined),
      timeoutMs: 2000,
    });
    await socket.close();
    return answers.size > 0;
  };

  const [a, b] = await Promise.all([ready('a'), ready('b')]);
  const c = start('c', '--join');
  await c.printed('"event":"returning"');
  await member('add');
  await member('remove');
  await c.ended;
  await expect.poll(() => existsSync(at('a/removed-nodes')), patiently).toBe(true);
  await Promise.all([stop(a), stop(b)]);
  const alone = await ready('a');
  expect(await acceptsC()).toBe(false);

  await stop(alone);
  rmSync(at('a/removed-nodes'));
  await ready('a');
  expect(await acceptsC()).toBe(true);
  await ready('b');
  await expect.poll(acceptsC, patiently).toBe(false);
});
