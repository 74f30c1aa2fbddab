/** From a module to a system: the template `monitored`, and the skeleton that `compile` writes for another module. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson } from '../cli/command-line.js';

const template = join(packageRoot, 'templates/monitored');
const commit = readFileSync(new URL('../tla/monitor/Commit.tla', import.meta.url), 'utf8');

let bench: Bench;
const at = (name: string): string => join(bench.folder, name);
const read = (name: string): string => readFileSync(at(name), 'utf8');
const compile = (...flags: readonly string[]) => bench.run('compile', at('Commit.tla'), '--skeleton', ...flags);

beforeEach(() => {
  bench = new Bench();
  for (const file of ['api.ts', 'protocol.ts', 'system.ts']) cpSync(join(template, file), at(file));
  cpSync(join(packageRoot, 'templates/project/tsconfig.json'), at('tsconfig.json'));
  bench.file('package.json', '{ "type": "module" }');
  bench.file('Commit.tla', commit);
  mkdirSync(at('node_modules'));
  symlinkSync(packageRoot, at('node_modules/ironkeel'));
});
afterEach(() => bench.clean());

it('the template is proved, and the guide shows its files', async () => {
  const { stdout } = await bench.run('prove', join(template, 'system.ts'), '--json');
  expect(lastJson(stdout)).toMatchObject({ result: 'proved' });
  const guide = readFileSync(join(packageRoot, 'docs/monitor.md'), 'utf8');
  const own = (name: string): string => readFileSync(join(template, name), 'utf8');
  for (const name of ['monitor.ts', 'system.ts']) expect(guide).toContain(own(name).replace(/.*\n/, ''));
});

it("the skeleton has the module's names, and a configuration that the model checker takes", async () => {
  expect((await compile('--monitor')).code).toBe(0);
  for (const part of [
    "Coordinator: todo('the constant Coordinator')",
    '// decisions: { TAG: (message) => ({ tx: ..., type: ... }) },',
    "linked.take('Forget', t)",
    '// outcome: (state) => ...,',
  ])
    expect(read('monitor.ts')).toContain(part);
  expect(read('Commit.cfg')).toMatch(/Coordinator = a .*Nat = \{1\} .*INVARIANTS TypeOK Inv Safety /s);
  expect((await bench.run('explore', at('Commit.tla'))).stdout).toContain('0 violations; complete');
});

const settings = String.raw`---- MODULE Settings ----
EXTENDS Naturals
CONSTANTS Nodes, Max, Size, Keys, Strict, Mode, Least
ASSUME Max \in Nat /\ Size \in 4..9 /\ Keys \subseteq Nat /\ Strict \in BOOLEAN /\ Mode \in {"x", "y"}
ASSUME Least \in Nat \ {0}
VARIABLES wire, seen
Channels == <<wire>>
Packet == [key : Nat, text : STRING, to : SUBSET {Mode}, votes : [Keys -> {TRUE}]]
Init == wire = {} /\ seen = [n \in Nodes |-> {}]
Say(n, m) == wire' = wire \cup {m} /\ m.key = Max /\ m.to = {} /\ UNCHANGED seen
Hear(n, m) == seen' = [seen EXCEPT ![n] = @ \cup {m}] /\ UNCHANGED wire
Next == \E n \in Nodes : (\E m \in Packet : Say(n, m)) \/ (\E m \in wire : Hear(n, m))
Spec == Init /\ [][Next]_<<wire, seen>>
TypeOK == seen \in [Nodes -> SUBSET wire]
====`;

it("the configuration satisfies the module's assumptions", async () => {
  bench.file('Settings.tla', settings);
  expect((await bench.run('compile', at('Settings.tla'), '--monitor', '--skeleton')).code).toBe(0);
  expect((await bench.run('explore', at('Settings.tla'))).stdout).toContain('0 violations; complete');
});

it('the skeleton of a log bounds its sequences for the model checker', async () => {
  const log = readFileSync(new URL('../tla/monitor/Log.tla', import.meta.url), 'utf8');
  bench.file('Log.tla', log.replace('====', 'ShortSeq(S) == UNION {[1..k -> S] : k \\in 0..2}\n===='));
  expect((await bench.run('compile', at('Log.tla'), '--monitor', '--skeleton')).code).toBe(0);
  expect((await bench.run('explore', at('Log.tla'))).stdout).toContain('0 violations; complete');
});

it('check names a constant that the link does not supply, before it runs anything', async () => {
  for (const file of ['compiled.ts', 'monitor.ts']) cpSync(join(template, file), at(file));
  const link = read('monitor.ts').replace('export const monitor', 'const link');
  const constants = '(linked) => ({ ...link.constants(linked), None: null })';
  bench.file('monitor.ts', `${link}export const monitor = { ...link, constants: ${constants} };`);
  expect(await bench.start('check', at('system.ts')).ended).toMatchObject({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining('the link to Booking must supply None as'),
  });
});

it('the generator overwrites no file', async () => {
  bench.file('monitor.ts', 'mine');
  const first = lastJson((await compile('--monitor', '--json')).stdout);
  expect(first.skeleton).toEqual([
    { file: at('monitor.ts'), written: false },
    { file: at('Commit.cfg'), written: true },
  ]);
  bench.file('Commit.cfg', 'mine too');
  expect((await compile('--monitor')).stdout).toMatch(/Kept \S*monitor\.ts.*Kept \S*Commit\.cfg/s);
  expect([read('monitor.ts'), read('Commit.cfg')]).toEqual(['mine', 'mine too']);
});

it('a module that is not local gets no file, and --skeleton needs --monitor', async () => {
  expect(await compile()).toMatchObject({ code: 2, stderr: expect.stringContaining('Add --monitor') });
  bench.file('Commit.tla', commit.replace(': heard[n][m.tx][p]', ': state[p][m.tx] = "prepared"'));
  const { code, stderr } = await compile('--monitor');
  expect(code).toBe(2);
  expect(stderr).toMatch(/Commit\.tla:\d+:\d+: this reads state of another node\. This breaks locality rule 1/);
  expect(['compiled.ts', 'monitor.ts', 'Commit.cfg'].map(at).filter(existsSync)).toEqual([]);
});

it.runIf(isCampaign)('an unedited skeleton type-checks, and its system does not pass', async () => {
  await compile('--monitor');
  symlinkSync(join(packageRoot, 'node_modules/@types'), at('node_modules/@types'));
  const tsc = spawnSync(join(packageRoot, 'node_modules/.bin/tsc'), { cwd: bench.folder, encoding: 'utf8' });
  expect({ status: tsc.status, stdout: tsc.stdout }).toEqual({ status: 0, stdout: '' });
  const { code, stdout, stderr } = await bench.start('check', at('system.ts'), '--seconds', '1').ended;
  expect(code).not.toBe(0);
  expect(stdout + stderr).toContain('no message is named like the channel');
});

it.runIf(isCampaign)('two-phase commit, as it is usually written, is proved', async () => {
  const { stdout } = await bench.run('prove', at('Commit.tla'), '--invariant', 'Inv', '--safety', 'Safety', '--json');
  expect(lastJson(stdout)).toMatchObject({ result: 'proved' });
});
