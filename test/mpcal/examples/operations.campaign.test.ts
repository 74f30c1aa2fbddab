/** A compiled system under the tools of an operator: keys, metrics, the audit and counterexamples. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { Bench, lastJson } from '../../cli/command-line.js';
import { type Bug, type ExampleName, exampleFile, specText } from './models.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const copyOf = (name: ExampleName, fields: object, bug?: Bug): string => {
  bench.file(`${name}.tla`, specText(name, bug));
  const config = parse(readFileSync(exampleFile(name, 'cluster.yaml'), 'utf8')) as object;
  return bench.file('cluster.yaml', stringify({ ...config, ...fields }));
};

const keyFile = (name: string): string => join(bench.folder, `${name}.key`);

const newKey = async (name: string): Promise<unknown> =>
  lastJson((await bench.run('keys', 'new', keyFile(name), '--json')).stdout).key;

it('raftkvs with keys serves only its clients, reports metrics, and passes the audit', async () => {
  const ids = ['a', 'b', 'c'];
  const ports = await bench.ports(ids.length);
  const nodes = await Promise.all(
    ids.map(async (id, i) => ({ id, address: `127.0.0.1:${ports[i]}`, key: await newKey(id) })),
  );
  await newKey('unlisted');
  const config = copyOf('raftkvs', { nodes, keys: { clients: { web: await newKey('web') } } });
  const journals = join(bench.folder, 'journals');
  const running = ids.map((id) => bench.startNode(config, id, '--metrics', '0', '--journal', journals));
  await Promise.all(running.map((node) => node.printed('"event":"ready"')));

  const client = (key: string): string[] => [
    'client',
    '--config',
    config,
    '--key',
    keyFile(key),
    '--timeout',
    '120000',
  ];
  expect(await bench.run(...client('web'), 'set', 'greeting', 'hello')).toMatchObject({ code: 0, stdout: 'OK\n' });
  const unlisted = bench.start(...client('unlisted'), 'set', 'greeting', 'overwritten');
  await unlisted.printed("rejected this program's key");
  expect(await bench.run(...client('web'), 'get', 'greeting')).toMatchObject({ code: 0, stdout: 'hello\n' });
  const status = await bench.run('status', '--config', config, '--key', keyFile('web'), '--timeout', '60000');
  expect(status.stdout.match(/at serve/g)).toHaveLength(ids.length);

  for (const { stderr } of running) {
    const [, port] = /"event":"metrics","port":(\d+)/.exec(stderr) ?? [];
    const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    for (const line of ['ready 1', 'violations_total 0', 'messages_dropped_total 0'])
      expect(metrics).toContain(`\nironkeel_${line}\n`);
    expect(metrics).toMatch(/^ironkeel_steps_total [1-9]/m);
  }

  for (const { child } of running) child.kill('SIGTERM');
  for (const { ended } of running) expect((await ended).code).toBe(0);
  const audit = await bench.run('audit', journals, '--system', config);
  expect(audit.code, audit.stdout + audit.stderr).toBe(0);

  // The audit must evaluate the deployment's invariants on the recorded run, so a false one fails it.
  bench.file('cluster.yaml', readFileSync(config, 'utf8').replace('- StoresAgree', '- applied[1] + applied[2] = 0'));
  const failed = await bench.run('audit', journals, '--system', config);
  expect(failed.code, failed.stdout + failed.stderr).toBe(1);
  expect(failed.stdout).toContain('applied[1] + applied[2] = 0');
});

it('saves a counterexample for a bug in the spec, and replays it', async () => {
  const config = copyOf('locksvc', {}, ['token |-> kept];\n        kept := Nil', 'token |-> kept]']);
  const file = join(bench.folder, 'two-tokens.json');
  const flags = ['--seed', '1', '--jobs', '1', '--shrink-limit', '3', '--out', file];
  const found = await bench.run('simulate', config, ...flags);
  expect(found).toMatchObject({ code: 1, stdout: expect.stringContaining('AtMostOneToken') });
  const replayed = await bench.run('replay', file, '--system', config);
  expect(replayed.stdout, replayed.stderr).toContain('AtMostOneToken');
  expect(replayed.code).toBe(1);
});
