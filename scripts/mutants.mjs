/**
 * A machine changes protocol, host and spec of a system, one place at a time, and the simulator judges each change:
 * `npm run campaign:mutants -- SYSTEM [--count 100] [--seed 1] [--runs 40] [--steps 500] [--jobs 1]`. Whoever survives
 * changes nothing that can be seen, or shows what the checks do not see: docs/plants.md has the score.
 *
 * A mutant meets only those runs that come to its place, the quickest first, and ends with the first violation. What
 * was judged is kept under .ironkeel/mutants, so that the same command goes on where it was interrupted. `--again FILE`
 * judges once more who survived in such a file, or only missed a goal.
 */
import { fork } from 'node:child_process';
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { allMutants, drawn, nameOf } from './mutants/changes.mjs';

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

/** Mutants that one process judges: each leaves its modules behind. */
const mutantsMax = 40;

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

/** A process that judges; it is replaced when it ended, and after `mutantsMax` questions. */
class Runner {
  #child;
  #asked = 0;

  /** Its answer; `undefined` where it gave none. */
  async ask(question) {
    if (this.#asked++ % mutantsMax === 0) this.end();
    if (this.#child === undefined) {
      this.#child = fork(fileURLToPath(new URL('mutants/runner.mjs', import.meta.url)), { stdio: 'ignore' });
      this.#child.send({ setup: { dist, system, steps, mutants } });
    }
    const child = this.#child;
    const answer = await new Promise((resolve) => {
      const done = (told) => {
        child.removeAllListeners();
        resolve(told);
      };
      child.once('message', done).once('exit', () => done());
      child.send(question);
    });
    // After a step without an end, nobody knows in what state it left the process.
    if (answer === undefined || answer.endless === true) this.end();
    if (answer?.failure !== undefined) throw new Error(answer.failure);
    return answer;
  }

  end() {
    this.#child?.kill('SIGKILL');
    this.#child = undefined;
  }
}

const runners = Array.from({ length: Number(values.jobs) }, () => new Runner());
const surveyed = async () => {
  const seeds = Array.from({ length: runs }, (_, i) => firstSeed + i);
  const survey = await runners[0].ask({ survey: seeds });
  if (survey === undefined) throw new Error('the system as it is could not be run');
  runners[0].end();
  write({ survey });
  return survey;
};
console.log(`${system}: ${mutants.length} of ${all.length} mutants; ${journal}`);
const survey = known.find((line) => line.survey !== undefined)?.survey ?? (await surveyed());
const quickestFirst = survey.runs.toSorted((a, b) => a.ms - b.ms);

/** A goal that runs reach, and with the mutant none does: a campaign of these runs is not green either. */
const goalLost = (number, reached) => {
  const goals = Object.keys(survey.runs[0].reached);
  const elsewhere = survey.runs.filter(({ covered }) => !covered.includes(number));
  const isReached = (run, goal) => run.reached[goal] > 0;
  return goals.find(
    (goal) =>
      survey.runs.some((run) => isReached(run, goal)) &&
      !(reached[goal] > 0) &&
      !elsewhere.some((run) => isReached(run, goal)),
  );
};

const judged = async (runner, number) => {
  const met = quickestFirst.filter(({ covered }) => covered.includes(number));
  // What a protocol allows and no host does shows where it acts by itself; some of its code runs there alone.
  const byProtocol = /\/host[./]/.test(mutants[number].file) ? [] : met.length > 0 ? met : quickestFirst;
  const question = {
    mutant: number,
    runs: met.map(({ seed, traceHash }) => ({ seed, traceHash })),
    byProtocol: byProtocol.map(({ seed }) => ({ seed })),
  };
  if (met.length + byProtocol.length === 0) return { by: '', met: 0 };
  const answer = (await runner.ask(question)) ?? (await runner.ask(question)) ?? { by: 'ENDED' };
  if (answer.by !== '') return answer;
  const goal = goalLost(number, answer.reached);
  return goal === undefined ? { by: '', met: met.length, same: answer.same } : { by: 'GOAL', rule: goal };
};

const verdicts = new Map(known.filter(({ name }) => name !== undefined).map((line) => [line.name, line]));
const waiting = mutants.entries();
const work = async (runner) => {
  for (const [number, mutant] of waiting) {
    const name = nameOf(mutant);
    if (verdicts.has(name)) continue;
    const begunMs = performance.now();
    const { old, instead, place } = mutant;
    const verdict = { name, place, old, instead, ...(await judged(runner, number)) };
    verdicts.set(name, verdict);
    write({ ...verdict, seconds: Math.round((performance.now() - begunMs) / 1000) });
  }
  runner.end();
};
await Promise.all(runners.map(work));

const sums = new Map();
for (const { by, met, same, place, old, instead } of verdicts.values()) {
  sums.set(by, (sums.get(by) ?? 0) + 1);
  const how = met === 0 ? 'never run' : same ? `${met} runs, all as before` : `${met} runs`;
  if (by === '') console.log(`survived (${how}): ${place}: ${old} -> ${instead}`);
}
const survived = sums.get('') ?? 0;
sums.delete('');
const score = ((100 * (verdicts.size - survived)) / verdicts.size).toFixed(1);
const counts = [...sums].map(([by, number]) => `${by} ${number}`).join(', ');
console.log(`${score} % of ${verdicts.size} seen (${counts}); ${survived} survived`);
