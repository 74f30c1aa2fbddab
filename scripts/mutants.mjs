/**
 * A machine changes protocol, host and spec of a system, one place at a time, and the simulator judges each change:
 * `npm run campaign:mutants -- SYSTEM [--count 100] [--seed 1] [--runs 40] [--steps 500] [--jobs 1]`. Whoever survives
 * changes nothing that can be seen, or shows what the checks do not see (src/checks/plants/README.md).
 *
 * A mutant meets only those runs that come to its place, the quickest first, and ends with the first violation. What
 * was judged is kept under .ironkeel/mutants, so that the same command goes on where it was interrupted. `--again FILE`
 * judges once more who survived in such a file, or only missed a goal.
 */
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { allMutants, drawn, nameOf } from './mutants/changes.mjs';
import { judge, Runner, summaryOf, takeSurvey } from './mutants/judge.mjs';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    ...{ count: { type: 'string', default: '100' }, seed: { type: 'string', default: '1' } },
    ...{ runs: { type: 'string', default: '40' }, steps: { type: 'string', default: '500' } },
    ...{ jobs: { type: 'string', default: '1' }, again: { type: 'string' } },
  },
});
const [system = 'lock'] = positionals;
const [count, firstSeed, runs, steps] = [values.count, values.seed, values.runs, values.steps].map(Number);
const root = fileURLToPath(new URL('..', import.meta.url));
const dist = join(root, 'dist');

const linesOf = (file) =>
  existsSync(file)
    ? readFileSync(file, 'utf8')
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line))
    : [];

/** Among few runs a goal may be missed by chance. */
const isOpen = ({ by }) => by === '' || by === 'GOAL';

const all = allMutants(dist, system);
const survivedBefore = values.again === undefined ? undefined : linesOf(values.again).filter(isOpen);
const names = new Set(survivedBefore?.map(({ name }) => name));
const mutants = survivedBefore === undefined ? drawn(all, count, firstSeed) : all.filter((m) => names.has(nameOf(m)));

/** Changes when anything does that a run depends on. */
const digest = () => {
  const hash = createHash('sha256').update(JSON.stringify([steps, runs, firstSeed, mutants.map(nameOf)]));
  for (const folder of ['src', `systems/${system}`])
    for (const name of readdirSync(join(dist, folder), { recursive: true }).sort())
      if (name.endsWith('.js')) hash.update(readFileSync(join(dist, folder, name)));
  return hash.digest('hex').slice(0, 8);
};
const folder = join(root, '.ironkeel/mutants');
mkdirSync(folder, { recursive: true });
const journal = join(folder, `${system}-${digest()}.jsonl`);
const write = (line) => appendFileSync(journal, `${JSON.stringify(line)}\n`);
const known = linesOf(journal);

const runners = Array.from(
  { length: Number(values.jobs) },
  () => new Runner({ dist, system, seed: firstSeed, runs, steps, mutants }),
);
const surveyed = async () => {
  const survey = await takeSurvey(runners[0], firstSeed, runs);
  write({ survey });
  return survey;
};
console.log(`${system}: ${mutants.length} of ${all.length} mutants; ${journal}`);
const survey = known.find((line) => line.survey !== undefined)?.survey ?? (await surveyed());

const verdicts = new Map(known.filter(({ name }) => name !== undefined).map((line) => [line.name, line]));
const waiting = mutants.entries();
const work = async (runner) => {
  for (const [number, mutant] of waiting) {
    const name = nameOf(mutant);
    if (verdicts.has(name)) continue;
    const begunMs = performance.now();
    const verdict = await judge(runner, survey, mutants, number);
    verdicts.set(name, verdict);
    write({ ...verdict, seconds: Math.round((performance.now() - begunMs) / 1000) });
  }
  runner.end();
};
await Promise.all(runners.map(work));

for (const line of summaryOf([...verdicts.values()])) console.log(line);
