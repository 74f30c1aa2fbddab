/** The Paxos register of examples/register, under its monitor. An extended test also follows its README. */
import { cpSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { compileMonitor } from '../../src/tla/monitor/compile.js';
import { Bench } from '../cli/command-line.js';

const example = join(packageRoot, 'examples/register');
const generated = join(example, 'compiled.ts');
const source = (name: string): string => readFileSync(join(example, name), 'utf8');

let bench: Bench;
const at = (name: string): string => join(bench.folder, name);
const flags = '--seed 1 --runs 4 --steps 300 --tier light --jobs 1 --no-shrink'.split(' ');
const simulate = () => bench.start('simulate', at('system.ts'), ...flags).ended;

beforeEach(() => {
  bench = new Bench();
  for (const name of ['Register.tla', 'api.ts', 'protocol.ts', 'monitor.ts']) bench.file(name, source(name));
  const system = readFileSync(join(packageRoot, 'templates/monitored/system.ts'), 'utf8');
  bench.file('system.ts', system.replace('Booking', 'Register'));
  bench.file('package.json', '{ "type": "module" }');
  cpSync(generated, at('compiled.ts'));
  mkdirSync(at('node_modules'));
  symlinkSync(packageRoot, at('node_modules/ironkeel'));
});
afterEach(() => bench.clean());

it('the monitor of the register accepts its protocol', async () => {
  await expect(compileMonitor(at('Register.tla')).code).toMatchFileSnapshot(generated);
  const { stdout } = await simulate();
  expect(stdout).toContain('monitor of Register: 4 of 4 sending actions taken');
  expect(stdout).not.toMatch(/VIOLATION|warning/);
});

it('the monitor refuses a proposal after too few promises', async () => {
  bench.file('protocol.ts', source('protocol.ts').replace('2 * promises.length <= s.nodes.length', 'false'));
  const { code, stdout } = await simulate();
  expect(code).toBe(1);
  expect(stdout).toMatch(/MONITOR_REFUSED.*Propose, Register\.tla/s);
});
