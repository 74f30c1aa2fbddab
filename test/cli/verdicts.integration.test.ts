/** Exit code 0 means that every property that the user named was examined as written. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { packageRoot } from '../../src/system/modules/package-root.js';
import { Bench, type Ended } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** The exit code, and the first line of the report. */
const verdictOf = ({ code, stdout }: Ended): readonly unknown[] => [code, stdout.split('\n')[0]];

const inconclusive = (name: string): readonly unknown[] => [4, expect.stringMatching(`^INCONCLUSIVE.*${name}`)];

const distFile = (path: string): string => pathToFileURL(join(packageRoot, 'dist', path)).href;

describe('a spec', () => {
  const counter = (next: string, config: string): string => {
    bench.file('Count.cfg', `SPECIFICATION Spec ${config}`);
    return bench.file(
      'Count.tla',
      String.raw`---- MODULE Count ----
EXTENDS Naturals
VARIABLE x
Spec == x = 0 /\ [][x' = ${next}]_x /\ WF_x(x' = ${next})
Arrives == <>(x = 7)
Small == x < 3
Both == []Small /\ Arrives
====`,
    );
  };

  it('does not pass random walks with a liveness property', async () => {
    const path = counter('(x + 1) % 3', 'PROPERTY Arrives');
    expect(verdictOf(await bench.run('explore', path, '--random', '3'))).toEqual(inconclusive('Arrives'));
    expect((await bench.run('explore', path, '--random', '3', '--safety-only')).code).toBe(0);
    expect((await bench.run('explore', path, '--safety-only', '--workers', '2')).code).toBe(0);
    expect((await bench.run('explore', path)).code).toBe(1);
  });

  it('keeps the safety part of a property under --safety-only', async () => {
    const path = counter('(x + 1) % 9', 'PROPERTY Both');
    expect((await bench.run('explore', path, '--random', '3', '--safety-only')).code).toBe(1);
  });

  it('does not pass if its constraint cuts off every fair behavior', async () => {
    const path = counter('x + 2', 'PROPERTY Arrives CONSTRAINT Small');
    for (const command of ['explore', 'check'])
      expect(verdictOf(await bench.run(command, path))).toEqual(inconclusive('Arrives'));
    expect((await bench.run('explore', path, '--safety-only')).code).toBe(0);
  });

  it('does not pass --weaken if an assumption stays', async () => {
    bench.file('Copy.cfg', 'SPECIFICATION Spec');
    const path = bench.file(
      'Copy.tla',
      String.raw`---- MODULE Copy ----
(* --mpcal Copy {
  archetype Node(ref seen) { set: seen := ~seen }
  variables flag = FALSE;
  process (P \in {1, 2}) == instance Node(ref flag);
} *)
====`,
    );
    const deployment = 'deployment: { processes: { P: self }, resources: { seen: copy } }';
    const config = await bench.cluster(2, `system: ./Copy.tla\n${deployment}\n`);
    expect(verdictOf(await bench.run('explore', path, '--weaken', config))).toEqual(inconclusive('single-copy'));
  });

  it('does not pass a check that simulates it, but has no time for its property', async () => {
    const template = (name: string): string => readFileSync(join(packageRoot, 'templates/pluscal', name), 'utf8');
    const noise = 'process (N = 99) variables n = 0; { noise: while (TRUE) { n := n + 1 } }';
    const text = template('Counter.tla').replace(/\}\s*\*\)/, `${noise}\n} *)\nImpossible == <>(n < 0)`);
    bench.file('Counter.cfg', `${template('Counter.cfg')}PROPERTY Impossible`);
    bench.file('cluster.yaml', template('cluster.yaml'));
    const path = bench.file('Counter.tla', text);
    expect(verdictOf(await bench.start('check', path, '--seconds=1').ended)).toEqual(inconclusive('Impossible'));
    expect((await bench.start('check', path, '--seconds=1', '--safety-only').ended).code).toBe(0);
  });
});

it.each([
  ["leadsTo('arrives', () => true, (n) => n === 7)", 'arrives'],
  ["sometimes('seven', (n) => n === 7)", 'seven'],
])('a model with %s does not pass random walks', async (property, name) => {
  const path = bench.file(
    `${name}.mjs`,
    `import { leadsTo, sometimes } from '${distFile('src/checks/index.js')}';
     export default { name: 'wheel', init: () => [0], actions: () => ['turn'], next: (n) => (n + 1) % 3, properties: [${property}] };`,
  );
  expect(verdictOf(await bench.run('explore', path, '--random', '3'))).toEqual(inconclusive(name));
  expect((await bench.run('explore', path, '--random', '3', '--safety-only')).code).toBe(0);
});

it('a system whose monitor no node runs does not pass', async () => {
  const system = (name: string, monitor: string): string =>
    bench.file(
      name,
      `import { defineSystem } from '${distFile('src/index.js')}';
       import { election } from '${pathToFileURL(join(packageRoot, 'examples/election/system.ts'))}';
       export default defineSystem({ ...election.parts, monitor: ${monitor} });`,
    );
  const idle = system('idle.mjs', '{ ...election.parts.monitor, protocol: {} }');
  expect(verdictOf(await bench.start('check', idle, '--seconds=1').ended)).toEqual(inconclusive('no node runs it'));
  const simulated = (path: string): Promise<Ended> => bench.start('simulate', path, '--seed=1', '--runs=1').ended;
  expect(await simulated(idle)).toMatchObject({ code: 4, stdout: expect.stringContaining('no node runs it') });
  expect((await simulated(system('plain.mjs', 'undefined'))).code).toBe(0);
});
