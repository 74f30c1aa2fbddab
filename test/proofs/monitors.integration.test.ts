/** `compile --monitor` writes a monitor, `prove` fails if it is stale, and the monitors that ship are current. */
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { systemNamed, systemNames } from '../../src/cluster/registry/systems.js';
import { packageRoot } from '../../src/platform/package-root.js';
import { compileMonitor } from '../../src/tla/monitor/compile.js';
import { generatedFrom, staleMonitorOf } from '../../src/tla/monitor/stale.js';
import { Bench, lastJson } from '../cli/command-line.js';

const example = join(packageRoot, 'examples/election');

it('each monitor that ships is what a proved module of its system compiles to', async () => {
  const monitored = new Set<string>();
  for (const name of [
    ...systemNames(),
    join(example, 'system.ts'),
    join(packageRoot, 'templates/monitored/system.ts'),
  ]) {
    const { monitoredModules = [], proofs } = await systemNamed(name);
    for (const running of monitoredModules) {
      const path = (await proofs?.())?.find((module) => module.path.endsWith(`${running.name}.tla`))?.path as string;
      expect(path, `${name} declares a proof of ${running.name}`).toBeDefined();
      if (monitored.has(running.name)) continue;
      const source = path.replace(join(packageRoot, 'dist'), packageRoot);
      const { code, version } = compileMonitor(source);
      const advice = `run: npx ironkeel compile ${source} --monitor`;
      expect(readFileSync(join(dirname(source), 'compiled.ts'), 'utf8'), advice).toBe(code);
      expect(running.version, advice).toBe(version);
      monitored.add(running.name);
    }
  }
  expect([...monitored].sort()).toEqual(['Booking', 'Election', 'Host', 'LockNode', 'Replica', 'Server']);
});

it("IronRSM's monitor indexes votes by slot, so that a step does not scan the log", () => {
  expect(compileMonitor(join(packageRoot, 'systems/ironrsm/proof/Replica.tla')).code).toContain('keys: ["slot",');
});

it('the monitors that the build has reprinted are not stale', async () => {
  for (const name of ['lock', 'ironrsm', 'raft', 'ironkv']) {
    const system = await systemNamed(name);
    const { path } = (await system.proofs()).find((one) => one.path.endsWith(`/${system.monitoredModule.name}.tla`));
    const built = join(packageRoot, 'dist/systems', name, 'proof', basename(path));
    expect(generatedFrom(system.monitoredModule.name, dirname(built))).toHaveLength(1);
    expect(staleMonitorOf(built, [], system.monitoredModule)).toBeUndefined();
  }
});

describe('in a project', () => {
  let bench: Bench;
  const at = (name: string): string => join(bench.folder, name);
  const edit = (name: string, text: string, replacement: string): void => {
    const before = readFileSync(at(name), 'utf8');
    expect(before).toContain(text);
    writeFileSync(at(name), before.replace(text, replacement));
  };
  const compile = (...flags: readonly string[]) => bench.run('compile', at('Election.tla'), '--monitor', ...flags);
  const proveFile = () => bench.run('prove', at('Election.tla'), '--invariant', 'TypeOK', '--json');

  beforeEach(() => {
    bench = new Bench();
    cpSync(example, bench.folder, { recursive: true });
    bench.file('package.json', '{ "type": "module" }');
    mkdirSync(at('node_modules'));
    symlinkSync(packageRoot, at('node_modules/ironkeel'));
  });
  afterEach(() => bench.clean());

  it('compile writes JavaScript, or TypeScript beside a tsconfig.json, and keeps an earlier name', async () => {
    const written = async (...flags: readonly string[]) => lastJson((await compile('--json', ...flags)).stdout);
    expect(await written()).toMatchObject({ file: at('compiled.ts'), constants: { Quorums: 'quorums' } });
    rmSync(at('compiled.ts'));
    expect(await written()).toMatchObject({ file: at('compiled.mjs'), channels: ['votes', 'wins'] });
    bench.file('tsconfig.json', '{}');
    expect(await written('--out', at('generated'))).toMatchObject({ file: at('generated/compiled.ts') });
  });

  it('compile overwrites no other file, and reports a module that is not local', async () => {
    bench.file('tsconfig.json', '{}');
    edit('compiled.ts', 'Election.tla', 'Other.tla');
    expect(await compile()).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('is not the monitor of Election'),
    });
    edit('Election.tla', 'Elects(tally[n], m)', '~Elects(votes, m)');
    const { code, stderr } = await compile();
    expect(code).toBe(2);
    expect(stderr).toMatch(
      /Election\.tla:\d+:\d+: a packet of votes that the node has not received .* This breaks locality rule 2/,
    );
  });

  it('prove fails while the generated file is stale, or the module is no longer local', async () => {
    edit('Election.tla', 'm.term > voted[n]', 'm.term >= voted[n] + 1');
    const stale = await proveFile();
    expect(stale.code).toBe(2);
    expect(lastJson(stale.stdout)).toMatchObject({ result: 'refused', reason: expect.stringContaining('is stale') });
    await compile();
    expect((await proveFile()).code).toBe(0);
    edit('Election.tla', 'Elects(tally[n], m)', '~Elects(votes, m)');
    expect(await proveFile()).toMatchObject({ code: 2, stderr: expect.stringContaining('locality rule 2') });
  });

  it('prove accepts a monitor without an outline, but no other outline', async () => {
    const generated = readFileSync(at('compiled.ts'), 'utf8');
    bench.file('compiled.ts', generated.replace(/^ {2}outline: .*\n/m, ''));
    expect((await proveFile()).code).toBe(0);
    bench.file('compiled.ts', generated);
    const running = compileMonitor(at('Election.tla'));
    expect(staleMonitorOf(at('Election.tla'), [], running)).toBeUndefined();
    edit('Election.tla', '====', 'ASSUME \\A Q \\in Quorums : Q = Nodes\n====');
    expect((await proveFile()).code).toBe(2);
    await compile();
    expect(staleMonitorOf(at('Election.tla'), [], running)).toContain("The system's monitor is stale");
  });

  it('prove fails if the output of a build is stale', async () => {
    bench.file('compiled.js', `${readFileSync(at('compiled.ts'), 'utf8')}//# sourceMappingURL=compiled.js.map`);
    rmSync(at('compiled.ts'));
    expect((await proveFile()).code).toBe(0);
    edit('Election.tla', 'm.term > voted[n]', 'm.term >= voted[n] + 1');
    expect((await proveFile()).code).toBe(2);
  });

  it('prove fails if the system loads a stale monitor from elsewhere', async () => {
    cpSync(at('compiled.ts'), at('old.ts'));
    edit('monitor.ts', './compiled.js', './old.js');
    edit('Election.tla', 'm.term > voted[n]', 'm.term >= voted[n] + 1');
    await compile();
    const { code, stderr } = await bench.start('prove', at('system.ts')).ended;
    expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringContaining("The system's monitor is stale") });
  });

  it('prove fails if no proof is about the Spec of the monitor', async () => {
    edit('system.ts', "invariant: 'Inv'", "spec: 'Other', invariant: 'Inv'");
    const { code, stderr } = await bench.start('prove', at('system.ts')).ended;
    expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringContaining('no proof of its Spec') });
  });
});
