/** Exit code 0 means that every property that the user named was examined as written. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { isCampaign } from '../campaign-size.js';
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
Large == x > 3
Stays == x = 0 => []Small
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

  it('states the constraint that cuts off only the behaviors that violate a property', async () => {
    const step = String.raw`x < 8 /\ x' \in (IF x = 0 THEN {1, 8} ELSE {7})`;
    bench.file('Fork.cfg', 'SPECIFICATION Spec PROPERTY Arrives CONSTRAINT Small');
    const path = bench.file(
      'Fork.tla',
      String.raw`---- MODULE Fork ----
EXTENDS Naturals
VARIABLE x
Spec == x = 0 /\ [][${step}]_x /\ WF_x(${step})
Arrives == <>(x = 7)
Small == x < 8
====`,
    );
    const bound = 'not checked on behaviors that leave CONSTRAINT Small: Arrives\n';
    expect(await bench.run('explore', path)).toMatchObject({ code: 0, stdout: expect.stringContaining(bound) });
    expect((await bench.run('check', path)).stdout).toMatch(/not covered:.*Arrives was not checked on the behaviors/s);
    bench.file('Fork.cfg', 'SPECIFICATION Spec PROPERTY Arrives CHECK_DEADLOCK FALSE');
    expect((await bench.run('explore', path)).code).toBe(1);
  });

  it('does not pass a proof that leaves out the fairness of --refines', async () => {
    const path = counter('x + 1', '');
    const prove = (...flags: string[]): Promise<Ended> =>
      bench.start('prove', path, '--invariant', String.raw`x \in Nat`, '--refines', 'Spec', ...flags).ended;
    expect(verdictOf(await prove())).toEqual(inconclusive('Spec.*not its fairness'));
    expect(verdictOf(await prove('--safety-only'))).toEqual([0, path]);
  });

  it('does not pass if its constraint excludes every initial state', async () => {
    const path = counter('(x + 1) % 9', 'INVARIANT Small CONSTRAINT Large');
    expect(verdictOf(await bench.run('explore', path))).toEqual(inconclusive('no initial state'));
    expect((await bench.run('explore', path, '--random', '3')).code).toBe(4);
  });

  it('names the properties that --safety-only skips, and refuses to select only those', async () => {
    const path = counter('(x + 1) % 9', 'PROPERTY Stays');
    expect((await bench.run('explore', path, '--safety-only')).stdout).toContain('not checked: Stays');
    const selected = await bench.run('explore', path, '--safety-only', '--property', 'Stays');
    expect(selected).toMatchObject({ code: 2, stderr: expect.stringContaining('--safety-only skips Stays') });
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

  it.runIf(isCampaign)('does not pass a check that simulates it, but has no time for its property', async () => {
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

describe('a bounded model', () => {
  const model = (name: string, property: string): string =>
    bench.file(
      `${name}.mjs`,
      `import { always, leadsTo, sometimes } from '${distFile('src/checks/index.js')}';
       export default { name: 'line', init: () => [0], actions: () => ['step'], next: (n) => n + 1,
         within: (n) => n < 50000, properties: [${property}] };`,
    );

  it.each([
    ["leadsTo('arrives', () => true, (n) => n < 0)", 'arrives'],
    ["sometimes('negative', (n) => n < 0)", 'negative'],
    ["always('natural', (n) => n >= 0)", 'natural'],
  ])('names %s first if the search does not finish', async (property, name) => {
    const ended = await bench.run('explore', model(name, property), '--max-states', '10');
    expect(verdictOf(ended)).toEqual(inconclusive(`"${name}".*--max-states`));
  });

  it('says that a leads-to property holds only within its bounds', async () => {
    const { code, stdout } = await bench.run(
      'explore',
      model('early', "leadsTo('moves', (n) => n === 0, (n) => n === 1)"),
    );
    expect([code, stdout]).toEqual([0, expect.stringContaining("behaviors that leave the model's bounds: moves\n")]);
  });
});

describe('a system with "eventually"', () => {
  const greeter = (liveUnder: string, wrapper = ''): string =>
    bench.file(
      `greeter-${wrapper}-${liveUnder.length}.mjs`,
      `import { seqNum } from '${distFile('src/define/transformers/index.js')}';
       import { greeter } from '${pathToFileURL(join(packageRoot, 'test/checks/episodes/timed-systems.ts'))}';
       export default ${wrapper}(greeter(100, { liveUnder: ${liveUnder} }));`,
    );
  const simulate = (path: string, ...flags: string[]): Promise<Ended> =>
    bench.run('simulate', path, '--seed=2', '--runs=1', '--steps=100', '--tier=light', '--jobs=1', ...flags);

  it('does not pass a simulation with an empty liveUnder', async () => {
    expect(verdictOf(await simulate(greeter('[]')))).toEqual(inconclusive('acquainted.*liveUnder'));
    expect((await simulate(greeter('[]'), '--safety-only')).code).toBe(0);
    expect(verdictOf(await simulate(greeter('[]', 'seqNum')))).toEqual(inconclusive('acquainted.*liveUnder'));
  });

  it('does not pass a campaign in which no run required progress', async () => {
    // Of the light runs, only every third seed requires progress.
    const path = greeter("['busy']");
    expect(verdictOf(await simulate(path, '--runs=2'))).toEqual(inconclusive('acquainted.*none of 2 runs'));
    expect((await simulate(path, '--runs=3')).code).toBe(0);
  });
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
  const simulated = (path: string): Promise<Ended> =>
    bench.run('simulate', path, '--seed=1', '--runs=1', '--steps=100', '--tier=light', '--jobs=1');
  expect(verdictOf(await simulated(idle))).toEqual(inconclusive('no node runs it'));
  expect((await simulated(system('plain.mjs', 'undefined'))).code).toBe(0);
});
