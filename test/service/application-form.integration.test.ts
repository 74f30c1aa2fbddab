/** The checkers take the module of a service, or its cluster configuration, in place of a system. */
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Bench } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const bank = readFileSync(new URL('../../templates/replicated/system.ts', import.meta.url), 'utf8');

it('check reports a wrong service by its invariant and two requests', async () => {
  const file = bench.file('bank.ts', bank.replace('balance < amount', 'balance === 0'));
  const config = await bench.cluster(1, `system: raft\napplication: ${file}\n`);
  for (const subject of [[file], [config], ['raft', '--application', file]]) {
    const { code, stdout } = await bench.run('check', ...subject);
    expect(stdout).toMatch(/^FAILED .*no account is overdrawn.*deposit [^;]*; withdraw /s);
    expect(/^reproduce: ironkeel check (.*)$/m.exec(stdout)?.[1]).toBe(subject.join(' '));
    expect(code).toBe(1);
  }
});

it('a client without the module says so, and whether a node answers', async () => {
  const config = await bench.cluster(1, 'system: ironrsm\napplication: counter\n');
  const lacking = bench.file('client.yaml', readFileSync(config, 'utf8').replace('counter', './absent.ts'));
  for (const operation of ['deposit', 'get']) {
    const { code, stderr } = await bench.run('client', '--config', lacking, '--timeout', '50', operation, 'ann');
    expect(stderr).toMatch(/absent\.ts does not exist on this machine.*no node answered/s);
    expect(code).toBe(2);
  }
  const listed = await bench.run('client', '--config', config, 'deposit');
  expect(listed.stderr).toMatch(/use one of .*increment/);
  expect(listed.stderr).not.toContain('cas');
  await bench.serve(config, 'a');
  const { stderr } = await bench.run('client', '--config', lacking, 'deposit');
  expect(stderr).toMatch(/absent\.ts does not exist on this machine.*"request"\.$/m);
});

it('says how to name a service that is configured as a system, or is not the default export', async () => {
  const config = await bench.cluster(1, `system: ${bench.file('bank.ts', bank)}\n`);
  expect((await bench.run('status', '--config', config)).stderr).toContain('name this file as the "application"');
  const named = bench.file('named.ts', bank.replace('export default api;', ''));
  expect((await bench.run('simulate', named)).stderr).toContain('add "export default api"');
});
