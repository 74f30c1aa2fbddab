/** A cached goal needs no solver, and is not used after anything that its proof depends on has changed. */
import { spawnSync } from 'node:child_process';
import { appendFileSync, chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished, vi } from 'vitest';
import { proveTla, type TlaProofOptions } from '../../../src/tla/index.js';
import { Solver } from '../../../src/tla/prove/solver/solver.js';
import { Queries } from '../../../src/tla/prove/strategy/queries.js';
import { directoryWith, moduleText } from '../specs.js';

const r = String.raw;
const files = {
  'Base.tla': moduleText('Base', 'EXTENDS Integers\nCONSTANT Step\nASSUME Step > 0\nNextOf(n) == n + Step'),
  'M.tla': moduleText(
    'M',
    r`EXTENDS Base
CONSTANT Nodes
VARIABLES low, high
TypeOK == low \in [Nodes -> Int] /\ high \in [Nodes -> Int]
Raise(n) == high' = [high EXCEPT ![n] = NextOf(@)] /\ UNCHANGED low
Follow(n) == low' = [low EXCEPT ![n] = high[n]] /\ UNCHANGED high
Init == low = [n \in Nodes |-> 0] /\ high = [n \in Nodes |-> 1]
Spec == Init /\ [][\E n \in Nodes : Raise(n) \/ Follow(n)]_<<low, high>>
High == \A n \in Nodes : high[n] >= 0
Low == \A n \in Nodes : low[n] >= 0
Ordered == \A n \in Nodes : low[n] <= high[n]
Inv == TypeOK /\ High /\ Low`,
  ),
};

const project = () => {
  const directory = directoryWith(files);
  const cache = join(directory, 'cache');
  const check = vi.spyOn(Solver.prototype, 'check');
  onTestFinished(() => void vi.restoreAllMocks());
  return {
    directory,
    file: join(cache, 'M.jsonl'),
    edit: (name: keyof typeof files, text: string, replacement: string): void => {
      expect(files[name]).toContain(text);
      writeFileSync(join(directory, name), files[name].replace(text, replacement));
    },
    prove: async (options: Partial<TlaProofOptions> = {}) => {
      check.mockClear();
      const proof = await proveTla(join(directory, 'M.tla'), { invariant: 'Inv', cache, ...options });
      const labels = check.mock.calls
        .map(([, { label }]) => label)
        .filter((label) => / (High|Low|Ordered)$/.test(label));
      return { ...proof, asked: [...new Set(labels)] };
    },
  };
};

it('a second run asks the solver only about what is new', async () => {
  const { prove, edit } = project();
  expect(await prove()).toMatchObject({ result: 'proved', cachedGoals: 0, asked: ['Raise High', 'Follow Low'] });
  expect(await prove()).toMatchObject({ result: 'proved', cachedGoals: 2, asked: [] });
  const extended = await prove({ invariant: r`Ordered /\ Inv` });
  expect(extended).toMatchObject({ result: 'proved', asked: ['Raise Ordered', 'Follow Ordered'] });
  edit(
    'M.tla',
    "Raise(n) == high' = [high EXCEPT ![n] = NextOf(@)]",
    r`Raise(n) == \E k \in Nat : high' = [high EXCEPT ![n] = k]`,
  );
  expect(await prove()).toMatchObject({ result: 'proved', asked: ['Raise High'] });
});

it('a proof by cases is cached too', async () => {
  const { prove } = project();
  const { ask } = Queries.prototype;
  vi.spyOn(Queries.prototype, 'ask').mockImplementation(async function (this: Queries, attempt, seed, violation) {
    return violation === undefined ? { answer: 'unknown', script: '' } : ask.call(this, attempt, seed, violation);
  });
  expect(await prove()).toMatchObject({ result: 'proved', cachedGoals: 0 });
  expect(await prove()).toMatchObject({ result: 'proved', cachedGoals: 2, asked: [] });
});

it.each([
  ['an assumption', 'Base.tla', 'Step > 0', r`Step \in Int`],
  ['an extended module', 'Base.tla', 'n + Step', 'n - Step'],
  ['an action', 'M.tla', '= high[n]]', '= high[n] - 1]'],
  ['the initial state', 'M.tla', '|-> 0', '|-> -1'],
  ['another lemma', 'M.tla', 'high[n] >= 0', 'high[n] >= -1'],
  ['the list of lemmas', 'M.tla', r`/\ High /\ Low`, r`/\ Low`],
] as const)('a change of %s that makes the claim false is noticed', async (_, name, text, replacement) => {
  const { prove, edit } = project();
  expect((await prove()).result).toBe('proved');
  edit(name, text, replacement);
  expect((await prove()).result).toBe('counterexample');
});

it('a proof under --assume does not count without it', async () => {
  const { prove, edit } = project();
  edit('Base.tla', 'Step > 0', r`Step \in Int`);
  expect((await prove({ assume: 'Step > 0' })).result).toBe('proved');
  expect((await prove()).result).toBe('counterexample');
});

it("one solver's answers do not count for another", async () => {
  const { prove, edit, directory } = project();
  const solver = join(directory, 'z3');
  // It finds an initial state, and then accepts every goal.
  const answers =
    'a=sat; while read -r l; do case "$l" in "(echo "*) echo $a; a=unsat; echo "$l" | cut -d\\" -f2;; esac; done';
  writeFileSync(solver, `#!/bin/sh\n${answers}\n`);
  chmodSync(solver, 0o755);
  edit('Base.tla', 'n + Step', 'n - Step');
  await prove({ solver });
  expect((await prove({ solver })).cachedGoals).toBe(2);
  appendFileSync(solver, '# Another version.\n');
  expect((await prove({ solver })).cachedGoals).toBe(0);
  expect((await prove()).result).toBe('counterexample');
});

it('a damaged or unwritable cache only costs time', async () => {
  const { prove, file } = project();
  await prove();
  const junk = '\nnull\n7\n{"goal":"g","held":"h","method":null,"scripts":3}\n';
  writeFileSync(file, junk + readFileSync(file, 'utf8').slice(0, -9));
  expect(await prove()).toMatchObject({ result: 'proved', cachedGoals: 1 });
  expect(await prove()).toMatchObject({ result: 'proved', cachedGoals: 2 });
  expect(await prove({ cache: join(file, 'below-a-file') })).toMatchObject({ result: 'proved', cachedGoals: 0 });
});

it('the command caches by default, and exits with 4 for a part of the proof', () => {
  const cwd = directoryWith(files);
  const program = fileURLToPath(new URL('../../../bin/ironkeel.js', import.meta.url));
  const prove = (...flags: string[]) =>
    spawnSync(process.execPath, [program, 'prove', 'M.tla', '--invariant', 'Inv', ...flags], { cwd, encoding: 'utf8' });
  expect(prove('--action', 'Raise')).toMatchObject({
    status: 4,
    stdout: expect.stringMatching(/^INCONCLUSIVE.*only 4 of 12/),
  });
  expect(prove()).toMatchObject({ status: 0, stdout: expect.stringContaining('The cache had the proof of 1 goal;') });
  const staged = spawnSync('sh', ['-c', 'git init -q; git add .; git ls-files'], { cwd, encoding: 'utf8' });
  expect(staged.stdout).toBe('Base.tla\nM.tla\n');
  expect(prove('--no-cache')).toMatchObject({ status: 0, stdout: expect.not.stringContaining('cache had') });
});
