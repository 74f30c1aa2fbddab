/** What replicas agree on is changed while they run; what makes no sense is refused in a sentence. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench, type Ended, lastJson } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const replica = async (): Promise<string> => {
  const [administrator, port] = await bench.ports(2);
  const who = `administrators: ["127.0.0.1:${administrator}"]\nnodes: [{ id: a, address: "127.0.0.1:${port}" }]\n`;
  return bench.file('cluster.yaml', `cluster: test\nsystem: ironrsm\napplication: kv\n${who}`);
};

const parameter = (config: string, ...words: readonly string[]): Promise<Ended> =>
  bench.run('parameter', ...words, '--config', config, '--json');

describe('ironkeel parameter', () => {
  it('changes a parameter on all replicas, which use it and report that their configuration differs', async () => {
    const config = await replica();
    const durable = ['serve', '--config', config, '--node', 'a', '--data-dir', `${bench.folder}/a`];
    const before = bench.start(...durable);
    await before.printed('"event":"ready"');
    const { code, stdout } = await parameter(config, 'set', 'sessionsMax', '77');
    expect([code, lastJson(stdout)]).toEqual([0, expect.objectContaining({ ok: true, configuration: 2 })]);
    const words = `sessionsMax is 77 (10000 in ${config})`;
    await before.printed(words);
    before.child.kill('SIGKILL');
    await before.ended;
    const after = bench.start(...durable);
    await after.printed(words);
    const { parameters } = lastJson((await parameter(config, 'list')).stdout);
    expect(parameters).toContainEqual({ name: 'sessionsMax', value: 77, inFile: 10_000 });
    expect((await parameter(config, 'set', 'sessionsMax', '77')).stderr).toContain('sessionsMax is already 77');
  });

  it('refuses an invalid change in one sentence, before it contacts a node', async () => {
    const config = await replica();
    const refusal = async (...words: readonly string[]): Promise<string> => {
      const { code, stderr } = await parameter(config, 'set', ...words);
      expect([code, stderr.trimEnd().split('\n').length]).toEqual([2, 1]);
      return stderr;
    };
    expect(await refusal('sessionsMax', '0')).toContain('must be a whole number from 1 to 1048576, but is 0');
    expect(await refusal('sessionsMax', 'many')).toContain('must be a whole number from 1 to 1048576, but is many');
    expect(await refusal('sessionWindow', '8')).toContain('sessionWindow is fixed when a cluster is created');
    expect(await refusal('pipelineMax', '8')).toContain('pipelineMax is a node-local parameter');
    expect(await refusal('sessionMax', '8')).toContain('unknown parameter "sessionMax"');
    expect(await refusal('sessionsMax', '8', '--timeout', '1000')).toContain('no reachable replica');
    const kv = await bench.cluster(2, 'system: ironkv\n');
    expect((await parameter(kv, 'list')).stderr).toContain('ironkv has no parameters that can change at run time');
  });
});
