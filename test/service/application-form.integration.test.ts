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
  for (const [engine, subject] of Object.entries({ ironrsm: file, raft: config })) {
    const { code, stdout } = await bench.run('check', subject);
    expect(stdout).toMatch(/^FAILED .*no account is overdrawn.*deposit [^;]*; withdraw /s);
    expect(stdout).toContain(`reproduce: ironkeel check ${engine} --application`);
    expect(code).toBe(1);
  }
});

it('says how to name a service that is configured as a system, or is not the default export', async () => {
  const config = await bench.cluster(1, `system: ${bench.file('bank.ts', bank)}\n`);
  expect((await bench.run('status', '--config', config)).stderr).toContain('name this file as the "application"');
  const named = bench.file('named.ts', bank.replace('export default api;', ''));
  expect((await bench.run('simulate', named)).stderr).toContain('add "export default api"');
});
