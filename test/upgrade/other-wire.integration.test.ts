/**
 * Two builds that speak different versions of the wire: nobody waits in silence. The other build is this one, its
 * version one higher.
 */
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Patch } from '../../src/checks/plants/plant.js';
import { wireVersion } from '../../src/network/frame.js';
import { Bench, logLines, type Running } from '../cli/command-line.js';
import { expectedOf, firstRelease } from './fixtures.js';

const next = wireVersion + 1;
const hooks = new URL('../../dist/src/campaign/plants/plant-hooks.js', import.meta.url).href;
const patch: Patch = {
  file: 'src/network/frame.js',
  find: `wireVersion = ${wireVersion};`,
  replace: `wireVersion = ${next};`,
};
const loader = `import { register } from 'node:module'; register('${hooks}', { data: [${JSON.stringify(patch)}] });`;

/** Runs a command by the next build. */
const ofNext = { execArgv: ['--import', `data:text/javascript,${encodeURIComponent(loader)}`] };

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const told = async (node: Running): Promise<unknown> => {
  await node.printed('"event":"otherBuild"');
  return logLines(node.stderr).find(({ event }) => event === 'otherBuild')?.message;
};

describe('a node with another wire version', () => {
  it.each([
    ['without keys', false],
    ['with keys', true],
  ])('is named in one sentence, on both sides (%s)', async (_, hasKeys) => {
    const [a, b] = await bench.ports(2);
    const keyOf = async (id: string): Promise<string> => {
      const { stdout } = await bench.run('keys', 'new', `${bench.folder}/${id}.key`);
      return `, key: ${/[\w+/]{43}=/.exec(stdout)?.[0]}`;
    };
    const keys = hasKeys ? [await keyOf('a'), await keyOf('b')] : ['', ''];
    const nodes = [`{ id: a, address: "127.0.0.1:${a}"${keys[0]} }`, `{ id: b, address: "127.0.0.1:${b}"${keys[1]} }`];
    const config = bench.file('cluster.yaml', `cluster: test\nsystem: ironkv\nnodes: [${nodes.join(', ')}]\n`);
    const older = bench.startNode(config, 'a');
    const flags = ['serve', '--config', config, '--node', 'b', '--in-memory', '--trace-dir', bench.folder];
    const newer = bench.startWith(ofNext, flags);
    expect(await told(newer)).toMatch(
      `node a uses wire version ${wireVersion} and this build uses ${next}, so they cannot communicate; a cluster of`,
    );
    expect(await told(older)).toMatch(`node b uses wire version ${next} and this build uses ${wireVersion}, so they`);
  });
});

describe('a client with another wire version', () => {
  it('is named once in the log of the node, however often it asks', async () => {
    const { fromClient = '', probe = '' } = expectedOf[firstRelease]?.wire ?? {};
    const config = await bench.cluster(1);
    const node = await bench.serve(config, 'a');
    const nodePort = Number(/127\.0\.0\.1:(\d+)/.exec(readFileSync(config, 'utf8'))?.[1]);
    const [prober, first, second] = [await bench.socket(), await bench.socket(), await bench.socket()];
    const send = ({ socket }: typeof first, datagram: string) =>
      new Promise((sent) => socket.send(Buffer.from(datagram, 'base64'), nodePort, '127.0.0.1', sent));
    await send(prober, probe);
    for (const client of [first, first, second]) await send(client, fromClient);
    // The node reads its datagrams in order, so it has seen all of them when it answers.
    expect((await bench.run('client', '--config', config, '--timeout', '60000', 'get', 'greeting')).code).toBe(0);
    node.child.kill('SIGTERM');
    const lines = logLines((await node.ended).stderr).filter(({ event }) => event === 'otherBuild');
    const advice = `upgrade the program at 127.0.0.1:${first.port} to this release`;
    expect(lines).toMatchObject([{ version: 2, message: expect.stringContaining(advice) }]);
  });

  it('learns why it gets no reply', async () => {
    const config = await bench.cluster(1);
    await bench.serve(config, 'a');
    const client = ['client', '--config', config, '--timeout', '3000', 'get', 'greeting'];
    const { code, stderr } = await bench.startWith(ofNext, client).ended;
    expect(code).toBe(4);
    expect(stderr).toMatch(`uses wire version ${wireVersion} and this program uses ${next}, so they cannot`);
  });
});
