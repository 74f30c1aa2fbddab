/** The steps of the operations guides, on the cluster configurations of examples/deploy. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { placeOfFile } from '../../src/node/storage/wal-recovery.js';
import { lastJson, type Running } from '../cli/command-line.js';
import { end } from './durable-clusters.js';
import { deploy } from './example-deployment.js';
import { hasNamespaces } from './private-network.js';

it.skipIf(!hasNamespaces()).each(['compose', 'kubernetes'] as const)(
  'the %s example can be monitored, changed, repaired, backed up and restored',
  { timeout: 600_000 },
  async (platform) => {
    const { id, addFourth, admin, backUp, bench, config, machines, at, run, serve, serveAll } = await deploy(platform);
    const initial = readFileSync(config, 'utf8');
    const ok = async (i: number, ...words: readonly string[]): Promise<string> => {
      const { code, stdout, stderr } = await (['member', 'parameter'].includes(words[0] ?? '')
        ? admin(...words)
        : run(i, ...words));
      expect(code, `${words.join(' ')}: ${stderr}`).toBe(0);
      return stdout;
    };
    const nodes = await serveAll();
    const node = (i: number): Running => nodes[i] as Running;
    const restart = async (i: number, meanwhile: (directory: string) => void) => {
      await end([node(i)], 'SIGTERM');
      meanwhile(at(id(i)));
      nodes[i] = serve(i);
      await node(i).printed('"event":"ready"');
    };
    await ok(0, 'client', 'set', 'greeting', 'hello');
    expect(await ok(0, 'status', '--timeout', '20000')).toContain('leader');
    for (const page of ['livez', 'readyz', 'metrics'])
      machines[0]?.sh(
        `'${process.execPath}' -e "fetch('http://127.0.0.1:9464/${page}').then((r) => process.exit(r.ok ? 0 : 1))"`,
      );
    expect(await ok(1, 'parameter', 'set', 'sessionsMax', '20000')).toMatch(/sessionsMax +20000/);

    await restart(0, () => undefined);
    await restart(1, (directory) => {
      for (const name of readdirSync(directory))
        if (placeOfFile(name) !== undefined) writeFileSync(join(directory, name), 'damaged');
    });
    expect(node(1).stderr).toContain('"event":"storageSetAside"');
    await restart(2, (directory) => rmSync(directory, { recursive: true }));

    await end([node(2)], 'SIGKILL');
    await addFourth();
    nodes[3] = serve(3);
    await expect.poll(() => node(3).stderr, { timeout: 60_000 }).toMatch(/"event":"(returning|waiting)"/);
    await ok(0, 'member', 'replace', id(2), id(3));
    const backup = lastJson((await backUp('--json')).stdout).file as string;
    node(0).child.kill('SIGHUP');
    await node(0).printed('"event":"reloaded"');
    await ok(0, 'member', 'remove', id(3));
    expect((await node(3).ended).code).toBe(0);
    expect(await bench.run('snapshot', 'check', backup)).toMatchObject({ code: 0 });

    await end(nodes, 'SIGKILL');
    writeFileSync(config, initial.replace(/^cluster: .*/m, 'cluster: restored'));
    for (const i of [0, 1, 2]) {
      rmSync(at(id(i)), { recursive: true });
      const place = ['--config', config, '--node', id(i), '--data-dir', at(id(i))];
      expect(await bench.run('snapshot', 'restore', ...place, backup)).toMatchObject({ code: 0 });
    }
    await serveAll();
    expect(await ok(2, 'client', 'get', 'greeting')).toBe('hello\n');
  },
);
