/** `serve` refuses a system whose checks do not cover the way that it would run. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { systemNamed, systemNames } from '../../src/cluster/registry/systems.js';
import { covers } from '../../src/define/compose/needs.js';
import { packageRoot } from '../../src/platform/package-root.js';
import { busy } from '../../src/protocol/network.js';
import { Bench, type Running } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const refusal = (text: RegExp): object => ({ code: 2, stderr: expect.stringMatching(text) });

describe('a system that is not safe on UDP', () => {
  const advice = /safeUnder of lockserv lists only: ordered, async, flaky.*seqNum or reliable.*--accept-unsafe-network/;

  it('is served only with --accept-unsafe-network', async () => {
    const config = await bench.cluster(2, 'system: lockserv\n');
    expect(await bench.startNode(config, 'a').ended).toMatchObject(refusal(advice));
    await bench.serveAll(config, ['a', 'b'], '--accept-unsafe-network');
  });

  it('is served behind a transformer', async () => {
    await bench.serveAll(await bench.cluster(2, 'system: lockserv-seqnum\n'), ['a', 'b']);
  });

  it('is refused if only its simulation has the claim', async () => {
    const module = bench.file(
      'system.mjs',
      `import { defineSystem } from '${pathToFileURL(join(packageRoot, 'dist/src/index.js'))}';
       import { lockServ } from '${pathToFileURL(join(packageRoot, 'dist/systems/lockserv/index.js'))}';
       export default defineSystem({ ...lockServ.parts, simulation: () => lockServ.simulated() });`,
    );
    const config = await bench.cluster(2, `system: ${module}\n`);
    expect(await bench.startNode(config, 'a').ended).toMatchObject(refusal(advice));
  });

  it('is never a built-in system whose claims a node does not load', async () => {
    for (const name of systemNames()) {
      const system = await systemNamed(name);
      const isSafe = covers((await system.safeNetworks(true)) ?? [], busy);
      expect(isSafe || (await system.safeNetworks(false)) !== undefined, name).toBe(true);
    }
  });
});

describe('a system whose monitor no node runs', () => {
  it('starts only with --monitor off, or on a node that has state', async () => {
    const module = bench.file(
      'system.mjs',
      `import { defineSystem } from '${pathToFileURL(join(packageRoot, 'dist/src/index.js'))}';
       import { vard } from '${pathToFileURL(join(packageRoot, 'dist/systems/vard/system.js'))}';
       export default defineSystem({ ...vard.parts, protocol: { ...vard.parts.protocol } });`,
    );
    const config = await bench.cluster(1, `system: ${module}\n`);
    const start = (...flags: string[]): Running =>
      bench.start('serve', '--config', config, '--node', 'a', '--data-dir', join(bench.folder, 'a'), ...flags);
    expect(await start().ended).toMatchObject(refusal(/no node runs it.*--monitor off/));
    const first = start('--monitor', 'off');
    await first.printed('"event":"ready"');
    first.child.kill('SIGTERM');
    await first.ended;
    await start().printed('"event":"ready"');
  });

  it('is never a built-in system', async () => {
    for (const name of systemNames()) expect((await systemNamed(name)).hasIdleMonitor, name).toBeUndefined();
  });
});

describe('a spec', () => {
  const spec = (definitions: string): string =>
    bench.file(
      'Answer.tla',
      `---- MODULE Answer ----
EXTENDS Naturals, Sequences, TLC
CONSTANT Price
${definitions}
(* --mpcal Answer {
  mapping macro Queue {
    read  { await $variable # <<>>; with (first = Head($variable)) { $variable := Tail($variable); yield first } }
    write { yield Append($variable, $value) }
  }
  archetype Server(ref requests, ref replies) { take: while (TRUE) { with (request = requests) { replies := Result } } }
  variables input = <<>>, output = <<>>;
  process (P = 1) == instance Server(ref input, ref output) mapping input via Queue mapping output via Queue;
} *)
====`,
    );

  const cluster = (lines: string): Promise<string> =>
    bench.cluster(
      1,
      `system: ./Answer.tla
deployment:
  processes: { P: 1 }
  resources: { requests: input, replies: output }
  clients: { requests: { ask: [] }, sessions: node }
  ${lines}\n`,
    );

  const start = (config: string): Running =>
    bench.start('serve', '--config', config, '--node', 'a', '--data-dir', join(bench.folder, 'a'));

  const reply = async (config: string): Promise<string> =>
    (await bench.run('client', '--config', config, '--timeout', '60000', 'ask')).stdout.trim();

  it('whose result depends on the operators needs a semantics', async () => {
    spec('Result == SortSeq(<<<<Price, "ann">>, <<Price, "bob">>>>, LAMBDA x, y : x[1] <= y[1])[1][2]');
    const unset = await cluster('constants: { Price: 5 }');
    expect(await start(unset).ended).toMatchObject(refusal(/Answer\.tla:4:\d+: SortSeq.*deployment\.semantics/));
    const config = await cluster('constants: { Price: 5 }\n  semantics: 2');
    await bench.serve(config, 'a');
    expect(await reply(config)).toBe('bob');
  });

  it('with a false ASSUME runs only on a node that has state', async () => {
    spec('Result == Price');
    const config = await cluster('constants: { Price: 5 }');
    const first = start(config);
    await first.printed('"event":"ready"');
    first.child.kill('SIGTERM');
    await first.ended;
    spec('ASSUME Price > 5\nResult == Price');
    expect(await bench.startNode(config, 'a').ended).toMatchObject(refusal(/ASSUME Price > 5 is false/));
    const again = start(config);
    await again.printed('"event":"ready"');
    expect(again.stderr).toMatch(/specWarning.*ASSUME Price > 5 is false/);
    expect(await reply(config)).toBe('5');
  });

  it('is refused if YAML cuts one of its expressions', async () => {
    spec('Result == Price');
    const config = await cluster('constants:\n    Price: 5 # 6');
    expect(await start(config).ended).toMatchObject(refusal(/YAML reads "# 6" as a comment/));
  });

  it('is refused until its assumptions are accepted', async () => {
    const example = (name: string): string => readFileSync(join(packageRoot, 'examples/mpcal/resources', name), 'utf8');
    bench.file('Cron.tla', example('Cron.tla'));
    const deployment = example('cron.yaml').replace(/^[\s\S]*?(?=deployment:)/, '');
    const config = await bench.cluster(3, `system: ./Cron.tla\n${deployment.replace(/.*accept:.*\n/, '')}`);
    expect(await start(config).ended).toMatchObject(refusal(/add perfect-leader to deployment\.accept/));
    expect((await bench.run('config', 'check', config)).stdout).toContain('A node without state refuses to start');
  });
});
